#include "broker/catalog/assignment/assignment.hpp"

#include <algorithm>
#include <utility>

#include "base/hash.hpp"

namespace warren::broker {
namespace {

using Nodes = std::vector<NodeId>;

Nodes without(std::span<const NodeId> nodes, NodeId node) {
  Nodes rest;
  std::ranges::copy_if(nodes, std::back_inserter(rest), [&](NodeId one) { return one != node; });
  return rest;
}

Nodes intersection(std::span<const NodeId> nodes, std::span<const NodeId> others) {
  Nodes both;
  std::ranges::copy_if(nodes, std::back_inserter(both), [&](NodeId one) { return contains(others, one); });
  return both;
}

void add_missing(Nodes& nodes, std::span<const NodeId> more) {
  for (const NodeId node : more)
    if (!contains(nodes, node)) nodes.push_back(node);
}

// Chooses `count` mirrors for `ha-mode: exactly`. A mirror that is dropped loses its replica, and a new one must catch
// up. So in-sync mirrors come first, then the other existing ones from the oldest on, and only then new nodes.
Nodes exactly(std::size_t count, const QueueAssignment& current, std::span<const NodeId> running) {
  Nodes best = intersection(current.mirrors, current.in_sync);
  add_missing(best, current.mirrors);
  add_missing(best, without(running, current.owner));
  if (best.size() > count) best.resize(count);
  return best;
}

// Chooses owner and mirrors for `ha-mode: nodes`. If no named node runs, the owner keeps the queue alone.
QueueAssignment among_nodes(const Nodes& named, const QueueAssignment& current, std::span<const NodeId> running) {
  Nodes available;
  add_missing(available, intersection(named, running));
  // Without an in-sync mirror the owner stays, named or not, so that no message is lost.
  const bool stays = current.in_sync.empty() || contains(available, current.owner);
  if (available.empty()) return {current.owner};
  if (stays) return {current.owner, without(available, current.owner)};
  const auto listed = std::ranges::find_if(available, [&](NodeId node) { return contains(current.in_sync, node); });
  const NodeId next = listed != available.end() ? *listed : current.in_sync.front();
  return {next, without(available, next)};
}

QueueAssignment target_assignment(const MirrorSpec& spec, const QueueAssignment& current,
                                  std::span<const NodeId> running) {
  switch (spec.mode) {
    case MirrorSpec::Mode::none: break;
    case MirrorSpec::Mode::all: return {current.owner, without(running, current.owner)};
    case MirrorSpec::Mode::exactly:
      return {current.owner, exactly(std::max<std::size_t>(spec.count, 1) - 1, current, running)};
    case MirrorSpec::Mode::nodes: return among_nodes(spec.nodes, current, running);
  }
  return {current.owner};
}

}  // namespace

std::vector<NodeId> preferred_order(QueueId queue, std::vector<NodeId> nodes) {
  const std::uint64_t seed = hash_number(queue.value);
  std::ranges::sort(nodes, {}, [&](NodeId node) { return std::pair(hash_number(seed ^ node.value), node); });
  return nodes;
}

QueueAssignment assign_queue(const MirrorSpec& spec, const QueueAssignment& current, std::span<const NodeId> running) {
  const QueueAssignment next = target_assignment(spec, current, running);
  // The mirrors that stay keep their order, because the oldest in-sync one takes over in a failover.
  QueueAssignment assignment{next.owner, intersection(current.mirrors, next.mirrors)};
  add_missing(assignment.mirrors, next.mirrors);
  assignment.in_sync = intersection(current.in_sync, next.mirrors);
  return assignment;
}

}  // namespace warren::broker
