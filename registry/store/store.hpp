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

// An immutable record, which stays valid when the store changes.
using SharedRecord = std::variant<std::shared_ptr<const Counters>, RegistrationPtr, std::shared_ptr<const Override>,
                                  std::shared_ptr<const ServiceSettings>, ValuePtr, HistoryPtr>;
std::string encode(const SharedRecord& record);

// Deterministic: the same entries and the same catalog produce the same state and results on every node.
class RegistryStore {
 public:
  // Applies a batch, and returns the result of each command. take_changes() must follow.
  std::vector<MaybeError> apply(const Batch& batch, std::vector<Command> commands, const broker::Catalog& catalog);
  // Removes all records of a deleted vhost. take_changes() must follow.
  void drop_vhost(const std::string& vhost);
  Changes take_changes() { return std::exchange(writer_.changes, {}); }

  // Whether a key in the catalog's table belongs to the registry.
  static bool has_key(std::string_view key) { return key.starts_with(static_cast<char>(RaftStateTag::registry)); }
  // Loads a stored record. Returns false if this version does not understand it.
  bool restore(std::string_view record);
  // Loads the records of a snapshot. Returns false if this version does not understand one. Requires: the store is
  // empty.
  bool read_snapshot(const std::vector<std::string>& records);
  // Returns all records; empty if nothing was ever applied. This is cheap, because most records are shared, not copied.
  std::vector<SharedRecord> records() const;
  // Returns all records, encoded.
  std::vector<std::string> snapshot() const;
  std::vector<broker::DefinitionWrite> all_writes() const;

  const Services& services() const { return services_; }
  const Values& values() const { return values_; }
  ListPtr list(const Name& service) const { return services_.list(service, writer_.counters.time_ms + 1); }
  // The time of the last change; zero: there was none.
  WallMillis time_ms() const { return writer_.counters.time_ms; }
  // The size of all records except the history.
  std::uint64_t bytes() const { return writer_.bytes; }
  VhostUsage usage_of(const Name& name) const { return writer_.usage_of(name); }

 private:
  RecordWriter writer_;
  Services services_;
  Values values_;
};

}  // namespace warren::registry
