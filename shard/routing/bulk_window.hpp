// Backpressure for traffic to another node that has no publisher to pause, such as deliveries (decision 57).
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <variant>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/queue/effects.hpp"
#include "mirror/messages.hpp"

namespace warren::shard {

// Deliveries and mirror catch-up data are *bulk* traffic. Bulk is sent while the window has room; the rest is held here
// and released round-robin among its receivers. The window grows by the bytes that the link carried in the last half
// second, so other traffic waits only briefly behind bulk. Held items are bounded: each mirror has its own window, and
// a backlogged session receives no more deliveries.
class BulkWindow {
 public:
  // The receiver of bulk traffic: either a session or a mirror. The items for one receiver keep their order.
  struct Receiver {
    SessionId session = {};
    QueueId mirror = {};
    friend constexpr auto operator<=>(const Receiver&, const Receiver&) = default;
  };
  struct Item {
    ShardIndex to = 0;
    // The item's size as bulk traffic; 0 if it is not bulk, and is held only to stay behind its receiver's earlier
    // items.
    std::int64_t bulk_bytes = 0;
    std::int64_t publish_bytes = 0;  // bytes already charged to the publish window
    std::variant<broker::AddressedEvent, mirror::ReplicationMessage> content;
  };

  // `base_bytes`: the window size while the link to the node is idle.
  explicit BulkWindow(std::int64_t base_bytes) : base_bytes_(base_bytes) {}

  bool must_hold(Receiver receiver, std::int64_t bulk_bytes, Instant now) const {
    if (line_.empty()) return bulk_bytes != 0 && !has_room(now);
    return bulk_bytes != 0 || held_.contains(receiver);
  }
  void hold(Receiver receiver, Item item);
  // Whether the bulk bytes held for the receiver exceed kBacklogWindows times the base window size.
  bool is_backlogged(Receiver receiver) const;
  // Removes and returns the next held item that may be sent. After on_credit(), call it until it returns nothing.
  std::optional<Item> release(Instant now);

  // Records that bulk was sent. Returns the bytes for which to request credit now, which may be zero, because small
  // items share one request.
  std::int64_t on_bulk_sent(std::int64_t bytes);
  // Records that publishes were sent. The window must know this, because the other node returns a single sum of credit
  // for publishes and bulk.
  void on_publishes_sent(std::int64_t bytes) { expect_credit(bytes, false); }
  // Records credit that the other node has returned, and returns the part of it that is for bulk.
  std::int64_t on_credit(std::int64_t bytes, Instant now);

 private:
  static constexpr Instant kRateInterval_ms = 500;
  static constexpr std::int64_t kBacklogWindows = 4;  // a receiver is backlogged above this multiple of base_bytes_

  struct HeldItems {
    Ring<Item> items;
    std::int64_t bulk_bytes = 0;  // the total over `items`
  };
  struct ExpectedCredit {
    std::int64_t bytes = 0;
    bool is_for_bulk = false;
  };

  bool has_room(Instant now) const;
  void expect_credit(std::int64_t bytes, bool is_for_bulk);

  std::int64_t base_bytes_;
  std::map<Receiver, HeldItems> held_;     // the held items of each receiver; no list is empty
  Ring<Receiver> line_;                    // the keys of held_, in round-robin order
  Ring<ExpectedCredit> expected_;          // the credit that the other node still owes, in the order of sending
  std::int64_t in_flight_bytes_ = 0;       // bulk that was sent and not yet credited
  std::int64_t unasked_bytes_ = 0;         // the part of in_flight_bytes_ for which no credit was requested yet
  Instant interval_ = 0;                   // the time of the last credit, divided by kRateInterval_ms
  std::int64_t carried_bytes_ = 0;         // credit for bulk received during interval_
  std::int64_t carried_before_bytes_ = 0;  // credit for bulk received in the interval before interval_
};

}  // namespace warren::shard
