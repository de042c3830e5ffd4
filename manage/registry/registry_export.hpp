// Writes the registry's part of a definitions file: settings of services, persistent instances, and values.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/text/json.hpp"
#include "base/work_budget.hpp"
#include "registry/store/store.hpp"

namespace warren::manage {

// Returns a configuration value's entry in the definitions file, without its vhost.
JsonMap config_definition(const registry::Value& value);

// Exports the registry in steps. Each step resumes after the last name visited, so the store may change in between.
class RegistryExport {
 public:
  // Receives one definition, and its vhost separately.
  using Write = std::function<void(JsonMap definition, const std::string& vhost)>;

  // Writes definitions for about a millisecond, or at least one value. Returns true when all are written.
  bool write_some(const registry::RegistryStore& store, const Write& write);

 private:
  // Returns false if the budget ran out before the service's last instance.
  bool write_service(const registry::Name& name, const registry::Service& service, const Write& write);

  WorkBudget work_;
  registry::Name next_;  // where to resume: first among the services, then among the values
  std::optional<registry::Registrant> next_instance_;  // where to resume within that service; nullopt if not begun
  bool has_all_services_ = false;
};

}  // namespace warren::manage
