#include "broker/queue/storage/paging_list.hpp"

#include <bit>
#include <utility>

namespace warren::broker {
namespace {

// Most queues never need such an entry, so it is made on demand.
void set_optional(PagingList& list, PagedMessages& paged, std::unique_ptr<PagingList::Entry>& entry, std::size_t size) {
  if (size != 0 && entry == nullptr) entry = std::make_unique<PagingList::Entry>(PagingList::Entry{.owner = &paged});
  if (entry != nullptr) list.set(*entry, size);
}

}  // namespace

void PagingList::set(Entry& entry, std::size_t size) {
  total_ += size - entry.size;
  entry.size = size;
  const auto size_class = static_cast<unsigned>(std::bit_width(size));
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
  set_optional(unacked, paged, paged.unacked, memory.unacked_bytes);
  set_optional(replicated, paged, paged.replicated, memory.replicated_messages);
  set_optional(keys, paged, paged.keys, memory.key_bytes);
}

void PagingLists::remove(PagedMessages& paged) {
  ready.set(paged.ready, 0);
  ready_large_body_bytes -= std::exchange(paged.ready_large_body_bytes, 0);
  set_optional(unacked, paged, paged.unacked, 0);
  set_optional(replicated, paged, paged.replicated, 0);
  set_optional(keys, paged, paged.keys, 0);
}

}  // namespace warren::broker
