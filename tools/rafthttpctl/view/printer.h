#ifndef TOOLS_RAFTHTTPCTL_VIEW_PRINTER_H_
#define TOOLS_RAFTHTTPCTL_VIEW_PRINTER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "tools/rafthttpctl/record/filter.h"
#include "tools/rafthttpctl/record/record.h"
#include "tools/rafthttpctl/view/output.h"
#include "tools/rafthttpctl/view/recorder.h"

namespace rafthttpctl {

// Filters, renders and counts records, which are messages or events, and writes
// them to an Output.
//
// Threads: all methods must be called on the loop thread.
class Printer {
 public:
  struct Options {
    bool is_json = true;
    bool uses_color = false;
    // Replaces RenderText, if set. An empty result prints nothing.
    std::function<std::string(const nlohmann::ordered_json&)> render_text;
    RecordOptions record;
    FilterOptions filter;
  };

  // `output` must outlive the printer.
  Printer(Output& output, Options options);

  // Prints a received message if it passes the filters.
  void PrintMessage(const RecordInput& input);
  // The same for the record of a message, which may come from a file.
  void PrintMessage(nlohmann::ordered_json record);
  // Prints a record that is not a message. Events are never filtered.
  void PrintEvent(const nlohmann::ordered_json& event);
  // Gives an event that does not come from the source to the recorder and the
  // view. It is not printed, and is_empty stays as it is.
  void AddStatus(const nlohmann::ordered_json& event);
  // Prints the last record: counts of printed messages by type, and of their
  // entries by kind.
  void PrintSummary();
  // Also gives each record to `recorder`, as JSON. Ends the recorder before.
  // Null for none.
  void set_recorder(std::unique_ptr<Recorder> recorder) {
    recorder_ = std::move(recorder);
    ChooseDetail();
  }
  Recorder* recorder() { return recorder_.get(); }
  // Passes all records to `view` instead of the output.
  void set_view(std::function<void(const nlohmann::ordered_json&)> view) {
    view_ = std::move(view);
    ChooseDetail();
  }
  // True until something is printed.
  bool is_empty() const { return is_empty_; }

  // Whether the filter can hide messages.
  bool is_filtered() const {
    return !filter_.shows_all() || options_.filter.no_heartbeats;
  }
  const std::string& key_prefix() const { return options_.filter.key_prefix; }
  // How records show their entries.
  const RecordOptions& record() const { return options_.record; }
  // The number of messages printed so far.
  uint64_t messages() const { return messages_; }

 private:
  // A view only counts writes, so it needs less than a recording or a filter.
  void ChooseDetail() {
    options_.record.only_writes =
        view_ && recorder_ == nullptr && key_prefix().empty();
  }
  // Counts the record of a message and prints it, unless the filter removes all
  // its keys.
  void CountAndPrint(nlohmann::ordered_json record, absl::string_view type,
                     uint64_t bytes);
  void Print(const nlohmann::ordered_json& record);
  // Returns the kind of an entry's op, for the summary.
  static std::string KindOf(const nlohmann::ordered_json& entry);

  Output& output_;
  Options options_;
  const Filter filter_;
  const absl::Time started_at_;
  std::unique_ptr<Recorder> recorder_;
  std::function<void(const nlohmann::ordered_json&)> view_;
  bool is_empty_ = true;
  uint64_t messages_ = 0;
  uint64_t bytes_ = 0;
  std::map<std::string, uint64_t> by_type_;
  std::map<std::string, uint64_t> by_kind_;
};

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_VIEW_PRINTER_H_
