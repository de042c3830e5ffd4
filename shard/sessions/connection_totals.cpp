#include "shard/sessions/connection_totals.hpp"

#include "cluster/controller/status/client_totals.hpp"

namespace warren::shard {

std::optional<ConnectionTotals::ClientTotals> ConnectionTotals::count(const broker::Catalog& catalog,
                                                                      broker::session::ConnectionCounts& connections) {
  const bool limits_may_differ = std::exchange(counted_revision_, catalog.revision()) != catalog.revision();
  if (!connections.take_changed() && !limits_may_differ) return std::nullopt;
  ClientTotals counts;
  const auto add = [&](VhostId vhost, std::string_view user, broker::session::ConnectionCounts::Total local) {
    if ((local.connections != 0 || local.channels != 0) && counts.size() < cluster::kClientCountsMax)
      cluster::add_counts(counts, {{vhost, local.connections, std::string(user), local.channels}});
  };
  if (has_node_limit_) add({}, {}, connections.local_node());
  // This runs after every change of the catalog, so it must not visit the tenants that have no clients here.
  for (const auto& [id, local] : connections.local_vhosts())
    if (const broker::VhostDefinition* vhost = catalog.vhost(id); vhost != nullptr && vhost->limits.connections)
      add(id, {}, local);
  for (const auto& [name, local] : connections.local_users())
    if (const broker::UserDefinition* user = catalog.find_user(name);
        user != nullptr && user->limits != broker::UserLimits{})
      add({}, name, local);
  if (std::exchange(shards_[self_], counts) == counts) return std::nullopt;
  return counts;
}

bool ConnectionTotals::set_peers(ClientTotals counts) {
  if (counts == peers_) return false;
  peers_ = std::move(counts);
  return true;
}

ConnectionTotals::ClientTotals ConnectionTotals::node_total() const {
  ClientTotals total;
  for (const ClientTotals& counts : shards_) cluster::add_counts(total, counts);
  return total;
}

// Clients of another node do not count for its node limit.
ConnectionTotals::ClientTotals ConnectionTotals::for_peers() const {
  ClientTotals total = node_total();
  std::erase_if(total, [](const broker::session::ClientTotal& one) { return !one.vhost && one.user.empty(); });
  return total;
}

void ConnectionTotals::share(broker::session::ConnectionCounts& local, ShardSender& sender) const {
  for (ShardIndex to = 0; to < shards_.size(); ++to)
    if (to == self_)
      local.set_remote(elsewhere(to));
    else
      sender.send_connections(to, elsewhere(to));
}

ConnectionTotals::ClientTotals ConnectionTotals::elsewhere(ShardIndex shard) const {
  ClientTotals counts = node_total();
  cluster::add_counts(counts, peers_);
  cluster::subtract_counts(counts, shards_[shard]);
  return counts;
}

}  // namespace warren::shard
