// The replicated state of the registry: a second state machine on the controller's log (decision 62).
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "registry/store/services.hpp"
#include "registry/store/values.hpp"

namespace warren::registry {

// Stays as it is when the store changes.
using SharedRecord = std::variant<std::shared_ptr<const Counters>, RegistrationPtr, std::shared_ptr<const Override>,
                                  std::shared_ptr<const ServiceSettings>, ValuePtr, HistoryPtr>;
std::string encode(const SharedRecord& record);

// Equal entries on equal catalogs give equal states and results on every node.
class RegistryStore {
 public:
  // Returns the result of each command. take_changes() must follow.
  std::vector<MaybeError> apply(const Batch& batch, std::vector<Command> commands, const broker::Catalog& catalog);
  // The vhost was deleted. take_changes() must follow.
  void drop_vhost(const std::string& vhost);
  Changes take_changes() { return std::exchange(writer_.changes, {}); }

  // Whether the key of a record in the catalog's table is one of the registry.
  static bool has_key(std::string_view key) { return key.starts_with(static_cast<char>(RaftStateTag::registry)); }
  // Adds a stored record. False: this version does not understand it.
  bool restore(std::string_view record);
  // Requires: the store is empty. False: as above.
  bool read_snapshot(const std::vector<std::string>& records);
  // All records; none if nothing was ever applied. Takes little time, because it shares most of them.
  std::vector<SharedRecord> records() const;
  // The encoded records.
  std::vector<std::string> snapshot() const;
  std::vector<broker::DefinitionWrite> all_writes() const;

  const Services& services() const { return services_; }
  const Values& values() const { return values_; }
  ListPtr list(const Name& service) const { return services_.list(service, writer_.counters.time_ms + 1); }
  // The time of the last change; zero: there was none.
  WallMillis time_ms() const { return writer_.counters.time_ms; }
  // The size of all records but the history.
  std::uint64_t bytes() const { return writer_.bytes; }
  VhostUsage usage_of(const Name& name) const { return writer_.usage_of(name); }

 private:
  RecordWriter writer_;
  Services services_;
  Values values_;
};

}  // namespace warren::registry
