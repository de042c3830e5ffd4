#include "broker/session/quorum/reclaims.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "broker/session/checks/route_targets.hpp"

namespace warren::broker::session {
namespace {

// Moves the reference to the present epoch and returns true, if that is another one and its owner is reachable. The
// reference thereby records that this epoch has been informed, so nothing is sent to it twice.
bool enter_new_epoch(const MethodContext& ctx, QueueRef& ref) {
  const QueueDefinition* queue = ctx.step.catalog.queue(ref.id);
  if (queue == nullptr || queue->ref == ref || !keeps_deliveries(*queue) ||
      !is_available(ctx.step.catalog, queue->owner, ctx.session.self.node))
    return false;
  ref = queue->ref;
  return true;
}

void append_range(RecentAcks& recent, const RecentAcks::Range& acked) {
  Ring<RecentAcks::Range>& ranges = recent.ranges;
  // Consecutive acks share a range. Rejections do not: each may become a dead letter, so their ranges stay short.
  if (!ranges.empty() && acked.outcome == AckOutcome::acked) {
    RecentAcks::Range& last = ranges.back();
    if (last.queue == acked.queue && last.outcome == acked.outcome && last.last + 1 == acked.first) {
      last.last = acked.last;
      return;
    }
  }
  if (ranges.size() >= recent.limit) ranges.pop_front();
  ranges.push_back(acked);
}

}  // namespace

void expect_acks(MethodContext& ctx, const QueueDefinition& queue, std::uint16_t prefetch) {
  if (queue.type != QueueType::quorum) return;
  std::unique_ptr<RecentAcks>& recent = ctx.channel.recent_acks;
  if (recent == nullptr) recent = std::make_unique<RecentAcks>();
  const std::size_t wanted = prefetch == 0 ? RecentAcks::kRangesMax : prefetch * (ctx.channel.consumers.size() + 1);
  recent->limit = std::clamp(wanted, recent->limit, RecentAcks::kRangesMax);
}

void remember_ack(MethodContext& ctx, const RecentAcks::Range& acked) {
  const QueueDefinition* queue = ctx.step.catalog.queue(acked.queue.id);
  if (queue != nullptr && keeps_deliveries(*queue)) append_range(*ctx.channel.recent_acks, acked);
}

bool ack_for_client(MethodContext& ctx, const GetReply& got) {
  ctx.send(got.queue, Ack{ctx.session.self, ctx.channel.ref, got.position, got.position, AckOutcome::acked});
  std::unique_ptr<RecentAcks>& recent = ctx.channel.recent_acks;
  if (recent == nullptr) recent = std::make_unique<RecentAcks>();
  for (std::size_t i = 0; got.redelivered && i < recent->ranges.size(); ++i) {
    const RecentAcks::Range& acked = recent->ranges[i];
    const bool is_of_former_owner = acked.queue.id == got.queue.id && acked.queue != got.queue;
    if (is_of_former_owner && acked.first <= got.position && got.position <= acked.last) return false;
  }
  append_range(*recent, {got.queue, got.position, got.position});
  return true;
}

void repeat_acks(MethodContext& ctx) {
  if (ctx.channel.recent_acks == nullptr) return;
  Ring<RecentAcks::Range>& ranges = ctx.channel.recent_acks->ranges;
  for (std::size_t i = 0; i < ranges.size(); ++i)
    if (RecentAcks::Range& range = ranges[i]; enter_new_epoch(ctx, range.queue))
      ctx.send(range.queue, Ack{ctx.session.self, ctx.channel.ref, range.first, range.last, range.outcome});
}

void reclaim_deliveries(MethodContext& ctx) {
  if (!ctx.step.catalog.counters().has_had_members) return;
  std::map<std::pair<QueueRef, ConsumerId>, std::vector<PositionRange>> held;
  ctx.channel.unacked.for_each_up_to(0, [&](UnackedDelivery& entry) {
    if (entry.queue_gone || !enter_new_epoch(ctx, entry.queue)) return;
    std::vector<PositionRange>& ranges = held[{entry.queue, entry.consumer}];
    if (!ranges.empty() && ranges.back().last + 1 == entry.position)
      ranges.back().last = entry.position;
    else
      ranges.push_back({entry.position, entry.position});
  });
  for (auto& [holder, ranges] : held) {
    const PositionSet positions = PositionSet::from_ranges(std::move(ranges));
    for (auto at = positions.ranges().begin(); at != positions.ranges().end();) {
      const auto end = at + std::min<std::ptrdiff_t>(positions.ranges().end() - at, Reclaim::kRangesMax);
      ctx.send(holder.first, Reclaim{ctx.session.self, ctx.channel.ref, holder.second, {at, end}});
      at = end;
    }
  }
}

}  // namespace warren::broker::session
