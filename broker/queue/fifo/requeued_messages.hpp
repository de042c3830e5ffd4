// Requeued messages, ordered by position. The content of a message may be paged out to a chunk in the store.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "broker/message.hpp"
#include "broker/queue/storage/queued_message.hpp"

namespace warren::broker {

// The requeued messages of one priority, ordered by position. They are kept in pages of 32 adjacent positions, so that
// a backlog can be requeued without an allocation per message.
class RequeuedMessages {
 public:
  struct Entry {
    QueuedMessage queued;          // the message and its position; queued.message is null if it is paged out
    std::uint32_t body_bytes = 0;  // the body size; set only if the message is paged out
  };

  bool empty() const { return size_ == 0; }
  const MessageTotals& in_memory() const { return in_memory_; }
  bool has_paged() const { return paged_count_ != 0; }

  // Adds a requeued message. Requires: no message with the same position is present.
  void insert(Entry entry);
  // Returns the message with the lowest position. Requires: not empty.
  const Entry& head() const { return lowest(first_page()); }
  Entry pop();
  // Removes the message at this position, if there is one.
  std::optional<Entry> take(Position position);
  // Calls visit(const QueuedMessage&) for each message after position `after`, in ascending order. Stops and returns
  // false as soon as the visitor returns false.
  template <class Visit>
  bool visit_behind(Position after, Visit&& visit) const;

  // Returns the last position of the *front*: the first messages, up to about `bytes`. Consumers need the front in
  // memory, so only the front is read ahead, and only later messages are paged out. Requires: not empty.
  Position front_end(std::size_t bytes) const;
  // Calls load(chunk) for each chunk that has a paged-out message up to front_end and was not requested yet.
  // chunk_of(position) returns the chunk of a message.
  template <class ChunkOf, class Load>
  void read_ahead(Position front_end, ChunkOf&& chunk_of, Load&& load);
  // Restores the messages of a requested chunk, which ends at chunk_last. find(position) returns the chunk's
  // QueuedMessage* for a position, or null. Messages that the chunk lacks are lost: they are removed, and lost(const
  // Entry&) is called for each.
  template <class Find, class Lost>
  void on_chunk_loaded(Position chunk, Position chunk_last, Find&& find, Lost&& lost);

  struct Span {
    Position first = 1;
    Position last = 0;
    bool empty() const { return last < first; }
  };
  // Returns the next range of positions to page out: the last in-memory messages between the positions `front_end` and
  // `below`, both excluded. The range covers about `bytes`, and at most `positions` positions.
  Span last_in_memory(Position front_end, Position below, std::size_t bytes, Position positions) const;
  // Drops the messages at first..last from memory if visit(const QueuedMessage&) is true. Returns the bytes freed.
  template <class Visit>
  std::size_t page_out(Position first, Position last, Visit&& visit);

  // Calls visit(const QueuedMessage&) for each message in memory.
  template <class Visit>
  void for_each_in_memory(Visit&& visit) const;
  // Calls visit(Position) for each paged-out message, ascending.
  template <class Visit>
  void for_each_paged(Visit&& visit) const;

 private:
  static constexpr Position kPagePositions = 32;

  struct Page {
    Position number = 0;
    std::uint32_t occupied = 0;   // one bit per position that holds a message
    std::uint32_t in_memory = 0;  // one bit per position whose message content is in memory
    std::array<Entry, kPagePositions> entries;
  };
  using Pages = std::map<Position, Page>;

  static const Entry& lowest(const Page& page) { return page.entries[lowest_bit(page.occupied)]; }
  static unsigned lowest_bit(std::uint32_t bits) { return static_cast<unsigned>(std::countr_zero(bits)); }
  // Returns the first page with this number or a higher one, or null.
  const Page* next_page(Position number) const;
  Page* next_page(Position number) { return const_cast<Page*>(std::as_const(*this).next_page(number)); }
  const Page& first_page() const { return *next_page(0); }
  Page& page_for(Position number);
  Entry take(Page& page, unsigned index);
  // Moves the page to pages_ or paged_pages_, depending on whether any of its messages is in memory, or deletes the
  // page if it is empty. A move does not change the page's address.
  void reindex(Page& page);

  Pages pages_;                // pages with at least one message in memory
  Pages paged_pages_;          // pages whose messages are all paged out
  Page* last_page_ = nullptr;  // cache: the page used by the last insert()
  std::size_t size_ = 0;
  std::size_t paged_count_ = 0;
  MessageTotals in_memory_;
  std::vector<Position> requested_chunks_;  // chunks that were requested and not loaded yet
};

template <class ChunkOf, class Load>
void RequeuedMessages::read_ahead(Position front_end, ChunkOf&& chunk_of, Load&& load) {
  // front_end() underestimates paged-out messages, whose header sizes are unknown, so limit the requests too.
  constexpr std::size_t kRequestedChunksMax = 16;
  for (const Page* page = next_page(0); page != nullptr; page = next_page(page->number + 1)) {
    for (std::uint32_t paged = page->occupied & ~page->in_memory; paged != 0; paged &= paged - 1) {
      const Position position = page->entries[lowest_bit(paged)].queued.position;
      if (position > front_end || requested_chunks_.size() >= kRequestedChunksMax) return;
      const Position chunk = chunk_of(position);
      if (std::ranges::find(requested_chunks_, chunk) != requested_chunks_.end()) continue;
      requested_chunks_.push_back(chunk);
      load(chunk);
    }
    if ((page->number + 1) * kPagePositions > front_end) return;
  }
}

template <class Find, class Lost>
void RequeuedMessages::on_chunk_loaded(Position chunk, Position chunk_last, Find&& find, Lost&& lost) {
  if (std::erase(requested_chunks_, chunk) == 0) return;
  for (Page* page = next_page(chunk / kPagePositions); page != nullptr;) {
    const Position number = page->number;
    if (number * kPagePositions > chunk_last) return;
    for (std::uint32_t paged = page->occupied & ~page->in_memory; paged != 0; paged &= paged - 1) {
      const unsigned index = lowest_bit(paged);
      Entry& entry = page->entries[index];
      const Position position = entry.queued.position;
      if (position < chunk || position > chunk_last) continue;
      if (QueuedMessage* found = find(position); found != nullptr) {
        entry.queued.message = std::move(found->message);
        page->in_memory |= std::uint32_t{1} << index;
        in_memory_.add(*entry.queued.message);
        --paged_count_;
      } else {
        lost(std::as_const(entry));
        take(*page, index);
      }
    }
    reindex(*page);
    page = next_page(number + 1);
  }
}

template <class Visit>
std::size_t RequeuedMessages::page_out(Position first, Position last, Visit&& visit) {
  if (empty() || last < first) return 0;
  const std::size_t before = in_memory_.bytes;
  for (auto at = pages_.lower_bound(first / kPagePositions); at != pages_.end();) {
    Page& page = (at++)->second;
    if (page.number * kPagePositions > last) break;
    for (std::uint32_t left = page.in_memory; left != 0; left &= left - 1) {
      const unsigned index = lowest_bit(left);
      Entry& entry = page.entries[index];
      const Position position = entry.queued.position;
      if (position < first || position > last || !visit(std::as_const(entry.queued))) continue;
      entry.body_bytes = entry.queued.message->body_bytes();
      in_memory_.remove(*entry.queued.message);
      entry.queued.message = MessageRef();
      page.in_memory &= ~(std::uint32_t{1} << index);
      ++paged_count_;
    }
    reindex(page);
  }
  return before - in_memory_.bytes;
}

template <class Visit>
void RequeuedMessages::for_each_in_memory(Visit&& visit) const {
  for (const auto& [number, page] : pages_)
    for (std::uint32_t left = page.in_memory; left != 0; left &= left - 1) visit(page.entries[lowest_bit(left)].queued);
}

template <class Visit>
void RequeuedMessages::for_each_paged(Visit&& visit) const {
  for (const Page* page = next_page(0); page != nullptr; page = next_page(page->number + 1))
    for (std::uint32_t paged = page->occupied & ~page->in_memory; paged != 0; paged &= paged - 1)
      visit(Position{page->entries[lowest_bit(paged)].queued.position});
}

template <class Visit>
bool RequeuedMessages::visit_behind(Position after, Visit&& visit) const {
  for (const Page* page = next_page(after / kPagePositions); page != nullptr; page = next_page(page->number + 1))
    for (std::uint32_t left = page->occupied; left != 0; left &= left - 1)
      if (const QueuedMessage& queued = page->entries[lowest_bit(left)].queued;
          queued.position > after && !visit(queued))
        return false;
  return true;
}

}  // namespace warren::broker
