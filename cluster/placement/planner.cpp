#include "cluster/placement/planner.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

namespace warren::cluster {
namespace {

// In units of WorkBudget.
constexpr std::uint64_t kVisitUnits = 5;
constexpr std::uint64_t kCandidateUnits = 5;

std::size_t gain_index(Aim aim) { return static_cast<std::size_t>(aim) - static_cast<std::size_t>(Aim::zones); }

// Returns the matching node with the lowest rank, or kNoNode.
template <class Matches, class Rank>
NodeIndex best_node(const Layout& layout, const Matches& matches, const Rank& rank) {
  NodeIndex best = kNoNode;
  for (NodeIndex node = 0; node < layout.nodes.size(); ++node)
    if (matches(node) && (best == kNoNode || rank(node) < rank(best))) best = node;
  return best;
}

template <class Matches>
bool is_any_node(const Layout& layout, const Matches& matches) {
  return best_node(layout, matches, [](NodeIndex node) { return node; }) != kNoNode;
}

}  // namespace

std::string_view describe(Aim aim) {
  switch (aim) {
    case Aim::decommission: return "decommission";
    case Aim::lost_member: return "member down for long";
    case Aim::missing_member: return "missing member";
    case Aim::zones: return "copies in one zone";
    case Aim::partitions: return "uneven partitions";
    case Aim::replicas_of_kind:
    case Aim::replicas: return "uneven copies";
    case Aim::owners_of_kind:
    case Aim::owners: break;
  }
  return "uneven owners";
}

// The first pass serves the first three aims.
const Planner::Pass Planner::kPasses[] = {
    {Aim::decommission},           {Aim::zones},
    {Aim::partitions, true},       {Aim::partitions},
    {Aim::replicas_of_kind, true}, {Aim::replicas_of_kind},
    {Aim::replicas, true},         {Aim::replicas},
    {Aim::owners_of_kind, true},   {Aim::owners_of_kind},
    {Aim::owners, true},           {Aim::owners},
};

Planner::Planner(Layout layout) : layout_(std::move(layout)) {}

bool Planner::plan_some(WorkBudget& work) {
  std::vector<LayoutQueue>& queues = layout_.queues;
  for (; counted_ < queues.size(); ++counted_) {
    if (work.spent()) return false;
    work.spend(kVisitUnits + layout_.nodes.size());
    count(queues[counted_], 1);
  }
  for (; pass_ < std::size(kPasses); ++pass_) {
    for (; visited_ < queues.size(); ++visited_) {
      if (work.spent()) return false;
      work.spend(kVisitUnits);
      LayoutQueue& queue = queues[visited_];
      if (!queue.is_available || queue.is_moving || (pass_ != 0 && !queue.is_selected)) continue;
      work.spend(kCandidateUnits * queue.replicas.count() * layout_.nodes.size());
      if (pass_ == 0)
        repair(queue);
      else
        improve(queue, kPasses[pass_]);
    }
    if (!wave_.empty()) return true;
    visited_ = 0;
  }
  return true;
}

void Planner::count(const LayoutQueue& queue, std::int32_t amount) {
  const auto kind = static_cast<std::size_t>(queue.kind);
  const std::int32_t selected = queue.is_selected ? amount : 0;
  for (NodeIndex node = 0; node < layout_.nodes.size(); ++node) {
    if (!queue.replicas[node]) continue;
    every_replica_[node] += amount;
    replicas_of_kind_[kind][node] += selected;
    replicas_[node] += selected;
  }
  every_owner_[queue.owner] += amount;
  owners_of_kind_[kind][queue.owner] += selected;
  owners_[queue.owner] += selected;
  if (queue.partition_of) partitions_[queue.partition_of][queue.owner] += amount;
}

bool Planner::may_get_replica(const LayoutQueue& queue, NodeIndex node) {
  if (!layout_.nodes[node].takes_replicas || queue.replicas[node]) return false;
  const bool fits = queue.bytes <= layout_.nodes[node].room_bytes;
  if (!fits) without_room_.set(node);
  return fits;
}

void Planner::carry_out(LayoutQueue& queue, Candidate candidate, Aim aim) {
  const auto id_of = [this](NodeIndex node) { return node == kNoNode ? NodeId() : layout_.nodes[node].id; };
  wave_.push_back({.queue = queue.id,
                   .mirrors_version = queue.mirrors_version,
                   .move = {id_of(candidate.to), id_of(candidate.from), candidate.takes_over},
                   .adds_replica = candidate.to != kNoNode && !queue.replicas[candidate.to],
                   .aim = aim,
                   .bytes = queue.bytes});
  // A replica that is leaving frees no space yet, because it may be the last to go.
  if (wave_.back().adds_replica) layout_.nodes[candidate.to].room_bytes -= queue.bytes;
  count(queue, -1);
  if (candidate.to != kNoNode) queue.replicas.set(candidate.to);
  if (candidate.from != kNoNode) queue.replicas.reset(candidate.from);
  if (candidate.takes_over) queue.owner = candidate.to;
  queue.is_moving = true;
  count(queue, 1);
}

// ---- the first three aims ----

void Planner::repair(LayoutQueue& queue) {
  for (NodeIndex from = 0; from < layout_.nodes.size(); ++from) {
    const LayoutNode& node = layout_.nodes[from];
    // The catalog replaces a mirror of a classic queue as soon as its node is down.
    const bool must_go = node.is_decommissioning || (node.is_lost && queue.kind == QueueKind::with_members);
    if (!queue.replicas[from] || !must_go) continue;
    if (const std::optional<Candidate> move = evacuation(queue, from))
      return carry_out(queue, *move, node.is_decommissioning ? Aim::decommission : Aim::lost_member);
  }
  if (queue.replicas.count() >= queue.wanted_replicas) return;
  if (const NodeIndex to = best_destination(queue, kNoNode); to != kNoNode)
    carry_out(queue, {.to = to}, Aim::missing_member);
}

std::optional<Planner::Candidate> Planner::evacuation(const LayoutQueue& queue, NodeIndex from) {
  const bool is_owner = from == queue.owner;
  if (!queue.has_fixed_nodes) {
    if (const NodeIndex to = best_destination(queue, from); to != kNoNode) return Candidate{to, from, is_owner};
    // A queue gets fewer replicas only if the cluster will be too small for them, not because a node is away just now.
    const auto could_take_it = [&](NodeIndex node) {
      return !queue.replicas[node] && !layout_.nodes[node].is_decommissioning;
    };
    if (is_any_node(layout_, could_take_it)) return std::nullopt;
  }
  const NodeIndex successor = is_owner ? best_successor(queue) : kNoNode;
  if (!layout_.nodes[from].is_decommissioning || (is_owner && successor == kNoNode)) return std::nullopt;
  if (queue.kind == QueueKind::with_members) return Candidate{successor, from, is_owner};
  // A mirror of a classic queue ends with its node.
  return is_owner ? std::optional(Candidate{successor, kNoNode, true}) : std::nullopt;
}

NodeIndex Planner::best_destination(const LayoutQueue& queue, NodeIndex from) {
  const auto may_get_it = [&](NodeIndex node) { return may_get_replica(queue, node); };
  return best_node(layout_, may_get_it, [&](NodeIndex node) {
    const std::int32_t partitions = from == queue.owner ? partitions_on(queue, node) : 0;
    return std::tuple(replicas_in_zone(queue, node, from), partitions, every_replica_[node]);
  });
}

NodeIndex Planner::best_successor(const LayoutQueue& queue) const {
  const auto may_own_it = [&](NodeIndex node) { return layout_.nodes[node].takes_part && queue.replicas[node]; };
  return best_node(layout_, may_own_it,
                   [&](NodeIndex node) { return std::pair(partitions_on(queue, node), every_owner_[node]); });
}

// ---- the other aims ----

void Planner::improve(LayoutQueue& queue, Pass pass) {
  if (queue.is_blocked) return;
  std::optional<Candidate> best;
  Gains best_gains = {};
  const auto consider = [&](Candidate candidate) {
    const Gains gains = gains_of(queue, candidate);
    const auto decisive = std::ranges::find_if(gains, [](std::int32_t gain) { return gain != 0; });
    const bool serves_pass = static_cast<std::size_t>(decisive - gains.begin()) <= gain_index(pass.aim);
    if (!serves_pass || gains <= best_gains || (pass.is_direct && !is_direct(queue, candidate, pass.aim))) return;
    best = candidate;
    best_gains = gains;
  };
  const std::vector<LayoutNode>& nodes = layout_.nodes;
  // Messages are not copied for the sake of the owners, nor while the queue has one failure already.
  const bool may_copy =
      !layout_.keeps_replicas && !queue.has_fixed_nodes && pass.aim <= Aim::replicas &&
      !is_any_node(layout_, [&](NodeIndex node) { return queue.replicas[node] && !nodes[node].runs; });
  for (NodeIndex to = 0; to < nodes.size(); ++to) {
    if (queue.replicas[to]) {
      if (to != queue.owner && nodes[to].takes_owners && nodes[queue.owner].takes_part) consider({to, kNoNode, true});
    } else if (may_copy && may_get_replica(queue, to)) {
      for (NodeIndex from = 0; from < nodes.size(); ++from)
        if (queue.replicas[from] && nodes[from].takes_part) consider({to, from, from == queue.owner});
    }
  }
  if (best) carry_out(queue, *best, pass.aim);
}

// Taking one from a count of a and adding it to a count of b lowers the sum of their squares by 2 (a - b - 1).
Planner::Gains Planner::gains_of(const LayoutQueue& queue, Candidate candidate) const {
  const auto [to, from, takes_over] = candidate;
  const auto kind = static_cast<std::size_t>(queue.kind);
  Gains gains = {};
  if (from != kNoNode) {
    gains[gain_index(Aim::zones)] = replicas_in_zone(queue, from, from) - replicas_in_zone(queue, to, from);
    gains[gain_index(Aim::replicas_of_kind)] = replicas_of_kind_[kind][from] - replicas_of_kind_[kind][to] - 1;
    gains[gain_index(Aim::replicas)] = replicas_[from] - replicas_[to] - 1;
  }
  if (takes_over) {
    const NodeIndex owner = queue.owner;
    if (queue.partition_of)
      gains[gain_index(Aim::partitions)] = partitions_on(queue, owner) - partitions_on(queue, to) - 1;
    gains[gain_index(Aim::owners_of_kind)] = owners_of_kind_[kind][owner] - owners_of_kind_[kind][to] - 1;
    gains[gain_index(Aim::owners)] = owners_[owner] - owners_[to] - 1;
  }
  return gains;
}

bool Planner::is_direct(const LayoutQueue& queue, Candidate candidate, Aim aim) const {
  const auto kind = static_cast<std::size_t>(queue.kind);
  const bool is_about_replicas = aim == Aim::replicas_of_kind || aim == Aim::replicas;
  const NodeIndex from = is_about_replicas ? candidate.from : queue.owner;
  if (from == kNoNode || (aim == Aim::partitions && !queue.partition_of)) return false;
  const Counts& counts = aim == Aim::partitions         ? partitions_.at(queue.partition_of)
                         : aim == Aim::replicas_of_kind ? replicas_of_kind_[kind]
                         : aim == Aim::replicas         ? replicas_
                         : aim == Aim::owners_of_kind   ? owners_of_kind_[kind]
                                                        : owners_;
  std::int64_t sum = 0;
  std::int64_t nodes = 0;
  for (NodeIndex node = 0; node < layout_.nodes.size(); ++node) {
    if (!layout_.nodes[node].takes_part) continue;
    sum += counts[node];
    ++nodes;
  }
  return counts[from] * nodes > sum && counts[candidate.to] * nodes < sum;
}

std::int32_t Planner::replicas_in_zone(const LayoutQueue& queue, NodeIndex node, NodeIndex except) const {
  std::int32_t replicas = 0;
  for (NodeIndex other = 0; other < layout_.nodes.size(); ++other)
    replicas += other != except && queue.replicas[other] && layout_.nodes[other].zone == layout_.nodes[node].zone;
  return replicas;
}

std::int32_t Planner::partitions_on(const LayoutQueue& queue, NodeIndex node) const {
  return queue.partition_of ? partitions_.at(queue.partition_of)[node] : 0;
}

std::vector<PlannedMove> plan_to_the_end(Layout& layout) {
  std::vector<PlannedMove> moves;
  for (bool has_moved = true; has_moved;) {
    for (LayoutQueue& queue : layout.queues) queue.is_moving = false;
    Planner planner(std::move(layout));
    WorkBudget unlimited;
    planner.plan_some(unlimited);
    layout = planner.layout();
    moves.insert(moves.end(), planner.wave().begin(), planner.wave().end());
    has_moved = !planner.wave().empty();
  }
  return moves;
}

}  // namespace warren::cluster
