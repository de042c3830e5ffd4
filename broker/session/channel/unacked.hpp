// The unacked deliveries of one channel, by delivery tag.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker::session {

struct UnackedDelivery {
  std::uint64_t tag = 0;
  QueueRef queue;
  Position position = 0;
  Instant delivered_ms = 0;
  ConsumerId consumer;      // the consumer that received the delivery; none for basic.get
  bool unacked = true;      // false once the delivery is acked or rejected; the entry is removed later
  bool buffered = false;    // acked or rejected in an open transaction
  bool queue_gone = false;  // the delivering queue is gone or has a new epoch, so no ack is sent to it
  // The consumer's own x-consumer-timeout, or 0. It is copied here because a delivery may outlive its consumer.
  std::uint32_t ack_limit_ms = 0;
};

// A channel's unacked deliveries, in the order of their delivery tags. Acked entries in the middle are removed once
// they outnumber the unacked ones, so that one old unacked delivery does not keep the memory of all later ones.
class UnackedDeliveries {
 public:
  std::size_t size() const { return unacked_; }
  bool empty() const { return unacked_ == 0; }
  std::size_t heap_bytes() const { return entries_.heap_bytes(); }
  // Frees the memory that is kept for later deliveries.
  void shrink() { entries_.shrink(); }

  void add(const UnackedDelivery& delivery) {
    entries_.push_back(delivery);
    ++unacked_;
  }

  // Returns the delivery with this tag if the client may still ack it.
  UnackedDelivery* find(std::uint64_t tag) {
    const std::optional<std::size_t> index = index_of(tag);
    if (!index) return nullptr;
    UnackedDelivery& entry = entries_[*index];
    return entry.unacked && !entry.buffered ? &entry : nullptr;
  }

  // Returns the delivery with this tag if an open transaction has acked it.
  UnackedDelivery* find_buffered(std::uint64_t tag) {
    const std::optional<std::size_t> index = index_of(tag);
    if (!index) return nullptr;
    UnackedDelivery& entry = entries_[*index];
    return entry.unacked && entry.buffered ? &entry : nullptr;
  }

  // Visits the unacked deliveries, oldest first.
  template <class Visit>
  void for_each_unacked(Visit&& visit) const {
    for (std::size_t i = 0; i < entries_.size(); ++i)
      if (entries_[i].unacked) visit(entries_[i]);
  }

  // Marks an unacked delivery as acked or rejected.
  void mark_acked(UnackedDelivery& entry) {
    entry.unacked = false;
    --unacked_;
  }

  // Removes acked entries. Call after a series of mark_acked(). Invalidates pointers to entries.
  void remove_acked() {
    while (!entries_.empty() && !entries_.front().unacked) entries_.pop_front();
    if (entries_.size() > kSweepEntriesMin && entries_.size() > unacked_ * 2) compact();
  }

  // Calls visit(entry) for each delivery up to `tag` that the client may still ack, oldest first; 0 means all.
  // Requires: visit() calls mark_acked() or sets `buffered`.
  template <class Visit>
  void for_each_ackable(std::uint64_t tag, Visit&& visit) {
    for_each_ackable(tag, visit, [] { return false; });
  }
  // Calls visit(entry) for each ackable delivery up to `tag` (0 means all), but stops before a delivery if enough() is
  // true. Returns whether all deliveries were visited.
  template <class Visit, class Enough>
  bool for_each_ackable(std::uint64_t tag, Visit&& visit, Enough&& enough) {
    for (std::size_t i = first_index_from(first_ackable_); i < entries_.size(); ++i) {
      UnackedDelivery& entry = entries_[i];
      if (tag != 0 && entry.tag > tag) return true;
      if (entry.unacked && !entry.buffered) {
        if (enough()) return false;
        visit(entry);
      }
      first_ackable_ = entry.tag + 1;
    }
    return true;
  }

  // Undoes the ack of a transaction that was discarded. Requires: entry.buffered.
  void undo_buffered_ack(UnackedDelivery& entry) {
    entry.buffered = false;
    first_ackable_ = std::min(first_ackable_, entry.tag);
  }

  // Calls visit(entry) for each unacked delivery up to `tag` (0 means all), oldest first. Includes the deliveries that
  // an open transaction has acked.
  template <class Visit>
  void for_each_up_to(std::uint64_t tag, Visit&& visit) {
    for (std::size_t i = 0; i < entries_.size(); ++i) {
      UnackedDelivery& entry = entries_[i];
      if (tag != 0 && entry.tag > tag) return;
      if (entry.unacked) visit(entry);
    }
  }

 private:
  static constexpr std::size_t kSweepEntriesMin = 1024;

  std::optional<std::size_t> index_of(std::uint64_t tag) const;
  // Index of the first entry with this tag or a later one.
  std::size_t first_index_from(std::uint64_t tag) const;
  void compact();

  Ring<UnackedDelivery> entries_;
  std::size_t unacked_ = 0;
  std::uint64_t first_ackable_ = 0;  // the client may ack no delivery with a lower tag
};

}  // namespace warren::broker::session
