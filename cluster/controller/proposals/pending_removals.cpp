#include "cluster/controller/proposals/pending_removals.hpp"

#include <algorithm>
#include <utility>

namespace warren::cluster {

void PendingRemovals::on_serving(NodeId node) {
  for (Item& waiting : items_) waiting.is_serving |= waiting.removal.node == node;
}

std::vector<PendingRemoval> PendingRemovals::take_all() {
  std::vector<PendingRemoval> removals;
  for (Item& waiting : std::exchange(items_, {})) removals.push_back(std::move(waiting.removal));
  return removals;
}

PendingRemovals::Finished PendingRemovals::take_finished(const broker::Catalog& catalog, Instant now) {
  Finished finished;
  std::erase_if(items_, [&](Item& waiting) {
    const bool runs = catalog.node_running(waiting.removal.node);
    if (runs && !waiting.is_serving && now < waiting.deadline) return false;
    (runs ? finished.rejected : finished.ready).push_back(std::move(waiting.removal));
    return true;
  });
  return finished;
}

}  // namespace warren::cluster
