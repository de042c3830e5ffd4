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
  // If `target` is null, the node has no registry yet, and only the form of the definitions is checked. Requires: both
  // arguments outlive this object.
  RegistryImport(const broker::Catalog& catalog, const registry::Registry* target)
      : catalog_(catalog), target_(target) {}

  // Reads one element of the file's "registry" list. Records an error in `object` if the element is invalid, occurs
  // twice, contradicts the kind of its service, or exceeds a limit together with the earlier elements.
  void read(ObjectReader& object, std::string vhost);
  // Returns the calls in file order. Omits what the registry already contains, so that an import adds no history.
  std::deque<registry::Call> take_calls() { return std::move(calls_); }

 private:
  void read_config(ObjectReader& object, registry::Name name);
  void read_service(ObjectReader& object, registry::Name name);
  void read_instance(ObjectReader& object, registry::Name name);
  void read_override(ObjectReader& object, registry::Name name);
  void check_unique(ObjectReader& object, const registry::Name& name, const registry::Address& address = {});
  void check_kind(ObjectReader& object, const registry::Name& name, registry::ServiceKind kind);
  // Adds a call. `added`: the usage of the record that it creates in this vhost. `former`: the usage of the record that
  // it replaces.
  void add(ObjectReader& object, registry::Call call, const std::string& vhost, const registry::VhostUsage& added,
           const registry::VhostUsage& former);
  const registry::RegistryStore& store() const { return target_ != nullptr ? target_->store() : empty_store_; }
  // Returns the stored service with this name, or null if there is none.
  const registry::Service* find_service(const registry::Name& name) const;

  const broker::Catalog& catalog_;
  const registry::Registry* const target_;
  const registry::RegistryStore empty_store_;
  // The definitions read so far, by kind, to detect duplicates.
  std::set<std::tuple<std::string, registry::Name, registry::Address>> seen_;
  std::map<registry::Name, registry::ServiceKind> kinds_;  // the service kinds that the file specifies
  // The registry's total and per-vhost usage as it will be after the calls so far. Both are read from the store when
  // first needed.
  std::optional<registry::VhostUsage> total_;
  std::map<std::string, registry::VhostUsage> usage_by_vhost_;
  std::deque<registry::Call> calls_;
};

}  // namespace warren::manage
