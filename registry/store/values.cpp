#include "registry/store/values.hpp"

#include <algorithm>

#include "base/fair_share.hpp"

namespace warren::registry {
namespace {

VhostUsage usage_of(const Value& value) {
  return {.bytes = size_of(value), .value_bytes = size_of(value), .values = 1};
}

}  // namespace

MaybeError Values::apply(SetValue command, RecordWriter& writer) {
  Value& added = command.value;
  const ValuePtr former = find(added.name);
  const bool is_compared = former && !command.expected_md5.empty();
  if (is_compared && former->md5 != command.expected_md5)
    return Error{Status::conflict, "Cas publish fail, server md5 may have changed."};
  const VhostUsage own = writer.usage_of(added.name);
  if (!former)
    if (MaybeError error =
            writer.check_limit("registry.values_max", own.values + 1, values_.size() + 1, writer.limits.values))
      return error;
  if (MaybeError error = writer.check_room(added.name, size_of(added), former ? size_of(*former) : 0)) return error;
  // Otherwise values could keep services from registering.
  const std::uint64_t bytes = value_bytes_ + size_of(added) - (former ? size_of(*former) : 0);
  const std::uint64_t bytes_max = value_bytes_max(writer.limits);
  if (bytes > value_bytes_ && bytes > bytes_max) return limit_error(kValuesPart, writer.limits.bytes);
  if (bytes > value_bytes_ && writer.has_several_vhosts &&
      exceeds_fair_share(own.value_bytes + bytes - value_bytes_, bytes, bytes_max))
    return share_error(kValuesPart, writer.limits.bytes);
  if (!former || former->md5 != added.md5) writer.changes.values.insert(added.name);
  writer.changes.events.push_back({"config.set", added.name, {}, command.author.user});
  if (former) remove(former, writer);
  added.id = former ? former->id : 0;
  added.modified_ms = writer.counters.time_ms;
  writer.write(added);
  add_history({0, former ? Edit::changed : Edit::created, former ? *former : added, std::move(command.author)}, writer);
  insert(std::move(added), writer);
  return {};
}

MaybeError Values::apply(const RemoveValue& command, RecordWriter& writer) {
  const ValuePtr former = find(command.name);
  if (!former) return {};
  writer.changes.values.insert(command.name);
  writer.changes.events.push_back({"config.removed", command.name, {}, command.author.user});
  remove(former, writer);
  add_history({0, Edit::removed, *former, command.author}, writer);
  return {};
}

void Values::drop_vhost(const std::string& vhost, RecordWriter& writer) {
  for (auto at = values_.lower_bound({vhost, {}, {}}); at != values_.end() && at->first.vhost == vhost;) {
    writer.changes.values.insert(at->first);
    remove((at++)->second, writer);
  }
  for (auto at = history_.begin(); at != history_.end();)
    if (const HistoryPtr entry = (at++)->second; entry->value.name.vhost == vhost) remove_history(entry, writer);
}

void Values::insert(Value value, RecordWriter& writer) {
  const auto added = std::make_shared<const Value>(std::move(value));
  writer.add_usage(added->name, usage_of(*added));
  value_bytes_ += size_of(*added);
  values_.emplace(added->name, added);
}

void Values::remove(ValuePtr value, RecordWriter& writer) {
  writer.remove_usage(value->name, usage_of(*value));
  value_bytes_ -= size_of(*value);
  writer.erase(value->id);
  values_.erase(value->name);
}

ValuePtr Values::find(const Name& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? nullptr : found->second;
}

// ---- history ----

void Values::add_history(HistoryEntry entry, RecordWriter& writer) {
  const Name name = entry.value.name;
  entry.time_ms = writer.counters.time_ms;
  writer.write(entry);
  insert(std::move(entry), writer);
  for (auto* own = history_of(name); own != nullptr && own->size() > writer.limits.history_entries;
       own = history_of(name))
    remove_history(own->begin()->second, writer);
  while (history_bytes_ > writer.limits.history_bytes) {
    const auto longest =
        std::ranges::max_element(history_by_vhost_, {}, [](const auto& one) { return one.second.bytes; });
    remove_history(history_.at(*longest->second.entries.begin()), writer);
  }
}

void Values::insert(HistoryEntry entry, RecordWriter&) {
  const auto added = std::make_shared<const HistoryEntry>(std::move(entry));
  history_bytes_ += size_of(*added);
  history_.emplace(added->id, added);
  VhostHistory& of_vhost = history_by_vhost_[added->value.name.vhost];
  of_vhost.entries.insert(added->id);
  of_vhost.bytes += size_of(*added);
  history_by_name_[added->value.name].emplace(added->id, added);
}

void Values::remove_history(HistoryPtr entry, RecordWriter& writer) {
  history_bytes_ -= size_of(*entry);
  writer.erase(entry->id);
  history_.erase(entry->id);
  const auto of_vhost = history_by_vhost_.find(entry->value.name.vhost);
  of_vhost->second.entries.erase(entry->id);
  if ((of_vhost->second.bytes -= size_of(*entry)) == 0) history_by_vhost_.erase(of_vhost);
  const auto own = history_by_name_.find(entry->value.name);
  own->second.erase(entry->id);
  if (own->second.empty()) history_by_name_.erase(own);
}

const std::map<RecordId, HistoryPtr>* Values::history_of(const Name& name) const {
  const auto found = history_by_name_.find(name);
  return found == history_by_name_.end() ? nullptr : &found->second;
}

}  // namespace warren::registry
