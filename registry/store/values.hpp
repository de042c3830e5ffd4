// The configuration values and their history.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "registry/store/record_writer.hpp"

namespace warren::registry {

// The share of the registry's size limit that configuration values may use, and its description in error messages.
inline std::uint64_t value_bytes_max(const Limits& limits) { return limits.bytes / 4 * 3; }
inline constexpr std::string_view kValuesPart = "configs may use 75% of it, and registry.size_max";

class Values {
 public:
  // Apply a command. On an error, nothing changes.
  MaybeError apply(SetValue command, RecordWriter& writer);
  MaybeError apply(const RemoveValue& command, RecordWriter& writer);
  void drop_vhost(const std::string& vhost, RecordWriter& writer);

  // Load stored records. A record must not replace an existing one.
  void insert(Value value, RecordWriter& writer);
  void insert(HistoryEntry entry, RecordWriter& writer);

  const std::map<Name, ValuePtr>& all() const { return values_; }
  // Returns null if the value does not exist.
  ValuePtr find(const Name& name) const;
  // The history entries of all values, oldest first.
  const std::map<RecordId, HistoryPtr>& history() const { return history_; }
  // Returns the value's history entries, or null if it has none.
  const std::map<RecordId, HistoryPtr>* history_of(const Name& name) const;
  std::uint64_t history_bytes() const { return history_bytes_; }
  // The size of all values, without their history.
  std::uint64_t bytes() const { return value_bytes_; }

 private:
  struct VhostHistory {
    std::set<RecordId> entries;  // the ids of the vhost's history entries; never empty
    std::uint64_t bytes = 0;
  };

  void remove(ValuePtr value, RecordWriter& writer);
  // Adds a history entry. Above the limits, removes the oldest entries of the value, and of the vhost with the largest
  // history.
  void add_history(HistoryEntry entry, RecordWriter& writer);
  void remove_history(HistoryPtr entry, RecordWriter& writer);

  std::map<Name, ValuePtr> values_;
  std::map<RecordId, HistoryPtr> history_;
  // The entries of `history_`, by value; no inner map is empty.
  std::map<Name, std::map<RecordId, HistoryPtr>> history_by_name_;
  std::map<std::string, VhostHistory> history_by_vhost_;
  std::uint64_t history_bytes_ = 0;
  std::uint64_t value_bytes_ = 0;
};

}  // namespace warren::registry
