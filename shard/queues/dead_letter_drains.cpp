#include "shard/queues/dead_letter_drains.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace warren::shard {
namespace {

// More messages may die as they are read, so their number is known only when none is left on disk.
constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();

// Messages in memory outlive their queue, but could be paged out before the deletion is committed. That risk is not
// worth waiting for a target that does not answer.
bool must_wait(DeadLetterDrains::Backlog backlog, std::size_t awaited) {
  return backlog.is_on_disk || (awaited != 0 && backlog.dead != 0 && !backlog.is_unanswered);
}

}  // namespace

Instant DeadLetterDrains::deadline(QueueId queue) const {
  if (!contains(queue)) return kNever;
  const Drain& drain = drains_.at(queue);
  return std::min(drain.ends_at, drain.stalls_at);
}

bool DeadLetterDrains::begin(QueueId queue, Backlog backlog, Instant now) {
  if (contains(queue)) return true;
  if (const auto last = drains_.extract(queue); last && now < last.mapped().stalls_at) return false;
  const std::size_t awaited = backlog.is_on_disk ? kAll : backlog.dead;
  // Otherwise each of many deletions would wait for the same full target.
  if (!must_wait(backlog, awaited) || (backlog.is_stuck && !backlog.is_on_disk)) return false;
  drains_.emplace(queue, Drain{.ends_at = now + limit_ms_, .stalls_at = now + kStall_ms, .awaited = awaited});
  return true;
}

bool DeadLetterDrains::step(QueueId queue, Backlog backlog, std::size_t finished, Instant now,
                            std::vector<broker::CatalogProposal>& released) {
  Drain& drain = drains_.at(queue);
  if (finished != 0 || backlog.is_unanswered) drain.stalls_at = now + kStall_ms;
  drain.awaited = backlog.is_on_disk ? kAll : std::min(backlog.dead, drain.awaited - std::min(drain.awaited, finished));
  if (must_wait(backlog, drain.awaited) && now < deadline(queue)) return false;
  drain.stalls_at = now + kStall_ms;
  end(drain, released);
  return backlog.is_on_disk;
}

void DeadLetterDrains::forget(QueueId queue, std::vector<broker::CatalogProposal>& released) {
  if (const auto entry = drains_.extract(queue)) end(entry.mapped(), released);
}

void DeadLetterDrains::end(Drain& drain, std::vector<broker::CatalogProposal>& released) {
  drain.is_over = true;
  const SessionRef owner = std::exchange(drain.owner, {});
  if (!owner.id) return;
  Cleanup& cleanup = cleanups_.at(owner);
  if (--cleanup.draining != 0) return;
  std::ranges::move(std::exchange(cleanup.proposals, {}), std::back_inserter(released));
}

void DeadLetterDrains::await(QueueId queue, const SessionRef& owner) {
  if (!std::exchange(drains_.at(queue).owner, owner).id) ++cleanups_[owner].draining;
}

bool DeadLetterDrains::hold(const SessionRef& owner, broker::CatalogProposal& proposal) {
  const auto found = cleanups_.find(owner);
  if (found == cleanups_.end()) return false;
  found->second.proposals.push_back(std::move(proposal));
  return true;
}

bool DeadLetterDrains::take_released(const SessionRef& owner) {
  const auto found = cleanups_.find(owner);
  if (found == cleanups_.end() || found->second.draining != 0) return false;
  cleanups_.erase(found);
  return true;
}

}  // namespace warren::shard
