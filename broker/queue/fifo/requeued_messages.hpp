// Requeued messages, by position. If the content of a message is paged out, a chunk in the store has it.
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

// Pages hold 32 neighbouring positions, so that a backlog can be requeued without an allocation per message.
class RequeuedMessages {
 public:
  struct Entry {
    QueuedMessage queued;          // without its message if it is paged out
    std::uint32_t body_bytes = 0;  // only if the message is paged out
  };

  bool empty() const { return size_ == 0; }
  const MessageTotals& in_memory() const { return in_memory_; }
  bool has_paged() const { return paged_count_ != 0; }

  // Requires: the position is free.
  void insert(Entry entry);
  // Returns the message with the lowest position. Requires: not empty.
  const Entry& head() const { return lowest(first_page()); }
  Entry pop();
  // Removes the message at this position, if there is one.
  std::optional<Entry> take(Position position);
  // Calls visit(const QueuedMessage&) for the messages behind a position, ascending. Returns false as soon as it does.
  template <class Visit>
  bool visit_behind(Position after, Visit&& visit) const;

  // Returns the last position of the front: the head and the next messages, about `bytes`. Consumers need the front in
  // memory, so only the front is read ahead, and only later messages are paged out. Requires: not empty.
  Position front_end(std::size_t bytes) const;
  // Calls load(chunk) for each chunk that has a paged-out message up to front_end and was not requested yet.
  // chunk_of(position) returns the chunk of a message.
  template <class ChunkOf, class Load>
  void read_ahead(Position front_end, ChunkOf&& chunk_of, Load&& load);
  // Restores the messages of a requested chunk, which ends at chunk_last. find(position) returns the QueuedMessage*
  // that the chunk has, or null. Messages that it does not have are lost: they are removed, and lost(const Entry&) is
  // called for each.
  template <class Find, class Lost>
  void on_chunk_loaded(Position chunk, Position chunk_last, Find&& find, Lost&& lost);

  struct Span {
    Position first = 1;
    Position last = 0;
    bool empty() const { return last < first; }
  };
  // Returns a range with the last messages in memory above front_end and below `below`: about `bytes`, and at most
  // `positions` long.
  Span last_in_memory(Position front_end, Position below, std::size_t bytes, Position positions) const;
  // Pages out messages at first..last for which visit(const QueuedMessage&) returns true. Returns their footprints.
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
    std::uint32_t occupied = 0;   // a bit per position
    std::uint32_t in_memory = 0;  // a bit per position whose message has its content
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
  // Moves the page to the map where it belongs, and deletes an empty one. The address of the page stays the same.
  void reindex(Page& page);

  Pages pages_;                // pages with content
  Pages paged_pages_;          // pages without content
  Page* last_page_ = nullptr;  // the page of the last put()
  std::size_t size_ = 0;
  std::size_t paged_count_ = 0;
  MessageTotals in_memory_;
  std::vector<Position> requested_chunks_;  // chunks that were requested and not loaded yet
};

template <class ChunkOf, class Load>
void RequeuedMessages::read_ahead(Position front_end, ChunkOf&& chunk_of, Load&& load) {
  // front_end() learns the size of headers only when they are read.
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
