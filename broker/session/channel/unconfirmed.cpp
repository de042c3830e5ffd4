#include "broker/session/channel/unconfirmed.hpp"

#include <algorithm>

namespace warren::broker::session {
namespace {

// How many of the last ranges are searched for one to extend, so that publishes to several nodes at once need one range
// for each node. A miss only costs another range.
constexpr std::size_t kRangesSearched = 4;

}  // namespace

void UnconfirmedPublishes::on_confirm(std::uint64_t first, std::uint64_t last, bool rejected) {
  const std::uint64_t end = first_ + entries_.size();
  for (std::uint64_t number = std::max(first, first_); number <= last && number < end; ++number) {
    Entry& entry = entries_[number - first_];
    if (entry.state != State::open) continue;
    entry.rejected |= rejected;
    if (--entry.pending_queues == 0) complete(entry, number);
  }
}

void UnconfirmedPublishes::complete(Entry& entry, std::uint64_t number) {
  entry.state = State::complete;
  any_rejected_ |= entry.rejected;
  --open_;
  changed_ = true;
  completed_first_ = completed_first_ == 0 ? number : std::min(completed_first_, number);
  completed_last_ = std::max(completed_last_, number);
}

bool UnconfirmedPublishes::add_queues(std::uint64_t number, std::uint32_t queues, bool rejected, bool are_numbered) {
  if (number < first_ || entries_[number - first_].state != State::open) return false;
  Entry& entry = entries_[number - first_];
  entry.pending_queues += queues;
  entry.rejected |= rejected;
  entry.is_numbered &= are_numbered;
  return true;
}

void UnconfirmedPublishes::expect_from(NodeId node, std::uint64_t number) {
  while (!ranges_.empty() && (ranges_.front().last < first_ || !ranges_.front().node)) ranges_.pop_front();
  for (std::size_t back = 1; back <= std::min(kRangesSearched, ranges_.size()); ++back) {
    NodePublishes& range = ranges_[ranges_.size() - back];
    if (range.node != node || range.is_moved || range.last + 1 < number || number < range.first) continue;
    range.last = std::max(range.last, number);
    return;
  }
  ranges_.push_back({node, number, number, false});
}

void UnconfirmedPublishes::move_to_owner(NodeId from, NodeId to) {
  const std::uint64_t end = first_ + entries_.size();
  NodePublishes merged = from ? NodePublishes{to, end, 0, true} : NodePublishes{to, first_, end - 1, true};
  NodePublishes* existing = nullptr;
  for (std::size_t i = 0; i < ranges_.size(); ++i) {
    NodePublishes& range = ranges_[i];
    if (!range.node || range.last < first_) continue;
    if (range.node == to && range.is_moved) existing = &range;
    if (range.node == from) merged = {to, std::min(merged.first, range.first), std::max(merged.last, range.last), true};
  }
  if (open_ == 0 || merged.first > merged.last) return;
  // One range per node is enough, however often queues move.
  if (existing != nullptr)
    *existing = {to, std::min(existing->first, merged.first), std::max(existing->last, merged.last), true};
  else
    ranges_.push_back(merged);
}

void UnconfirmedPublishes::reject_from_node(NodeId node) {
  for (std::size_t i = 0; i < ranges_.size(); ++i)
    if (ranges_[i].node == node) reject_from_node(ranges_[i]);
}

void UnconfirmedPublishes::reject_moved_to(NodeId node) {
  for (std::size_t i = 0; i < ranges_.size(); ++i)
    if (ranges_[i].node == node && ranges_[i].is_moved) reject_from_node(ranges_[i]);
}

void UnconfirmedPublishes::reject_from_node(NodePublishes& range) {
  const std::uint64_t end = first_ + entries_.size();
  range.node = {};
  for (std::uint64_t number = std::max(range.first, first_); number <= range.last && number < end; ++number) {
    Entry& entry = entries_[number - first_];
    if (entry.state != State::open || entry.is_numbered) continue;
    entry.rejected = true;
    complete(entry, number);
  }
}

void UnconfirmedPublishes::flush(std::vector<ConfirmFrame>& frames) {
  if (!changed_) return;
  flush_prefix(frames);
  flush_beyond(frames);
  changed_ = false;
  completed_first_ = completed_last_ = 0;
}

// Sends the complete publishes below the oldest open one, with one frame for each run of equal outcomes.
void UnconfirmedPublishes::flush_prefix(std::vector<ConfirmFrame>& frames) {
  // A frame with `multiple` covers all lower tags that the client has no answer for. So a run must end where the
  // outcome changes, but may span publishes whose frames were sent before.
  std::uint32_t run = 0;
  bool run_rejected = false;
  std::uint64_t run_last = 0;
  const auto close_run = [&] {
    if (run != 0) frames.push_back({run_last, run > 1, run_rejected, run});
    run = 0;
  };
  while (!entries_.empty() && entries_.front().state != State::open) {
    const Entry entry = entries_.pop_front();
    const std::uint64_t number = first_++;
    if (entry.state == State::sent) continue;
    if (run != 0 && run_rejected != entry.rejected) close_run();
    ++run;
    run_rejected = entry.rejected;
    run_last = number;
  }
  close_run();
}

// Sends the complete publishes above the oldest open one, each in its own frame. Only the span that was completed since
// the last flush is searched.
void UnconfirmedPublishes::flush_beyond(std::vector<ConfirmFrame>& frames) {
  const std::uint64_t end = first_ + entries_.size();
  for (std::uint64_t number = std::max(completed_first_, first_); number <= completed_last_ && number < end; ++number) {
    Entry& entry = entries_[number - first_];
    if (entry.state != State::complete) continue;
    entry.state = State::sent;
    frames.push_back({number, false, entry.rejected});
  }
}

}  // namespace warren::broker::session
