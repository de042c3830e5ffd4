#include "cluster/controller/members/health.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "cluster/controller/members/resignation.hpp"
#include "cluster/netsplit/partial_netsplit.hpp"

namespace warren::cluster {

using broker::NodeHealth;

namespace {

// A disk is unhealthy only if it takes this many times as long as those of the other nodes.
constexpr std::uint64_t kTimesSlower = 5;
// Fsyncs below this time never count as slow: they do not hold up a queue by much, however fast the other disks are.
constexpr std::uint64_t kSlowSync_us = 10'000;
// How long a disk must be slow, and how long a node must be better, before that is proposed.
constexpr Instant kSlowFor_ms = 3000;
constexpr Instant kBetterFor_ms = 10'000;
constexpr Instant kHandOverEach_ms = 2000;
// A wait of one disk excuses waits of the other ones. Its weight falls to zero in this time, which spans the quiet
// seconds between the bursts of a busy device.
constexpr Instant kWaitCountsFor_ms = 10'000;
// A store commit waits for the device several times, whereas the other nodes may only time one WAL fsync.
constexpr std::uint64_t kRequestsPerCommit = 3;
// A busy device may delay only some of the nodes that share it. So several disks that wait get this long to answer.
constexpr std::uint32_t kSharedWaitMax_ms = 10'000;
// A wait of this length is a stall of the device, and more than the usual time of a commit.
constexpr std::uint64_t kStall_us = 100'000;

struct NodeDisk {
  NodeId node;
  DiskStatus status;
  std::uint32_t recent_wait_ms = 0;
};

// Returns the disks of the running nodes that keep messages, and whose status is current.
std::vector<NodeDisk> known_disks(const DiskStatus& own, const ClusterView& view) {
  std::vector<NodeDisk> disks;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (!node.running || node.kind == broker::NodeKind::witness || !view.reaches(node.id)) return;
    if (node.id == view.identity.self) return disks.push_back({node.id, own});
    if (const NodeStatus* status = view.peer_statuses.find(node.id)) disks.push_back({node.id, status->disk});
  });
  return disks;
}

// Whether the value is far above the median of the other values.
bool stands_out(std::uint64_t value, std::vector<std::uint64_t> others) {
  std::ranges::sort(others);
  return !others.empty() && value >= kTimesSlower * others[others.size() / 2];
}

// Whether no other disk has had a similar wait, apart from those that count as failed.
bool waits_alone(const NodeDisk& own, const std::vector<NodeDisk>& disks, const broker::Catalog& catalog) {
  return std::ranges::none_of(disks, [&](const NodeDisk& other) {
    return other.node != own.node && catalog.node(other.node)->health != NodeHealth::failed_disk &&
           kTimesSlower * kRequestsPerCommit * other.recent_wait_ms > own.status.wait_ms;
  });
}

NodeHealth disk_health(NodeId node, const std::vector<NodeDisk>& disks, const ClusterView& view) {
  const auto own = std::ranges::find(disks, node, &NodeDisk::node);
  if (own == disks.end()) return NodeHealth::healthy;
  std::vector<std::uint64_t> waits_us;
  std::vector<std::uint64_t> syncs_us;
  for (const auto& [other, status, recent_wait_ms] : disks) {
    if (other == node) continue;
    waits_us.push_back(std::max(std::uint64_t{recent_wait_ms} * 1000, std::uint64_t{status.sync_us}));
    // The speed of a disk that has not fsynced recently is unknown.
    if (status.sync_us == 0) continue;
    // On a device that stalls now and then, a busy node does most of its fsyncs between the stalls, whereas an idle one
    // probes during them. Their medians alone would make the idle node look slow.
    syncs_us.push_back(waits_us.back() >= kStall_us ? waits_us.back() : status.sync_us);
  }
  const std::uint32_t sync_us = own->status.sync_us;
  const std::uint32_t wait_ms = own->status.wait_ms;
  if (wait_ms >= view.detector.settings().failed_after_ms() && stands_out(std::uint64_t{wait_ms} * 1000, waits_us) &&
      (wait_ms >= kSharedWaitMax_ms || waits_alone(*own, disks, view.catalog)))
    return NodeHealth::failed_disk;
  return sync_us >= kSlowSync_us && stands_out(sync_us, syncs_us) ? NodeHealth::slow_disk : NodeHealth::healthy;
}

// Whether this node and another running one do not reach each other, while a third one reaches both.
bool has_broken_connection(NodeId node, const ClusterView& view) {
  const auto is = [&](NodeId observer, NodeId target, Reachability wanted) {
    return view.detector.reachability(observer, target) == wanted;
  };
  bool found = false;
  view.catalog.for_each_node([&](const broker::NodeDefinition& other) {
    if (!other.running || other.kind == broker::NodeKind::witness) return;
    if (!is(node, other.id, Reachability::unreachable) && !is(other.id, node, Reachability::unreachable)) return;
    view.catalog.for_each_node([&](const broker::NodeDefinition& third) {
      found |= third.id != node && third.id != other.id && is(third.id, node, Reachability::reachable) &&
               is(third.id, other.id, Reachability::reachable);
    });
  });
  return found;
}

}  // namespace

void HealthMonitor::step(const CheckHealth& input, const ClusterView& view, Instant now, StepEffects& effects) {
  if (!view.has_peers) {
    // Health only says which node should own a queue. The last node of a cluster must not keep a verdict for ever.
    const broker::NodeDefinition* self = view.self();
    if (self != nullptr && self->running && self->health != NodeHealth::healthy && view.is_leader() &&
        !view.proposals.is_unapplied(proposal_))
      proposal_ = effects.propose({broker::SetNodeHealth{self->id, self->incarnation, NodeHealth::healthy}});
    return dissents_.clear();
  }
  // A follower notes the waits too, because it may lead in the next moment. A failed disk excuses no later wait.
  std::vector<NodeDisk> disks = known_disks(input.own_disk, view);
  std::erase_if(longest_waits_, [&](const auto& entry) {
    const broker::NodeDefinition* node = view.catalog.node(entry.first);
    return node == nullptr || node->health == NodeHealth::failed_disk;
  });
  for (NodeDisk& disk : disks) disk.recent_wait_ms = note_wait(disk.node, disk.status.wait_ms, now);
  if (!view.is_leader() || view.is_recovering) return dissents_.clear();
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (!node.running || node.kind == broker::NodeKind::witness) {
      dissents_.erase(node.id);
      return;
    }
    NodeHealth seen = disk_health(node.id, disks, view);
    if (seen == NodeHealth::healthy && has_broken_connection(node.id, view)) seen = NodeHealth::partly_reachable;
    judge(node, seen, view, now, effects);
  });
  hand_over_leadership(view, now, effects);
}

std::uint32_t HealthMonitor::note_wait(NodeId node, std::uint32_t wait_ms, Instant now) {
  Wait& longest = longest_waits_[node];
  const Instant left_ms = std::max<Instant>(0, longest.seen_at + kWaitCountsFor_ms - now);
  const auto weighted_ms = static_cast<std::uint32_t>(longest.duration_ms * left_ms / kWaitCountsFor_ms);
  if (wait_ms >= weighted_ms) longest = {wait_ms, now};
  return std::max(wait_ms, weighted_ms);
}

void HealthMonitor::judge(const broker::NodeDefinition& node, NodeHealth seen, const ClusterView& view, Instant now,
                          StepEffects& effects) {
  if (seen == node.health) {
    dissents_.erase(node.id);
    return;
  }
  const bool is_worse = seen > node.health;
  Dissent& dissent = dissents_.try_emplace(node.id, Dissent{is_worse, now}).first->second;
  if (dissent.is_worse != is_worse) dissent = {is_worse, now};
  // A failed disk has already hung for long enough (disk_health).
  const Instant must_last_ms = !is_worse                         ? kBetterFor_ms
                               : seen == NodeHealth::failed_disk ? 0
                               : seen == NodeHealth::slow_disk   ? kSlowFor_ms
                                                                 : partial_for_ms(view.detector.settings());
  if (now < dissent.since + must_last_ms || view.proposals.is_unapplied(proposal_)) return;
  proposal_ = effects.propose({broker::SetNodeHealth{node.id, node.incarnation, seen}});
}

// With an unhealthy disk on the leader, a commit needs more of the followers. With a broken connection, one follower
// gets no entries at all.
void HealthMonitor::hand_over_leadership(const ClusterView& view, Instant now, StepEffects& effects) {
  if (view.self() == nullptr || view.self()->health == NodeHealth::healthy || now < next_hand_over_at_) return;
  if (view.proposals.is_unapplied(proposal_)) return;
  for (const raft::Member& member : view.raft.configuration.members()) {
    const broker::NodeDefinition* node = view.catalog.node(member.id);
    if (node == nullptr || node->health != NodeHealth::healthy || !is_staying_disc_voter(member, view)) continue;
    next_hand_over_at_ = now + kHandOverEach_ms;
    effects.raft_inputs.emplace_back(raft::TransferLeadership{0, member.id});
    return;
  }
}

}  // namespace warren::cluster
