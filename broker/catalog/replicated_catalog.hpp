// The part of the catalog that is equal on all nodes: the cluster's metadata, and the commands that change it. Code
// that applies a command sees only this class, so its result cannot depend on what one node has observed.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "broker/catalog/assignment/assignment.hpp"
#include "broker/catalog/records.hpp"
#include "broker/catalog/tenants.hpp"
#include "broker/catalog/topology.hpp"
#include "broker/client_error.hpp"
#include "broker/definitions/commands.hpp"

namespace warren::broker {

// The cluster's metadata, which commands change only through apply(). The same commands in the same order produce the
// same catalog, including ids, on every node and shard. Pointers from lookups are valid until the next apply();
// pointers to exchanges, queues and bindings are valid until the object is deleted. Only policy lookups allocate.
class ReplicatedCatalog {
 public:
  ReplicatedCatalog();
  ~ReplicatedCatalog();
  ReplicatedCatalog(const ReplicatedCatalog&) = delete;
  ReplicatedCatalog& operator=(const ReplicatedCatalog&) = delete;

  // Checks and executes a command. An error changes nothing. The session has already checked what depends on the
  // connection: permissions, exclusive owners, equivalence of queues.
  Result<CatalogChanges, ClientError> apply(const Command& command);

  // Returns the follow-up for a command that apply() has just executed in part, or nullopt if the command is complete.
  // The caller proposes the follow-up. Commands that remove many objects or change the mirrors of many queues are split
  // into parts (docs/internals/flow-control.md).
  std::optional<Command> rest_of(const Command& command) const;
  // Returns the command that continues the reassignment at VhostDefinition::reassign_from, or nullopt if none is
  // pending or `vhost` is null.
  std::optional<Command> next_reassignment(const VhostDefinition* vhost) const;

  // Fills this catalog from stored definitions; equal definitions make equal catalogs. It rejects nothing: it skips
  // definitions that refer to missing objects, keeps arguments that are no longer valid without effect, and creates
  // missing predeclared exchanges. Each such case adds a message to `warnings`, which stays bounded. Returns the
  // changes that must be stored again: the created exchanges, and permissions of users that do not exist, which a later
  // user of that name must not get. Requires: an empty catalog.
  CatalogChanges restore(Definitions definitions, std::vector<std::string>& warnings);

  // Empties the catalog. Invalidates all pointers from lookups and all cached routes, even if a later revision has the
  // same number.
  void reset();

  // Returns the last assigned ids, the revision and the catalog's other counters.
  const CatalogCounters& counters() const { return counters_; }

  struct NewGeneration {
    NodeId founder;
    std::uint64_t id = 0;  // unique id of the generation
    // The highest epoch from another generation that the founder holds and has not reported yet.
    Epoch unreported_epoch = {};
    std::vector<NodeId> excluded_nodes = {};  // nodes that are not part of the generation
    // An operator forced the recovery, so queues with members need no majority of the nodes.
    bool is_by_operator = false;
    bool makes_disc_node = true;  // a founder that is a ram node stores the definitions from now on
    bool is_from_backup = false;  // the founder's replicas come from a backup, and may be older than its catalog
    std::uint64_t doubtful_revisions = 0;  // the number of latest revisions that may not have been committed
    std::uint64_t doubtful_queues = 0;     // the number of queue ids assigned in those doubtful revisions
  };
  // Starts a new generation after a forced recovery: this node continues with a log of its own, and other nodes may do
  // the same. From now on this node assigns epochs and queue ids that no other generation assigns, because messages on
  // disk are identified by them. Mirrored queues get new epochs, which separate the messages accepted from now on from
  // those that all nodes know. Nodes outside the generation are marked down at once: such a node may discard its data
  // for another generation, and this one would not learn of it.
  CatalogChanges start_generation(const NewGeneration& generation);
  // Highest epoch of all queues.
  Epoch highest_epoch() const;
  // Highest epoch of all queues and of all epochs reported from other generations. New epochs are above it.
  Epoch last_epoch() const;

  // Returns the catalog's revision, which grows by one with every command that changes something.
  Revision revision() const { return counters_.revision; }
  // Return versions for validating caches. version() changes with every catalog change, and routes_version() only with
  // changes that may affect a route, other than the routes of the default exchange.
  CatalogVersion version() const { return {instance_, revision()}; }
  CatalogVersion routes_version() const { return {instance_, routes_revision_}; }

  // Returns the committed feature level: the highest that all members have announced at the same time
  // (base/features.hpp). Zero before the first member is added.
  FeatureLevel feature_level() const { return counters_.feature_level; }

  const std::string& cluster_name() const { return cluster_name_; }
  const RebalanceDefinition& rebalance() const { return rebalance_; }

  const NodeDefinition* node(NodeId id) const;
  const NodeDefinition* find_node(std::string_view name) const;
  // Whether the node is marked as running. False for an unknown node.
  bool node_running(NodeId id) const;
  // Returns whether a publisher's shard numbers its publishes to this queue, and sends them again after a failover or a
  // restart of the owner. Such a queue gets a new epoch when its owner restarts. Once true, the result stays true as
  // long as the cluster has several nodes.
  bool has_numbered_publishes(const QueueDefinition& queue) const {
    return queue.mirrors_version != 0 ||
           (queue.has_members() && node_count() > 1 && feature_level() >= kSoleMemberWaits.level);
  }
  std::size_t node_count() const { return nodes_.size(); }

  const VhostDefinition* find_vhost(std::string_view name) const { return definition_of(tenants_.vhost(name)); }
  const VhostDefinition* vhost(VhostId id) const { return definition_of(tenants_.vhost(id)); }
  const UserDefinition* find_user(std::string_view name) const { return tenants_.user(name); }
  // Returns the users, vhosts and permissions, for further lookups.
  const Tenants& tenants() const { return tenants_; }
  // Whether the cluster may use the feature. A catalog without members supports every feature, because this version is
  // founding its cluster.
  bool has_feature(const Feature& feature) const { return feature_level() == 0 || feature_level() >= feature.level; }
  bool has_topic_permission(VhostId vhost, std::string_view user, std::string_view exchange) const;
  const PermissionDefinition* find_permission(VhostId vhost, std::string_view user) const {
    return tenants_.permission(vhost, user);
  }
  const PolicyDefinition* find_policy(VhostId vhost, PolicyKind kind, std::string_view name) const;
  // Returns the vhost's runtime parameters, or the global ones if `vhost` is zero. Empty for an unknown vhost.
  const Parameters& parameters(VhostId vhost) const { return tenants_.parameters(vhost); }
  // These return the effective policy of an object, or of a queue that is not declared yet, or null if there is none.
  // The first call after a change of the vhost's policies searches them, which counts against the work budgets of the
  // thread.
  PolicyList::EffectivePolicyPtr policy_of(QueueId queue) const;
  const EffectivePolicy* policy_of(const QueueRecord& queue) const;
  PolicyList::EffectivePolicyPtr policy_of(const Exchange& exchange) const;
  PolicyList::EffectivePolicyPtr policy_for_queue(const QueueDefinition& wanted) const;
  PolicyList::Match match_policies(VhostId vhost, const PolicyList::Target& target) const;
  // Whether the queue may lack its policy, because matching a pattern against its name exceeded the work limit.
  bool may_lack_policy(QueueId queue) const;
  // Returns the name of the alternate exchange, or null if there is none. An argument of the exchange overrides the
  // policy.
  const std::string* alternate_of(const Exchange& exchange) const;
  // Returns whether the policy wants mirrors for the queue, even if no node is available for one.
  bool has_mirror_policy(QueueId queue) const;
  bool has_mirror_policy(const QueueRecord& queue) const;
  // Returns the in-sync mirror to which the owner must transfer the queue, because the policy names other nodes, the
  // queue is being moved, or the owner is a leaving member. Returns none if the owner keeps the queue.
  NodeId preferred_owner(QueueId queue) const;
  const Exchange* find_exchange(VhostId vhost, std::string_view name) const { return topology_.exchange(vhost, name); }
  const Exchange* exchange(ExchangeId id) const { return topology_.exchange(id); }
  const QueueDefinition* find_queue(VhostId vhost, std::string_view name) const {
    return definition_of(topology_.queue(vhost, name));
  }
  // The hidden queue of the exchange with this name; null unless that is a delayed exchange.
  const QueueDefinition* find_delayed_queue(VhostId vhost, std::string_view name) const {
    const Exchange* holder = find_exchange(vhost, name);
    return holder == nullptr ? nullptr : definition_of(holder->delayed_queue);
  }
  const QueueDefinition* queue(QueueId id) const { return definition_of(topology_.queue(id)); }

  // The ids of all partitioned queues, which are the ids of their first partitions.
  const std::set<QueueId>& partitioned_queues() const { return topology_.partitioned_queues(); }

  // Returns the bindings to the queue in order of creation, or an empty list for an unknown queue.
  const BindingsTo& bindings_of(QueueId queue) const;
  // Returns the binding with these fields, or null.
  const Binding* find_binding(const Bind& bind) const { return topology_.binding(bind); }

  // Object counts. A partitioned queue counts as one queue.
  std::size_t vhost_count() const { return tenants_.vhost_count(); }
  std::size_t queue_count() const { return topology_.queue_count(); }
  std::size_t queue_count(VhostId vhost) const { return topology_.queue_count(vhost); }
  // Returns the count for the vhost's queue limit, in which each partition and each delayed exchange counts as a queue.
  std::size_t limited_queue_count(VhostId vhost) const { return topology_.record_count(vhost); }
  // The estimated memory of the vhost's exchanges, queues and bindings in this copy of the catalog.
  std::size_t topology_bytes(VhostId vhost) const { return topology_.footprint_bytes(vhost); }
  // The number of queues and partitions that the node owns.
  std::size_t queues_of(NodeId node) const { return topology_.queue_count(node); }
  // The number of queues whose owner is no longer a member of the cluster.
  std::size_t queues_without_node() const {
    std::size_t count = topology_.record_count();
    for_each_node([&](const NodeDefinition& node) { count -= queues_of(node.id); });
    return count;
  }
  std::size_t exchange_count() const { return topology_.exchange_count(); }
  std::size_t binding_count() const { return topology_.binding_count(); }

  // The for_each functions call visit(definition) for each object. Nodes are visited in order of id; vhosts, users and
  // permissions in order of name; queues and exchanges in any order. `visit` must not change the catalog.
  template <class Visit>
  void for_each_node(Visit&& visit) const {
    for (const auto& node : nodes_) visit(std::as_const(*node));
  }
  template <class Visit>
  void for_each_vhost(Visit&& visit) const {
    tenants_.for_each_vhost([&](const VhostRecord& vhost) { visit(vhost.definition); });
  }
  template <class Visit>
  void for_each_user(Visit&& visit) const {
    tenants_.for_each_user(visit);
  }
  template <class Visit>
  void for_each_permission(VhostId vhost, Visit&& visit) const {
    if (const VhostRecord* found = tenants_.vhost(vhost))
      for (const auto& [user, permission] : found->permissions) visit(permission);
  }
  // Visits the vhost's topic permissions, ordered by user and then by exchange.
  template <class Visit>
  void for_each_topic_permission(VhostId vhost, Visit&& visit) const {
    if (const VhostRecord* found = tenants_.vhost(vhost))
      for (const auto& [user, by_exchange] : found->topic_permissions)
        for (const auto& [exchange, permission] : by_exchange) visit(permission);
  }
  // Visits the vhost's user policies and then its operator policies, each in order of name.
  template <class Visit>
  void for_each_policy(VhostId vhost, Visit&& visit) const {
    if (const VhostRecord* found = tenants_.vhost(vhost)) found->policies.for_each(visit);
  }
  // Calls visit(const Exchange&) for each exchange in the vhost.
  template <class Visit>
  void for_each_exchange(VhostId vhost, Visit&& visit) const {
    topology_.for_each_exchange(vhost, [&](const Exchange& exchange) { visit(exchange); });
  }
  template <class Visit>
  void for_each_queue(VhostId vhost, Visit&& visit) const {
    topology_.for_each_queue(vhost, [&](const QueueRecord& queue) { visit(queue.definition); });
  }
  template <class Visit>
  void for_each_exclusive_queue(const SessionRef& owner, Visit&& visit) const {
    topology_.for_each_exclusive_queue(owner, [&](const QueueRecord& queue) { visit(queue.definition); });
  }
  // Visits the vhost's queues, including hidden partitions and the queues of delayed exchanges.
  template <class Visit>
  void for_each_queue_and_partition(VhostId vhost, Visit&& visit) const {
    for_each_queue(vhost, visit);
    topology_.for_each_hidden_partition(vhost, [&](const QueueRecord& queue) { visit(queue.definition); });
  }
  // Calls visit(const Binding&) for each binding in the vhost, grouped by source exchange.
  template <class Visit>
  void for_each_binding(VhostId vhost, Visit&& visit) const {
    for_each_exchange(vhost, [&](const Exchange& exchange) {
      for (const Binding& binding : exchange.outgoing) visit(binding);
    });
  }

 protected:
  // Changes version() and routes_version().
  void invalidate_caches() { ++instance_; }

 private:
  using ApplyResult = Result<CatalogChanges, ClientError>;
  using Changes = std::vector<Change>;

  class Restorer;
  class Assigner;           // assignment/assigner.hpp
  class PolicyCommands;     // policies/policy_commands.hpp
  class PartitionCommands;  // assignment/partition_commands.hpp
  class MemberCommands;     // assignment/member_commands.hpp
  class MoveCommands;       // assignment/move_commands.hpp
  class ControlCommands;    // broker/catalog/control_commands.hpp
  class DelayedCommands;    // broker/catalog/delayed_commands.hpp
  class NodeCommands;       // nodes.hpp
  class TopologyCommands;   // topology_commands.hpp

  // Move assignment is only for reset(). Records point to each other, and moving keeps their addresses.
  ReplicatedCatalog& operator=(ReplicatedCatalog&&) = default;

  template <class Record>
  static auto definition_of(const Record* record) -> decltype(&record->definition) {
    return record == nullptr ? nullptr : &record->definition;
  }
  NodeDefinition* node_record(NodeId id) const;

  // Returns the vhost's policies. Requires: the vhost exists.
  PolicyList& policies_of(VhostId vhost) const;
  void update_policy(VhostId vhost, PolicyList::Match& match, const PolicyList::Target& target) const;

  // Apply the commands about the owners and mirrors of queues.
  ApplyResult execute(const SetInSync& command);
  ApplyResult execute(const SetRetained& command);
  ApplyResult execute(const TransferOwner& command);
  ApplyResult execute(const SyncMirrors& command);

  std::uint64_t instance_ = 0;
  CatalogCounters counters_;
  Revision routes_revision_;
  bool alternates_changed_ = false;  // the current command may have changed alternate exchanges
  std::string cluster_name_;
  RebalanceDefinition rebalance_;
  std::vector<std::unique_ptr<NodeDefinition>> nodes_;  // sorted by id
  Tenants tenants_;
  Topology topology_;
};

// Returns the commands that create the definitions of a new cluster: a vhost and a user with permissions in it.
// Requires: valid regular expressions. The password is given as a hash.
std::vector<Command> default_definitions(std::string password_hash, const FirstUser& user = {});

// Returns the amq.rabbitmq.event exchange, or null if nothing is bound to it.
const Exchange* subscribed_event_exchange(const ReplicatedCatalog& catalog);

}  // namespace warren::broker
