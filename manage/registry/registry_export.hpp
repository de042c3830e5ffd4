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
  // Writes the definitions of a service and its instances. Returns false if the work budget ran out before the last
  // instance.
  bool write_service(const registry::Name& name, const registry::Service& service, const Write& write);

  WorkBudget work_;
  registry::Name next_;  // the name at which to resume: a service or, once all services are written, a value
  // The instance at which to resume within the service `next_`; nullopt if that service has not been started.
  std::optional<registry::Registrant> next_instance_;
  bool has_all_services_ = false;
};

}  // namespace warren::manage
