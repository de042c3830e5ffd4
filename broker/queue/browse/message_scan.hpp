// Finds the ready messages of a queue that match a filter, without changing the queue.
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

// A place in the order of delivery: higher priorities first, then ascending positions.
struct ScanCursor {
  Priority priority = 255;
  Position position = 0;
};

struct FoundMessage {
  MessageRef message;
  ScanCursor place;
  bool redelivered = false;
  Instant deadline = kNever;        // the expiry time, if the message is in memory
  WallMs stored_deadline = kNever;  // the expiry time, if the message is paged out

  // Whether the message's TTL has passed. A scan can find such messages, because they stay queued until they reach the
  // head.
  bool has_expired(const Now& now) const { return deadline <= now.instant_ms || stored_deadline <= now.wall_ms(); }
};

// Whether the queue has a ready message at the cursor.
bool is_ready_at(const Queue& queue, ScanCursor cursor);

class MessageScan final : private ReadyVisitor {
 public:
  // `id` identifies the scan in its chunk requests and must not be zero. The scan starts just after the cursor `after`.
  MessageScan(std::uint64_t id, const Queue& queue, MessageFilter filter, ScanCursor after = {});

  // Scans until the work budget is spent or enough results wait for take(). Appends chunk read requests to `loads`; the
  // chunk reader applies the filter. Requires: `queue` is the one passed to the constructor.
  void step(const Queue& queue, WorkBudget& work, std::vector<ChunkRequest>& loads);
  // Adds the results from a requested chunk. `matches`: the chunk's messages that passed the filter.
  void on_chunk_loaded(const Queue& queue, const ChunkRequest& load, const std::vector<StoredMessage>& matches);
  // Returns the next matching message in delivery order, or nullopt if it is not known yet or the scan is finished.
  std::optional<FoundMessage> take();

  bool is_finished() const { return has_visited_all_ && parts_.empty(); }
  // Whether the scan is blocked until a requested chunk is loaded.
  bool is_waiting() const { return !parts_.empty() && parts_.front().is_loading && !can_visit(); }
  // The number of messages examined so far.
  std::uint64_t scanned() const { return scanned_; }
  // The number of examined messages that take() has yet to return.
  std::uint64_t waiting_results() const;

 private:
  // The results from one chunk, or from consecutive messages in memory.
  struct Part {
    Priority priority = 0;
    Position chunk = 0;  // the chunk's first position, or 0 if the messages are in memory
    bool is_loading = false;
    bool is_requested = false;
    PositionSet wanted = {};  // the positions in the chunk that the scan covers
    std::vector<FoundMessage> found = {};
    std::size_t taken = 0;
  };

  bool on_message(const QueuedMessage& queued) override;
  bool on_paged(Position chunk, PositionRange range) override;
  bool can_visit() const;

  std::uint64_t id_;
  std::shared_ptr<const MessageFilter> filter_;
  ScanCursor visited_;
  Position end_;  // the queue's next position when the scan started
  std::deque<Part> parts_;
  std::size_t found_bytes_ = 0;  // the memory size of the results in parts_
  std::uint64_t scanned_ = 0;
  WorkBudget* work_ = nullptr;  // the budget of the running step(); valid only during that call
  bool has_visited_all_ = false;
};

}  // namespace warren::broker
