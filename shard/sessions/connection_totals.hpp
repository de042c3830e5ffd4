// Adds up the connections and channels of vhosts and users with a limit, and those of this node if it has one. Shards
// report theirs to the controller shard, nodes send theirs with heartbeats. The numbers are slightly old, so clients
// that connect at the same time can exceed a limit.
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

  // `has_node_limit`: also adds up all clients of this node.
  ConnectionTotals(ShardIndex self, ShardIndex shards, bool has_node_limit = false)
      : self_(self), has_node_limit_(has_node_limit), shards_(shards) {}

  // Returns the counts of this shard if they have changed.
  std::optional<ClientTotals> count(const broker::Catalog& catalog, broker::session::ConnectionCounts& connections);

  // ---- on the controller shard ----

  void set_shard(ShardIndex shard, ClientTotals counts) { shards_[shard] = std::move(counts); }
  // Returns whether the connections of other nodes have changed.
  bool set_peers(ClientTotals counts);
  // The clients of this node, as other nodes need them.
  ClientTotals for_peers() const;
  // Gives each shard of this node the counts of all others. `local`: of this shard.
  void share(broker::session::ConnectionCounts& local, ShardSender& sender) const;
  // All clients except those of one shard of this node.
  ClientTotals elsewhere(ShardIndex shard) const;

 private:
  ClientTotals node_total() const;

  ShardIndex self_;
  bool has_node_limit_;
  std::vector<ClientTotals> shards_;
  ClientTotals peers_;
  Revision counted_revision_;  // catalog revision whose limits were used
};

}  // namespace warren::shard
