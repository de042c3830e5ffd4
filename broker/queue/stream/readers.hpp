// The consumers (readers) of a stream. Each has its own position in the log; an ack only restores prefetch credit.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <vector>

#include "base/intrusive_list.hpp"
#include "base/work_budget.hpp"
#include "broker/queue/consumers/consumers.hpp"
#include "broker/queue/stream/reader_arguments.hpp"
#include "broker/queue/stream/stream_log.hpp"

namespace warren::broker {

// The consumers of one stream. Requires: the log and the cache outlive this object.
class StreamReaders {
 public:
  // Consumer handles are numbered from `first_handle`. It must differ between successive owners of the stream, because
  // acks meant for a former owner may still arrive.
  StreamReaders(const StreamLog& log, ChunkCache& cache, std::uint32_t first_handle)
      : log_(log), cache_(cache), last_handle_(first_handle) {}

  std::size_t size() const { return readers_.size(); }
  bool can_receive() const;
  // The lowest position that a reader has not passed yet, or the end of the log.
  Position slowest() const;
  std::size_t heap_bytes() const { return sizeof(StreamReaders) + size() * sizeof(Reader); }

  // Adds a consumer. With a numeric start offset it starts immediately; otherwise it starts, and receives ConsumeOk, in
  // serve().
  void add(const Consume& consume, const Now& now, QueueEffects& effects);
  void on(const Cancel& cancel);
  void on(const Ack& ack, QueueEffects& effects);
  void on(const WindowUpdate& update);
  // Removes the readers that are connected to `node`. Returns whether there were any.
  bool remove_node(NodeId node);
  // Tells all readers that the stream is deleted.
  void cancel_all(QueueEffects& effects) const;

  // Delivers to the readers in turn, for a bounded amount of work. `knows_end` is true if the log's committed offset
  // includes all confirmed messages.
  void serve(bool knows_end, const Now& now, QueueEffects& effects);
  // Whether readers are still ready to receive, so that serve() must be called again.
  bool has_work() const { return !lines_[ready].empty(); }

  // Appends read requests for the chunks that serve() did not find in the cache. At most about `bytes_ahead` bytes are
  // being read at a time.
  void take_chunk_requests(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads);
  // Caches a loaded chunk and wakes the waiting readers. Returns false if the chunk was not requested. Requires:
  // serve() is called before the cache is trimmed.
  bool on_chunk_loaded(Position chunk, const std::vector<StoredMessage>& messages);

  void check_invariants() const;

 private:
  // What a reader is waiting for. Each state has its own list in lines_.
  enum Line : std::uint8_t { starting, ready, at_end, loading, without_credit };
  struct Reader {
    QueueConsumer consumer;
    ReaderArguments arguments;
    Position next = 0;            // all messages below this position are delivered or skipped
    Position seek_end = 0;        // below this position, messages older than the requested start time are skipped
    Position requested_end = 0;   // chunks below this position have already been read ahead once
    std::uint32_t delivered = 0;  // the number of deliveries; wraps around
    Line line = starting;
    ListLinks links = {};
  };
  struct Turn;

  Reader* find(ConsumerHandle handle);
  template <class Which>
  bool erase_if(const Which& which);
  void move(Reader& reader, Line to);
  void wake(Line line);
  void on_credit(Reader& reader);
  void start(Reader& reader, const Now& now, QueueEffects& effects);
  Line take_turn(Turn& turn);
  // read_chunk() and offer() deliver to the reader, and return whether its turn continues.
  bool read_chunk(Turn& turn, const LogPiece& piece);
  bool offer(Turn& turn, const MessageRef& message, Position position, WallMs arrival);
  void read_ahead(Reader& reader);
  // Requests a read of the chunk. Returns false if too many chunk reads are already in progress.
  bool request(const LogPiece& piece);

  struct Load {
    Position chunk = 0;
    std::uint64_t bytes = 0;
    bool is_taken = false;  // take_chunk_requests() has already returned this load
  };

  const StreamLog& log_;
  ChunkCache& cache_;
  std::map<ConsumerHandle, Reader> readers_;
  // One list per state; each reader is in lines_[reader.line].
  std::array<IntrusiveList<Reader, &Reader::links>, without_credit + 1> lines_;
  std::vector<Load> loads_;  // the chunk reads in progress; not empty while a reader is `loading`
  std::size_t bytes_ahead_ = 0;
  Position served_end_ = 0;  // the log's readable end in the last serve()
  std::uint32_t last_handle_;
};

}  // namespace warren::broker
