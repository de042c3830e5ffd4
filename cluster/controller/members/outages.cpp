#include "cluster/controller/members/outages.hpp"

namespace warren::cluster {

void Outages::on_gone(NodeId node, std::uint64_t incarnation) {
  if (const auto found = connected_.find(node); found != connected_.end() && found->second == incarnation)
    connected_.erase(found);
}

bool Outages::has_ended(const broker::NodeDefinition& node) const {
  const auto found = ended_processes_.find(node.id);
  return found != ended_processes_.end() && found->second.incarnation == node.incarnation;
}

bool Outages::ended_long_ago(const broker::NodeDefinition& node, Instant now) const {
  return has_ended(node) && now >= ended_processes_.at(node.id).since + kQuorumGrace_ms;
}

std::vector<broker::NodeDefinition> Outages::ended_nodes(const broker::Catalog& catalog, Instant now) {
  std::vector<broker::NodeDefinition> gone;
  std::erase_if(ended_processes_, [&](const auto& entry) { return catalog.node(entry.first) == nullptr; });
  std::erase_if(connected_, [&](const auto& entry) { return catalog.node(entry.first) == nullptr; });
  std::erase_if(down_since_, [&](const auto& entry) {
    const broker::NodeDefinition* node = catalog.node(entry.first);
    return node == nullptr || !node->may_return;
  });
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (!node.may_return) return;
    const Instant since = down_since_.try_emplace(node.id, now).first->second;
    if (has_ended(node) || now >= since + ended_after_ms_) gone.push_back(node);
  });
  return gone;
}

void Outages::set_quorum(bool there, Instant now) {
  if (has_quorum_ && !there) quorum_lost_at_ = now;
  has_quorum_ = there;
}

}  // namespace warren::cluster
