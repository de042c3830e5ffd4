// The owner's side of catch-up: sends a mirror the messages that it lacks, while the queue is in use.
//
// There is no log to replay. A position names the same message on every node (docs/internals/failover.md), so the owner
// compares two sets. If it has 5..9 and the mirror reports 3..6, the mirror must remove 3..4 and get 7..9. Catch-up
// sends paged-out messages chunk by chunk, then those in memory, then the missing deduplication keys, and at last the
// state of the queue.
#include <algorithm>
#include <functional>
#include <iterator>
#include <ranges>
#include <utility>

#include "mirror/replicator.hpp"

namespace warren::mirror {

using broker::PositionRange;
using broker::PositionSet;
using broker::Priority;
using broker::QueuedMessage;
using broker::StoredMessage;

namespace {

// Catch-up bytes in flight to one mirror while no publisher waits: enough to fill a commit of its store.
constexpr std::size_t kCatchUpWindowBytes = 8 << 20;
constexpr std::size_t kCatchUpBatchBytes = 256 << 10;  // in one batch
constexpr std::size_t kKeysPerBatch = 8192;
// Messages collected from memory in one scan.
constexpr std::size_t kCollectedBytesMax = 8 << 20;
// Catch-up rate while clients use the queue, because catch-up competes with them for CPU and disks.
constexpr std::uint64_t kCatchUpBytesPerSecondInUse = 32 << 20;
constexpr Instant kInUseFor_ms = 100;
// Limit of ranges stored from MirrorPositions. The messages of further ranges are sent although the mirror has them.
constexpr std::size_t kReportedRangesMax = 1 << 20;

// The last position of a chunk; 0 if it no longer exists.
Position last_position_of(const broker::ChunkIndex& chunks, const broker::ChunkRequest& load) {
  return chunks.live_count(load.priority, load.first) == 0
             ? 0
             : chunks.meta({load.queue.id, load.priority, load.first}).last;
}

// Encodes the state that a mirror needs beside the messages, and has missed the changes of: the positions up to which
// the queue has delivered, its offsets or delivery counts, the times of arrival, the nodes of its consumers, and the
// table of senders.
broker::PeerRecordsRef encode_state(const broker::QueueMessages& queue, const Now& now) {
  const broker::QueueMeta meta = queue.meta();
  const std::vector<Position>& marks = meta.delivered;
  broker::WalRecordWriter writer;
  writer.begin({});
  for (std::size_t priority = 0; priority < marks.size(); ++priority)
    if (marks[priority] != 0) writer.delivered(queue.ref().id, static_cast<Priority>(priority), marks[priority]);
  if (meta.offsets) {
    ByteBuffer encoded;
    meta.offsets->encode(encoded);
    writer.offsets(meta.queue, encoded.view());
  }
  for (const broker::CountRun& run : meta.delivery_counts) writer.delivery_count(queue.ref().id, run);
  writer.arrivals(meta.queue, meta.arrivals, now.wall_s);
  if (!queue.consumer_nodes().empty()) writer.consumer_nodes(queue.ref().id, queue.consumer_nodes());
  // A queue without a table sends an empty one, which knows nothing from before this epoch.
  const broker::SenderTable none(queue.ref().epoch);
  writer.senders(queue.ref().id, queue.senders() == nullptr ? none : *queue.senders());
  return writer.take_for_peers();
}

}  // namespace

bool Replicator::on(NodeId from, const MirrorKeys& reported) {
  MirrorProgress* progress = find_replicating(from, reported.replication_id);
  if (progress != nullptr && progress->state == MirrorProgress::State::probing &&
      progress->key_positions.size() < kReportedRangesMax)
    std::ranges::copy(reported.ranges, std::back_inserter(progress->key_positions));
  return false;
}

// The mirror forgets the keys that this queue lacks. If it kept the key of a message that never arrived here, it would
// drop the publisher's retry after another failover. `surplus` covers such keys even if the report was cut off.
void Replicator::compare_keys(MirrorProgress& progress, const broker::QueueMessages& queue,
                              const PositionSet& surplus) {
  std::vector<PositionRange> reported = std::exchange(progress.key_positions, {});
  const PositionSet ours = queue.keys() == nullptr ? PositionSet() : queue.keys()->positions();
  progress.missing_keys = ours.below(progress.live_from).without(PositionSet::from_ranges(reported));
  if (reported.empty()) return;
  std::ranges::copy(surplus.ranges(), std::back_inserter(reported));
  const PositionSet unknown = PositionSet::from_ranges(std::move(reported)).without(ours);
  for (const PositionRange& range : unknown.ranges()) records().keys_forgotten(queue_.id, range);
}

bool Replicator::on(NodeId from, MirrorPositions& reported, const broker::QueueMessages& queue) {
  MirrorProgress* progress = find_replicating(from, reported.replication_id);
  if (progress == nullptr || progress->state != MirrorProgress::State::probing) return false;
  if (progress->positions.size() < kReportedRangesMax)
    std::ranges::move(reported.ranges, std::back_inserter(progress->positions));
  if (!reported.last) return false;
  const PositionSet theirs = PositionSet::from_ranges(std::exchange(progress->positions, {}));
  const PositionSet ours = queue.positions().below(progress->live_from);
  // The mirror's surplus was acked here while it was away, or was accepted by a former owner and never reached this
  // one. The removals join the open batch, which goes to all mirrors; those without the messages ignore them.
  const PositionSet surplus = theirs.without(ours);
  compare_keys(*progress, queue, surplus);
  for (const PositionRange& range : surplus.ranges()) records().removed(queue_.id, range.first, range.last);
  progress->missing = ours.without(theirs);
  progress->missing_at_start = progress->missing.count();
  // `ha-sync-mode: manual` spares a queue the load of filling a new, empty mirror. It does not apply to a mirror that
  // has messages, had caught up before or succeeds one that had, nor once the queue has left its first epoch.
  const bool restores_a_replica = expects_successor_ || std::ranges::any_of(ever_caught_up_, [&](NodeId node) {
                                    return node == from || find(node) == nullptr;
                                  });
  progress->must_catch_up |= !theirs.empty() || queue_.epoch.value > 1 || restores_a_replica;
  progress->state = MirrorProgress::State::catching_up;
  // A mirror that waits for an operator gets no batch from an idle queue. Only a batch says how many messages it lacks,
  // and it must report that number as lost if it is promoted. So it gets an empty one.
  if (!is_catch_up_wanted(*progress) && !progress->missing.empty()) records().touch(queue_.id);
  return true;
}

void Replicator::catch_up(MirrorProgress& progress, const broker::QueueMessages& queue, const Now& now,
                          ReplicatorEffects& effects) {
  progress.rate_limiter.pause();
  // A new mirror waits until an operator requests the catch-up or consumers have removed all messages that it lacks.
  if (!is_catch_up_wanted(progress) && !progress.missing.empty()) return progress.collected.clear();
  // While publishers wait for confirms, only one batch of catch-up is in flight. A new message would otherwise queue
  // behind up to 8 MiB of older ones. That does not help publishers who wait for this catch-up itself.
  const std::size_t window = pending_confirms_.empty() || is_awaited(progress) ? kCatchUpWindowBytes : 1;
  while (progress.unacked_bytes < window && !progress.loading) {
    const std::uint64_t rate = catch_up_rate(progress, now.instant_ms);
    if (!progress.rate_limiter.try_acquire(rate, now.instant_ms)) return;
    if (!progress.collected.empty()) {
      send_collected(progress, queue.stored_time(now), effects);
      continue;
    }
    progress.charge(effects.catch_up_budget);
    if (progress.missing.empty() && !progress.missing_keys.empty()) {
      send_missing_keys(progress, queue, now, effects);
      continue;
    }
    if (!progress.missing.empty() && !effects.catch_up_budget.may_read(queue_.id, progress.node)) return;
    // A message may be paged out to a chunk that the search has already passed, and is then found neither in the later
    // chunks nor in memory. Catch-up therefore ends only after a search that began at the first chunk and found nothing
    // in either place.
    const bool looks_at_all = progress.next_chunk == std::pair<Priority, Position>{};
    if (read_next_chunk(progress, queue, effects)) return;
    // Collected messages block a part of the budget until they are sent, so that must not take long.
    std::size_t bytes_max = std::min(kCollectedBytesMax, effects.catch_up_budget.read_bytes_max());
    if (rate != 0) bytes_max = std::min<std::uint64_t>(bytes_max, std::max<std::uint64_t>(rate, kCatchUpBatchBytes));
    collect_missing(progress, queue, bytes_max, queue.stored_time(now));
    if (!progress.collected.empty() || !looks_at_all) continue;
    // The search has found none of the positions that may be left, so they cannot be sent.
    progress.missing_keys = progress.missing_keys.without(std::exchange(progress.missing, {}));
    if (progress.missing_keys.empty()) return finish_catch_up(progress, queue, now, effects);
  }
}

// Publishers wait for an in-sync mirror, and for a member that completes the majority. Catch-up normally gives way to
// the clients of the queue, but to slow down these catch-ups would only block the clients longer.
bool Replicator::is_awaited(const MirrorProgress& progress) const {
  const auto has_caught_up = [](const MirrorProgress& one) { return one.has_caught_up(); };
  return progress.in_sync || (quorum_.has_members() && !quorum_.is_majority(mirrors_, has_caught_up));
}

// Bytes per second; 0: no limit.
std::uint64_t Replicator::catch_up_rate(const MirrorProgress& progress, Instant now) const {
  if (is_awaited(progress) || now >= last_used_at_ + kInUseFor_ms) return catch_up_max_bytes_per_s_;
  return catch_up_max_bytes_per_s_ == 0 ? kCatchUpBytesPerSecondInUse
                                        : std::min(catch_up_max_bytes_per_s_, kCatchUpBytesPerSecondInUse);
}

void Replicator::finish_catch_up(MirrorProgress& progress, const broker::QueueMessages& queue, const Now& now,
                                 ReplicatorEffects& effects) {
  progress.state = MirrorProgress::State::finishing;
  send(progress, encode_state(queue, now), true, effects);
  progress.on_batch_sent(batch_index_, 0);
  progress.final_batch = progress.last_batch;
}

// A scan of all messages in memory is expensive, so one scan collects messages for many batches.
void Replicator::collect_missing(MirrorProgress& progress, const broker::QueueMessages& queue, std::size_t bytes_max,
                                 const Now& now) const {
  progress.read_bytes = 0;
  queue.for_each_in_memory([&](const QueuedMessage& queued, bool) {
    if (progress.read_bytes > bytes_max || !progress.missing.contains(queued.position)) return;
    progress.read_bytes += queued.message->footprint_bytes();
    progress.collected.push_back(
        {queued.message, queued.position, to_wall(queued.deadline, now), queued.redelivered != 0});
  });
  std::ranges::sort(progress.collected, std::greater{}, &StoredMessage::position);
}

// Sends collected messages, up to the size of one batch.
void Replicator::send_collected(MirrorProgress& progress, const Now& now, ReplicatorEffects& effects) {
  broker::WalRecordWriter writer(broker::WalRecordWriter::LargeMessages::referred);
  ByteBuffer buffer;
  buffer.extend(std::min(kCatchUpBatchBytes, progress.read_bytes));
  buffer.clear();
  writer.begin(std::move(buffer));
  std::vector<PositionRange> sent;
  std::size_t referred_bytes = 0;
  while (!progress.collected.empty() && writer.bytes() + referred_bytes < kCatchUpBatchBytes) {
    const StoredMessage& one = progress.collected.back();
    // A message that was removed since it was collected is no longer missing, and must not return on the mirror.
    if (progress.missing.contains(one.position)) {
      // The clocks of two nodes may differ, so the mirror gets the time that is left (docs/internals/storage.md).
      const Instant deadline = to_instant(one.deadline, now);
      writer.enqueue(queue_.id, one.position, one.message, to_wall(deadline, broker::time_left_at(now)));
      if (one.message->is_large()) referred_bytes += one.message->footprint_bytes();
      sent.push_back({one.position, one.position});
    }
    progress.collected.pop_back();
  }
  if (sent.empty()) return;
  if (progress.missing_sent == 0) progress.first_sent_at = now.instant_ms;
  progress.missing_sent += sent.size();
  progress.missing = progress.missing.without(PositionSet::from_ranges(std::move(sent)));
  const std::size_t bytes = writer.bytes() + referred_bytes;
  send_catch_up(progress, writer.take_for_peers(), bytes, effects);
}

// Keys follow the messages, so a mirror never has the key of a message that it still lacks. Keys that have left the
// table since the catch-up began are skipped.
void Replicator::send_missing_keys(MirrorProgress& progress, const broker::QueueMessages& queue, const Now& now,
                                   ReplicatorEffects& effects) {
  std::vector<broker::DeduplicationKey> keys;
  for (const PositionRange& range : progress.missing_keys.ranges())
    if (keys.size() < kKeysPerBatch) queue.keys()->collect(range, kKeysPerBatch, keys);
  const bool is_last = keys.size() < kKeysPerBatch;
  progress.missing_keys =
      is_last ? PositionSet() : progress.missing_keys.within(PositionSet::all_from(keys.back().position + 1));
  if (keys.empty()) return;
  broker::WalRecordWriter writer;
  writer.begin({});
  writer.keys(queue_.id, keys, broker::time_left_at(now));
  const std::size_t bytes = writer.bytes();
  send_catch_up(progress, writer.take_for_peers(), bytes, effects);
}

void Replicator::send_catch_up(MirrorProgress& progress, broker::PeerRecordsRef records, std::size_t bytes,
                               ReplicatorEffects& effects) {
  progress.unacked_bytes += bytes;
  progress.rate_limiter.consume(bytes);
  send(progress, std::move(records), false, effects);
  effects.outbound_replication.back().is_catch_up = true;
  progress.on_batch_sent(batch_index_, bytes);
}

// Requests the next chunk with missing messages. Returns false if there is none from `next_chunk` on; the next search
// starts at the first chunk.
bool Replicator::read_next_chunk(MirrorProgress& progress, const broker::QueueMessages& queue,
                                 ReplicatorEffects& effects) {
  const broker::ChunkIndex* chunks = queue.chunks();
  const auto has_missing = [&](Priority, Position first, const broker::ChunkIndex::Chunk& chunk) {
    if (!chunk.stored || !progress.missing.intersects(first, chunk.last)) return false;
    for (Position position = first; position <= chunk.last; ++position)
      if (!chunk.removed.test(position - first) && progress.missing.contains(position)) {
        progress.read_bytes = chunk.body_bytes + chunk.messages * sizeof(broker::Message);
        return true;
      }
    return false;
  };
  const std::pair<Priority, Position> from = std::exchange(progress.next_chunk, {});
  if (chunks != nullptr && !progress.missing.empty()) progress.loading = chunks->find_from(from, has_missing);
  if (!progress.loading) return false;
  progress.next_chunk = {progress.loading->first, progress.loading->second + 1};
  effects.loads.push_back(
      {queue_, progress.loading->first, progress.loading->second, broker::ForCatchUp{progress.node}});
  return true;
}

std::optional<std::uint32_t> Replicator::on_chunk_loaded(const broker::ChunkRequest& load,
                                                         const std::vector<StoredMessage>& messages,
                                                         const broker::QueueMessages& queue) {
  MirrorProgress* progress = find(std::get<broker::ForCatchUp>(load.purpose).mirror);
  if (progress == nullptr || progress->loading != std::pair(load.priority, load.first)) return std::nullopt;
  progress->loading.reset();
  if (progress->state != MirrorProgress::State::catching_up) return std::nullopt;
  const broker::ChunkIndex* chunks = queue.chunks();
  for (const StoredMessage& one : messages | std::views::reverse)
    if (chunks != nullptr && chunks->find_holding(load.priority, one.position) &&
        progress->missing.contains(one.position))
      progress->collected.push_back(one);
  // The index lists these messages but the read did not return them, so they are corrupt. They are skipped, or the
  // catch-up would read the same chunk forever.
  std::vector<PositionRange> lost;
  const Position last = chunks == nullptr ? 0 : last_position_of(*chunks, load);
  for (Position position = load.first; position <= last; ++position) {
    if (chunks->find_holding(load.priority, position) && progress->missing.contains(position) &&
        !std::ranges::binary_search(messages, position, {}, &StoredMessage::position))
      lost.push_back({position, position});
  }
  const auto count = static_cast<std::uint32_t>(lost.size());
  progress->missing = progress->missing.without(PositionSet::from_ranges(std::move(lost)));
  return count;
}

}  // namespace warren::mirror
