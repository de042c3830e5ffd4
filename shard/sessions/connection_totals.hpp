// Sums the connections and channels of each vhost and user that has a limit, and of this node if it has a limit. Shards
// report their counts to the controller shard, and nodes exchange theirs in heartbeats. The totals lag slightly, so
// clients that connect at the same time can exceed a limit.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/session/connection_counts.hpp"
#include "shard/routing/shard_sender.hpp"

namespace warren::shard {

class ConnectionTotals {
 public:
  using ClientTotals = broker::session::ClientTotals;

  // `has_node_limit`: this node limits its connections or channels, so its total number of clients is counted too.
  ConnectionTotals(ShardIndex self, ShardIndex shards, bool has_node_limit = false)
      : self_(self), has_node_limit_(has_node_limit), shards_(shards) {}

  // Returns this shard's connection and channel counts, or nullopt if they cannot have changed since the last call.
  std::optional<ClientTotals> count(const broker::Catalog& catalog, broker::session::ConnectionCounts& connections);

  // ---- on the controller shard ----

  void set_shard(ShardIndex shard, ClientTotals counts) { shards_[shard] = std::move(counts); }
  // Sets the client counts of the other nodes, and returns whether they have changed.
  bool set_peers(ClientTotals counts);
  // This node's client counts per vhost and user, to be sent to the other nodes.
  ClientTotals for_peers() const;
  // Sends each shard of this node the counts of all clients that are not its own. `local`: this shard's counts, which
  // are updated directly.
  void share(broker::session::ConnectionCounts& local, ShardSender& sender) const;
  // The client counts of the whole cluster, minus those of one shard of this node.
  ClientTotals elsewhere(ShardIndex shard) const;

 private:
  ClientTotals node_total() const;

  ShardIndex self_;
  bool has_node_limit_;
  std::vector<ClientTotals> shards_;
  ClientTotals peers_;
  Revision counted_revision_;  // the catalog revision at the last count()
};

}  // namespace warren::shard
