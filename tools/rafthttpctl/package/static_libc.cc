// Also in a static program, glibc loads the libraries that /etc/nsswitch.conf
// names. They belong to another version of it, and can crash. So we use only
// the built-in sources of names: /etc/hosts and DNS.
#include <nss.h>

#include <initializer_list>

namespace {

[[gnu::constructor]] void UseBuiltInSources() {
  __nss_configure_lookup("hosts", "files dns");
  for (const char* const database : {"group", "passwd", "services"}) {
    __nss_configure_lookup(database, "files");
  }
}

}  // namespace
