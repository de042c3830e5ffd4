// Lists queues by the memory that they can free, so that paging finds the largest ones without visiting all.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/intrusive_list.hpp"
#include "broker/queue/storage/queue_messages.hpp"

namespace warren::broker {

struct PagedMessages;

// Groups queues by size, so that paging finds one of the largest. Every change takes constant time. Each entry is a
// member of its queue, which must remove it with set(entry, 0) before it is destroyed. All sizes in one list use the
// same unit: bytes or messages.
class PagingList {
 public:
  struct Entry {
    PagedMessages* owner = nullptr;
    std::size_t size = 0;
    unsigned size_class = 0;  // the bit width of `size`, or 0 if the queue is not listed
    ListLinks links = {};
  };

  // The size of all queues together.
  std::size_t total() const { return total_; }
  // Returns by how much total() exceeds `limit`, or 0 if it does not.
  std::size_t excess_over(std::size_t limit) const { return total_ - std::min(total_, limit); }
  // Sets the size of a queue, and adds the queue to the list. A size of 0 removes it.
  void set(Entry& entry, std::size_t size);
  // Returns one of the largest queues: no listed queue is more than twice its size. Returns null if the list is empty.
  Entry* largest();
  // Removes a queue that cannot free any memory now. The next set() lists it again.
  void skip(Entry& entry) { move(entry, 0); }
  // Calls visit(const Entry&) for each listed queue.
  template <class Visit>
  void for_each(const Visit& visit) const {
    for (const auto& entries : classes_)
      for (const Entry& entry : entries) visit(entry);
  }

 private:
  static constexpr unsigned kClasses = 65;  // a size's class is its bit width

  void move(Entry& entry, unsigned size_class);

  std::array<IntrusiveList<Entry, &Entry::links>, kClasses> classes_;
  std::uint64_t occupied_ = 0;  // one bit per non-empty size class, starting with class 1
  std::size_t total_ = 0;
};

// The messages of a queue or mirror, and their entries in the lists of PagingLists.
struct PagedMessages {
  explicit PagedMessages(QueueMessages& all) : messages(all), ready{.owner = this} {}
  PagedMessages(const PagedMessages&) = delete;
  PagedMessages& operator=(const PagedMessages&) = delete;

  QueueMessages& messages;
  PagingList::Entry ready;
  std::size_t ready_large_body_bytes = 0;  // MemoryUse::ready_large_body_bytes at the last PagingLists::update()
  std::unique_ptr<PagingList::Entry> unacked = {};     // entry in PagingLists::unacked; null until first needed
  std::unique_ptr<PagingList::Entry> replicated = {};  // entry in PagingLists::replicated; null until first needed
  std::unique_ptr<PagingList::Entry> keys = {};        // entry in PagingLists::keys; null until first needed
};

// The queues and mirrors of one shard, listed by each kind of memory use (see MemoryUse), to choose what to page out.
struct PagingLists {
  PagingList ready;       // queues by the bytes of their ready messages in memory
  PagingList unacked;     // queues by the bytes of their unacked messages in memory
  PagingList replicated;  // mirrors and mirrored queues by their number of ready messages in memory
  PagingList keys;        // queues by the bytes of their deduplication keys, which are evicted rather than paged out
  std::size_t ready_large_body_bytes = 0;  // the part of ready.total() that is in large bodies

  // Refreshes a queue's sizes in all lists. Must be called whenever its messages may have changed.
  void update(PagedMessages& paged);
  // Removes a queue from all lists. Must be called before its messages are destroyed.
  void remove(PagedMessages& paged);
};

}  // namespace warren::broker
