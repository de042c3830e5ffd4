// Events in the order of their time. Events at the same time run in the order in which they were added.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "tests/sim/sim_context.hpp"

namespace warren::sim {

enum class EventKind : std::uint8_t {
  up,     // the server receives bytes
  take,   // a socket accepts bytes from the server
  down,   // a client receives bytes
  reset,  // the server learns that a socket is closed
  ended,  // a client learns that the server closed its socket
  batch,  // a shard receives a batch
  move,   // a shard receives a session with its socket
  tick,   // the timer of a shard expires
  wake,   // a client acts
  start,  // the node restarts
  sync,   // a WAL fsync ends
  wal_retry,
  job,            // a store job ends
  load,           // a chunk read ends
  preallocation,  // a segment is preallocated
};

struct Event {
  Micros at = 0;
  std::uint64_t order = 0;
  EventKind kind = EventKind::wake;
  std::uint32_t subject = 0;  // socket, shard, route or client
};

class EventQueue {
 public:
  bool empty() const { return heap_.empty(); }

  void add(Micros at, EventKind kind, std::uint32_t subject) {
    heap_.push_back({at, ++added_, kind, subject});
    std::push_heap(heap_.begin(), heap_.end(), later);
    traffic_ += is_traffic(kind);
  }

  // Requires: not empty.
  Event take() {
    std::pop_heap(heap_.begin(), heap_.end(), later);
    const Event event = heap_.back();
    heap_.pop_back();
    traffic_ -= is_traffic(event.kind);
    return event;
  }

  // Requires: not empty.
  Micros next_at() const { return heap_.front().at; }

  // Removes the events of shards that ended: batches, moves, ticks, socket resets and storage.
  void remove_shard_events() {
    std::erase_if(heap_, [this](const Event& event) {
      const bool gone = concerns_shard(event.kind);
      if (gone) traffic_ -= is_traffic(event.kind);
      return gone;
    });
    std::make_heap(heap_.begin(), heap_.end(), later);
  }

  // Whether an event other than a tick or a client's action is pending.
  bool traffic() const { return traffic_ != 0; }

  static bool is_storage(EventKind kind) { return kind >= EventKind::sync; }

 private:
  static bool concerns_shard(EventKind kind) {
    return kind == EventKind::batch || kind == EventKind::move || kind == EventKind::tick || kind == EventKind::reset ||
           is_storage(kind);
  }
  static bool later(const Event& a, const Event& b) { return a.at != b.at ? a.at > b.at : a.order > b.order; }
  static int is_traffic(EventKind kind) { return kind != EventKind::tick && kind != EventKind::wake ? 1 : 0; }

  std::vector<Event> heap_;
  std::uint64_t added_ = 0;
  std::int64_t traffic_ = 0;
};

}  // namespace warren::sim
