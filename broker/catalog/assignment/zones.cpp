#include "broker/catalog/assignment/zones.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string_view>

#include "broker/catalog/replicated_catalog.hpp"

namespace warren::broker {

void order_by_zones(const ReplicatedCatalog& catalog, NodeId owner, std::span<const NodeId> mirrors,
                    std::span<NodeId> candidates) {
  if (std::ranges::all_of(candidates, [&](NodeId node) { return catalog.node(node)->zone.empty(); })) return;
  std::map<std::string_view, std::size_t> replicas;  // by zone
  const auto count_replica = [&](NodeId id) {
    const NodeDefinition* node = catalog.node(id);
    if (node != nullptr && !node->zone.empty()) ++replicas[node->zone];
  };
  count_replica(owner);
  std::ranges::for_each(mirrors, count_replica);
  for (auto next = candidates.begin(); next != candidates.end(); ++next) {
    const auto best = std::ranges::min_element(next, candidates.end(), {},
                                               [&](NodeId node) { return replicas[catalog.node(node)->zone]; });
    std::rotate(next, best, best + 1);
    if (*next != owner && !contains(mirrors, *next)) count_replica(*next);
  }
}

}  // namespace warren::broker
