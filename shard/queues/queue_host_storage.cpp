// Recovers queues and mirrors, and exchanges chunks between them and the store.
#include <algorithm>
#include <utility>

#include "shard/queues/key_eviction.hpp"
#include "shard/queues/queue_host.hpp"

namespace warren::shard {

void QueueHost::restore(broker::RecoveredQueue recovered, const Now& now) {
  const QueueId id = recovered.meta.queue;
  const ServedQueue served(catalog_, id);
  for (const broker::ChunkMeta& meta : recovered.chunks) paging_.bodies().restore(meta);
  paging_.key_blocks().restore(id, recovered.keys.blocks);
  if (!has_any(id)) {
    const broker::QueueDefinition& queue = *catalog_.queue(id);
    mirrors_.add(queue, hosted_settings(catalog_, storage_, queue, catalog_.policy_of(id).get()), {});
  }
  broker::PagedMessages& paged = *find_paged(id);
  broker::QueueContents contents = broker::load_contents(std::move(recovered), paged.messages.levels(), now);
  if (LocalQueue* hosted = find(id)) {
    broker::check_keys(contents, catalog_.queue(id)->history->last_split_epoch);
    // Without an election, the replica already has the version of its epoch.
    if (hosted->candidate() == nullptr) contents.replica = hosted->replica;
    hosted->load(std::move(contents), catalog_.queue(id)->history->last_split_epoch);
    schedule(*hosted);
    mark_dirty(*hosted);
  } else {
    paged.messages.load(std::move(contents));
  }
  paging_.lists().update(paged);
}

void QueueHost::keep_as_replica(const broker::QueueDefinition& definition, HostEffects effects) {
  if (!has(definition.ref.id)) return;
  broker::QueueContents contents = take_contents(definition.ref.id, effects);
  mirrors_.add(definition, hosted_settings(catalog_, storage_, definition, nullptr), std::move(contents));
}

void QueueHost::mark_damaged(const broker::QueueDefinition& definition, HostEffects effects) {
  keep_as_replica(definition, effects);
  if (mirror::Mirror* mirror = mirrors_.find(definition.ref.id)) mirror->mark_damaged(effects.wal);
}

HeldMessages& QueueHost::hold_divergent(DivergentQueue queue, HostEffects effects) {
  const broker::QueueDefinition& definition = queue.definition;
  const QueueId id = definition.ref.id;
  const broker::QueueSettings settings = hosted_settings(catalog_, storage_, definition, nullptr);
  const broker::PagedMessages* paged = find_paged(id);
  const broker::PositionSet positions = paged == nullptr ? broker::PositionSet() : paged->messages.positions();
  broker::QueueContents divergent;
  if (std::ranges::any_of(positions.ranges(), [&](const auto& range) { return queue.is_divergent(range.first); })) {
    broker::QueueContents rest = has(id) ? take_contents(id, effects) : mirrors_.take(id);
    divergent = take_divergent(rest, queue);
    if (rest.storage != nullptr) {
      rest.storage->forget_senders();
      // Recovery leaves empty chunks to be erased. Later, that would erase new chunks of the divergent messages, which
      // may have the same keys.
      rest.storage->chunks().take_erased(id, effects.erased_chunks);
    }
    mirrors_.add(definition, settings, std::move(rest));
  }
  return divergent_.add(std::move(queue), settings, std::move(divergent));
}

void QueueHost::evict_keys(const Now& now) {
  for (const KeyEviction& eviction : plan_key_evictions(paging_.lists().keys, thresholds_.key_bytes, catalog_)) {
    eviction.replica->messages.keys()->evict(eviction.count, now);
    paging_.lists().update(*eviction.replica);
    LocalQueue* hosted = find(eviction.replica->messages.ref().id);
    if (hosted == nullptr) continue;
    statistics_.host_counts().evicted_keys += eviction.count;
    mark_dirty(*hosted);
  }
}

cluster::QueueSizes QueueHost::measure_sizes() {
  for (const QueueId id : std::exchange(resized_, {})) {
    LocalQueue* hosted = find(id);
    if (hosted == nullptr || !std::exchange(hosted->is_resized, false)) continue;
    sizes_.set(id, hosted->counted_bytes, QueueSizeTracker::bytes_of(hosted->queue->stats()));
  }
  return sizes_.report(queues_.size());
}

broker::PagedMessages* QueueHost::find_paged(QueueId id) {
  LocalQueue* hosted = find(id);
  return hosted == nullptr ? mirrors_.find_paged(id) : &hosted->paged;
}

bool QueueHost::flush_range(QueueId id, const SegmentRange& span, std::size_t bytes_max, const Now& now,
                            StoreJob& job) {
  bool is_here = false;
  bool is_complete = true;
  const broker::PagedMessages* replica = find_paged(id);
  const broker::KeyTable* keys = replica == nullptr ? nullptr : replica->messages.keys();
  // A key reaches the store only together with its message, or after it.
  broker::PositionRange positions{span.first, span.last};
  if (keys != nullptr) positions.cover(KeyBlocks::written_positions(span.keys, *keys));
  // The store keeps the metadata of the last one.
  for_each_paged(id, [&](broker::PagedMessages& paged) {
    is_here = true;
    is_complete &= paging_.flush_range(paged.messages, {positions.first, positions.last}, bytes_max, now, job);
  });
  if (!is_here) job.erased_queues.push_back(id);
  if (is_complete) paging_.key_blocks().update(id, keys, span.keys, now, job);
  // Not the current version: the WAL may still lose the later messages that it covers.
  if (is_here && is_complete && span.replica) job.replica_states.push_back({id, *span.replica});
  return is_complete;
}

void QueueHost::on_job_committed(const StoreJob& job) {
  for (const broker::ChunkWrite& write : job.writes) {
    const QueueId id = write.key.queue;
    // Messages ignore a chunk that they do not have.
    for_each_paged(id, [&](broker::PagedMessages& paged) {
      paged.messages.on_chunk_written(write.key.priority, write.key.first);
      paging_.lists().update(paged);
    });
    LocalQueue* hosted = find(id);
    if (hosted == nullptr) continue;
    if (hosted->queue->stats().consumers != 0) may_need_chunks_.push_back(id);
    // Delayed messages that have left memory must be read again before they are due.
    schedule(*hosted);
  }
}

void QueueHost::request_chunks(std::vector<broker::ChunkRequest>& loads, bool paging_is_behind) {
  const std::size_t ahead = paging_.ready_excess_bytes() != 0
                                ? std::min(storage_.chunk_bytes, storage_.read_ahead_bytes)
                                : storage_.read_ahead_bytes;
  for (const QueueId id : may_need_chunks_) {
    LocalQueue* hosted = find(id);
    if (hosted == nullptr || !hosted->may_read()) continue;
    if (hosted->queue->take_chunk_requests(ahead, loads, false)) dead_letters_.request_read(id);
  }
  may_need_chunks_.clear();
  if (!paging_is_behind) dead_letters_.request_chunks(ahead, loads);
  streams_.cache.trim(thresholds_.ready_bytes / 2);
}

bool QueueHost::is_known_empty(QueueId id) const {
  const broker::QueueDefinition* queue = catalog_.queue(id);
  if (queue == nullptr || find(id) == nullptr || messages_of(id) == nullptr) return false;
  // Until an election has ended, another replica may turn out to have messages.
  if (is_candidate(id) && (!queue->mirrors.empty() || !queue->retained->empty())) return false;
  bool has_divergent_messages = false;
  divergent_.for_each(
      [&](const HeldMessages& held) { has_divergent_messages |= held.queue.definition.name == queue->name; });
  return !has_divergent_messages && messages_of(id)->positions().empty();
}

std::uint32_t QueueHost::on_chunk_loaded(const ChunkReply& read, const Now& now, HostEffects effects) {
  const OpenQueue hosted = open_with_policy(read.load.queue.id, now, effects);
  if (!hosted) {
    if (read.load.is<broker::ForDigest>()) mirrors_.on_chunk_loaded(read.load, read.messages, effects.of_mirrors());
    return 0;
  }
  const broker::ChunkIndex* chunks = hosted->paged.messages.chunks();
  const Position last_of_chunk = chunks == nullptr ? 0 : chunks->last_of(read.load.priority, read.load.first);
  std::uint32_t lost = 0;
  if (read.load.is<broker::ForDigest>()) {
    if (hosted->verification == nullptr) return 0;
    hosted->verification->on_chunk_loaded(read.load, read.messages, hosted->paged.messages);
  } else if (read.load.is<broker::ForCatchUp>()) {
    if (hosted->replicator == nullptr) return 0;
    const auto skipped = hosted->replicator->on_chunk_loaded(read.load, read.messages, hosted->paged.messages);
    if (!skipped) return 0;
    lost = *skipped;
    // An owner that stays counts these messages when its consumers reach them. One that moves away never does.
    const broker::QueueDefinition* queue = catalog_.queue(hosted->ref.id);
    if (lost != 0 && queue != nullptr && queue->move.to == std::get<broker::ForCatchUp>(read.load.purpose).mirror)
      removals_.record(broker::RemovalReason::damaged, hosted->ref.id, lost);
  } else if (gate_.admit(phase_of(*hosted), read, now.instant_ms)) {
    broker::QueueEffects out = hosted.begin_input();
    lost = hosted->queue->on_chunk_loaded(read.load.priority, read.load.first, read.messages, now, out);
    if (lost != 0) removals_.record(broker::RemovalReason::damaged, hosted->ref.id, lost);
    statistics_.end_call(hosted->traffic, *hosted->queue);
  }
  // A publisher may still retry one of the lost messages.
  if (broker::KeyTable* keys = hosted->paged.messages.keys(); keys != nullptr && lost != 0)
    keys->forget({read.load.first, last_of_chunk == 0 ? read.load.first + broker::kChunkSpanMax - 1 : last_of_chunk});
  mark_dirty(*hosted);
  return lost;
}

}  // namespace warren::shard
