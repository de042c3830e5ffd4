// The cluster as this node knows it. Operations on members are checked against it, and operators see it as status.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "cluster/controller/controller.hpp"
#include "cluster/membership/commands.hpp"

namespace warren::cluster {

// Valid during one call. Requires: the constructor's references outlive it.
class MembershipView {
 public:
  // `is_untouched`: this process has founded its cluster, and no client or operator has used it. So all that it has
  // comes from its configuration.
  MembershipView(const NodeIdentity& self, const broker::Catalog& catalog, const Controller& controller,
                 bool is_untouched = false)
      : self_(self), catalog_(catalog), controller_(controller), is_untouched_(is_untouched) {}

  const NodeIdentity& self() const { return self_; }
  const broker::Catalog& catalog() const { return catalog_; }
  const Controller& controller() const { return controller_; }

  // A forced recovery may have changed it since the start.
  broker::NodeKind kind() const { return controller_.view().identity.kind; }
  // The broker runs, and the cluster knows it.
  bool is_app_running() const;
  bool is_clustered() const { return !controller_.peers().empty(); }
  bool is_only_disc_node() const;
  // This node has founded its cluster provisionally, no other node has ever joined, and it is untouched or has no
  // definitions beyond one user and one vhost. It loses nothing if it joins another cluster.
  bool is_unused_founder() const;
  // This node has the current list of members.
  bool is_up_to_date() const;
  // Returns a running and reachable member other than this node, or null.
  const broker::NodeDefinition* find_running_peer() const;
  std::vector<NodeId> unreachable_peers() const;
  std::vector<QueueName> durable_queues_of(NodeId node) const;

  // The reachable node on which a forced recovery loses least: the disc node with the most current log, or without one
  // such a ram node. Of equal ones this node. Null: none has the definitions.
  const broker::NodeDefinition* most_current_node() const;
  // Returns why this node must not force a recovery, as a sentence; empty: it may.
  std::string force_boot_refusal() const;

  // Returns the missing nodes as part of a sentence; empty: a majority of the cluster is reachable.
  std::string no_majority() const;
  // Returns why the broker does not run yet, as part of a sentence; empty: it runs, or an operator has stopped it.
  std::string waits_for() const;

 private:
  const NodeIdentity& self_;
  const broker::Catalog& catalog_;
  const Controller& controller_;
  bool is_untouched_;
};

}  // namespace warren::cluster
