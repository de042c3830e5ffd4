#include "broker/queue/partitioned/hand_overs.hpp"

#include <algorithm>
#include <set>

#include "base/check.hpp"
#include "broker/queue/fifo/held_back.hpp"

namespace warren::broker {
namespace {

// The pause between two scans of the unacked messages. It grows by a millisecond for each kUnackedPerMs of them.
constexpr Instant kExamineEach_ms = 2;
constexpr std::size_t kUnackedPerMs = 1000;
// Consumers usually ack within this time, and one command then ends the whole hand-over. After it, the slots that are
// done stop waiting for the busy ones, at the cost of more commands and a more fragmented slot map.
constexpr Instant kPartialEndAfter_ms = 200;
// A queue does not learn whether its proposal was lost. It repeats it until the slot map shows the result.
constexpr Instant kProposeAgain_ms = 1000;

// Whether any ready message is below the fence, whatever its slot: to find the slots would need a scan of the backlog.
// The position of a paged-out head is unknown until its chunk is read. It is assumed to be below the fence, because a
// hand-over that ends too early lets the new partition overtake that message.
bool has_ready_below(const ReadyMessages& ready, Position fence) {
  for (std::size_t number = 0; number < ready.level_count(); ++number) {
    const PriorityLevel& priority = ready.priority(static_cast<Priority>(number));
    if (!priority.empty() && (!priority.available() || priority.head().position < fence)) return true;
  }
  return false;
}

}  // namespace

void HandOvers::set_role(const PartitionRole& role, const Now& now) {
  role_ = &role;
  std::set<HandOverId> ids;
  for (const SlotRange& range : role.slots->ranges)
    if (range.is_leaving(role.number)) ids.insert(range.hand_over);
  // Hand-overs that have ended are dropped, and those that are known keep their state. `ids` then has the new ones.
  std::erase_if(open_, [&](const HandOver& one) { return ids.erase(one.id) == 0; });
  for (const HandOverId id : ids) open_.push_back({id, now.wall_s, now.instant_ms});
  if (open_.empty()) flushed_.clear();
}

void HandOvers::on(const RoutesFlushed& flushed) {
  if (!open_.empty()) flushed_[{flushed.node, flushed.shard}] = flushed;
}

bool HandOvers::is_flushed(HandOverId id) const {
  return std::ranges::all_of(role_->nodes, [&](NodeId node) {
    std::size_t shards = 0;
    for (auto at = flushed_.lower_bound({node, 0}); at != flushed_.end() && at->first.first == node; ++at)
      if (at->second.version >= id && ++shards >= at->second.shards) return true;
    return false;
  });
}

bool HandOvers::accepts(const SlotRange& range) const {
  if (range.partition == role_->number) return true;
  const auto found = std::ranges::find(open_, range.hand_over, &HandOver::id);
  return range.is_leaving(role_->number) && found != open_.end() && found->fence == 0;
}

bool HandOvers::needs(const ReadyMessages& ready, HandOverId than) const {
  return std::ranges::any_of(open_, [&](const HandOver& one) {
    return one.id <= than && one.fence != 0 && has_ready_below(ready, one.fence);
  });
}

std::vector<EndHandOver> HandOvers::step(const FifoMessages& messages, Instant wait_limit_ms, const Now& now) {
  std::vector<EndHandOver> commands;
  deadline_ = kNever;
  const bool is_due = now.instant_ms >= examine_at_;
  for (HandOver& one : open_) {
    const Instant flush_until = one.known_since + wait_limit_ms;
    if (one.fence == 0 && (now.instant_ms >= flush_until || is_flushed(one.id))) {
      one.fence = messages.next_position();
      one.wait = Wait::backlog;
    }
    if (one.fence == 0 || !is_due) {
      deadline_ = std::min(deadline_, one.fence == 0 ? flush_until : examine_at_);
      continue;
    }
    if (std::optional<EndHandOver> command = examine(one, messages, now.instant_ms)) commands.push_back(*command);
    if (one.propose_at > now.instant_ms) deadline_ = std::min(deadline_, one.propose_at);
  }
  return commands;
}

std::optional<EndHandOver> HandOvers::examine(HandOver& hand_over, const FifoMessages& messages, Instant now) {
  if (has_ready_below(messages.ready(), hand_over.fence)) {
    hand_over.wait = Wait::backlog;
    return std::nullopt;
  }
  examine_at_ = now + kExamineEach_ms + static_cast<Instant>(messages.unacked().size() / kUnackedPerMs);
  if (hand_over.propose_at == kNever) hand_over.propose_at = now + kPartialEndAfter_ms;
  std::optional<std::vector<Slot>> busy = busy_slots(hand_over, messages.unacked());
  const bool is_complete = busy && busy->empty();
  hand_over.wait = is_complete ? Wait::commit : Wait::acks;
  if (!busy) return std::nullopt;
  // The complete end is proposed at once. A partial end, or a repetition, waits for its time.
  const bool is_first_complete = is_complete && !hand_over.has_proposed_end;
  if (!is_first_complete && now < hand_over.propose_at) return std::nullopt;
  std::size_t slots = 0;
  for (const SlotRange& range : role_->slots->ranges)
    if (range.is_leaving(role_->number) && range.hand_over == hand_over.id) slots += range.size();
  // All slots are busy, so the command would change nothing.
  if (busy->size() == slots) return std::nullopt;
  hand_over.has_proposed_end = is_complete;
  hand_over.propose_at = now + kProposeAgain_ms;
  return EndHandOver{messages.ref(), role_->incarnation, hand_over.id, *std::move(busy)};
}

std::optional<std::vector<Slot>> HandOvers::busy_slots(const HandOver& hand_over,
                                                       const UnackedMessages& unacked) const {
  std::vector<Slot> busy;
  bool is_known = true;
  unacked.for_each([&](const UnackedMessage& one) {
    // Parked messages belong to slots that arrive here, and a slot has only one hand-over at a time.
    if (!is_known || one.queued.position >= hand_over.fence || hold_reason(one) == HoldReason::hand_over) return;
    if (!one.queued.message) {
      is_known = false;
      return;
    }
    const std::optional<Slot> slot = message_slot(role_->queue_name, *one.queued.message);
    if (!slot || std::ranges::count(busy, *slot) != 0) return;
    const SlotRange& range = role_->slots->range_of(*slot);
    if (range.is_leaving(role_->number) && range.hand_over == hand_over.id) busy.push_back(*slot);
    is_known = busy.size() <= EndHandOver::kBusyMax;
  });
  return is_known ? std::optional(std::move(busy)) : std::nullopt;
}

void HandOvers::check_invariants(Position next_position) const {
  const std::vector<SlotRange>& ranges = role_->slots->ranges;
  for (const SlotRange& range : ranges)
    WARREN_CHECK(!range.is_leaving(role_->number) || std::ranges::count(open_, range.hand_over, &HandOver::id) == 1,
                 "each slot that leaves has an open hand-over");
  for (const HandOver& one : open_) {
    const auto is_its_range = [&](const SlotRange& range) {
      return range.is_leaving(role_->number) && range.hand_over == one.id;
    };
    WARREN_CHECK(std::ranges::any_of(ranges, is_its_range), "an open hand-over has slots");
    WARREN_CHECK((one.fence == 0) == (one.wait == Wait::publishers), "the fence is set when the publishers are done");
    WARREN_CHECK(one.fence <= next_position, "a fence is at a position that the partition has reached");
    WARREN_CHECK(one.fence != 0 || (one.propose_at == kNever && !one.has_proposed_end),
                 "a hand-over does not end before it has a fence");
  }
  WARREN_CHECK(!open_.empty() || flushed_.empty(), "flushes are kept only for open hand-overs");
}

}  // namespace warren::broker
