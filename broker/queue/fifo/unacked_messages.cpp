#include "broker/queue/fifo/unacked_messages.hpp"

#include "base/check.hpp"

namespace warren::broker {

void UnackedMessages::add(UnackedMessage delivery) {
  const Position position = delivery.queued.position;
  const Position number = position / kPagePositions;
  Page* page = find_page(number);
  if (page == nullptr) page = &new_page(number);
  const auto index = static_cast<unsigned>(position % kPagePositions);
  WARREN_CHECK((page->occupied >> index & 1) == 0, "a position is unacked on one channel at a time");
  ::new (static_cast<void*>(&page->at(index))) UnackedMessage(std::move(delivery));
  page->occupied |= std::uint32_t{1} << index;
  ++size_;
  if (!page->at(index).queued.message) [[unlikely]]
    return;
  page->in_memory |= std::uint32_t{1} << index;
  if (page->next == nullptr) link(*page);
}

const UnackedMessage* UnackedMessages::find(Position position) const {
  Page* const* page = pages_.find(page_key(position / kPagePositions));
  const auto index = static_cast<unsigned>(position % kPagePositions);
  return page == nullptr || ((*page)->occupied >> index & 1) == 0 ? nullptr : &(*page)->at(index);
}

void UnackedMessages::clear() {
  pages_.for_each([](std::uint64_t, Page* page) {
    for (std::uint32_t held = page->occupied; held != 0; held &= held - 1)
      std::destroy_at(&page->at(static_cast<unsigned>(std::countr_zero(held))));
    pool::release(page, sizeof(Page));
  });
  pages_.clear();
  last_page_ = nullptr;
  size_ = 0;
  next_to_page_out_ = nullptr;
}

UnackedMessages::Page& UnackedMessages::new_page(Position number) {
  // Not value-initialised: slots are constructed when they are used.
  Page* page = ::new (pool::allocate(sizeof(Page))) Page;
  page->number = number;
  pages_.insert(page_key(number), page);
  last_page_ = page;
  return *page;
}

void UnackedMessages::drop_page(Page& page) {
  if (last_page_ == &page) last_page_ = nullptr;
  pages_.erase(page_key(page.number));
  pool::release(&page, sizeof(Page));
}

void UnackedMessages::link(Page& page) {
  if (next_to_page_out_ == nullptr) next_to_page_out_ = page.next = page.previous = &page;
  page.next = next_to_page_out_;
  page.previous = next_to_page_out_->previous;
  page.previous->next = page.next->previous = &page;
}

void UnackedMessages::unlink(Page& page) {
  page.previous->next = page.next;
  page.next->previous = page.previous;
  if (next_to_page_out_ == &page) next_to_page_out_ = page.next == &page ? nullptr : page.next;
  page.next = page.previous = nullptr;
}

UnackedMessages::Span UnackedMessages::next_in_memory(std::size_t bytes) {
  Position number = next_to_page_out_->number;
  const Position numbers_end = number + kSpanMax / kPagePositions;
  Span span{number * kPagePositions};
  std::size_t sum = 0;
  for (; number < numbers_end && sum < bytes; ++number) {
    Page* page = find_page(number);
    if (page == nullptr || page->next == nullptr) continue;
    for (std::uint32_t held = page->in_memory; held != 0; held &= held - 1)
      sum += page->at(static_cast<unsigned>(std::countr_zero(held))).queued.message->footprint_bytes();
    unlink(*page);
    link(*page);
    span.last = number * kPagePositions + kPagePositions - 1;
  }
  return span;
}

std::vector<Position> UnackedMessages::pages_between(Position first, Position last) const {
  std::vector<Position> numbers;
  pages_.for_each([&](std::uint64_t, Page* page) {
    if (page->number >= first && page->number <= last) numbers.push_back(page->number);
  });
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

}  // namespace warren::broker
