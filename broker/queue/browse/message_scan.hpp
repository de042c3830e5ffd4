// Finds the ready messages of a queue that match a filter, without any change of the queue.
//
// The scan holds no reference into the queue, so consumers and paging continue between its steps. It finds each message
// that is ready during the whole scan, once, and no message that was published after its start.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "base/work_budget.hpp"
#include "broker/queue/browse/message_filter.hpp"
#include "broker/queue/queue.hpp"

namespace warren::broker {

// A place in the order of delivery: higher levels first, then ascending positions.
struct ScanCursor {
  Level level = 255;
  Position position = 0;
};

struct FoundMessage {
  MessageRef message;
  ScanCursor place;
  bool redelivered = false;
  Instant deadline = kNever;        // of a message in memory
  WallMs stored_deadline = kNever;  // of a paged-out one

  // An expired message stays in its queue until it is the first one.
  bool has_expired(const Now& now) const { return deadline <= now.instant_ms || stored_deadline <= now.wall_ms(); }
};

// Whether the queue has a ready message at the cursor.
bool is_ready_at(const Queue& queue, ScanCursor cursor);

class MessageScan final : private ReadyVisitor {
 public:
  // `id` is in the scan's chunk requests and must not be zero. The scan begins behind `after`.
  MessageScan(std::uint64_t id, const Queue& queue, MessageFilter filter, ScanCursor after = {});

  // Continues until the budget is spent or enough results wait for take(). Appends requests for chunks; their reader
  // applies the filter. Requires: the constructor's queue.
  void step(const Queue& queue, WorkBudget& work, std::vector<ChunkRequest>& loads);
  // `matches`: the messages of a requested chunk that passed the filter.
  void on_chunk_loaded(const Queue& queue, const ChunkRequest& load, const std::vector<StoredMessage>& matches);
  // Returns the next result in the order of delivery. None: it is not known yet, or the scan is finished.
  std::optional<FoundMessage> take();

  bool is_finished() const { return has_visited_all_ && parts_.empty(); }
  // Whether only a chunk lets the scan continue.
  bool is_waiting() const { return !parts_.empty() && parts_.front().is_loading && !can_visit(); }
  // The number of messages examined so far.
  std::uint64_t scanned() const { return scanned_; }

 private:
  // The results from one chunk, or from consecutive messages in memory.
  struct Part {
    Level level = 0;
    Position chunk = 0;  // 0: messages in memory
    bool is_loading = false;
    bool is_requested = false;
    PositionSet wanted = {};  // of the chunk
    std::vector<FoundMessage> found = {};
    std::size_t taken = 0;
  };

  bool on_message(const QueuedMessage& queued) override;
  bool on_paged(Position chunk, PositionRange range) override;
  bool can_visit() const;

  std::uint64_t id_;
  std::shared_ptr<const MessageFilter> filter_;
  ScanCursor visited_;
  Position end_;  // of the messages at the start
  std::deque<Part> parts_;
  std::size_t found_bytes_ = 0;  // footprints of the results in parts_
  std::uint64_t scanned_ = 0;
  WorkBudget* work_ = nullptr;  // during step()
  bool has_visited_all_ = false;
};

}  // namespace warren::broker
