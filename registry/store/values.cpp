#include "registry/store/values.hpp"

#include "base/mutants.hpp"

namespace warren::registry {

MaybeError Values::apply(SetValue command, Journal& journal) {
  Value& added = command.value;
  const ValuePtr former = find(added.name);
  const bool is_compared = former && !command.expected_md5.empty() && !mutant("ignore_expected_md5");
  if (is_compared && former->md5 != command.expected_md5)
    return Error{Status::conflict, "Cas publish fail, server md5 may have changed."};
  if (!former && values_.size() >= journal.limits.values) return limit_error("registry.values_max", journal.limits.values);
  if (MaybeError error = journal.check_room(size_of(added), former ? size_of(*former) : 0)) return error;
  if (!former || former->md5 != added.md5) journal.changes.values.insert(added.name);
  journal.changes.events.push_back({"config.set", added.name, {}, command.author.user});
  if (former) remove(former, journal);
  added.id = former ? former->id : 0;
  added.modified_ms = journal.counters.time_ms;
  journal.write(added);
  add_history({0, former ? Edit::changed : Edit::created, former ? *former : added, std::move(command.author)}, journal);
  insert(std::move(added), journal);
  return {};
}

MaybeError Values::apply(const RemoveValue& command, Journal& journal) {
  const ValuePtr former = find(command.name);
  if (!former) return {};
  journal.changes.values.insert(command.name);
  journal.changes.events.push_back({"config.removed", command.name, {}, command.author.user});
  remove(former, journal);
  add_history({0, Edit::removed, *former, command.author}, journal);
  return {};
}

void Values::drop_vhost(const std::string& vhost, Journal& journal) {
  for (auto at = values_.lower_bound({vhost, {}, {}}); at != values_.end() && at->first.vhost == vhost;)
    remove((at++)->second, journal);
  for (auto at = history_.begin(); at != history_.end();)
    if (const HistoryPtr entry = (at++)->second; entry->value.name.vhost == vhost) remove_history(entry, journal);
}

void Values::insert(Value value, Journal& journal) {
  const auto added = std::make_shared<const Value>(std::move(value));
  journal.bytes += size_of(*added);
  values_.emplace(added->name, added);
}

void Values::remove(ValuePtr value, Journal& journal) {
  journal.bytes -= size_of(*value);
  journal.erase(value->id);
  values_.erase(value->name);
}

ValuePtr Values::find(const Name& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? nullptr : found->second;
}

// ---- history ----

void Values::add_history(HistoryEntry entry, Journal& journal) {
  const Name name = entry.value.name;
  entry.time_ms = journal.counters.time_ms;
  journal.write(entry);
  insert(std::move(entry), journal);
  for (auto* own = history_of(name); own != nullptr && own->size() > journal.limits.history_entries; own = history_of(name))
    remove_history(own->begin()->second, journal);
  while (history_bytes_ > journal.limits.history_bytes) remove_history(history_.begin()->second, journal);
}

void Values::insert(HistoryEntry entry, Journal&) {
  const auto added = std::make_shared<const HistoryEntry>(std::move(entry));
  history_bytes_ += size_of(*added);
  history_.emplace(added->id, added);
  history_by_name_[added->value.name].emplace(added->id, added);
}

void Values::remove_history(HistoryPtr entry, Journal& journal) {
  history_bytes_ -= size_of(*entry);
  journal.erase(entry->id);
  history_.erase(entry->id);
  const auto own = history_by_name_.find(entry->value.name);
  own->second.erase(entry->id);
  if (own->second.empty()) history_by_name_.erase(own);
}

const std::map<RecordId, HistoryPtr>* Values::history_of(const Name& name) const {
  const auto found = history_by_name_.find(name);
  return found == history_by_name_.end() ? nullptr : &found->second;
}

}  // namespace warren::registry
