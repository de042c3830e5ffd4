// The unacked messages of a queue, indexed by position.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <new>
#include <optional>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/pool.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/storage/queued_message.hpp"
#include "broker/queue/storage/types.hpp"

namespace warren::broker {

// The channel to which an unacked message was delivered. Acks from other channels do not affect the message.
struct ConsumerChannel {
  SessionRef session;
  ChannelRef channel;
  friend constexpr bool operator==(const ConsumerChannel&, const ConsumerChannel&) = default;
};

struct UnackedMessage {
  QueuedMessage queued;     // the message and its position; queued.message is null if it is paged out
  ConsumerHandle consumer;  // the consumer that received the message; empty for basic.get
  ConsumerChannel channel;
  // The message's body size and priority. Both are set only if the message is paged out.
  std::uint32_t body_bytes = 0;
  Priority priority = 0;
};

// The unacked messages of a queue. Their positions are mostly consecutive, so they are kept in pages of 32 positions:
// one lookup serves a whole page, and an ack of a range iterates over a bitmap.
class UnackedMessages {
 public:
  UnackedMessages() = default;
  UnackedMessages(const UnackedMessages&) = delete;
  UnackedMessages& operator=(const UnackedMessages&) = delete;
  ~UnackedMessages() { clear(); }

  std::size_t size() const { return size_; }
  // Adds a message, which may be paged out. Requires: no unacked message has the same position.
  void add(UnackedMessage delivery);
  // Returns the unacked message at this position, or null if there is none.
  const UnackedMessage* find(Position position) const;
  // Removes the messages at first..last that were delivered to `consumer_channel`, and calls visit(UnackedMessage&&)
  // for each, in order of position. The visitor must not access this object.
  template <class Visit>
  void take(Position first, Position last, const ConsumerChannel& consumer_channel, Visit&& visit);
  // Like take(), but removes all messages that were delivered to any session on `node`.
  template <class Visit>
  void take_node(NodeId node, Visit&& visit);
  template <class Visit>
  void for_each(Visit&& visit) const;
  // Returns the lowest position below `end` for which wanted(const UnackedMessage&) is true, or `end` if there is none.
  // Visits every page, but skips the messages above the lowest match so far.
  template <class Wanted>
  Position first_position(Position end, const Wanted& wanted) const;
  void clear();

  // Whether any message is in memory.
  bool has_in_memory() const { return next_to_page_out_ != nullptr; }
  struct Span {
    Position first = 0;
    Position last = 0;
  };
  // Returns the next positions to page out, covering about `bytes`. Pages are chosen round-robin, starting with the
  // oldest. Requires: has_in_memory().
  Span next_in_memory(std::size_t bytes);
  // Drops messages at first..last from memory. visit(const QueuedMessage&) returns the priority of a message, or
  // nullopt if it must stay in memory. Returns the bytes freed. Requires: the range has at most kSpanMax positions.
  template <class Visit>
  std::size_t page_out(Position first, Position last, Visit&& visit);
  static constexpr Position kSpanMax = 1 << 16;

  std::size_t heap_bytes() const { return pages_.size() * (sizeof(Page) + 24); }

 private:
  static constexpr Position kPagePositions = 32;

  struct Page {
    Position number = 0;
    std::uint32_t occupied = 0;   // one bit per position that holds a message
    std::uint32_t in_memory = 0;  // the bits of `occupied` whose messages are not paged out
    Page* next = nullptr;         // link in the ring of pages with messages in memory; null if not in the ring
    Page* previous = nullptr;
    alignas(UnackedMessage) std::array<std::byte, kPagePositions * sizeof(UnackedMessage)> slots;

    UnackedMessage& at(unsigned index) {
      return *std::launder(reinterpret_cast<UnackedMessage*>(slots.data()) + index);
    }
  };

  // Scatters page numbers over the key space, because FlatMap is slow to erase from long runs of adjacent keys.
  static std::uint64_t page_key(Position page) { return std::rotl(page * 0x9e3779b97f4a7c15ull, 32); }

  Page* find_page(Position number) {
    if (last_page_ != nullptr && last_page_->number == number) return last_page_;
    Page** found = pages_.find(page_key(number));
    return found == nullptr ? nullptr : (last_page_ = *found);
  }
  Page& new_page(Position number);
  void drop_page(Page& page);
  // link() appends a page to the ring of pages that have messages in memory, and unlink() removes it from that ring.
  void link(Page& page);
  void unlink(Page& page);
  // Returns the numbers of existing pages in first..last, ascending.
  std::vector<Position> pages_between(Position first, Position last) const;
  template <class Wanted, class Visit>
  void take_from(Page& page, Position first, Position last, const Wanted& wanted, Visit& visit);

  FlatMap<std::uint64_t, Page*> pages_;
  Page* last_page_ = nullptr;  // cache of the most recently used page
  std::size_t size_ = 0;
  Page* next_to_page_out_ = nullptr;  // the page to page out next, which heads the ring of in-memory pages
};

template <class Visit>
void UnackedMessages::take(Position first, Position last, const ConsumerChannel& consumer_channel, Visit&& visit) {
  if (first > last || size_ == 0) return;
  const auto is_of_channel = [&](const ConsumerChannel& has) { return has == consumer_channel; };
  const Position first_page = first / kPagePositions;
  const Position last_page = last / kPagePositions;
  if (last_page - first_page <= pages_.size()) {
    for (Position number = first_page; number <= last_page; ++number)
      if (Page* page = find_page(number)) take_from(*page, first, last, is_of_channel, visit);
    return;
  }
  for (const Position number : pages_between(first_page, last_page))
    take_from(*find_page(number), first, last, is_of_channel, visit);
}

template <class Visit>
void UnackedMessages::take_node(NodeId node, Visit&& visit) {
  constexpr Position kLast = std::numeric_limits<Position>::max();
  const auto of_node = [&](const ConsumerChannel& has) { return has.session.node == node; };
  for (const Position number : pages_between(0, kLast / kPagePositions))
    take_from(*find_page(number), 0, kLast, of_node, visit);
}

template <class Wanted, class Visit>
void UnackedMessages::take_from(Page& page, Position first, Position last, const Wanted& wanted, Visit& visit) {
  const Position base = page.number * kPagePositions;
  std::uint32_t selected = page.occupied;
  if (first > base) selected &= ~std::uint32_t{0} << (first - base);
  if (last < base + kPagePositions - 1) selected &= ~std::uint32_t{0} >> (base + kPagePositions - 1 - last);
  for (; selected != 0; selected &= selected - 1) {
    const auto index = static_cast<unsigned>(std::countr_zero(selected));
    UnackedMessage& delivery = page.at(index);
    if (!wanted(delivery.channel)) continue;
    page.occupied &= ~(std::uint32_t{1} << index);
    --size_;
    visit(std::move(delivery));
    std::destroy_at(&delivery);
  }
  page.in_memory &= page.occupied;
  if (page.in_memory == 0 && page.next != nullptr) unlink(page);
  if (page.occupied == 0) drop_page(page);
}

template <class Visit>
std::size_t UnackedMessages::page_out(Position first, Position last, Visit&& visit) {
  std::size_t bytes = 0;
  if (size_ == 0) return bytes;
  for (Position number = first / kPagePositions; number <= last / kPagePositions; ++number) {
    Page* page = find_page(number);
    if (page == nullptr || page->next == nullptr) continue;
    for (std::uint32_t held = page->in_memory; held != 0; held &= held - 1) {
      const auto index = static_cast<unsigned>(std::countr_zero(held));
      UnackedMessage& delivery = page->at(index);
      QueuedMessage& queued = delivery.queued;
      const bool wanted = queued.position >= first && queued.position <= last;
      const std::optional<Priority> priority = wanted ? visit(std::as_const(queued)) : std::nullopt;
      if (!priority) continue;
      page->in_memory &= ~(std::uint32_t{1} << index);
      delivery.priority = *priority;
      delivery.body_bytes = queued.message->body_bytes();
      bytes += queued.message->footprint_bytes();
      queued.message = MessageRef();
    }
    if (page->in_memory == 0) unlink(*page);
  }
  return bytes;
}

template <class Visit>
void UnackedMessages::for_each(Visit&& visit) const {
  pages_.for_each([&](std::uint64_t, Page* page) {
    for (std::uint32_t held = page->occupied; held != 0; held &= held - 1)
      visit(std::as_const(page->at(static_cast<unsigned>(std::countr_zero(held)))));
  });
}

template <class Wanted>
Position UnackedMessages::first_position(Position end, const Wanted& wanted) const {
  if (size_ == 0) return end;
  pages_.for_each([&](std::uint64_t, Page* page) {
    for (std::uint32_t held = page->occupied; held != 0; held &= held - 1) {
      const auto index = static_cast<unsigned>(std::countr_zero(held));
      const Position position = page->number * kPagePositions + index;
      if (position >= end) return;
      if (wanted(std::as_const(page->at(index)))) end = position;
    }
  });
  return end;
}

}  // namespace warren::broker
