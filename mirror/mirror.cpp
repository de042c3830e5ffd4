#include "mirror/mirror.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <span>

#include "broker/queue/storage/message_codec.hpp"

namespace warren::mirror {

using broker::PositionRange;
using broker::Priority;
using broker::QueuedMessage;

namespace {

// The catch-up after a failover consists of the publishes that were on their way, so this limit is above what one node
// can have in flight (limits::kPublishWindowBytes).
constexpr std::size_t kDeferredBytesMax = 16 << 20;
// With this many chunks, new messages count as a backlog, and may bypass the WAL. The messages of a stream always do.
constexpr std::size_t kBacklogChunksMin = 16;

// Returns the chunks that are not stale yet, and mark a message of these batches as removed.
std::set<std::pair<Priority, Position>> find_conflicts(const Mirror& mirror, std::size_t levels,
                                                       const std::vector<broker::PeerRecordsRef>& batches) {
  std::set<std::pair<Priority, Position>> conflicts;
  for (const auto& records : batches) {
    if (records == nullptr) continue;
    broker::WalRecordReader reader(*records);
    while (const broker::WalRecord* record = reader.next()) {
      if (!record->has_message()) continue;
      const Priority priority = broker::priority_of(*record->message.build(), levels);
      const auto chunk = mirror.chunks()->find_spanning(priority, record->first);
      if (chunk && !mirror.is_stale_chunk(priority, *chunk) && !mirror.chunks()->find_holding(priority, record->first))
        conflicts.emplace(priority, *chunk);
    }
  }
  return conflicts;
}

}  // namespace

void Mirror::load(broker::QueueContents contents) {
  gets_new_positions_ &= contents.next_position == 1;
  next_position_ = std::max(next_position_, contents.next_position);
  replica_ = contents.replica;
  arrivals_ = std::move(contents.arrivals);
  storage_ = std::move(contents.storage);
  if (storage_ != nullptr) storage_->set_mirrored(false);
  for (QueuedMessage& queued : contents.messages) {
    in_memory_.add(*queued.message);
    const Position position = queued.position;
    messages_.emplace_hint(messages_.end(), position, std::move(queued));
  }
}

broker::QueueContents Mirror::take_contents() {
  broker::QueueContents contents;
  contents.next_position = next_position_;
  contents.replica = replica_;
  contents.replicated_end = has_caught_up_ ? next_position_ : 0;
  contents.arrivals = std::exchange(arrivals_, {});
  contents.messages.reserve(messages_.size());
  for (auto& [position, queued] : messages_) {
    const Priority priority = priority_of(queued);
    const auto chunk = storage_ == nullptr ? std::nullopt : storage_->chunks().find_spanning(priority, position);
    // A stored chunk has its messages already, so a second copy in memory is left out. So is a message that a stale
    // chunk marks as removed: the chunk stays with the contents, and cannot take it back.
    if (chunk &&
        (storage_->chunks().is_stored(priority, *chunk) || !storage_->chunks().find_holding(priority, position)))
      continue;
    if (storage_ != nullptr && storage_->was_delivered(priority, position)) queued.redelivered = 1;
    contents.messages.push_back(std::move(queued));
  }
  stale_chunks_.clear();
  contents.storage = std::move(storage_);
  messages_.clear();
  in_memory_ = {};
  return contents;
}

void Mirror::postpone_deadlines(std::int64_t ms) {
  for (auto& [position, queued] : messages_)
    if (queued.deadline != kNever) queued.deadline += ms;
}

void Mirror::set_epoch(QueueRef ref) {
  ref_ = ref;
  replication_id_ = 0;
  unacked_batches_.clear();
  deferred_.clear();
}

void Mirror::on(const StartReplication& start, MirrorEffects& effects) {
  // A second start may be followed by messages that this disk has had and removed.
  gets_new_positions_ &= !std::exchange(has_started_, true);
  known_end_before_catch_up_ = known_end();
  has_caught_up_ = false;
  deferred_.clear();
  deferred_bytes_ = 0;
  replication_id_ = start.replication_id;
  received_batch_ = acked_batch_ = 0;
  unacked_batches_.clear();
  // The WAL write of the current batch, or the last one before it.
  positions_write_ = effects.wal.empty() ? std::max<std::uint64_t>(effects.next_write, 1) - 1 : effects.next_write;
  report_keys(effects);
  const broker::PositionSet ranges = positions();
  const std::vector<PositionRange>& all = ranges.ranges();
  std::size_t at = 0;
  do {
    MirrorPositions piece{replication_id_};
    const std::size_t end = std::min(all.size(), at + kRangesPerPart);
    piece.ranges.assign(all.begin() + static_cast<std::ptrdiff_t>(at), all.begin() + static_cast<std::ptrdiff_t>(end));
    at = end;
    piece.last = at == all.size();
    effects.replies.push_back({ref_, std::move(piece)});
  } while (at < all.size());
}

void Mirror::report_keys(MirrorEffects& effects) const {
  if (keys() == nullptr) return;
  const broker::PositionSet positions = keys()->positions();
  for (std::span<const PositionRange> rest = positions.ranges(); !rest.empty();) {
    const auto part = rest.first(std::min(rest.size(), kRangesPerPart));
    effects.replies.push_back({ref_, MirrorKeys{replication_id_, {part.begin(), part.end()}}});
    rest = rest.subspan(part.size());
  }
}

void Mirror::on(const ReplicationBatch& batch, const Now& now, MirrorEffects& effects) {
  // Applying a batch after a lost one would leave a hole that no later ack reveals. The owner must start again, and
  // compare the positions.
  const bool gap = batch.number != received_batch_ + 1;
  if (batch.replication_id != replication_id_ || gap || effects.is_disk_behind)
    return report_gap(batch.replication_id, effects);
  received_batch_ = batch.number;
  missing_count_ = batch.missing;
  wrote_wal_ = false;
  // A deferred batch is acknowledged although it is only in memory. That is safe, because the owner counts no ack
  // before the catch-up is complete; the ack only opens its window for more.
  if (effects.may_defer && defer(batch)) return unacked_batches_.push_back({received_batch_, positions_write_});
  // A conflict with a chunk would stop apply() half-way, and cost the table of senders. Found in advance, it restarts
  // replication with the messages still matching the table.
  if (const auto conflicts = find_conflicts(*this, levels_, deferred_); !conflicts.empty()) {
    for (const ChunkStart& chunk : conflicts) mark_stale(chunk);
    return report_gap(replication_id_, effects);
  }
  // From here on the messages change. The last batch of the catch-up brings the table that matches them.
  if (!has_caught_up_ && storage_ != nullptr) storage_->forget_senders();
  has_caught_up_ |= batch.completes;
  const auto is_applied = [&](const auto& records) { return records == nullptr || apply(*records, now, effects); };
  if (!std::ranges::all_of(std::exchange(deferred_, {}), is_applied) || !is_applied(batch.records)) {
    // A part of the records was applied, so the table may match no more.
    storage().forget_senders();
    return report_gap(replication_id_, effects);
  }
  gets_new_positions_ |= batch.completes;
  if (batch.completes) drop_stale([](const ChunkStart&) { return true; }, now, effects);
  flush(effects);
  if (has_caught_up_) advance_version(batch, effects);
  // A batch without persistent messages needs no fsync of its own.
  unacked_batches_.push_back({received_batch_, wrote_wal_ ? effects.next_write : positions_write_});
}

// The version is in the same WAL write as the batch, and so is durable when the batch is acknowledged. The version that
// completes a catch-up needs an fsync even if no message came with it: the owner may confirm inherited messages once a
// majority has a version of its epoch, and the next election must find that version.
void Mirror::advance_version(const ReplicationBatch& batch, MirrorEffects& effects) {
  replica_ = {{ref_.epoch, batch.index}, broker::Trust::verified};
  known_end_before_catch_up_.reset();
  wrote_wal_ |= durable_ && batch.completes;
  if (wrote_wal_) effects.wal.version(ref_.id, replica_);
}

void Mirror::mark_damaged(broker::WalRecordWriter& wal) {
  replica_.trust = broker::Trust::damaged;
  if (durable_) wal.version(ref_.id, replica_);
  // Only a new catch-up may make the replica verified again, not the next batch of the current replication.
  set_epoch(ref_);
}

// Only the epoch of the version is known to be complete up to its last message. Positions of later epochs come from an
// unfinished catch-up or a lost election, and prove nothing. Nor do those that a catch-up within the epoch has brought:
// new messages overtake the missing ones.
Position Mirror::known_end() const {
  if (known_end_before_catch_up_) return *known_end_before_catch_up_;
  const Position first = broker::first_position(replica_.version.epoch);
  return broker::epoch_of(next_position_ - 1) == replica_.version.epoch ? std::max(first, next_position_) : first;
}

bool Mirror::defer(const ReplicationBatch& batch) {
  if (has_caught_up_ || batch.completes || senders() == nullptr) return false;
  deferred_bytes_ += sizeof(ReplicationBatch) + (batch.records == nullptr ? 0 : batch.records->whole_bytes());
  if (deferred_bytes_ > kDeferredBytesMax) return false;
  deferred_.push_back(batch.records);
  return true;
}

void Mirror::report_gap(ReplicationId replication_id, MirrorEffects& effects) {
  if (replication_id == replication_id_) {
    replication_id_ = 0;
    unacked_batches_.clear();
    flush(effects);
  }
  effects.replies.push_back({ref_, ReplicationGap{replication_id, effects.is_disk_behind}});
}

void Mirror::ack(std::uint64_t durable_write, std::vector<ReplicationMessage>& replies) {
  std::uint64_t number = 0;
  while (!unacked_batches_.empty() && unacked_batches_.front().write <= durable_write)
    number = unacked_batches_.pop_front().number;
  if (replication_id_ == 0 || (number == 0 && acked_batch_ == received_batch_)) return;
  acked_batch_ = received_batch_;
  replies.push_back({ref_, ReplicationAck{replication_id_, number, received_batch_}});
}

bool Mirror::apply(const broker::PeerRecords& records, const Now& now, MirrorEffects& effects) {
  broker::WalRecordReader reader(records);
  while (const broker::WalRecord* record = reader.next()) {
    if (record->queue != ref_.id) return false;
    switch (record->tag) {
      case broker::RecordTag::enqueue:
      case broker::RecordTag::enqueue_same:
        if (!enqueue(*record, now, effects)) return false;
        break;
      case broker::RecordTag::removed: remove_range(record->first, record->last, now, effects); break;
      case broker::RecordTag::delivery_count:
        storage().on_counted({record->first, record->last, record->count}, durable_);
        break;
      case broker::RecordTag::delivered:
        if (record->priority < levels_) storage().on_delivered(record->priority, record->last, durable_);
        break;
      case broker::RecordTag::senders:
        // During a catch-up that is applied batch by batch, the owner's table would claim messages that are still
        // missing.
        if ((has_caught_up_ || senders() != nullptr) && !storage().senders(ref_.epoch).decode(record->value))
          return false;
        break;
      case broker::RecordTag::consumer_nodes: storage().set_consumer_nodes(record->consumer_nodes); break;
      case broker::RecordTag::arrivals:
        if (!arrivals_.merge(record->value, now.wall_s)) return false;
        if (durable_) effects.wal.arrivals(ref_.id, arrivals_);
        break;
      case broker::RecordTag::keys:
        if (!add_keys(record->value, now, effects)) return false;
        break;
      case broker::RecordTag::keys_forgotten:
        if (keys() != nullptr) keys()->forget({record->first, record->last});
        break;
      case broker::RecordTag::keys_expired:
        if (keys() != nullptr) keys()->expire_through(record->last);
        break;
      case broker::RecordTag::offsets:
        if (!storage().track_offsets().merge(record->value)) return false;
        // A new owner of a stream gives offsets to the messages that it finds. So the ack also waits for the removals
        // before this record: a surplus message that came back after a crash would get an offset.
        if (durable_) effects.wal.offsets(ref_.id, record->value);
        wrote_wal_ |= durable_;
        break;
      default: return false;
    }
  }
  return reader.ok();
}

bool Mirror::enqueue(const broker::WalRecord& record, const Now& now, MirrorEffects& effects) {
  const broker::MessageRef message = record.message.build();
  const Position position = record.first;
  // The disk can have a position only once, and a divergent message still occupies this one. Replication fails and
  // restarts until that message is republished.
  if (effects.reserved != nullptr && effects.reserved->contains(position)) return false;
  const Priority priority = broker::priority_of(*message, levels_);
  const bool is_timed = position >= next_position_ && storage().offsets() == nullptr;
  if (is_timed && arrivals_.needs_mark(now)) mark_arrival(position, now);
  next_position_ = std::max(next_position_, position + 1);
  const auto chunk = storage().chunks().find_spanning(priority, position);
  const bool stale = chunk && stale_chunks_.contains({priority, *chunk});
  if (chunk && !stale) {
    if (storage().chunks().find_holding(priority, position)) return true;
    // The chunk marks the message as removed (acked here, or transient and lost in a restart), but the owner has it. A
    // chunk cannot take a message back, so the whole chunk must be sent again.
    mark_stale({priority, *chunk});
    return false;
  }
  QueuedMessage queued{message, position, 0, to_instant(record.deadline, broker::time_left_at(now))};
  const auto [entry, inserted] = messages_.try_emplace(position, std::move(queued));
  if (inserted) in_memory_.add(*entry->second.message);
  // The replacement of a stale chunk reaches the WAL later, in log_chunk_replacement().
  if (!inserted || stale) return true;
  if (!durable_ || !message->traits().persistent) return true;
  if (is_timed) storage().record_arrival(ref_.id, arrivals_.last(), effects.wal);
  const WallMs deadline = to_wall(entry->second.deadline, stored_time(now));
  // If this replica loses the message, its version is void, and an election prefers the owner's replica.
  constexpr broker::WalBypass kBypass = broker::WalBypass::in_backlog_or_if_long;
  if (!gets_new_positions_)
    effects.wal.enqueue(ref_.id, position, entry->second.message, deadline);
  else if (storage().chunks().size() >= kBacklogChunksMin || storage().offsets() != nullptr)
    effects.wal.enqueue_backlog(ref_.id, position, entry->second.message, deadline, kBypass);
  else
    effects.wal.enqueue_new(ref_.id, position, entry->second.message, deadline, kBypass);
  wrote_wal_ = true;
  return true;
}

bool Mirror::add_keys(std::string_view encoded, const Now& now, MirrorEffects& effects) {
  std::vector<broker::DeduplicationKey> added;
  if (!broker::decode_keys(encoded, broker::time_left_at(now), added)) return false;
  broker::KeyTable& table = storage().track_keys(durable_);
  // A catch-up may add keys at positions that were just forgotten, so the WAL must have these changes in order.
  table.flush(ref_.id, effects.wal, nullptr);
  table.add(added);
  std::erase_if(added, [](const broker::DeduplicationKey& key) { return !key.is_persistent; });
  if (durable_ && !added.empty()) {
    effects.wal.keys(ref_.id, added, now);
    wrote_wal_ = true;
  }
  return true;
}

void Mirror::mark_arrival(Position position, const Now& now) {
  arrivals_.add({position, now.wall_s});
  Position oldest = messages_.empty() ? position : messages_.begin()->first;
  for (std::size_t priority = 0; !storage().chunks().empty() && priority < levels_; ++priority)
    oldest = std::min(oldest, storage().chunks().next_first(static_cast<Priority>(priority), 0).value_or(oldest));
  arrivals_.forget_below(oldest);
}

// Marks this chunk as stale, and as many further chunks with removed messages as are stale already. Each call costs a
// restart of replication, and after a restart of this node every chunk that had transient messages may conflict. By
// doubling, 1,000 such chunks take about ten restarts.
void Mirror::mark_stale(const ChunkStart& chunk) {
  const broker::ChunkIndex& chunks = storage().chunks();
  const auto lacks_some = [&](Priority priority, Position first, const broker::ChunkIndex::Chunk& one) {
    return one.live < one.last - first + 1 && !stale_chunks_.contains({priority, first});
  };
  std::size_t more = stale_chunks_.size();
  stale_chunks_.emplace(chunk, chunks.last_of(chunk.first, chunk.second));
  while (more-- > 0) {
    const std::optional<ChunkStart> next = chunks.find_from(chunk, lacks_some);
    if (!next) return;
    stale_chunks_.emplace(*next, chunks.last_of(next->first, next->second));
  }
}

void Mirror::remove_message(MessageMap::iterator at) {
  in_memory_.remove(*at->second.message);
  storage().on_removed(priority_of(at->second), at->first, durable_);
  messages_.erase(at);
}

void Mirror::remove_range(Position first, Position last, const Now& now, MirrorEffects& effects) {
  for (auto at = messages_.lower_bound(first); at != messages_.end() && at->first <= last;) remove_message(at++);
  for (std::size_t priority = 0; priority < levels_; ++priority)
    storage().on_range_removed(static_cast<Priority>(priority), first, last, durable_);
  if (broker::DeliveryCounts* counts = storage().delivery_counts()) counts->erase(first, last);
  // A chunk disappears with its last message. Messages that replace those of a stale chunk must be in the WAL by then.
  if (!stale_chunks_.empty())
    drop_stale(
        [this](const ChunkStart& chunk) { return storage().chunks().live_count(chunk.first, chunk.second) == 0; }, now,
        effects);
}

void Mirror::discard(const broker::PositionSet& positions, const Now& now, MirrorEffects& effects) {
  for (const PositionRange& range : positions.ranges()) remove_range(range.first, range.last, now, effects);
  flush(effects);
}

void Mirror::merge(std::vector<QueuedMessage> messages, const Now& now, MirrorEffects& effects) {
  for (QueuedMessage& queued : messages) {
    const Position position = queued.position;
    const Priority priority = priority_of(queued);
    if (const auto chunk = storage().chunks().find_spanning(priority, position))
      stale_chunks_.emplace(ChunkStart{priority, *chunk}, storage().chunks().last_of(priority, *chunk));
    else if (durable_ && queued.message->traits().persistent)
      effects.wal.enqueue(ref_.id, position, queued.message, to_wall(queued.deadline, stored_time(now)));
    if (queued.redelivered != 0) storage().on_delivered(priority, position, durable_);
    next_position_ = std::max(next_position_, position + 1);
    const auto [entry, is_new] = messages_.try_emplace(position, std::move(queued));
    if (is_new) in_memory_.add(*entry->second.message);
  }
  drop_stale([](const ChunkStart&) { return true; }, now, effects);
  flush(effects);
}

// Removes the chunk's messages. The valid ones are in memory, because the owner has sent them again.
template <class Which>
void Mirror::drop_stale(const Which& which, const Now& now, MirrorEffects& effects) {
  for (auto at = stale_chunks_.begin(); at != stale_chunks_.end();) {
    const auto here = at++;
    const auto [chunk, last] = *here;
    if (!which(chunk)) continue;
    stale_chunks_.erase(here);
    storage().chunks().remove_range(chunk.first, chunk.second, last, [&](Position position) {
      // The WAL may still have the message, and recovery would find it there once the chunk is erased.
      if (durable_ && !messages_.contains(position)) effects.wal.removed(ref_.id, position, position);
    });
    log_chunk_replacement(chunk, last, now, effects);
  }
}

// Writes the end of the chunk and the messages that replace it in one WAL write: a crash leaves either all of the chunk
// or all of the replacement.
void Mirror::log_chunk_replacement(const ChunkStart& chunk, Position last, const Now& now, MirrorEffects& effects) {
  if (!durable_) return;
  effects.wal.chunk_dropped(ref_.id, chunk.first, chunk.second, last);
  wrote_wal_ = true;
  for (auto at = messages_.lower_bound(chunk.second); at != messages_.end() && at->first <= last; ++at) {
    const QueuedMessage& queued = at->second;
    if (priority_of(queued) != chunk.first || !queued.message->traits().persistent) continue;
    effects.wal.enqueue(ref_.id, queued.position, queued.message, to_wall(queued.deadline, stored_time(now)));
  }
}

void Mirror::flush(MirrorEffects& effects) {
  if (storage_ == nullptr) return;
  if (arrivals_.size() > 1 && messages_.empty() && storage_->chunks().empty()) arrivals_.forget_below(next_position_);
  storage_->flush(ref_.id, effects.wal);
  if (storage_->chunks().has_erased()) storage_->chunks().take_erased(ref_.id, effects.erased_chunks);
}

broker::PositionSet Mirror::positions() const {
  std::vector<PositionRange> ranges;
  const auto wanted = [this](Priority priority, Position first) { return !stale_chunks_.contains({priority, first}); };
  if (storage_ != nullptr) broker::append_live_positions(storage_->chunks(), wanted, ranges);
  for (const auto& [position, queued] : messages_) broker::append_position(position, ranges);
  return broker::PositionSet::from_ranges(std::move(ranges));
}

void Mirror::for_each_in_memory(const Visit& visit) const {
  for (const auto& [position, queued] : messages_) visit(queued, false);
}

broker::QueueStorage& Mirror::storage() {
  if (storage_ == nullptr) storage_ = std::make_unique<broker::QueueStorage>();
  return *storage_;
}

}  // namespace warren::mirror
