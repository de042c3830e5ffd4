#include "tests/sim/cluster/losses/replica_ledger.hpp"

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

ReplicaLedger::EndedReplicas ReplicaLedger::on_step(const Member& member, ShardIndex index,
                                                    const shard::ShardEffects& effects) {
  const NodeId node = member.identity.self;
  const broker::Catalog& catalog = member.threads[index].shard->catalog();
  EndedReplicas ended;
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

void ReplicaLedger::on_written(const Place& place, std::optional<broker::ChunkKey> chunk,
                               const broker::Message& message, const broker::Catalog& catalog) {
  const broker::QueueDefinition* queue = catalog.queue(std::get<QueueId>(place));
  if (queue == nullptr || !queue->survives_restart()) return;
  const MessageKey key{queue->name, number_of(message)};
  History& history = messages_.try_emplace(key, History{key}).first->second;
  Replica& replica = history.replicas.try_emplace(place, Replica{place, &history}).first->second;
  if (std::exchange(replica.fate, ReplicaFate::intact) != ReplicaFate::intact) replica.is_spare = false;
  if (std::exchange(replica.since, sim_.now) != sim_.now || chunk) replica.chunk = chunk;
  places_[place] = &replica;
}

// Whether an owner may remove a message is for the checks of the clients to say.
void ReplicaLedger::on_removed(const Member& member, ShardIndex index, const broker::WalRecord& record,
                               EndedReplicas& ended) {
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
    Replica& replica = *at->second;
    replica.message->is_removed |= is_by_owner;
    if (replica.fate != ReplicaFate::intact) continue;
    end(replica, replica.is_spare ? ReplicaFate::released : ReplicaFate::erased, sim_.now);
    if (!replica.message->is_removed && !replica.is_spare)
      ended.push_back({replica.message->key, !queue->has_replica_on(node) && lacks_successor(*queue) &&
                                                 relied_on_[record.queue].contains(node)});
  }
}

ReplicaLedger::EndedReplicas ReplicaLedger::on_recovery(const Member& member, const shard::RecoveredNode& recovered) {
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
  EndedReplicas ended;
  for_each_replica_on(member.identity.self, [&](Replica& replica) {
    const auto& [node, queue, position] = replica.place;
    if (replica.fate == ReplicaFate::corrupt || replica.fate == ReplicaFate::forgotten) return;
    if (found[queue].contains(position)) {
      replica.fate = ReplicaFate::intact;  // also if its removal was not durable
    } else if (replica.fate == ReplicaFate::intact) {
      end(replica, damage ? ReplicaFate::destroyed : ReplicaFate::unsynced, damage ? damage.mapped() : sim_.now);
      if (!replica.message->is_removed) ended.push_back({replica.message->key});
    }
  });
  return ended;
}

// An owner cannot know of a corrupt chunk that it has not read, nor of damage that comes while its decision is on the
// way to the controller. It must know of all damage from former epochs.
void ReplicaLedger::on_assignment(const broker::QueueDefinition& queue) {
  epochs_[queue.ref.id] = queue.ref.epoch;
  relied_on_[queue.ref.id].insert(queue.owner);
  relied_on_[queue.ref.id].insert(queue.mirrors.begin(), queue.mirrors.end());
  for (const auto& [place, replica] : places_) {
    const auto& [node, id, position] = place;
    if (id != queue.ref.id || replica->fate != ReplicaFate::intact) continue;
    if (queue.is_stored_on(node)) {
      // The node may still have to apply the entry that has released its replica.
      replica->is_spare &= node != queue.owner && !contains(queue.in_sync, node);
      continue;
    }
    const auto at_owner = places_.find({queue.owner, id, position});
    if (at_owner == places_.end() || lacks_successor(queue)) continue;
    const Replica& relied_on = *at_owner->second;
    replica->is_spare |= relied_on.fate == ReplicaFate::intact || relied_on.fate == ReplicaFate::corrupt ||
                         (relied_on.fate == ReplicaFate::destroyed && relied_on.ended_in == queue.ref.epoch);
  }
}

// ---- faults ----

void ReplicaLedger::on_chunks_damaged(const Member& member) {
  std::set<broker::ChunkKey> chunks;
  for (const auto& [name, value] : member.storage->disk().values())
    if (const auto key = value.damaged ? shard::decode_chunk_key(name.second) : std::nullopt) chunks.insert(*key);
  for_each_replica_on(member.identity.self, [&](Replica& replica) {
    if (replica.fate == ReplicaFate::intact && replica.chunk && chunks.contains(*replica.chunk))
      end(replica, ReplicaFate::corrupt, sim_.now);
  });
  chunks_damaged_at_[member.identity.self] = sim_.now;
}

void ReplicaLedger::on_chunk_read(NodeId node, const shard::ChunkReply& reply) {
  const auto damage = chunks_damaged_at_.find(node);
  if (!reply.error || reply.error->kind != persist::IoErrorKind::corrupt || damage == chunks_damaged_at_.end()) return;
  const broker::ChunkKey chunk{reply.load.queue.id, reply.load.priority, reply.load.first};
  for_each_replica_on(node, [&](Replica& replica) {
    const auto is_read = [&](const broker::StoredMessage& one) {
      return one.message && one.position == std::get<Position>(replica.place);
    };
    if (replica.fate == ReplicaFate::intact && replica.chunk == chunk && std::ranges::none_of(reply.messages, is_read))
      end(replica, ReplicaFate::corrupt, damage->second);
  });
}

void ReplicaLedger::on_forgotten(NodeId node) {
  for_each_replica_on(node, [this](Replica& replica) {
    if (replica.fate == ReplicaFate::intact) end(replica, ReplicaFate::forgotten, sim_.now);
  });
}

void ReplicaLedger::end(Replica& replica, ReplicaFate fate, Micros at) {
  replica.fate = fate;
  replica.since = at;
  replica.ended_in = epochs_[std::get<QueueId>(replica.place)];
}

void ReplicaLedger::for_each_replica_on(NodeId node, const std::function<void(Replica&)>& visit) {
  auto at = places_.lower_bound({node, QueueId(), 0});
  for (; at != places_.end() && std::get<NodeId>(at->first) == node; ++at) visit(*at->second);
}

// ---- questions ----

ReplicaFate ReplicaLedger::fate_of(const MessageKey& message) const {
  const auto history = messages_.find(message);
  if (history == messages_.end()) return ReplicaFate::unsynced;
  const Replica* last = nullptr;
  for (const auto& [place, replica] : history->second.replicas) {
    if (replica.fate == ReplicaFate::intact) return ReplicaFate::intact;
    const bool counts = replica.fate != ReplicaFate::unsynced && replica.fate != ReplicaFate::released;
    if (counts && (last == nullptr || replica.since > last->since)) last = &replica;
  }
  return last == nullptr ? ReplicaFate::unsynced : last->fate;
}

std::size_t ReplicaLedger::intact_replicas(const MessageKey& message) const {
  const auto is_intact = [](const auto& entry) { return entry.second.fate == ReplicaFate::intact; };
  return static_cast<std::size_t>(std::ranges::count_if(messages_.at(message).replicas, is_intact));
}

bool ReplicaLedger::has_replica(const MessageKey& message, ReplicaFate fate) const {
  const auto history = messages_.find(message);
  const auto has_fate = [fate](const auto& entry) { return entry.second.fate == fate; };
  return history != messages_.end() && std::ranges::any_of(history->second.replicas, has_fate);
}

std::set<MessageKey> ReplicaLedger::messages_at(NodeId node, QueueId queue,
                                                const broker::PositionSet& positions) const {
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

std::string ReplicaLedger::describe(const MessageKey& message) const {
  constexpr const char* kFates[] = {"intact", "unsynced", "released", "corrupt", "destroyed", "forgotten", "erased"};
  std::string text = fmt::format("message {} of {}", message.number, message.queue);
  const auto history = messages_.find(message);
  if (history == messages_.end()) return text;
  for (const auto& [place, replica] : history->second.replicas)
    text += fmt::format("; {:x} on node {} is {} since {} ms", std::get<Position>(place), std::get<NodeId>(place).value,
                        kFates[static_cast<std::size_t>(replica.fate)], replica.since / kMilli);
  return text;
}

}  // namespace warren::sim::multi_node
