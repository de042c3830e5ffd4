// Writes the registry's part of a definitions file: settings of services, persistent instances, and values.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/text/json.hpp"
#include "base/work_budget.hpp"
#include "registry/store/store.hpp"

namespace warren::manage {

// The element of the list for a value, without its vhost.
JsonMap config_definition(const registry::Value& value);

// Continues behind the last name that it has visited, so the store may change between steps.
class RegistryExport {
 public:
  // Gets an element of the list, which lacks its vhost.
  using Write = std::function<void(JsonMap definition, const std::string& vhost)>;

  // Takes about a millisecond, or the time for one value. Returns whether all definitions are written.
  bool write_some(const registry::RegistryStore& store, const Write& write);

 private:
  // False: the budget has ended before its last instance.
  bool write_service(const registry::Name& name, const registry::Service& service, const Write& write);

  WorkBudget work_;
  registry::Name next_;                                // of a service, and then of a value
  std::optional<registry::Registrant> next_instance_;  // of that service; none: it is not begun
  bool has_all_services_ = false;
};

}  // namespace warren::manage
