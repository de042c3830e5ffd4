#include "shard/routing/bulk_window.hpp"

#include <algorithm>
#include <utility>

#include "base/limits.hpp"

namespace warren::shard {

bool BulkWindow::has_room(Instant now) const {
  const Instant age = now / kRateInterval_ms - interval_;
  const std::int64_t carried = age > 1 ? 0 : std::max(carried_bytes_, age == 0 ? carried_before_bytes_ : 0);
  return in_flight_bytes_ < std::min(base_bytes_ + carried, limits::kBulkWindowBytesMax);
}

void BulkWindow::hold(Receiver receiver, Item item) {
  HeldItems& held = held_[receiver];
  if (held.items.empty()) line_.push_back(receiver);
  held.bulk_bytes += item.bulk_bytes;
  held.items.push_back(std::move(item));
}

bool BulkWindow::is_backlogged(Receiver receiver) const {
  const auto found = held_.find(receiver);
  return found != held_.end() && found->second.bulk_bytes > kBacklogWindows * base_bytes_;
}

std::optional<BulkWindow::Item> BulkWindow::release(Instant now) {
  if (line_.empty()) return std::nullopt;
  const auto next = held_.find(line_.front());
  Ring<Item>& items = next->second.items;
  if (items.front().bulk_bytes != 0 && !has_room(now)) return std::nullopt;
  std::optional<Item> item = items.pop_front();
  next->second.bulk_bytes -= item->bulk_bytes;
  if (items.empty()) {
    held_.erase(next);
    line_.pop_front();
  } else if (items.front().bulk_bytes != 0) {
    line_.push_back(line_.pop_front());
  }
  return item;
}

// Unasked bytes alone never fill the window, so credit is on its way whenever something is held.
std::int64_t BulkWindow::on_bulk_sent(std::int64_t bytes) {
  in_flight_bytes_ += bytes;
  unasked_bytes_ += bytes;
  if (unasked_bytes_ < base_bytes_ / 4) return 0;
  expect_credit(unasked_bytes_, true);
  return std::exchange(unasked_bytes_, 0);
}

void BulkWindow::expect_credit(std::int64_t bytes, bool is_for_bulk) {
  if (expected_.empty() || expected_.back().is_for_bulk != is_for_bulk) expected_.push_back({0, is_for_bulk});
  expected_.back().bytes += bytes;
}

// Shards of the other node may answer in another order. Then the division is inexact until all have answered.
std::int64_t BulkWindow::on_credit(std::int64_t bytes, Instant now) {
  std::int64_t for_bulk = 0;
  while (bytes > 0 && !expected_.empty()) {
    ExpectedCredit& oldest = expected_.front();
    const std::int64_t part = std::min(bytes, oldest.bytes);
    if (oldest.is_for_bulk) for_bulk += part;
    bytes -= part;
    oldest.bytes -= part;
    if (oldest.bytes == 0) expected_.pop_front();
  }
  in_flight_bytes_ -= for_bulk;
  if (const Instant age = now / kRateInterval_ms - interval_; age != 0) {
    carried_before_bytes_ = age == 1 ? carried_bytes_ : 0;
    carried_bytes_ = 0;
    interval_ += age;
  }
  carried_bytes_ += for_bulk;
  return for_bulk;
}

}  // namespace warren::shard
