// Reads the registry's part of a definitions file into calls, and checks that the registry will accept them.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "broker/catalog/catalog.hpp"
#include "manage/definitions/object_reader.hpp"
#include "registry/node/registry.hpp"

namespace warren::manage {

class RegistryImport {
 public:
  // `target`: null: the node has no registry yet, so only the form of the definitions is checked. Requires: both
  // outlive this.
  RegistryImport(const broker::Catalog& catalog, const registry::Registry* target)
      : catalog_(catalog), target_(target) {}

  // Reads one element of the list. The object fails if it is invalid, occurs twice, contradicts the kind of its
  // service, or exceeds a limit together with those before it.
  void read(ObjectReader& object, std::string vhost);
  // In the order of the file. Leaves out what the registry has already, so that it adds no history.
  std::deque<registry::Call> take_calls() { return std::move(calls_); }

 private:
  void read_config(ObjectReader& object, registry::Name name);
  void read_service(ObjectReader& object, registry::Name name);
  void read_instance(ObjectReader& object, registry::Name name);
  void read_override(ObjectReader& object, registry::Name name);
  void check_unique(ObjectReader& object, const registry::Name& name, const registry::Address& address = {});
  void check_kind(ObjectReader& object, const registry::Name& name, registry::ServiceKind kind);
  // `added`: the record of the call, in this vhost. `former`: the one that it replaces.
  void add(ObjectReader& object, registry::Call call, const std::string& vhost, const registry::VhostUsage& added,
           const registry::VhostUsage& former);
  const registry::RegistryStore& store() const { return target_ != nullptr ? target_->store() : empty_store_; }
  // Null: the store does not have it.
  const registry::Service* find_service(const registry::Name& name) const;

  const broker::Catalog& catalog_;
  const registry::Registry* const target_;
  const registry::RegistryStore empty_store_;
  std::set<std::tuple<std::string, registry::Name, registry::Address>> seen_;  // with their kinds
  std::map<registry::Name, registry::ServiceKind> kinds_;                      // that the file gives to services
  // After the calls so far. Both are read from the store when they are first needed.
  std::optional<registry::VhostUsage> total_;
  std::map<std::string, registry::VhostUsage> usage_by_vhost_;
  std::deque<registry::Call> calls_;
};

}  // namespace warren::manage
