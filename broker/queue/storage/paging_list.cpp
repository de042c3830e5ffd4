#include "broker/queue/storage/paging_list.hpp"

#include <bit>
#include <utility>

namespace warren::broker {

void PagingList::set(Entry& entry, std::size_t bytes) {
  total_bytes_ += bytes - entry.bytes;
  entry.bytes = bytes;
  const auto size_class = static_cast<unsigned>(std::bit_width(bytes));
  if (size_class != entry.size_class) move(entry, size_class);
}

PagingList::Entry* PagingList::largest() {
  return occupied_ == 0 ? nullptr : &classes_[static_cast<unsigned>(std::bit_width(occupied_))].front();
}

void PagingList::move(Entry& entry, unsigned size_class) {
  if (entry.size_class != 0) {
    classes_[entry.size_class].erase(classes_[entry.size_class].iterator_to(entry));
    if (classes_[entry.size_class].empty()) occupied_ &= ~(std::uint64_t{1} << (entry.size_class - 1));
  }
  entry.size_class = size_class;
  if (size_class == 0) return;
  classes_[size_class].push_back(entry);
  occupied_ |= std::uint64_t{1} << (size_class - 1);
}

void PagingLists::update(PagedMessages& paged) {
  const MemoryUse memory = paged.messages.memory();
  ready.set(paged.ready, memory.ready_bytes);
  ready_large_body_bytes -= std::exchange(paged.ready_large_body_bytes, memory.ready_large_body_bytes);
  ready_large_body_bytes += memory.ready_large_body_bytes;
  if (memory.unacked_bytes != 0 && paged.unacked == nullptr)
    paged.unacked = std::make_unique<PagingList::Entry>(PagingList::Entry{.owner = &paged});
  if (paged.unacked != nullptr) unacked.set(*paged.unacked, memory.unacked_bytes);
}

void PagingLists::remove(PagedMessages& paged) {
  ready.set(paged.ready, 0);
  ready_large_body_bytes -= std::exchange(paged.ready_large_body_bytes, 0);
  if (paged.unacked != nullptr) unacked.set(*paged.unacked, 0);
}

}  // namespace warren::broker
