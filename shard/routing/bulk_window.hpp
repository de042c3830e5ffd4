// Back pressure for what a shard sends to another node without a publisher that could wait (decision 57).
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

// Deliveries and the catch-up of mirrors are *bulk*. Bulk leaves while the window has room; the rest is held here, and
// its receivers take turns. The window grows by what the link has carried in half a second, so that other traffic waits
// little behind it. The window of each mirror limits its held items, and a backlogged session gets no more.
class BulkWindow {
 public:
  // A session or a mirror. Its items keep their order.
  struct Receiver {
    SessionId session = {};
    QueueId mirror = {};
    friend constexpr auto operator<=>(const Receiver&, const Receiver&) = default;
  };
  struct Item {
    ShardIndex to = 0;
    std::int64_t bulk_bytes = 0;     // 0: it waits only for earlier items of its receiver
    std::int64_t publish_bytes = 0;  // already charged to the window of publishes
    std::variant<broker::AddressedEvent, mirror::ReplicationMessage> content;
  };

  // `base_bytes`: the window of an idle link.
  explicit BulkWindow(std::int64_t base_bytes) : base_bytes_(base_bytes) {}

  bool must_hold(Receiver receiver, std::int64_t bulk_bytes, Instant now) const {
    if (line_.empty()) return bulk_bytes != 0 && !has_room(now);
    return bulk_bytes != 0 || held_.contains(receiver);
  }
  void hold(Receiver receiver, Item item);
  // Whether more is held for the receiver than a single consumer's window usually allows.
  bool is_backlogged(Receiver receiver) const;
  // Returns the next item that may leave. Call it after on_credit() until there is none.
  std::optional<Item> release(Instant now);

  // Bulk was sent. Returns the bytes for which to ask credit now: for several small items only once.
  std::int64_t on_bulk_sent(std::int64_t bytes);
  // Publishes were sent. The other node returns one sum of credit for them and for bulk.
  void on_publishes_sent(std::int64_t bytes) { expect_credit(bytes, false); }
  // Returns the part of the credit that is for bulk.
  std::int64_t on_credit(std::int64_t bytes, Instant now);

 private:
  static constexpr Instant kRateInterval_ms = 500;
  static constexpr std::int64_t kBacklogWindows = 4;  // of an idle link

  struct HeldItems {
    Ring<Item> items;
    std::int64_t bulk_bytes = 0;  // of the items
  };
  struct ExpectedCredit {
    std::int64_t bytes = 0;
    bool is_for_bulk = false;
  };

  bool has_room(Instant now) const;
  void expect_credit(std::int64_t bytes, bool is_for_bulk);

  std::int64_t base_bytes_;
  std::map<Receiver, HeldItems> held_;     // no list is empty
  Ring<Receiver> line_;                    // those of held_, in the order of their turns
  Ring<ExpectedCredit> expected_;          // in the order of sending
  std::int64_t in_flight_bytes_ = 0;       // of bulk
  std::int64_t unasked_bytes_ = 0;         // the part of it for which no credit was asked yet
  Instant interval_ = 0;                   // the time of the last credit, divided by kRateInterval_ms
  std::int64_t carried_bytes_ = 0;         // credit for bulk in that interval
  std::int64_t carried_before_bytes_ = 0;  // and in the one before it
};

}  // namespace warren::shard
