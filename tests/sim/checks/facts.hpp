// Records of a simulation: its messages, queues, readers and channels, and what clients received.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <utility>
#include <vector>

#include "tests/sim/sim_context.hpp"
#include "tests/sim/workloads/topology.hpp"
#include "tests/sim/world/disk/disk_settings.hpp"

namespace warren::sim {

using MessageNumber = std::uint64_t;  // from 1
using ChannelUid = std::uint32_t;     // one per channel ever opened
using ReaderUid = std::uint32_t;      // one per consumer ever opened, and one per channel and queue for basic.get

inline constexpr Micros kOpenEnd = std::numeric_limits<Micros>::max();
// While faults last, the broker finishes the cleanup after a client's end within this time.
inline constexpr Micros kCleanupMax = kSecond;
// An ack has no response: it may need this long to reach the queue or the disk.
inline constexpr Micros kAckDelayMax = 100 * kMilli;

enum class PublishState : std::uint8_t {
  sent,  // no response yet
  confirmed,
  nacked,
  uncommitted,  // in an open transaction
  committing,
  committed,
  rolled_back,
};

// A message in one queue.
struct Copy {
  QueueIndex queue = kNoQueue;
  bool surely_routed = true;  // false: it may have been routed there, and a client received it from there
  bool dead_letter = false;
  std::uint16_t first_seen = 0;        // deliveries to clients without the redelivered flag
  std::uint16_t seen_redelivered = 0;  // deliveries with it
  std::uint32_t done_incarnation = 0;  // of the node, when `done` was set
  Micros done_at = 0;
  bool done = false;  // a client acked or rejected it, or received it without acks
  bool discarded = false;
  ChannelUid done_on = 0;
};

struct Message {
  MessageNumber number = 0;
  ChannelUid channel = 0;
  std::uint64_t order = 0;  // number among the publishes of its channel
  std::uint32_t target = 0;
  std::uint32_t body_bytes = 0;
  std::uint8_t priority = 0;
  bool persistent = false;
  bool mandatory = false;
  bool wants_confirm = false;
  bool returned = false;
  PublishState state = PublishState::sent;
  std::uint32_t incarnation = 0;  // of the node, when it was published
  Micros sent_at = 0;
  std::vector<Copy> copies;
};

// Publishes of one channel and priority keep their order.
using OrderKey = std::pair<ChannelUid, std::uint8_t>;

struct Reader {
  QueueIndex queue = 0;
  ChannelUid channel = 0;
  bool shared_limit = false;
  bool no_ack = false;
  std::uint32_t incarnation = 0;
  Micros until = kOpenEnd;
  std::map<OrderKey, std::uint64_t> last_first_seen;         // order of the last message without the redelivered flag
  std::vector<std::pair<OrderKey, std::uint64_t>> requeued;  // back in the queue before its next delivery
};

// A reader that has ended, as its client saw it. Deliveries on their way to it go back to the queue and may reach other
// readers late.
struct ReturnRisk {
  ReaderUid reader = 0;
  Micros from = 0;
  Micros until = 0;
};

struct QueueFacts {
  std::vector<ReaderUid> readers;  // all that ever existed
  std::vector<ReturnRisk> risks;
  Micros lost_until = -1;    // messages sent until then may be lost with a no-ack reader
  Micros unseen_until = -1;  // a client may have missed deliveries of messages sent until then
};

struct ChannelFacts {
  bool ended = false;
  bool broken = false;  // not ended by the client's channel.close or connection.close
  std::uint64_t published = 0;
  std::vector<ReaderUid> readers;
};

struct Crash {
  Micros at = 0;
  CrashKind kind = CrashKind::process;
  bool disk_failed = false;  // during the incarnation that ended

  // Whether the node may have lost writes that were not durable yet.
  bool forgets() const { return kind == CrashKind::power || disk_failed; }
};

struct Facts {
  explicit Facts(const Topology& topology_in) : topology(topology_in), queues(topology_in.queues.size()) {}

  const Topology& topology;
  std::vector<Message> messages;  // index: number - 1
  std::vector<QueueFacts> queues;
  std::vector<ChannelFacts> channels;
  std::vector<Reader> readers;
  std::vector<Crash> crashes;      // each ended one incarnation of the node
  bool disk_failed = false;        // in any incarnation
  bool paging = false;             // a queue may have to read messages over its length limit before it drops them
  bool has_small_windows = false;  // few publishes can wait for a queue that is being deleted
  bool topology_complete = true;   // every queue, exchange and binding is declared

  std::uint32_t incarnation() const { return static_cast<std::uint32_t>(crashes.size()); }
  // Returns the number of crashes between two incarnations after which the node may have lost writes.
  std::uint32_t lossy_crashes(std::uint32_t from, std::uint32_t to) const {
    std::uint32_t count = 0;
    for (std::uint32_t incarnation = from; incarnation < to; ++incarnation)
      count += crashes[incarnation].forgets() ? 1 : 0;
    return count;
  }
  Message& message(MessageNumber number) { return messages[number - 1]; }
  Copy* find_copy(Message& message, QueueIndex queue, bool dead_letter) {
    for (Copy& copy : message.copies)
      if (copy.queue == queue && copy.dead_letter == dead_letter) return &copy;
    return nullptr;
  }
};

}  // namespace warren::sim
