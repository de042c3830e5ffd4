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

// Every operation takes constant time. Entries are members of their queues, which must remove them with set(entry, 0)
// before they are destroyed. All sizes of a list have one unit: bytes, or messages.
class PagingList {
 public:
  struct Entry {
    PagedMessages* owner = nullptr;
    std::size_t size = 0;
    unsigned size_class = 0;  // 0: not listed
    ListLinks links = {};
  };

  // The size of all queues together.
  std::size_t total() const { return total_; }
  // By how much the total exceeds this limit.
  std::size_t excess_over(std::size_t limit) const { return total_ - std::min(total_, limit); }
  // Sets the size of a queue. Lists the queue unless that is 0.
  void set(Entry& entry, std::size_t size);
  // Returns one of the largest: no queue has more than twice as much. Null: none is listed.
  Entry* largest();
  // Removes a queue that cannot free any memory now. The next set() lists it again.
  void skip(Entry& entry) { move(entry, 0); }

 private:
  static constexpr unsigned kClasses = 65;  // by the number of bits of the size

  void move(Entry& entry, unsigned size_class);

  std::array<IntrusiveList<Entry, &Entry::links>, kClasses> classes_;
  std::uint64_t occupied_ = 0;  // a bit per class from 1 on
  std::size_t total_ = 0;
};

// The messages of a queue or mirror, and their entries in the lists of PagingLists.
struct PagedMessages {
  explicit PagedMessages(QueueMessages& all) : messages(all), ready{.owner = this} {}
  PagedMessages(const PagedMessages&) = delete;
  PagedMessages& operator=(const PagedMessages&) = delete;

  QueueMessages& messages;
  PagingList::Entry ready;
  std::size_t ready_large_body_bytes = 0;              // as of the last PagingLists::update()
  std::unique_ptr<PagingList::Entry> unacked = {};     // null before the first unacked message
  std::unique_ptr<PagingList::Entry> replicated = {};  // null before the first replicated message
};

// The queues and mirrors of one shard, by the fields of their MemoryUse.
struct PagingLists {
  PagingList ready;                        // in bytes
  PagingList unacked;                      // in bytes
  PagingList replicated;                   // in messages
  std::size_t ready_large_body_bytes = 0;  // the sum of all queues; at most the total of `ready`

  // Must be called whenever the messages may have changed.
  void update(PagedMessages& paged);
  // Must be called before the messages are destroyed.
  void remove(PagedMessages& paged);
};

}  // namespace warren::broker
