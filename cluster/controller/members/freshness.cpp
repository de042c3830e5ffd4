#include "cluster/controller/members/freshness.hpp"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "cluster/controller/disc_rule.hpp"

namespace warren::cluster {
namespace {

// A lease often lapses for a moment when the machine is busy, which is not worth a log line.
constexpr Instant kLogStaleAfter_ms = 1000;
// Protects the clock arithmetic from a peer that sends nonsense.
constexpr Instant kPeerLeaseMax_ms = 3'600'000;

// A change of the voters counts too, because it changes whose claims are needed.
raft::Index last_definitions_index(const ClusterView& view) {
  const raft::Index known = std::max(view.raft.applied, view.log.base().index);
  for (raft::Index index = view.log.last_index(); index > known; --index) {
    const raft::EntryType type = view.log.at(index).type;
    if (type == kDefinitions || type == raft::EntryType::configuration) return index;
  }
  return known;
}

}  // namespace

FreshnessReport Freshness::report_for(NodeId peer, const ClusterView& view, Instant now) const {
  FreshnessReport report{.sent = {view.identity.incarnation, static_cast<std::uint64_t>(now)},
                         .definitions_index = last_definitions_index(view),
                         .lease_ms = static_cast<std::uint32_t>(lease_ms_)};
  // A ram node that has restarted has forgotten entries that it helped to commit.
  if (const auto lease = leases_.find(peer); lease != leases_.end() && view.has_definitions())
    report.echo = lease->second.last_heartbeat;
  return report;
}

void Freshness::step(const FreshnessReceived& input, const ClusterView& view, Instant now, StepEffects& effects) {
  if (view.catalog.node(input.from) == nullptr) return;
  const FreshnessReport& report = input.report;
  PeerLease& lease = leases_[input.from];
  lease.last_heartbeat = report.sent;
  lease.lease_ms = std::min<Instant>(report.lease_ms, kPeerLeaseMax_ms);
  const bool is_own_time =
      report.echo.incarnation == view.identity.incarnation && report.echo.instant_ms <= static_cast<std::uint64_t>(now);
  if (!is_own_time || input.generation != view.generation.id) return;
  add_claim(input.from, {static_cast<Instant>(report.echo.instant_ms), report.definitions_index}, view);
  renew(view, now, effects);
}

void Freshness::step(const Update&, const ClusterView& view, Instant now, StepEffects& effects) {
  // Each renewal is passed on to all shards, so it must not follow every applied entry.
  if (now >= next_own_claim_at_) {
    next_own_claim_at_ = now + view.detector.settings().heartbeat_ms / 2;
    add_claim(view.identity.self, {now, last_definitions_index(view)}, view);
  }
  renew(view, now, effects);
}

void Freshness::step(const NodesChanged&, const ClusterView& view, Instant now, StepEffects& effects) {
  const auto is_removed = [&](const auto& entry) { return view.catalog.node(entry.first) == nullptr; };
  std::erase_if(leases_, is_removed);
  std::erase_if(downtimes_, is_removed);
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.running) return;
    Downtime& downtime = downtimes_.try_emplace(node.id, Downtime{node.down_count, now}).first->second;
    if (downtime.down_count != node.down_count) downtime = {node.down_count, now};
  });
  renew(view, now, effects);
}

void Freshness::step(const LogReplaced&, const ClusterView& view, Instant now, StepEffects& effects) {
  for (auto& [node, lease] : leases_) lease = {lease.last_heartbeat, lease.lease_ms};
  downtimes_.clear();
  renew(view, now, effects);
}

// A claim that is older than a lease would prove nothing, and its entries may have been truncated.
void Freshness::add_claim(NodeId node, Claim claim, const ClusterView& view) {
  PeerLease& lease = leases_[node];
  const bool is_met = claim.index <= view.raft.applied;
  if (!lease.open || is_met || claim.time >= lease.open->time + lease_ms_) lease.open = claim;
}

void Freshness::renew(const ClusterView& view, Instant now, StepEffects& effects) {
  for (auto& [node, lease] : leases_)
    if (lease.open && lease.open->index <= view.raft.applied)
      lease.proven_at = std::max(lease.proven_at, std::exchange(lease.open, {})->time);
  current_until_ = proven_until(view);

  const bool is_current = now < current_until_;
  stale_since_ = is_current ? kNever : std::min(stale_since_, now);
  is_stale_for_long_ = !is_current && now >= stale_since_ + view.outages.wait_limit_ms();
  if (is_current && std::exchange(has_logged_, false))
    effects.output.log_lines.emplace_back("cluster: this node's definitions are current again");
  const bool serves = view.has_registered() && view.is_serving && !view.is_shutting_down;
  if (!is_current && serves && now >= stale_since_ + kLogStaleAfter_ms && !std::exchange(has_logged_, true))
    effects.output.log_lines.push_back(
        {"cluster: this node's definitions may be out of date. Confirms, unroutable messages and requests for unknown "
         "queues and exchanges wait until it has caught up with a majority, for at most cluster_publish_timeout",
         LogLevel::warning});
}

Instant Freshness::proven_until(const ClusterView& view) const {
  const raft::Configuration& group = view.raft.configuration;
  const raft::Member* self = group.find(view.identity.self);
  const bool is_only_voter = self != nullptr && self->voter && group.voter_count() == 1;
  if (is_only_voter) return kNever;
  // Declarations stop waiting for a node that is marked as down.
  if (!view.has_registered() || !view.self()->running) return kNoProof;
  std::vector<Instant> times;
  for (const raft::Member& member : group.members())
    if (const auto lease = leases_.find(member.id); member.voter && lease != leases_.end())
      times.push_back(lease->second.proven_at);
  // The smallest number of voters that includes one of every majority.
  const std::size_t needed = group.voter_count() + 1 - group.majority();
  if (needed == 0 || times.size() < needed) return kNoProof;
  std::ranges::sort(times, std::greater{});
  return times[needed - 1] + lease_ms_;
}

// A node that is marked as down either has applied that entry, and then relies on no proof, or has no proof from after
// it. So it delays only the declarations that follow within one lease.
Instant Freshness::stale_from(const broker::NodeDefinition& peer, Instant applied_at) const {
  const auto lease = leases_.find(peer.id);
  const Instant lease_ms = lease == leases_.end() ? lease_ms_ : lease->second.lease_ms.value_or(lease_ms_);
  const auto downtime = downtimes_.find(peer.id);
  const bool is_down = !peer.running && downtime != downtimes_.end() && downtime->second.down_count == peer.down_count;
  return (is_down ? std::min(applied_at, downtime->second.since) : applied_at) + lease_ms;
}

}  // namespace warren::cluster
