// The cluster as this node knows it. Membership commands are validated against this view, and status output shows it.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "cluster/controller/controller.hpp"
#include "cluster/membership/commands.hpp"

namespace warren::cluster {

// A short-lived, read-only view of cluster membership, valid during one call. Requires: the constructor's arguments
// outlive it.
class MembershipView {
 public:
  // `is_untouched`: this process founded its cluster, and no client or operator has used it, so all of its definitions
  // come from its configuration. `has_config_values`: the service registry stores configuration values.
  MembershipView(const NodeIdentity& self, const broker::Catalog& catalog, const Controller& controller,
                 bool is_untouched = false, bool has_config_values = false)
      : self_(self),
        catalog_(catalog),
        controller_(controller),
        is_untouched_(is_untouched),
        has_config_values_(has_config_values) {}

  const NodeIdentity& self() const { return self_; }
  const broker::Catalog& catalog() const { return catalog_; }
  const Controller& controller() const { return controller_; }

  // This node's current kind. It can differ from `self().kind`, because a forced recovery turns a ram node into a disc
  // node.
  broker::NodeKind kind() const { return controller_.view().identity.kind; }
  // Whether this node accepts clients, and the catalog lists its current process as running.
  bool is_app_running() const;
  bool is_clustered() const { return !controller_.peers().empty(); }
  // Whether this node has joined a cluster, but does not know its members yet. Until then, other membership commands
  // would fail.
  bool is_joining() const { return !self_.bootstraps && catalog_.node(self_.self) == nullptr; }
  bool is_only_disc_node() const;
  // Whether the service registry stores configuration values that no other node has.
  bool has_last_config_values() const { return has_config_values_ && !is_clustered(); }
  // Whether this node can abandon its cluster for another without losing anything: it founded the cluster
  // provisionally, no other node has ever joined, and it is untouched or has no configuration values and no
  // definitions beyond one user and one vhost.
  bool is_unused_founder() const;
  // Whether this node's member list can be trusted: the node is running, knows a leader and reaches a majority.
  bool is_up_to_date() const;
  // Returns a running and reachable member other than this node, or null.
  const broker::NodeDefinition* find_running_peer() const;
  std::vector<NodeId> unreachable_peers() const;

  // Returns the reachable node on which a forced recovery loses the least: the disc node with the most current log or,
  // if no disc node is reachable, the most current ram node. A tie goes to the local node. Null if no reachable node
  // holds the definitions.
  const broker::NodeDefinition* most_current_node() const;
  // Returns why this node must not force a recovery, as a sentence; empty: it may.
  std::string force_boot_refusal() const;

  // Describes the unreachable nodes, as part of a sentence. Empty if a majority of the cluster is reachable.
  std::string no_majority() const;
  // Returns why the broker does not run yet, as part of a sentence; empty: it runs, or an operator has stopped it.
  std::string waits_for() const;

 private:
  const NodeIdentity& self_;
  const broker::Catalog& catalog_;
  const Controller& controller_;
  bool is_untouched_;
  bool has_config_values_;
};

}  // namespace warren::cluster
