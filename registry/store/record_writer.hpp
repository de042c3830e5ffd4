// Assigns ids to records, tracks their size, and collects the changes that commands make.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/records.hpp"
#include "broker/catalog/codec/definition_writes.hpp"
#include "registry/commands.hpp"

namespace warren::registry {

// A change to publish to the event exchange.
struct Event {
  std::string_view key;  // the routing key, such as "config.set"
  Name name;
  std::optional<Address> address = {};  // set if the event is about an instance
  std::string user = {};                // who changed the value; empty: an operator or the broker
};

struct Changes {
  std::vector<broker::DefinitionWrite> writes;
  std::set<Name> services;  // services whose instance lists may have changed
  std::set<Name> values;    // values whose content has changed
  std::vector<Event> events;
  bool renews_lists = false;
};

struct Counters {
  static constexpr RecordId id = 0;
  static constexpr RegistryRecordTag kTag = RegistryRecordTag::counters;
  RecordId last_id = 0;
  WallMillis time_ms = 0;  // time of the last batch; increases with every batch, even if clocks go back

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.last_id);
    visit.number(2, self.time_ms);
  }
};

// The key of a record in the catalog's table.
std::string record_key(RecordId id);

// Encodes a record as its tag followed by its fields.
template <class Record>
std::string encode_record(const Record& record) {
  std::string bytes(1, static_cast<char>(Record::kTag));
  NumberedWriter writer(bytes);
  visit_fields(record, writer);
  return bytes;
}

// These functions estimate a record's size in a snapshot.
std::uint64_t size_of(const Registration& registration);
std::uint64_t size_of(const Override& values);
std::uint64_t size_of(const ServiceSettings& settings);
std::uint64_t size_of(const Value& value);
std::uint64_t size_of(const HistoryEntry& entry);

// The part of the registry's limits that one vhost uses.
struct VhostUsage {
  std::uint64_t bytes = 0;  // size of all records except the history
  std::uint64_t value_bytes = 0;
  std::uint64_t values = 0;
  std::uint64_t instances = 0;
};

struct RecordWriter {
  Counters counters;
  Limits limits;            // the limits of the batch being applied
  std::uint64_t bytes = 0;  // size of all records except the history
  // The usage of each vhost that has records. Their bytes add up to `bytes`.
  std::map<std::string, VhostUsage, std::less<>> usage_by_vhost;
  bool has_several_vhosts = false;  // whether the catalog contains several vhosts when the batch is applied
  Changes changes;
  std::size_t ended_instances = 0;  // instances that EndConnection has removed in this batch

  // Adds a write of the record to `changes`, after assigning an id if the record is new.
  template <class Record>
  void write(Record& record) {
    if (record.id == 0) record.id = ++counters.last_id;
    changes.writes.push_back({record_key(record.id), encode_record(record), false});
  }
  void erase(RecordId id) { changes.writes.push_back({record_key(id), {}, true}); }
  // Update the usage when a record is inserted or removed.
  void add_usage(const Name& name, const VhostUsage& added);
  void remove_usage(const Name& name, const VhostUsage& removed);
  VhostUsage usage_of(const Name& name) const;
  // Checks a limit, and the vhost's fair share of it. `own` is the vhost's usage and `total` that of all vhosts, both
  // including the change.
  MaybeError check_limit(std::string_view setting, std::uint64_t own, std::uint64_t total, std::uint64_t limit) const;
  // Checks the registry's size limit. A change that does not grow the store is always allowed.
  MaybeError check_room(const Name& name, std::uint64_t added_bytes, std::uint64_t freed_bytes) const;
};

// Build the errors for exceeding the limit named `setting`, or a vhost's fair share of it.
Error limit_error(std::string_view setting, std::uint64_t limit);
Error share_error(std::string_view setting, std::uint64_t limit);

}  // namespace warren::registry
