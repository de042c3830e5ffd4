#include "broker/session/checks/placement.hpp"

#include <algorithm>
#include <limits>
#include <vector>

#include "broker/queue/settings.hpp"

namespace warren::broker::session {
namespace {

struct Candidate {
  NodeId node;
  std::size_t queues = 0;
};

std::vector<Candidate> candidates(const Catalog& catalog) {
  std::vector<Candidate> nodes;
  catalog.for_each_node([&](const NodeDefinition& node) {
    if (takes_new_queues(node)) nodes.push_back({node.id});
  });
  const auto is_unhealthy = [&](const Candidate& one) { return catalog.node(one.node)->health != NodeHealth::healthy; };
  if (!std::ranges::all_of(nodes, is_unhealthy)) std::erase_if(nodes, is_unhealthy);
  return nodes;
}

void keep_least_loaded(const Catalog& catalog, std::span<const NodeId> proposed_owners, std::vector<Candidate>& nodes) {
  std::size_t least = std::numeric_limits<std::size_t>::max();
  for (Candidate& node : nodes) {
    node.queues =
        catalog.queues_of(node.node) + static_cast<std::size_t>(std::ranges::count(proposed_owners, node.node));
    least = std::min(least, node.queues);
  }
  std::erase_if(nodes, [&](const Candidate& node) { return node.queues > least; });
}

// The result is valid as long as `wanted`, `policy` and `fallback`.
std::string_view locator_of(const QueueDefinition& wanted, const PolicyList::EffectivePolicyPtr& policy,
                            std::string_view fallback) {
  const bool has_leader = wanted.has_members();
  const amqp::Value* locator = wanted.arguments.find(has_leader ? "x-queue-leader-locator" : kMasterLocatorArgument);
  const amqp::Value* of_policy =
      policy == nullptr ? nullptr : policy->settings.find(has_leader ? kLeaderLocatorKey : kMasterLocatorKey);
  if (of_policy != nullptr && (locator == nullptr || has_leader)) locator = of_policy;
  return locator == nullptr || locator->text() == nullptr ? fallback : locator_named(*locator->text());
}

}  // namespace

QueuePlacement place_queue(const Catalog& catalog, SessionRef self, const QueueDefinition& wanted,
                           std::string_view locator, Rng& rng, std::span<const NodeId> proposed_owners) {
  const QueuePlacement local{self.node, self.shard};
  const PolicyList::EffectivePolicyPtr policy = catalog.policy_for_queue(wanted);
  locator = locator_of(wanted, policy, locator);
  if (wanted.exclusive() || catalog.node_count() <= 1) return local;
  if (locator == kClientLocal) {
    const NodeDefinition* node = catalog.node(self.node);
    if (node == nullptr || !node->decommissioning) return local;
    // The queue would have to move at once.
    locator = kMinMasters;
  }
  std::vector<Candidate> nodes = candidates(catalog);
  if (locator == kMinMasters) keep_least_loaded(catalog, proposed_owners, nodes);
  if (nodes.empty()) return local;
  const NodeId chosen = nodes[rng.below(nodes.size())].node;
  if (chosen == self.node) return local;
  // The owner maps the value to one of its shards, whose number is unknown here.
  return {chosen, static_cast<ShardIndex>(rng.next())};
}

}  // namespace warren::broker::session
