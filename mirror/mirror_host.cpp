#include "mirror/mirror_host.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/check.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"

namespace warren::mirror {

void MirrorHost::add(const broker::QueueDefinition& definition, const broker::QueueSettings& settings,
                     broker::QueueContents contents) {
  WARREN_CHECK(!mirrors_.contains(definition.ref.id), "a shard has one mirror of a queue");
  auto added = std::make_unique<LocalMirror>(definition.ref, settings.levels(), settings.durable,
                                             !dropped_.contains(definition.ref.id));
  added->mirror.load(std::move(contents));
  paging_.update(added->paged);
  mirrors_.insert(definition.ref.id, std::move(added));
}

void MirrorHost::drop(QueueId id, MirrorHostEffects effects, const broker::PositionSet& reserved) {
  LocalMirror* hosted = find_local(id);
  if (hosted != nullptr) dropped_.insert(id);
  if (catalog_.queue(id) == nullptr) dropped_.erase(id);
  if (hosted == nullptr) return;
  hosted->mirror.drop(effects.wal, effects.erased_chunks, reserved);
  erase(*hosted);
}

void MirrorHost::follow_wall_clock(const Now& now) {
  // The two clocks are not read at the same moment.
  constexpr std::int64_t kNoise_ms = 1000;
  const std::int64_t lead_ms = now.wall_ms() - now.instant_ms;
  if (!lowest_lead_ms_) lowest_lead_ms_ = lead_ms;
  const std::int64_t set_back_ms = *lowest_lead_ms_ - lead_ms;
  if (set_back_ms <= kNoise_ms) return;
  lowest_lead_ms_ = lead_ms;
  for_each_id([&](QueueId id) {
    // A delayed queue has a clock of its own.
    if (const broker::QueueDefinition* queue = catalog_.queue(id); queue != nullptr && !queue->is_delayed())
      find(id)->postpone_deadlines(set_back_ms);
  });
}

broker::QueueContents MirrorHost::take(QueueId id) {
  LocalMirror& hosted = *find_local(id);
  broker::QueueContents contents = hosted.mirror.take_contents();
  erase(hosted);
  return contents;
}

void MirrorHost::erase(LocalMirror& hosted) {
  paging_.remove(hosted.paged);
  deferred_bytes_ -= hosted.deferred_bytes;
  mirrors_.erase(hosted.mirror.ref().id);
}

void MirrorHost::request_ack(LocalMirror& hosted) {
  if (!std::exchange(hosted.ack_due, true)) ack_due_.push_back(hosted.mirror.ref().id);
}

void MirrorHost::on_replication(NodeId from, const ReplicationMessage& message, const Now& now,
                                MirrorHostEffects effects, const broker::PositionSet& reserved) {
  LocalMirror* hosted = find_local(message.queue.id);
  if (hosted == nullptr) {
    // The candidate for a classic queue asks every node, and would wait 30 s for one that does not answer.
    const broker::QueueDefinition* queue = catalog_.queue(message.queue.id);
    // An unmerged replica of any queue is asked until it answers, even if damage has left nothing of it.
    const bool is_awaited = queue != nullptr && (!queue->has_members() || !queue->retained->unmerged.empty());
    if (std::holds_alternative<VersionRequest>(message.content) && is_awaited)
      effects.outbound_replication.push_back({from, {message.queue, VersionResponse{broker::kDroppedReplica}}});
    const auto* start = std::get_if<StartReplication>(&message.content);
    if (start != nullptr && queue != nullptr && !queue->retained->unmerged.empty())
      effects.outbound_replication.push_back({from, {message.queue, MirrorPositions{start->replication_id}}});
    return;
  }
  // The fence. A former owner gets no ack, and so confirms nothing. A new owner whose epoch this node has not learned
  // yet gets no answer either.
  if (hosted->mirror.ref().epoch != message.queue.epoch) return;
  hosted->owner = from;
  // A replica from a discarded generation is not trusted either, but says nothing about the disk.
  const broker::ReplicaState before = hosted->mirror.replica();
  const bool is_of_other_generation =
      before.version.epoch && broker::offset_of(before.version.epoch) != catalog_.counters().epoch_offset;
  const bool was_damaged = before.trust == broker::Trust::damaged && !is_of_other_generation;
  std::vector<ReplicationMessage> replies;
  MirrorEffects out{.wal = effects.wal,
                    .next_write = effects.next_write,
                    .replies = replies,
                    .erased_chunks = effects.erased_chunks,
                    .reserved = reserved.empty() ? nullptr : &reserved,
                    .is_disk_behind = effects.is_disk_behind,
                    .may_defer = deferred_bytes_ < effects.deferred_bytes_max};
  if (const auto* start = std::get_if<StartReplication>(&message.content))
    hosted->mirror.on(*start, out);
  else if (const auto* batch = std::get_if<ReplicationBatch>(&message.content))
    hosted->mirror.on(*batch, now, out);
  else if (std::holds_alternative<VersionRequest>(message.content))
    replies.push_back(
        {message.queue, VersionResponse{hosted->mirror.replica(), has_stopped_in_order_, hosted->mirror.known_end()}});
  deferred_bytes_ -= std::exchange(hosted->deferred_bytes, hosted->mirror.deferred_bytes());
  deferred_bytes_ += hosted->deferred_bytes;
  if (was_damaged && hosted->mirror.replica().trust != broker::Trust::damaged) ++repaired_replicas_;
  on_verify_request(*hosted, message.content, effects, replies);
  paging_.update(hosted->paged);
  for (ReplicationMessage& reply : replies) effects.outbound_replication.push_back({from, std::move(reply)});
  request_ack(*hosted);
}

void MirrorHost::send_acks(MirrorHostEffects effects) {
  for (const QueueId id : std::exchange(ack_due_, {})) {
    LocalMirror* hosted = find_local(id);
    if (hosted == nullptr) continue;
    hosted->ack_due = false;
    if (catalog_.queue(id) == nullptr) continue;
    std::vector<ReplicationMessage> replies;
    const bool waits_for_paging = is_paging_behind_ && !hosted->mirror.has_caught_up();
    hosted->mirror.ack(waits_for_paging ? 0 : effects.durable.of(id), replies);
    for (ReplicationMessage& reply : replies) effects.outbound_replication.push_back({hosted->owner, std::move(reply)});
    if (hosted->mirror.has_pending_acks() && !std::exchange(hosted->is_pending, true)) pending_.push_back(id);
  }
}

void MirrorHost::on_wal_durable() { request_pending_acks(); }

void MirrorHost::set_paging_behind(bool is_behind) {
  if (std::exchange(is_paging_behind_, is_behind) && !is_behind) request_pending_acks();
}

void MirrorHost::request_pending_acks() {
  for (const QueueId id : std::exchange(pending_, {}))
    if (LocalMirror* hosted = find_local(id)) {
      hosted->is_pending = false;
      request_ack(*hosted);
    }
}

// ---- digests for warrenctl verify_queue ----

void MirrorHost::on_verify_request(LocalMirror& hosted, const ReplicationBody& content, MirrorHostEffects effects,
                                   std::vector<ReplicationMessage>& replies) {
  if (const auto* positions = std::get_if<PositionsRequest>(&content))
    return report_positions(*positions, hosted.mirror, replies);
  const auto* digests = std::get_if<DigestRequest>(&content);
  if (digests == nullptr) return;
  hosted.digest_scan = start_digest(*digests, hosted.mirror);
  continue_digest(hosted, effects, replies);
}

void MirrorHost::continue_digest(LocalMirror& hosted, MirrorHostEffects effects,
                                 std::vector<ReplicationMessage>& replies) {
  if (mirror::continue_digest(*hosted.digest_scan, hosted.mirror, effects.loads, replies)) hosted.digest_scan.reset();
}

void MirrorHost::on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<broker::StoredMessage>& messages,
                                 MirrorHostEffects effects) {
  LocalMirror* hosted = find_local(load.queue.id);
  const broker::QueueDefinition* definition = catalog_.queue(load.queue.id);
  if (hosted == nullptr || definition == nullptr || !hosted->digest_scan) return;
  if (!hosted->digest_scan->on_chunk_loaded(load, messages, hosted->mirror.chunks())) return;
  std::vector<ReplicationMessage> replies;
  continue_digest(*hosted, effects, replies);
  for (ReplicationMessage& reply : replies)
    effects.outbound_replication.push_back({definition->owner, std::move(reply)});
  request_ack(*hosted);
}

}  // namespace warren::mirror
