#include "broker/queue/stream/stream_log.hpp"

#include <utility>

#include "base/check.hpp"
#include "broker/queue/dropped_messages.hpp"

namespace warren::broker {
namespace {

// Smaller chunks would cost more memory in the index than they save.
constexpr std::int64_t kStreamChunkBytesMin = 4 << 10;
// Each commit repeats a map of offsets up to this size. Damage to its first record would otherwise cost all messages of
// former owners their offsets.
constexpr std::size_t kRepeatedOffsetsBytesMax = 128;

}  // namespace

StreamLog::StreamLog(QueueRef ref, const QueueSettings& settings)
    : QueueMessages(ref),
      storage_(std::make_unique<QueueStorage>()),
      next_position_(offsets_.take_over({}, first_position(ref.epoch))),
      is_durable_(settings.durable) {
  apply_settings(settings);
}

void StreamLog::apply_settings(const QueueSettings& settings) {
  chunk_bytes_max_ =
      static_cast<std::size_t>(std::max(settings.segment_bytes.value_or(INT64_MAX), kStreamChunkBytesMin));
}

Position StreamLog::readable_end() const { return offsets_.position_of(offsets_.committed()); }

Position StreamLog::seek(WallMs time, const Now& now) const {
  Position found = first_readable();
  for (Offset low = offsets_.first(), high = offsets_.committed(); low < high;) {
    const Offset middle = low + (high - low) / 2;
    bool is_earlier = false;
    visit(offsets_.position_of(middle), readable_end(), [&](const LogPiece& piece) {
      is_earlier = piece.arrival(now) < time;
      if (is_earlier) found = std::max(found, piece.first);
      return false;
    });
    if (is_earlier)
      low = middle + 1;
    else
      high = middle;
  }
  return found;
}

std::size_t StreamLog::heap_bytes() const {
  return memory_bytes_ + in_memory_.size() * sizeof(QueuedMessage) + storage_->heap_bytes();
}

// ---- changes ----

void StreamLog::append(MessageRef message, WalBypass bypass, const Now& now, QueueEffects& effects) {
  const Position position = next_position_++;
  const Instant deadline = now.instant_ms + kStreamDeadline_ms;
  if (is_durable_) {
    effects.wal.enqueue_backlog(ref_.id, position, message, to_wall(deadline, now), bypass);
    effects.count_disk_write();
  }
  if (is_mirrored_) effects.replication->enqueue(ref_.id, position, message, to_wall(deadline, time_left_at(now)));
  memory_bytes_ += message->footprint_bytes();
  body_bytes_ += message->body_bytes();
  in_memory_.push_back({std::move(message), position, 0, deadline});
}

std::uint64_t StreamLog::sum_body_bytes(Position from, Position end) const {
  std::uint64_t bytes = 0;
  visit(from, end, [&](const LogPiece& piece) {
    bytes += piece.body_bytes();
    return true;
  });
  return bytes;
}

void StreamLog::drop_from_memory(Position from, Position end) {
  in_memory_.erase_if(index_of(from), index_of(end), [this](const QueuedMessage& queued) {
    memory_bytes_ -= queued.message->footprint_bytes();
    return true;
  });
}

void StreamLog::remove(Position from, Position end) {
  // The records name only these positions: the disk may have divergent messages at other ones.
  const PositionSet removed = positions_in(from, end);
  body_bytes_ -= sum_body_bytes(from, end);
  drop_from_memory(from, end);
  for (const PositionRange& range : removed.ranges()) storage_->on_run_removed(0, range.first, range.last, is_durable_);
  body_bytes_ += sum_body_bytes(from, end);
}

void StreamLog::record_offsets(bool mirrors_have_map, QueueEffects& effects) {
  using enum OffsetMap::Part;
  storage_->track_offsets() = offsets_;
  ByteBuffer& encoded = effects.streams->encoded_offsets;
  encoded.clear();
  offsets_.encode(encoded, all_runs);
  if (mirrors_have_map && encoded.size() > kRepeatedOffsetsBytesMax) {
    encoded.clear();
    offsets_.encode(encoded, last_run);
  }
  if (is_durable_) effects.wal.offsets(ref_.id, encoded.view());
  if (!is_mirrored_) return;
  // A mirror must not know this owner's run before it has the same messages.
  if (mirrors_have_map)
    effects.replication->offsets(ref_.id, encoded.view());
  else
    effects.replication->touch(ref_.id);
}

void StreamLog::flush(QueueEffects& effects) {
  storage_->flush(ref_.id, effects.wal, effects.replication);
  if (storage_->chunks().has_erased()) storage_->chunks().take_erased(ref_.id, effects.erased_chunks);
}

void StreamLog::clear(QueueEffects& effects) {
  QueueContents contents = take_contents();
  contents.storage->chunks().clear();
  contents.storage->chunks().take_erased(ref_.id, effects.erased_chunks);
  if (effects.dropped == nullptr) return;
  PriorityLevel dropped;
  for (QueuedMessage& queued : contents.messages) dropped.push(std::move(queued));
  effects.dropped->add(std::move(dropped));
}

// ---- contents ----

void StreamLog::load(QueueContents contents) {
  if (contents.storage != nullptr) storage_ = std::move(contents.storage);
  storage_->set_mirrored(is_mirrored_);
  for (QueuedMessage& queued : contents.messages) {
    memory_bytes_ += queued.message->footprint_bytes();
    in_memory_.push_back(std::move(queued));
  }
  body_bytes_ = sum_body_bytes(1, contents.next_position);
  offsets_ = storage_->offsets() == nullptr ? OffsetMap() : *storage_->offsets();
  // These messages were never committed, and may repeat older ones that their owner lacked. The table of senders does
  // not know them, because a mirror has none while it applies a part of a catch-up.
  if (const std::optional<Position> unknown = offsets_.unknown_from()) remove(*unknown, contents.next_position);
  next_position_ = offsets_.take_over(positions(), std::max(contents.next_position, first_position(ref_.epoch)));
}

QueueContents StreamLog::take_contents() {
  set_cache(nullptr, {});
  QueueContents contents{std::exchange(storage_, std::make_unique<QueueStorage>()), next_position_};
  contents.messages.reserve(in_memory_.size());
  while (!in_memory_.empty()) contents.messages.push_back(in_memory_.pop_front());
  memory_bytes_ = body_bytes_ = 0;
  return contents;
}

PositionSet StreamLog::positions_in(Position from, Position end) const {
  PositionSet positions;
  visit(from, end, [&](const LogPiece& piece) {
    const auto [first, last] = piece.range;
    if (piece.chunk == nullptr || piece.chunk->live == piece.chunk->last - piece.first + 1)
      positions.append(first, last);
    else
      for (Position position = first; position <= last; ++position)
        if (!piece.chunk->removed.test(position - piece.first)) positions.append(position, position);
    return true;
  });
  return positions;
}

void StreamLog::for_each_in_memory(const Visit& visit) const {
  for (std::size_t at = 0; at < in_memory_.size(); ++at) visit(in_memory_[at], false);
}

// ---- paging ----

void StreamLog::set_cache(ChunkCache* cache, const Now& now) {
  if (cache == nullptr && cache_ != nullptr) cache_->erase(ref_.id);
  cache_ = cache;
  cache_clock_ = now;
}

std::size_t StreamLog::page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                std::vector<ChunkWrite>& writes) {
  std::size_t at = writes.size();
  flush_to_chunks(1, next_position_, bytes_max, chunk_bytes, now, writes);
  std::size_t bytes = 0;
  for (; at < writes.size(); ++at) bytes += footprint_bytes(writes[at]);
  return bytes;
}

bool StreamLog::flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes,
                                const Now& now, std::vector<ChunkWrite>& writes) {
  std::vector<StoredMessage> taken;
  std::size_t at = index_of(first);
  const std::size_t end = index_of(std::min(last, next_position_) + 1);
  for (std::size_t bytes = 0; at < end && bytes < bytes_max; ++at) {
    if (chunks()->find_spanning(0, in_memory_[at].position)) continue;
    bytes += in_memory_[at].message->footprint_bytes();
    taken.push_back(to_stored_message(in_memory_[at], now));
  }
  for (std::size_t done = 0; done < taken.size();)
    done += write_chunk(storage_->chunks(), {ref_.id}, taken, done, std::min(chunk_bytes, chunk_bytes_max_), writes);
  return at >= end;
}

void StreamLog::on_chunk_written(Priority priority, Position chunk) {
  if (chunks()->live_count(priority, chunk) == 0 || chunks()->is_stored(priority, chunk)) return;
  const Position end = chunks()->last_of(priority, chunk) + 1;
  // Readers at the end need these messages next: a direct write is committed only after this call.
  if (cache_ != nullptr) {
    std::vector<StoredMessage> messages;
    messages.reserve(chunks()->live_count(priority, chunk));
    for (std::size_t at = index_of(chunk), behind = index_of(end); at < behind; ++at)
      messages.push_back(to_stored_message(in_memory_[at], cache_clock_));
    cache_->put(ref_.id, chunk, std::move(messages));
  }
  body_bytes_ -= sum_body_bytes(chunk, end);
  drop_from_memory(chunk, end);
  storage_->chunks().mark_stored(priority, chunk);
  body_bytes_ += sum_body_bytes(chunk, end);
}

void StreamLog::take_changed_chunks(std::vector<ChunkMeta>& changed, std::vector<ChunkKey>& erased) {
  storage_->chunks().take_changed_meta(ref_.id, changed);
  storage_->chunks().take_erased(ref_.id, erased);
}

void StreamLog::check_invariants() const {
  offsets_.check_invariants();
  const std::optional<Offset> next = offsets_.offset_of(next_position_);
  WARREN_CHECK(next && offsets_.committed() <= *next, "only messages that a stream has are committed");
  std::size_t in_memory = 0;
  std::size_t memory_bytes = 0;
  std::uint64_t body_bytes = 0;
  Position before = 0;
  visit(1, ~Position{0}, [&](const LogPiece& piece) {
    WARREN_CHECK(before < piece.range.first, "a stream has its messages in order, in memory or in a stored chunk");
    before = piece.range.last;
    body_bytes += piece.body_bytes();
    if (piece.queued == nullptr) return true;
    ++in_memory;
    memory_bytes += piece.queued->message->footprint_bytes();
    return true;
  });
  WARREN_CHECK(before < next_position_, "the next position follows all messages");
  WARREN_CHECK(in_memory == in_memory_.size() && memory_bytes == memory_bytes_ && body_bytes == body_bytes_,
               "a stream counts the sizes of its messages");
}

}  // namespace warren::broker
