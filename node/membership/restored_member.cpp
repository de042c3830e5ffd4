#include "node/membership/restored_member.hpp"

#include <algorithm>

namespace warren::node {
namespace {

constexpr std::size_t kResignCommandsMax = 256;

void resign(const broker::Catalog& catalog, const broker::QueueDefinition& queue, NodeId self,
            std::vector<broker::Command>& commands) {
  const auto set_in_sync = [&](NodeId node, bool in_sync) {
    commands.push_back(broker::SetInSync{queue.ref.id, queue.ref.epoch, queue.mirrors_version, node, in_sync});
  };
  if (queue.owner != self) return set_in_sync(self, false);
  const std::vector<NodeId>& candidates = queue.in_sync.empty() ? queue.mirrors : queue.in_sync;
  const auto next = std::ranges::find_if(candidates, [&](NodeId node) { return catalog.node_reachable(node); });
  if (next == candidates.end()) return;
  set_in_sync(*next, true);
  commands.push_back(broker::TransferOwner{queue.ref.id, queue.ref.epoch, *next});
}

}  // namespace

Resignation resign_from_queues(const broker::Catalog& catalog, NodeId self) {
  Resignation resignation;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue(vhost.id, [&](const broker::QueueDefinition& queue) {
      const bool is_trusted = queue.owner == self ? !queue.mirrors.empty() : warren::contains(queue.in_sync, self);
      if (!is_trusted) return;
      resignation.is_complete = false;
      if (resignation.commands.size() < kResignCommandsMax) resign(catalog, queue, self, resignation.commands);
    });
  });
  return resignation;
}

}  // namespace warren::node
