#include "broker/session/methods/partition_walk.hpp"

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>
#include <variant>

#include "base/check.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/session/checks/route_targets.hpp"
#include "broker/session/methods/access.hpp"
#include "broker/session/methods/handlers.hpp"

namespace warren::broker::session {
namespace {

// For this time after it has counted all partitions, a channel's next basic.get relies on those counts.
constexpr Instant kCountsValidFor_ms = 100;
// A method that waits for an unresponsive partition asks the other partitions again at this interval.
constexpr Instant kPollEach_ms = 200;

std::uint32_t sum_of(const std::vector<std::uint32_t>& counts) {
  const std::uint64_t sum = std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(sum, std::numeric_limits<std::uint32_t>::max()));
}

// Returns false if the partition cannot answer.
bool ask(MethodContext& ctx, const QueueDefinition& first, std::size_t number, const QueueCommand& request) {
  const QueueDefinition* partition = ctx.step.catalog.queue(first.partitioning->partitions[number]);
  if (partition == nullptr || !is_available(ctx.step.catalog, partition->owner, ctx.session.self.node)) return false;
  // An unresponsive partition must not hold up the use of the other ones. Only a purge and a deletion need them all.
  const bool is_unresponsive =
      partition->owner != ctx.session.self.node && !ctx.step.catalog.node_reachable(partition->owner);
  const bool is_removal = std::holds_alternative<Purge>(request) || std::holds_alternative<Delete>(request);
  if (is_unresponsive && !is_removal) {
    ctx.channel.partitions->walk->has_unresponsive = true;
    return false;
  }
  ctx.channel.partitions->walk->asked = number;
  ctx.channel.partitions->walk->asked_queue = partition->ref.id;
  if (is_removal)
    request_removal(ctx, *partition, request);
  else
    ctx.request(*partition, request);
  return true;
}

std::optional<PartitionTotals> ask_all(MethodContext& ctx, const QueueDefinition& first, const QueueCommand& request) {
  std::optional<PartitionWalk>& walk = ctx.channel.use_partitions().walk;
  // The name may belong to another queue by now.
  if (!walk || walk->queue != first.ref.id)
    walk = PartitionWalk{.queue = first.ref.id, .ready = {}, .began_at = ctx.step.now.instant_ms};
  for (; walk->ready.size() < first.partitioning->partitions.size(); walk->ready.push_back(0)) {
    if (ask(ctx, first, walk->ready.size(), request)) return std::nullopt;
    walk->is_incomplete = true;
  }
  return PartitionTotals{sum_of(walk->ready), walk->consumers, walk->is_incomplete};
}

// Counting all partitions takes a round trip to each. A client that drains the queue with basic.get would pay that for
// every message, so it continues with the counts that its last get has left.
void continue_last_get(MethodContext& ctx, const QueueDefinition& first) {
  ChannelPartitions& state = ctx.channel.use_partitions();
  std::optional<PartitionWalk> last = std::exchange(state.last_get, std::nullopt);
  if (!last || last->queue != first.ref.id || ctx.step.now.instant_ms - last->began_at >= kCountsValidFor_ms) return;
  last->is_continued = true;
  state.walk = std::move(last);
}

// Handles a walk that is incomplete or has used old counts. Returns none if it has prepared another walk, because only
// fresh counts are conclusive, and a partition that has just moved fails to answer once.
std::optional<PartitionDelay> repeat_or_end_walk(MethodContext& ctx, const QueueDefinition& first) {
  std::optional<PartitionWalk>& walk = ctx.channel.partitions->walk;
  const PartitionWalk last = *std::exchange(walk, std::nullopt);
  if (!last.is_continued && last.has_unresponsive) return PartitionDelay::unresponsive;
  if (!last.is_continued && last.is_repeated) return PartitionDelay::unavailable;
  walk = {.queue = first.ref.id, .ready = {}, .began_at = ctx.step.now.instant_ms, .is_repeated = !last.is_continued};
  return std::nullopt;
}

}  // namespace

std::optional<PartitionTotals> count_partitions(MethodContext& ctx, const QueueDefinition& first) {
  const bool for_link = ctx.session.client.link == LinkRole::federation;
  return ask_all(ctx, first, Inspect{ctx.session.self, ctx.channel.ref, false, for_link});
}

Result<PartitionTotals, PartitionDelay> count_every_partition(MethodContext& ctx, const QueueDefinition& first) {
  const std::optional<PartitionTotals> totals = count_partitions(ctx, first);
  if (!totals) return PartitionDelay::requested;
  if (!totals->is_incomplete) return *totals;
  if (const std::optional<PartitionDelay> delay = repeat_or_end_walk(ctx, first)) return *delay;
  return count_every_partition(ctx, first);
}

std::optional<PartitionTotals> purge_partitions(MethodContext& ctx, const QueueDefinition& first) {
  return ask_all(ctx, first, Purge{ctx.session.self, ctx.channel.ref});
}

bool is_collecting_agreements(const Channel& channel, const QueueDefinition& first) {
  if (channel.partitions == nullptr) return false;
  const std::optional<PartitionWalk>& walk = channel.partitions->walk;
  return walk && walk->queue == first.ref.id && walk->agreed_under != 0;
}

std::optional<std::uint64_t> collect_agreements(MethodContext& ctx, const QueueDefinition& first,
                                                const Delete& request) {
  std::optional<PartitionWalk>& walk = ctx.channel.use_partitions().walk;
  // The fingerprint is older than every agreement, so it differs from the present one once any of them has ended.
  if (!is_collecting_agreements(ctx.channel, first))
    walk = PartitionWalk{
        .queue = first.ref.id, .ready = {}, .agreed_under = agreement_fingerprint(ctx.step.catalog, first)};
  if (walk->ready.size() == first.partitioning->partitions.size()) return walk->agreed_under;
  const bool is_asked = ask(ctx, first, walk->ready.size(), request);
  WARREN_CHECK(is_asked, "every partition has an owner that is up");
  return std::nullopt;
}

std::optional<PartitionDelay> get_from_partitions(MethodContext& ctx, const QueueDefinition& first, bool no_ack) {
  continue_last_get(ctx, first);
  if (!count_partitions(ctx, first)) return PartitionDelay::requested;
  ChannelPartitions& state = *ctx.channel.partitions;
  PartitionWalk& walk = *state.walk;
  const std::size_t count = first.partitioning->partitions.size();
  for (std::size_t tried = 0; tried < count; ++tried) {
    const std::size_t number = (state.next_get + tried) % count;
    const QueueDefinition* partition = ctx.step.catalog.queue(first.partitioning->partitions[number]);
    if (partition == nullptr || walk.ready[number] == 0) continue;
    if (ask(ctx, first, number, get_request(ctx, *partition, no_ack))) return PartitionDelay::requested;
    walk.is_incomplete = true;
  }
  if (!walk.is_continued && !walk.is_incomplete) return std::nullopt;
  if (const std::optional<PartitionDelay> delay = repeat_or_end_walk(ctx, first)) return delay;
  return get_from_partitions(ctx, first, no_ack);
}

MethodError outcome_of_delay(MethodContext& ctx, const QueueDefinition& first, PartitionDelay delay) {
  if (delay == PartitionDelay::requested) return {};
  ClientError error = queue_unavailable_error(ctx, first.name);
  if (delay == PartitionDelay::unresponsive) {
    error.cause = ClientError::Cause::owner_awaited;
    ctx.session.poll_partitions_at = std::min(ctx.session.poll_partitions_at, ctx.step.now.instant_ms + kPollEach_ms);
  }
  return error;
}

bool add_to_walk(Channel& channel, QueueEvent& reply) {
  PartitionWalk& walk = *channel.partitions->walk;
  if (const auto* counted = std::get_if<InspectReply>(&reply)) {
    walk.is_incomplete |= counted->status != RequestStatus::processed;
    walk.ready.push_back(counted->ready);
    walk.consumers = std::max(walk.consumers, counted->consumers);
  } else if (const auto* answer = std::get_if<DeleteReply>(&reply)) {
    if (answer->status != DeleteReply::DeleteStatus::agreed) return false;
    walk.ready.push_back(answer->ready);
  } else if (const auto* purged = std::get_if<PurgeReply>(&reply)) {
    if (purged->status != RequestStatus::processed) return false;
    walk.ready.push_back(purged->messages);
  } else if (auto* got = std::get_if<GetReply>(&reply)) {
    if (walk.asked < walk.ready.size()) walk.ready[walk.asked] = got->message ? got->remaining : 0;
    if (!got->message) {
      walk.is_incomplete |= got->status != RequestStatus::processed;
      walk.withheld += got->remaining;
      return true;
    }
    got->remaining = sum_of(walk.ready) + walk.withheld;
    channel.partitions->next_get = walk.asked + 1;
    channel.partitions->last_get = walk;
    return false;
  } else {
    return false;
  }
  return true;
}

}  // namespace warren::broker::session
