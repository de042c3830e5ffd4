// The messages of a stream, in memory or in chunks. They are appended at the end and removed at the front.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/ring.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/settings.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "broker/queue/stream/offset_map.hpp"
#include "broker/queue/stream/stream_context.hpp"

namespace warren::broker {

// The offset (100 years) that is added to a stream message's arrival time to store it in the deadline field. The WAL,
// chunks and mirrors thus carry the arrival time like any deadline, and the clocks of the nodes need not agree.
inline constexpr std::int64_t kStreamDeadline_ms = std::int64_t{100} * 365 * 24 * 3600 * 1000;
constexpr WallMs arrival_of(WallMs deadline) { return deadline - kStreamDeadline_ms; }

// One piece of a stream's log, as passed to a visitor: either a message in memory or a stored chunk.
struct LogPiece {
  PositionRange range;                       // the part of the piece within the visited range
  const QueuedMessage* queued = nullptr;     // the message in memory; null if the piece is a chunk
  const ChunkIndex::Chunk* chunk = nullptr;  // the stored chunk; null if the piece is a message in memory
  Position first = 0;                        // the first position of the whole piece; identifies a chunk

  std::uint64_t messages() const { return chunk == nullptr ? 1 : chunk->live; }
  // The total body size of the piece. It is an estimate if messages were removed from the chunk.
  std::uint64_t body_bytes() const {
    return chunk == nullptr ? queued->message->body_bytes() : chunk->body_bytes * chunk->live / chunk->messages;
  }
  // The arrival time of the piece's oldest message.
  WallMs arrival(const Now& now) const {
    return arrival_of(chunk == nullptr ? to_wall(queued->deadline, now) : chunk->earliest_deadline);
  }
};

class StreamLog final : public QueueMessages {
 public:
  StreamLog(QueueRef ref, const QueueSettings& settings);

  OffsetMap& offsets() { return offsets_; }
  const OffsetMap& offsets() const { return offsets_; }
  // The offset of the next new message.
  Offset end() const { return *offsets_.offset_of(next_position_); }
  // Readers see the positions from first_readable() on and below readable_end().
  Position first_readable() const { return offsets_.position_of(offsets_.first()); }
  Position readable_end() const;
  // Returns a position before which all messages arrived earlier than `time`. It may be up to one chunk before the
  // first message that arrived at or after `time`.
  Position seek(WallMs time, const Now& now) const;
  // Calls visit(const LogPiece&) for the positions in [from, end), in ascending order. Stops and returns false as soon
  // as `visit` returns false.
  template <class Function>
  bool visit(Position from, Position end, Function&& visit) const;

  // The total body size of the log's messages, as the sum of LogPiece::body_bytes().
  std::uint64_t body_bytes() const { return body_bytes_; }
  std::size_t messages_in_memory() const { return in_memory_.size(); }
  std::size_t heap_bytes() const;
  bool is_durable() const { return is_durable_; }
  // Whether changes are written to the WAL or sent to mirrors, so that confirms must wait for them.
  bool is_recorded() const { return is_durable_ || is_mirrored_; }
  SenderTable& track_senders() { return storage_->senders(ref_.epoch); }

  void append(MessageRef message, WalBypass bypass, const Now& now, QueueEffects& effects);
  // Removes the messages at from..end-1.
  void remove(Position from, Position end);
  // Writes the offset map to the WAL and the replication records. `mirrors_have_map` is true if a majority of the
  // members has caught up with this owner.
  void record_offsets(bool mirrors_have_map, QueueEffects& effects);
  // Adds this batch's remaining records, those not written by append() or record_offsets(), and the erased chunks to
  // `effects`.
  void flush(QueueEffects& effects);
  // Permanently removes all messages.
  void clear(QueueEffects& effects);
  // Moves all messages out.
  QueueContents take_contents();

  void set_mirrored(bool on) { storage_->set_mirrored(is_mirrored_ = on); }
  void apply_settings(const QueueSettings& settings);
  // Sets the cache that receives messages when they are paged out; null while the stream has no reader. `now` is used
  // to convert their deadlines.
  void set_cache(ChunkCache* cache, const Now& now);
  void check_invariants() const;

  std::size_t levels() const override { return 1; }
  void load(QueueContents contents) override;
  PositionSet positions() const override { return positions_in(1, ~Position{0}); }
  void for_each_in_memory(const Visit& visit) const override;
  const ChunkIndex* chunks() const override { return &storage_->chunks(); }
  QueueMeta meta() const override { return storage_->meta(ref_.id, next_position_); }
  const SenderTable* senders() const override { return storage_->senders(); }
  MemoryUse memory() const override {
    return {.ready_bytes = memory_bytes_, .replicated_messages = is_mirrored_ ? in_memory_.size() : 0};
  }
  std::size_t page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                       std::vector<ChunkWrite>& writes) override;
  std::size_t page_out_unacked(std::size_t, std::size_t, const Now&, std::vector<ChunkWrite>&) override { return 0; }
  bool flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                       std::vector<ChunkWrite>& writes) override;
  void on_chunk_written(Priority priority, Position chunk) override;
  void take_changed_chunks(std::vector<ChunkMeta>& changed, std::vector<ChunkKey>& erased) override;

 private:
  // Returns the index in in_memory_ of the first message at or after the position.
  std::size_t index_of(Position position) const {
    return in_memory_.partition_point([position](const QueuedMessage& one) { return one.position < position; });
  }
  PositionSet positions_in(Position from, Position end) const;
  // Sums the body sizes of all pieces that overlap [from, end), counting a partly covered chunk in full.
  std::uint64_t sum_body_bytes(Position from, Position end) const;
  void drop_from_memory(Position from, Position end);

  Ring<QueuedMessage> in_memory_;          // all messages that are in no stored chunk, by ascending position
  std::unique_ptr<QueueStorage> storage_;  // never null; holds the offset map as it was last recorded
  OffsetMap offsets_;
  Position next_position_;        // the position of the next new message; its offset is at least the committed offset
  std::size_t memory_bytes_ = 0;  // the memory size of the messages in in_memory_
  std::uint64_t body_bytes_ = 0;
  std::size_t chunk_bytes_max_ = 0;
  ChunkCache* cache_ = nullptr;
  Now cache_clock_;
  bool is_durable_;
  bool is_mirrored_ = false;
};

template <class Function>
bool StreamLog::visit(Position from, Position end, Function&& visit) const {
  if (from >= end) return true;
  bool continues = true;
  auto visit_memory = [&, at = index_of(from)](Position below) mutable {
    for (; continues && at < in_memory_.size() && in_memory_[at].position < below; ++at) {
      const Position position = in_memory_[at].position;
      continues = visit(LogPiece{{position, position}, &in_memory_[at], nullptr, position});
    }
  };
  chunks()->find_from({0, chunks()->find_spanning(0, from).value_or(from)}, [&](Priority, Position first,
                                                                                const ChunkIndex::Chunk& chunk) {
    if (first >= end) return true;
    visit_memory(first);
    if (continues && chunk.stored)
      continues = visit(LogPiece{{std::max(first, from), std::min(chunk.last, end - 1)}, nullptr, &chunk, first});
    return !continues;
  });
  visit_memory(end);
  return continues;
}

}  // namespace warren::broker
