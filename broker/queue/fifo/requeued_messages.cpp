#include "broker/queue/fifo/requeued_messages.hpp"

#include "base/check.hpp"

namespace warren::broker {
namespace {

// Approximate size of a message in memory, whether it is there or not.
std::size_t bytes_of(const RequeuedMessages::Entry& entry) {
  return entry.queued.message ? entry.queued.message->footprint_bytes() : sizeof(Message) + entry.body_bytes;
}

}  // namespace

void RequeuedMessages::insert(Entry entry) {
  const Position position = entry.queued.position;
  Page& page = page_for(position / kPagePositions);
  const auto index = static_cast<unsigned>(position % kPagePositions);
  const std::uint32_t bit = std::uint32_t{1} << index;
  WARREN_CHECK((page.occupied & bit) == 0, "a position is requeued once");
  const bool has_content = static_cast<bool>(entry.queued.message);
  page.occupied |= bit;
  ++size_;
  if (has_content) {
    in_memory_.add(*entry.queued.message);
    page.in_memory |= bit;
  } else {
    ++paged_count_;
  }
  page.entries[index] = std::move(entry);
  if (has_content && page.in_memory == bit) reindex(page);
}

RequeuedMessages::Entry RequeuedMessages::pop() {
  Page& page = *next_page(0);
  Entry entry = take(page, lowest_bit(page.occupied));
  if (page.in_memory == 0) reindex(page);
  return entry;
}

std::optional<RequeuedMessages::Entry> RequeuedMessages::take(Position position) {
  Page* page = next_page(position / kPagePositions);
  const auto index = static_cast<unsigned>(position % kPagePositions);
  if (page == nullptr || page->number != position / kPagePositions || (page->occupied >> index & 1) == 0)
    return std::nullopt;
  Entry entry = take(*page, index);
  reindex(*page);
  return entry;
}

RequeuedMessages::Entry RequeuedMessages::take(Page& page, unsigned index) {
  Entry entry = std::exchange(page.entries[index], {});
  const std::uint32_t bit = std::uint32_t{1} << index;
  page.occupied &= ~bit;
  page.in_memory &= ~bit;
  --size_;
  if (entry.queued.message)
    in_memory_.remove(*entry.queued.message);
  else
    --paged_count_;
  return entry;
}

Position RequeuedMessages::front_end(std::size_t bytes) const {
  Position end = head().queued.position;
  std::size_t sum = 0;
  for (const Page* page = next_page(0); page != nullptr; page = next_page(page->number + 1)) {
    for (std::uint32_t held = page->occupied; held != 0; held &= held - 1) {
      if (sum >= bytes) return end;
      const Entry& entry = page->entries[lowest_bit(held)];
      end = entry.queued.position;
      sum += bytes_of(entry);
    }
  }
  return end;
}

RequeuedMessages::Span RequeuedMessages::last_in_memory(Position front_end, Position below, std::size_t bytes,
                                                        Position positions) const {
  Span span;
  std::size_t sum = 0;
  auto at = pages_.upper_bound((below - 1) / kPagePositions);
  while (at != pages_.begin() && sum < bytes) {
    const Page& page = (--at)->second;
    for (std::uint32_t left = page.in_memory; left != 0 && sum < bytes;) {
      const auto index = static_cast<unsigned>(std::bit_width(left)) - 1;
      left &= ~(std::uint32_t{1} << index);
      const QueuedMessage& queued = page.entries[index].queued;
      const Position position = queued.position;
      if (position >= below) continue;
      if (position <= front_end || (!span.empty() && span.last - position >= positions)) return span;
      if (span.empty()) span.last = position;
      span.first = position;
      sum += queued.message->footprint_bytes();
    }
  }
  return span;
}

const RequeuedMessages::Page* RequeuedMessages::next_page(Position number) const {
  const auto with_content = pages_.lower_bound(number);
  const auto without = paged_pages_.lower_bound(number);
  if (with_content == pages_.end()) return without == paged_pages_.end() ? nullptr : &without->second;
  if (without == paged_pages_.end() || with_content->first < without->first) return &with_content->second;
  return &without->second;
}

RequeuedMessages::Page& RequeuedMessages::page_for(Position number) {
  if (last_page_ != nullptr && last_page_->number == number) return *last_page_;
  auto found = pages_.find(number);
  if (found == pages_.end()) {
    found = paged_pages_.find(number);
    if (found == paged_pages_.end()) {
      found = paged_pages_.try_emplace(number).first;
      found->second.number = number;
    }
  }
  last_page_ = &found->second;
  return *last_page_;
}

void RequeuedMessages::reindex(Page& page) {
  const Position number = page.number;
  if (page.occupied == 0) {
    if (last_page_ == &page) last_page_ = nullptr;
    if (pages_.erase(number) == 0) paged_pages_.erase(number);
    return;
  }
  Pages& to = page.in_memory != 0 ? pages_ : paged_pages_;
  Pages& from = page.in_memory != 0 ? paged_pages_ : pages_;
  if (auto node = from.extract(number); !node.empty()) to.insert(std::move(node));
}

}  // namespace warren::broker
