#include "tests/sim/cluster/losses/copy_ledger.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>

#include "persist/wal/format.hpp"
#include "shard/storage/store_codec.hpp"
#include "tests/sim/cluster/mirrors/restart_check.hpp"

namespace warren::sim::multi_node {
namespace {

bool serves(const shard::QueueHost& host, QueueId queue) { return host.has(queue) && !host.is_candidate(queue); }

bool lacks_successor(const broker::QueueDefinition& queue) {
  return !queue.has_members() && !queue.mirrors.empty() && queue.in_sync.empty();
}

}  // namespace

// ---- what nodes do ----

CopyLedger::EndedCopies CopyLedger::on_step(const Member& member, ShardIndex index,
                                            const shard::ShardEffects& effects) {
  const NodeId node = member.identity.self;
  const broker::Catalog& catalog = member.threads[index].shard->catalog();
  EndedCopies ended;
  for (const shard::StoreJob& job : effects.jobs)
    for (const std::vector<broker::ChunkWrite>* writes : {&job.writes, &job.rewrites})
      for (const broker::ChunkWrite& chunk : *writes)
        for (const broker::StoredMessage& stored : chunk.messages)
          on_written({node, chunk.key.queue, Position{stored.position}}, chunk.key, *stored.message, catalog);
  for (const SplicedBytes& write : effects.wal_writes) {
    broker::WalRecordReader reader = wals_[{member.identity.incarnation, index}].read(write);
    while (const broker::WalRecord* record = reader.next()) {
      if (record->has_message())
        on_written({node, record->queue, record->first}, std::nullopt, *record->message.build(), catalog);
      if (record->tag == broker::RecordTag::removed) on_removed(member, index, *record, ended);
    }
  }
  ServedQueues& served = served_[{member.identity.incarnation, index}];
  if (std::exchange(served.version, catalog.version()) == catalog.version() && effects.wal_writes.empty()) return ended;
  const shard::QueueHost& host = member.threads[index].shard->queues();
  served.ids.clear();
  host.for_each([&](QueueId id) {
    if (serves(host, id)) served.ids.insert(id);
  });
  return ended;
}

void CopyLedger::on_written(const Place& place, std::optional<broker::ChunkKey> chunk, const broker::Message& message,
                            const broker::Catalog& catalog) {
  const broker::QueueDefinition* queue = catalog.queue(std::get<QueueId>(place));
  if (queue == nullptr || !queue->survives_restart()) return;
  const MessageKey key{queue->name, number_of(message)};
  History& history = messages_.try_emplace(key, History{key}).first->second;
  Copy& copy = history.copies.try_emplace(place, Copy{place, &history}).first->second;
  if (std::exchange(copy.fate, CopyFate::intact) != CopyFate::intact) copy.is_spare = false;
  if (std::exchange(copy.since, sim_.now) != sim_.now || chunk) copy.chunk = chunk;
  places_[place] = &copy;
}

// Whether an owner may remove a message is for the checks of the clients to say.
void CopyLedger::on_removed(const Member& member, ShardIndex index, const broker::WalRecord& record,
                            EndedCopies& ended) {
  const NodeId node = member.identity.self;
  const shard::Shard& shard = *member.threads[index].shard;
  const broker::QueueDefinition* queue = shard.catalog().queue(record.queue);
  // At the wait limit, a candidate takes the acks for the delayed messages that its predecessor has routed.
  const bool is_routed =
      queue != nullptr && queue->type == broker::QueueType::delayed && shard.queues().has(record.queue);
  // An owner writes its last removals in the step that ends its epoch.
  const bool is_by_owner =
      queue == nullptr || is_routed || serves(shard.queues(), record.queue) ||
      (queue->is_stored_on(node) && served_[{member.identity.incarnation, index}].ids.contains(record.queue));
  const auto last = places_.upper_bound({node, record.queue, record.last});
  for (auto at = places_.lower_bound({node, record.queue, record.first}); at != last; ++at) {
    Copy& copy = *at->second;
    copy.message->is_removed |= is_by_owner;
    if (copy.fate != CopyFate::intact) continue;
    end(copy, copy.is_spare ? CopyFate::released : CopyFate::erased, sim_.now);
    if (!copy.message->is_removed && !copy.is_spare)
      ended.push_back({copy.message->key, !queue->has_copy_on(node) && lacks_successor(*queue) &&
                                              relied_on_[record.queue].contains(node)});
  }
}

CopyLedger::EndedCopies CopyLedger::on_recovery(const Member& member, const shard::RecoveredNode& recovered) {
  std::map<QueueId, broker::PositionSet> found;
  for (const auto& of_shard : recovered.shards)
    for (const broker::RecoveredQueue& queue : of_shard.queues) {
      found[queue.meta.queue] = positions_of(queue);
      // Recovery writes chunks too.
      for (const broker::ChunkMeta& chunk : queue.chunks) {
        const auto last = places_.upper_bound({member.identity.self, chunk.key.queue, chunk.last});
        for (auto at = places_.lower_bound({member.identity.self, chunk.key.queue, chunk.key.first}); at != last; ++at)
          at->second->chunk = chunk.key;
      }
    }
  const auto damage = damaged_at_.extract(member.identity.self);
  EndedCopies ended;
  for_each_copy_on(member.identity.self, [&](Copy& copy) {
    const auto& [node, queue, position] = copy.place;
    if (copy.fate == CopyFate::corrupt || copy.fate == CopyFate::forgotten) return;
    if (found[queue].contains(position)) {
      copy.fate = CopyFate::intact;  // also if its removal was not durable
    } else if (copy.fate == CopyFate::intact) {
      end(copy, damage ? CopyFate::destroyed : CopyFate::unsynced, damage ? damage.mapped() : sim_.now);
      if (!copy.message->is_removed) ended.push_back({copy.message->key});
    }
  });
  return ended;
}

// An owner cannot know of a corrupt chunk that it has not read, nor of damage that comes while its decision is on the
// way to the controller. It must know of all damage from former epochs.
void CopyLedger::on_assignment(const broker::QueueDefinition& queue) {
  epochs_[queue.ref.id] = queue.ref.epoch;
  relied_on_[queue.ref.id].insert(queue.owner);
  relied_on_[queue.ref.id].insert(queue.mirrors.begin(), queue.mirrors.end());
  for (const auto& [place, copy] : places_) {
    const auto& [node, id, position] = place;
    if (id != queue.ref.id || copy->fate != CopyFate::intact) continue;
    if (queue.is_stored_on(node)) {
      // The node may still have to apply the entry that has released its copy.
      copy->is_spare &= node != queue.owner && !contains(queue.in_sync, node);
      continue;
    }
    const auto at_owner = places_.find({queue.owner, id, position});
    if (at_owner == places_.end() || lacks_successor(queue)) continue;
    const Copy& relied_on = *at_owner->second;
    copy->is_spare |= relied_on.fate == CopyFate::intact || relied_on.fate == CopyFate::corrupt ||
                      (relied_on.fate == CopyFate::destroyed && relied_on.ended_in == queue.ref.epoch);
  }
}

// ---- faults ----

void CopyLedger::on_chunks_damaged(const Member& member) {
  std::set<broker::ChunkKey> chunks;
  for (const auto& [name, value] : member.storage->disk().values())
    if (const auto key = value.damaged ? shard::decode_chunk_key(name.second) : std::nullopt) chunks.insert(*key);
  for_each_copy_on(member.identity.self, [&](Copy& copy) {
    if (copy.fate == CopyFate::intact && copy.chunk && chunks.contains(*copy.chunk))
      end(copy, CopyFate::corrupt, sim_.now);
  });
  chunks_damaged_at_[member.identity.self] = sim_.now;
}

void CopyLedger::on_chunk_read(NodeId node, const shard::ChunkReply& reply) {
  const auto damage = chunks_damaged_at_.find(node);
  if (!reply.error || reply.error->kind != persist::IoErrorKind::corrupt || damage == chunks_damaged_at_.end()) return;
  const broker::ChunkKey chunk{reply.load.queue.id, reply.load.level, reply.load.first};
  for_each_copy_on(node, [&](Copy& copy) {
    const auto is_read = [&](const broker::StoredMessage& one) {
      return one.message && one.position == std::get<Position>(copy.place);
    };
    if (copy.fate == CopyFate::intact && copy.chunk == chunk && std::ranges::none_of(reply.messages, is_read))
      end(copy, CopyFate::corrupt, damage->second);
  });
}

void CopyLedger::on_forgotten(NodeId node) {
  for_each_copy_on(node, [this](Copy& copy) {
    if (copy.fate == CopyFate::intact) end(copy, CopyFate::forgotten, sim_.now);
  });
}

void CopyLedger::end(Copy& copy, CopyFate fate, Micros at) {
  copy.fate = fate;
  copy.since = at;
  copy.ended_in = epochs_[std::get<QueueId>(copy.place)];
}

void CopyLedger::for_each_copy_on(NodeId node, const std::function<void(Copy&)>& visit) {
  auto at = places_.lower_bound({node, QueueId(), 0});
  for (; at != places_.end() && std::get<NodeId>(at->first) == node; ++at) visit(*at->second);
}

// ---- questions ----

CopyFate CopyLedger::fate_of(const MessageKey& message) const {
  const auto history = messages_.find(message);
  if (history == messages_.end()) return CopyFate::unsynced;
  const Copy* last = nullptr;
  for (const auto& [place, copy] : history->second.copies) {
    if (copy.fate == CopyFate::intact) return CopyFate::intact;
    const bool counts = copy.fate != CopyFate::unsynced && copy.fate != CopyFate::released;
    if (counts && (last == nullptr || copy.since > last->since)) last = &copy;
  }
  return last == nullptr ? CopyFate::unsynced : last->fate;
}

std::size_t CopyLedger::intact_copies(const MessageKey& message) const {
  const auto is_intact = [](const auto& entry) { return entry.second.fate == CopyFate::intact; };
  return static_cast<std::size_t>(std::ranges::count_if(messages_.at(message).copies, is_intact));
}

bool CopyLedger::has_copy(const MessageKey& message, CopyFate fate) const {
  const auto history = messages_.find(message);
  const auto has_fate = [fate](const auto& entry) { return entry.second.fate == fate; };
  return history != messages_.end() && std::ranges::any_of(history->second.copies, has_fate);
}

std::set<MessageKey> CopyLedger::messages_at(NodeId node, QueueId queue, const broker::PositionSet& positions) const {
  std::set<MessageKey> found;
  for (const broker::PositionRange& range : positions.ranges()) {
    const auto end = places_.upper_bound({node, queue, range.last});
    for (auto at = places_.lower_bound({node, queue, range.first}); at != end; ++at)
      found.insert(at->second->message->key);
  }
  return found;
}

std::size_t number_of(const broker::Message& message) {
  std::size_t number = 0;
  std::from_chars(message.body().data(), message.body().data() + message.body().size(), number);
  return number;
}

std::string CopyLedger::describe(const MessageKey& message) const {
  constexpr const char* kFates[] = {"intact", "unsynced", "released", "corrupt", "destroyed", "forgotten", "erased"};
  std::string text = fmt::format("message {} of {}", message.number, message.queue);
  const auto history = messages_.find(message);
  if (history == messages_.end()) return text;
  for (const auto& [place, copy] : history->second.copies)
    text += fmt::format("; {:x} on node {} is {} since {} ms", std::get<Position>(place), std::get<NodeId>(place).value,
                        kFates[static_cast<std::size_t>(copy.fate)], copy.since / kMilli);
  return text;
}

}  // namespace warren::sim::multi_node
