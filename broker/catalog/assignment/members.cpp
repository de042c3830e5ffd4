#include "broker/catalog/assignment/members.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>

#include "base/check.hpp"
#include "base/limits.hpp"
#include "broker/catalog/assignment/zones.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::broker {
namespace {

// Whether the node runs, and its failover has not begun.
bool keeps_its_queues(const ReplicatedCatalog& catalog, NodeId id) {
  const NodeDefinition* node = catalog.node(id);
  return node != nullptr && node->running && node->leaving == NodeExit::none;
}

bool is_good_owner(const ReplicatedCatalog& catalog, const MemberGroup& group, NodeId node) {
  return keeps_its_queues(catalog, node) && !is_going_away(*catalog.node(node)) && !contains(group.leaving, node) &&
         catalog.node(node)->health == NodeHealth::healthy;
}

bool may_keep_replicas(const NodeDefinition& node) { return node.kind != NodeKind::witness && !node.decommissioning; }

template <class Wanted>
NodeId first_node(const std::vector<NodeId>& nodes, const Wanted& wanted) {
  const auto found = std::ranges::find_if(nodes, wanted);
  return found == nodes.end() ? NodeId() : *found;
}

// The argument comes first, then the size that the declaration has brought, then the default. A stream is on all
// present nodes by default.
std::size_t initial_size_of(const ReplicatedCatalog& catalog, const QueueDefinition& queue) {
  const bool is_stream = queue.type == QueueType::stream;
  const amqp::Value* argument =
      queue.arguments.find(is_stream ? "x-initial-cluster-size" : "x-quorum-initial-group-size");
  if (const std::int64_t size = argument == nullptr ? 0 : amqp::as_integer(*argument).value_or(0); size > 0)
    return std::min(static_cast<std::size_t>(size), limits::kNodesMax);
  if (queue.group->wanted_size != 0 || !is_stream) return wanted_members(queue);
  std::size_t nodes = 0;
  catalog.for_each_node([&](const NodeDefinition& node) { nodes += may_keep_replicas(node); });
  return std::max(nodes, kDefaultGroupSize);
}

}  // namespace

std::vector<NodeId> members_of(const QueueDefinition& queue) {
  std::vector<NodeId> members{queue.owner};
  for (const NodeId node : queue.mirrors)
    if (!contains(queue.group->joining, node)) members.push_back(node);
  return members;
}

std::vector<NodeId> online_members(const Catalog& catalog, const QueueDefinition& queue) {
  std::vector<NodeId> members = members_of(queue);
  std::erase_if(members, [&](NodeId node) { return !catalog.node_reachable(node); });
  return members;
}

bool has_majority(const Catalog& catalog, const QueueDefinition& queue) {
  if (are_members_suspended(catalog)) return false;
  if (catalog.node_count() != 0 && !catalog.node_reachable(queue.owner)) return false;
  const auto online = std::ranges::count_if(queue.mirrors, [&](NodeId node) {
    return catalog.node_reachable(node) && !contains(queue.group->joining, node);
  });
  return 1 + static_cast<std::size_t>(online) >= majority_of(queue);
}

bool are_members_suspended(const ReplicatedCatalog& catalog) { return catalog.counters().generations.suspends_members; }

std::vector<NodeId> further_members(const ReplicatedCatalog& catalog, const QueueDefinition& queue,
                                    const std::vector<NodeId>& replicas) {
  std::vector<NodeId> nodes;
  catalog.for_each_node([&](const NodeDefinition& node) {
    if (may_keep_replicas(node) && !contains(replicas, node.id)) nodes.push_back(node.id);
  });
  nodes = preferred_order(queue.ref.id, std::move(nodes));
  const auto drawbacks = [&](NodeId node) {
    return std::pair(!keeps_its_queues(catalog, node), catalog.node(node)->draining);
  };
  std::ranges::stable_sort(nodes, {}, drawbacks);
  const auto available = std::ranges::equal_range(nodes, std::pair(false, false), {}, drawbacks);
  order_by_zones(catalog, replicas.front(), std::span(replicas).subspan(1),
                 std::span(available.begin(), available.end()));
  nodes.resize(std::min(nodes.size(), std::max(initial_size_of(catalog, queue), replicas.size()) - replicas.size()));
  return nodes;
}

void choose_members(const ReplicatedCatalog& catalog, QueueDefinition& queue) {
  queue.mirrors = further_members(catalog, queue, {queue.owner});
  queue.in_sync.clear();
  const std::size_t size = initial_size_of(catalog, queue);
  const bool has_default_type = queue.group->has_default_type;
  queue.group = {};
  if (has_default_type) queue.group.edit().has_default_type = true;
  if (size != kDefaultGroupSize) queue.group.edit().wanted_size = static_cast<std::uint8_t>(size);
  // A node that has never started may never do so. As a member it would count for the majority without ever helping to
  // reach it.
  for (const NodeId node : queue.mirrors)
    (catalog.node(node)->incarnation == 0 ? queue.group.edit().joining : queue.in_sync).push_back(node);
  MemberRoles roles(queue);
  if (const NodeDefinition* owner = catalog.node(queue.owner); owner != nullptr && owner->health != NodeHealth::healthy)
    if (const NodeId next = healthy_successor(catalog, queue)) roles.promote(next);
  roles.update(catalog);
  queue.owner = roles.assignment.owner;
  queue.mirrors = std::move(roles.assignment.mirrors);
  queue.in_sync = std::move(roles.assignment.in_sync);
  queue.mirrors_version = queue.mirrors.empty() ? 0 : 1;
}

NodeId healthy_successor(const ReplicatedCatalog& catalog, const QueueDefinition& queue) {
  return first_node(queue.in_sync, [&](NodeId node) { return is_good_owner(catalog, *queue.group, node); });
}

void MemberRoles::update(const ReplicatedCatalog& catalog) {
  if (are_members_suspended(catalog)) return;
  if (!keeps_its_queues(catalog, assignment.owner))
    if (const NodeId candidate = choose_candidate(catalog)) promote(candidate);
  std::erase_if(assignment.in_sync, [&](NodeId node) { return !keeps_its_queues(catalog, node); });
  continue_move(catalog);
}

// The source begins to leave only when the destination counts, so that the queue never has fewer members than before.
void MemberRoles::continue_move(const ReplicatedCatalog& catalog) {
  QueueMove& move = assignment.move;
  if (move.to && !keeps_its_queues(catalog, move.to)) return cancel_move();
  if (contains(group.joining, move.to)) return;
  if (const NodeId source = std::exchange(move.from, {})) dismiss(source);
  if (!move.takes_over || move.to == assignment.owner) move = {};
}

void MemberRoles::cancel_move() {
  const NodeId destination = std::exchange(assignment.move, {}).to;
  if (contains(group.joining, destination)) forget(destination);
}

std::size_t MemberRoles::planned_size() const {
  const bool drops_source = assignment.move.from && !contains(group.leaving, assignment.move.from);
  return 1 + assignment.mirrors.size() - group.leaving.size() - (drops_source ? 1 : 0);
}

void MemberRoles::set_wanted_size(std::size_t size) {
  group.wanted_size = size == kDefaultGroupSize ? 0 : static_cast<std::uint8_t>(std::max<std::size_t>(size, 1));
}

void MemberRoles::invite(NodeId node) {
  assignment.mirrors.push_back(node);
  group.joining.push_back(node);
}

bool MemberRoles::dismiss(NodeId node) {
  if (contains(group.joining, node)) {
    forget(node);  // it has never counted
  } else if (!contains(group.leaving, node)) {
    if (assignment.mirrors.size() - group.joining.size() <= group.leaving.size()) return false;
    group.leaving.push_back(node);
  }
  return true;
}

NodeId MemberRoles::choose_candidate(const ReplicatedCatalog& catalog) const {
  const auto runs = [&](NodeId node) { return keeps_its_queues(catalog, node); };
  const auto is_good = [&](NodeId node) { return is_good_owner(catalog, group, node); };
  if (const NodeId good = first_node(assignment.in_sync, is_good)) return good;
  if (const NodeId running = first_node(assignment.in_sync, runs)) return running;
  std::vector<NodeId> running = assignment.mirrors;
  std::erase_if(running, [&](NodeId node) { return contains(group.joining, node) || !runs(node); });
  // No member is in sync, so each may be behind. Without a running majority none of them can win, and as a candidate it
  // would only show clients its outdated replica.
  const std::size_t seats = 1 + assignment.mirrors.size() - group.joining.size() + group.vacant_seats;
  if (2 * running.size() <= seats) return {};
  const NodeId good = first_node(running, is_good);
  return good ? good : running.front();
}

void MemberRoles::forget(NodeId node) {
  if (node == assignment.owner && !assignment.mirrors.empty()) {
    const NodeId member = first_node(assignment.mirrors, [this](NodeId one) { return !contains(group.joining, one); });
    promote(!assignment.in_sync.empty() ? assignment.in_sync.front() : member ? member : assignment.mirrors.front());
  }
  for (std::vector<NodeId>* nodes : {&assignment.mirrors, &assignment.in_sync, &group.joining, &group.leaving})
    std::erase(*nodes, node);
  if (assignment.move.to == node) assignment.move = {};
  if (assignment.move.from == node) assignment.move.from = {};
  // At least one replica must stay: if all remaining members are leaving, the owner stays.
  if (group.leaving.size() > assignment.mirrors.size()) std::erase(group.leaving, assignment.owner);
  // A single replica could never form a majority with vacant seats. It holds all that is left, and so continues alone.
  if (assignment.mirrors.empty()) group.vacant_seats = 0;
}

void MemberRoles::vacate(NodeId node) {
  if (!contains(group.joining, node) && group.vacant_seats < limits::kNodesMax) ++group.vacant_seats;
  forget(node);
}

void MemberRoles::reduce_to(NodeId node) {
  WARREN_CHECK(node == assignment.owner || contains(assignment.in_sync, node), "the last member is in sync");
  if (node != assignment.owner) promote(node);
  assignment.in_sync.clear();
  assignment.move = {};
  group.joining = assignment.mirrors;
  group.leaving.clear();
  group.vacant_seats = 0;
}

void MemberRoles::promote(NodeId mirror) {
  for (std::vector<NodeId>* nodes : {&assignment.mirrors, &assignment.in_sync}) {
    std::erase(*nodes, mirror);
    nodes->push_back(assignment.owner);
  }
  std::erase(group.joining, mirror);
  assignment.owner = mirror;
}

}  // namespace warren::broker
