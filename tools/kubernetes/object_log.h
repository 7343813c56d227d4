#ifndef TOOLS_KUBERNETES_OBJECT_LOG_H_
#define TOOLS_KUBERNETES_OBJECT_LOG_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "absl/strings/string_view.h"
#include "tools/kubernetes/object.h"

namespace rafthttpctl::kubernetes {

// A write of an object.
struct Change {
  enum Verb { kUnknown, kCreate, kUpdate, kDelete };
  Verb verb = kUnknown;
  // Of a deleted object, its last value that was seen; perhaps empty.
  Object object;
  // The program that wrote it, such as "kube-scheduler"; empty if the object
  // does not prove it.
  std::string writer;
  // etcd did not apply it, because somebody else was faster.
  bool is_refused = false;
  size_t bytes = 0;  // of the value
};

// Returns the program that is named last in an object; an empty text if several
// share that second.
std::string LastWriter(const Object& object);

// Follows the writes in etcd's log, and tells who made them. An object lists
// its writers, but often with the same time; what is new since its last value
// shows who it was.
//
// Bounds: remembers 20,000 objects.
class ObjectLog {
 public:
  // `expected` is the revision that the object must have for this write: 0 if
  // it must not exist, nullopt if any will do. `lease` is 0 if there is none.
  // Returns nullopt if `value` is no object.
  std::optional<Change> Put(const std::string& key, absl::string_view value,
                            std::optional<int64_t> expected, int64_t lease);
  Change Delete(const std::string& key, std::optional<int64_t> expected);
  // The objects of this lease expire.
  void Revoke(int64_t lease);

 private:
  struct Known {
    Object object;
    bool exists = true;
    int64_t expected = 0;  // by the last update
  };

  Known& Remember(const std::string& key);
  // Returns who wrote `now`; `last` is null if there is no earlier value.
  std::string WriterOf(const Object* last, const Object& now,
                       bool is_created) const;

  std::unordered_map<std::string, Known> objects_;
  std::deque<std::string> order_;  // of objects_, oldest first
  std::unordered_map<int64_t, std::vector<std::string>> leases_;
  int64_t newest_seconds_ = 0;  // in any object
};

}  // namespace rafthttpctl::kubernetes

#endif  // TOOLS_KUBERNETES_OBJECT_LOG_H_
