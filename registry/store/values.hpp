// The configuration values and their history.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "registry/store/record_writer.hpp"

namespace warren::registry {

// The part of the registry that values may take, and its description in errors.
inline std::uint64_t value_bytes_max(const Limits& limits) { return limits.bytes / 4 * 3; }
inline constexpr std::string_view kValuesPart = "configs may use 75% of it, and registry.size_max";

class Values {
 public:
  // An error changes nothing.
  MaybeError apply(SetValue command, RecordWriter& writer);
  MaybeError apply(const RemoveValue& command, RecordWriter& writer);
  void drop_vhost(const std::string& vhost, RecordWriter& writer);

  // Stored records; none may replace another.
  void insert(Value value, RecordWriter& writer);
  void insert(HistoryEntry entry, RecordWriter& writer);

  const std::map<Name, ValuePtr>& all() const { return values_; }
  // Null: there is none.
  ValuePtr find(const Name& name) const;
  // The entries of all values, the oldest first.
  const std::map<RecordId, HistoryPtr>& history() const { return history_; }
  // Null: the value has no history.
  const std::map<RecordId, HistoryPtr>* history_of(const Name& name) const;
  std::uint64_t history_bytes() const { return history_bytes_; }
  // The size of all values, without their history.
  std::uint64_t bytes() const { return value_bytes_; }

 private:
  struct VhostHistory {
    std::set<RecordId> entries;  // not empty
    std::uint64_t bytes = 0;
  };

  void remove(ValuePtr value, RecordWriter& writer);
  // Beyond the limits it removes the oldest entries of the value, and of the vhost with the longest history.
  void add_history(HistoryEntry entry, RecordWriter& writer);
  void remove_history(HistoryPtr entry, RecordWriter& writer);

  std::map<Name, ValuePtr> values_;
  std::map<RecordId, HistoryPtr> history_;
  std::map<Name, std::map<RecordId, HistoryPtr>> history_by_name_;  // the same entries; no list is empty
  std::map<std::string, VhostHistory> history_by_vhost_;
  std::uint64_t history_bytes_ = 0;
  std::uint64_t value_bytes_ = 0;
};

}  // namespace warren::registry
