#include "broker/catalog/nodes.hpp"

#include <algorithm>
#include <utility>

#include "base/limits.hpp"
#include "broker/catalog/assignment/assigner.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/assignment/member_commands.hpp"
#include "broker/catalog/assignment/move_commands.hpp"
#include "broker/catalog/assignment/moves.hpp"
#include "broker/catalog/assignment/partition_commands.hpp"
#include "broker/catalog/delayed_commands.hpp"

namespace warren::broker {
namespace {

using amqp::ReplyCode;

ClientError unknown_node(NodeId node) {
  return {ReplyCode::not_found, "node " + std::to_string(node.value) + " is not a member of the cluster"};
}

CheckError check_name(std::string_view subject, std::string_view name) {
  if (name.size() <= limits::kShortStringBytesMax) return {};
  return precondition_failed("the " + std::string(subject) + " can be at most " +
                             std::to_string(limits::kShortStringBytesMax) + " bytes");
}

CheckError check_new_node(const ReplicatedCatalog& catalog, const AddNode& wanted) {
  if (wanted.name.empty() || wanted.kind == NodeKind::none)
    return precondition_failed("a node needs a name and a type");
  if (CheckError error = check_name("node name", wanted.name)) return error;
  if (CheckError error = check_name("node's host name", wanted.host)) return error;
  if (catalog.node_count() < limits::kNodesMax) return {};
  return precondition_failed("a cluster can have at most " + std::to_string(limits::kNodesMax) + " nodes");
}

CheckError check_level(const ReplicatedCatalog& catalog, std::string_view node, FeatureLevel level) {
  if (level >= catalog.feature_level()) return {};
  return precondition_failed(outdated_node_text("node '" + std::string(node) + "'", level, catalog.feature_level()));
}

// A command for one process of a node may arrive when the node runs the next one.
CheckError check_process(const NodeDefinition& node, std::uint64_t incarnation) {
  if (incarnation == 0 || incarnation == node.incarnation) return {};
  return precondition_failed("node '" + node.name + "' has restarted in the meantime; try again");
}

NodeExit exit_of(const NodeDown& command) { return command.orderly ? NodeExit::shutdown : NodeExit::failure; }

// Skips ids whose epoch offset a member already has: two members may each start a generation.
NodeId next_member(NodeId last, const std::vector<std::unique_ptr<NodeDefinition>>& members) {
  const auto same_offset = [&](const auto& held) { return epoch_offset_of(held->id) == epoch_offset_of(last); };
  do ++last.value;
  while (std::ranges::any_of(members, same_offset));
  return last;
}

bool belongs_to(const QueueDefinition& queue, NodeId node) {
  if (queue.is_partition()) return false;  // the other partitions continue
  return queue.owner == node || (queue.exclusive() && queue.exclusive_owner.node == node);
}

Topology::QueueFilter ending_with_process(NodeId node) {
  return [node](const QueueRecord& record) {
    const QueueDefinition& queue = record.definition;
    return (queue.owner == node && !queue.durable) || (queue.exclusive() && queue.exclusive_owner.node == node);
  };
}

}  // namespace

CheckError ReplicatedCatalog::NodeCommands::execute(const AddNode& command) {
  if (CheckError error = check_level(catalog_, command.name, command.feature_level)) return error;
  const auto known =
      std::ranges::find(catalog_.nodes_, command.name, [](const auto& held) { return std::string_view(held->name); });
  if (known != catalog_.nodes_.end()) {
    if ((*known)->kind != command.kind)
      return precondition_failed("node '" + command.name + "' is already a member with a different node type");
    if ((*known)->incarnation == 0) return {};
    // A late repetition of an earlier command does not name the last process, so it cannot replace the member.
    if ((*known)->running || (*known)->incarnation != command.replaces)
      return precondition_failed("node '" + command.name + "' is already a member and has run before");
  }
  if (CheckError error = check_new_node(catalog_, command)) return error;
  MemberCommands members(catalog_, changes_);
  std::vector<QueueId> memberships;
  if (known != catalog_.nodes_.end()) {
    for (const QueueRecord* queue : members.shared_with((*known)->id)) memberships.push_back(queue->definition.ref.id);
    // The node rejoins without its data. Durable queues that only it had stay defined, but have no node.
    NodeRemoved lost{std::move(**known)};
    catalog_.nodes_.erase(known);
    Assigner(catalog_, changes_).remove_node(lost.node.id, NodeExit::removal);
    remove_process_state(lost.node.id);
    PartitionCommands(catalog_, changes_).replace_lost(lost.node.id);
    DelayedCommands(catalog_, changes_).replace_lost(lost.node.id);
    changes_.push_back(std::move(lost));
  }
  const NodeId id = catalog_.counters_.node = next_member(catalog_.counters_.node, catalog_.nodes_);
  catalog_.nodes_.push_back(std::make_unique<NodeDefinition>(NodeDefinition{.id = id,
                                                                            .name = command.name,
                                                                            .kind = command.kind,
                                                                            .host = command.host,
                                                                            .cluster_port = command.cluster_port,
                                                                            .feature_level = command.feature_level}));
  changes_.push_back(NodeAdded{id});
  members.readmit(id, memberships);
  raise_feature_level();
  return {};
}

CheckError ReplicatedCatalog::NodeCommands::execute(const NodeUp& command) {
  NodeDefinition* node = catalog_.node_record(command.node);
  if (node == nullptr) return unknown_node(command.node);
  if (CheckError error = check_name("node's host name", command.host)) return error;
  if (CheckError error = check_name("node's zone", command.zone)) return error;
  if (command.incarnation == 0) return precondition_failed("the node did not report its process incarnation");
  if (CheckError error = check_level(catalog_, node->name, command.feature_level)) return error;
  const bool another = node->incarnation != command.incarnation;
  const bool moved = node->host != command.host || node->cluster_port != command.cluster_port;
  if (!another && !moved && node->running && !command.last_epoch) return {};
  const bool restarted = another && node->incarnation != 0;
  // The former process ends first, in parts. Without another node no client waits.
  if (restarted && !command.last_epoch && node->running && leave_some_queues(*node, NodeExit::failure)) return {};
  if (restarted && !command.last_epoch && is_other_running(node->id) &&
      catalog_.topology_.exceeds_command(ending_with_process(node->id))) {
    node->may_return = true;
    return execute(NodeDown{node->id, node->incarnation});
  }
  const bool counted = std::exchange(node->running, true);
  node->may_return = false;
  // Draining ends with the process. A process that was only unreachable keeps draining.
  if (another) node->draining = false;
  if (another) node->health = NodeHealth::healthy;
  node->incarnation = command.incarnation;
  node->host = command.host;
  node->zone = command.zone;
  node->cluster_port = command.cluster_port;
  node->feature_level = command.feature_level;
  raise_feature_level();
  changes_.push_back(NodeWentUp{node->id, restarted});
  MemberCommands members(catalog_, changes_);
  if (command.last_epoch && command.last_epoch > catalog_.highest_epoch())
    catalog_.counters_.epoch_floor = std::max(catalog_.counters_.epoch_floor, command.last_epoch);
  if (restarted)
    restart_process(*node, counted);
  else if (command.last_epoch)  // the node has messages of another generation: new epochs must be higher
    Assigner(catalog_, changes_).bump_epochs(node->id);
  if (another || !counted) Assigner(catalog_, changes_).add_node(node->id);
  members.on_node_up(node->id);
  members.resume_with_majority();
  return {};
}

void ReplicatedCatalog::NodeCommands::restart_process(NodeDefinition& node, bool unnoticed) {
  if (unnoticed) {
    node.running = false;
    leave_all_queues(node, NodeExit::failure);
    node.running = true;
  }
  remove_process_state(node.id);
  if (!is_other_running(node.id)) catalog_.topology_.remove_transient_exchanges(changes_);
  Assigner(catalog_, changes_).bump_epochs(node.id);
}

CheckError ReplicatedCatalog::NodeCommands::execute(const NodeDown& command) {
  NodeDefinition* node = catalog_.node_record(command.node);
  const bool runs = node != nullptr && node->incarnation == command.incarnation && node->running;
  if (!runs || !leave_some_queues(*node, exit_of(command))) mark_down(command);
  return {};
}

bool ReplicatedCatalog::NodeCommands::leave_some_queues(NodeDefinition& node, NodeExit reason) {
  const NodeExit before = node.leaving;
  if (before == NodeExit::none) node.leaving = reason;
  if (!Assigner(catalog_, changes_).remove_node_from_some(node.id, node.leaving)) {
    node.leaving = before;
    return false;
  }
  changes_.push_back(NodeLeaving{node.id});
  return true;
}

void ReplicatedCatalog::NodeCommands::leave_all_queues(NodeDefinition& node, NodeExit reason) {
  const NodeExit first = std::exchange(node.leaving, NodeExit::none);
  Assigner(catalog_, changes_).remove_node(node.id, first == NodeExit::none ? reason : first);
}

void ReplicatedCatalog::NodeCommands::mark_down(const NodeDown& command) {
  NodeDefinition* node = catalog_.node_record(command.node);
  if (node == nullptr || node->incarnation != command.incarnation) return;
  const bool ends = !command.may_return && (node->running || node->may_return);
  if (!node->running && !ends) return;
  node->may_return = command.may_return;
  if (std::exchange(node->running, false)) {
    ++node->down_count;
    changes_.push_back(NodeWentDown{node->id});
    leave_all_queues(*node, exit_of(command));
  }
  if (!ends) return;
  // The process counts as ended when the last part of its queues is deleted.
  if (const Topology::QueueFilter queues = ending_with_process(node->id); catalog_.topology_.exceeds_command(queues)) {
    node->may_return = true;
    catalog_.topology_.remove_some_queues(queues, changes_);
    delete_unused(node->id);
    return;
  }
  changes_.push_back(NodeEnded{node->id});
  remove_process_state(node->id);
}

CheckError ReplicatedCatalog::NodeCommands::execute(const RemoveNode& command) {
  const NodeDefinition* node = catalog_.node_record(command.node);
  if (node == nullptr) return {};
  if (CheckError error = check_process(*node, command.incarnation)) return error;
  if (CheckError error = command.if_decommissioned ? check_decommissioned(*node) : CheckError()) return error;
  const Topology::QueueFilter without_mirrors = [&](const QueueRecord& queue) {
    return queue.definition.mirrors.empty() && belongs_to(queue.definition, command.node);
  };
  if (!node->running && catalog_.topology_.exceeds_command(without_mirrors)) {
    catalog_.topology_.remove_some_queues(without_mirrors, changes_);
    catalog_.topology_.delete_unused(changes_);
    return {};
  }
  // A node that is down is no mirror.
  const bool is_down_owner = !node->running && catalog_.queues_of(node->id) != 0;
  if (is_down_owner && Assigner(catalog_, changes_).remove_node_from_some(node->id, NodeExit::removal)) return {};
  if (!node->running && Assigner(catalog_, changes_).release_some_replicas(node->id)) return {};
  const auto found =
      std::ranges::lower_bound(catalog_.nodes_, command.node, {}, [](const auto& held) { return held->id; });
  NodeRemoved removed{std::move(**found)};
  catalog_.nodes_.erase(found);
  Assigner(catalog_, changes_).remove_node(command.node, NodeExit::removal);
  PartitionCommands(catalog_, changes_).replace_lost(command.node);
  DelayedCommands(catalog_, changes_).replace_lost(command.node);
  catalog_.topology_.remove_queues([&](const QueueRecord& queue) { return belongs_to(queue.definition, command.node); },
                                   changes_);
  catalog_.topology_.delete_unused(changes_);
  changes_.push_back(std::move(removed));
  MemberCommands(catalog_, changes_).resume_with_majority();
  raise_feature_level();
  return {};
}

CheckError ReplicatedCatalog::NodeCommands::execute(const SetDraining& command) {
  NodeDefinition* node = catalog_.node_record(command.node);
  if (node == nullptr) return unknown_node(command.node);
  if (CheckError error = check_process(*node, command.incarnation)) return error;
  if (CheckError error = command.if_decommissioned ? check_decommissioned(*node) : CheckError()) return error;
  if (node->draining == command.draining) return {};
  // The planner would drain it again.
  if (!command.draining && node->decommissioning)
    return precondition_failed("node '" + node->name + "' is being decommissioned; run cancel_decommission");
  node->draining = command.draining;
  changes_.push_back(NodeDraining{node->id});
  // The node got no new mirrors while it drained.
  if (!node->draining) Assigner(catalog_, changes_).add_node(node->id);
  return {};
}

CheckError ReplicatedCatalog::NodeCommands::execute(const SetDecommissioning& command) {
  NodeDefinition* node = catalog_.node_record(command.node);
  if (node == nullptr) return unknown_node(command.node);
  if (node->decommissioning == command.on) return {};
  if (CheckError error = command.on ? check_dispensable(catalog_, *node) : CheckError()) return error;
  node->decommissioning = command.on;
  changes_.push_back(NodeDecommissioning{node->id});
  MoveCommands(catalog_, changes_).cancel_where([&](const QueueMove& move) {
    return (command.on ? move.to : move.from) == command.node;
  });
  if (command.on) return {};
  if (std::exchange(node->draining, false)) changes_.push_back(NodeDraining{node->id});
  Assigner(catalog_, changes_).add_node(node->id);
  return {};
}

// The planner has seen all this, but the catalog may have changed before its proposal is applied.
CheckError ReplicatedCatalog::NodeCommands::check_decommissioned(const NodeDefinition& node) const {
  if (!node.decommissioning) return precondition_failed("the decommission of node '" + node.name + "' was cancelled");
  const auto needs_it = [&](const QueueRecord& queue) { return needs_node(catalog_, queue.definition, node.id); };
  if (!catalog_.topology_.oldest_queues(1, needs_it).empty())
    return precondition_failed("a queue still needs node '" + node.name + "'");
  return check_dispensable(catalog_, node);
}

CheckError ReplicatedCatalog::NodeCommands::execute(const SetNodeHealth& command) {
  NodeDefinition* node = catalog_.node_record(command.node);
  if (node == nullptr || !node->running || node->incarnation != command.incarnation) return {};
  if (std::exchange(node->health, command.health) != command.health) changes_.push_back(NodeHealthChanged{node->id});
  if (node->health == NodeHealth::failed_disk) Assigner(catalog_, changes_).relieve_of_some_queues(node->id);
  return {};
}

CheckError ReplicatedCatalog::NodeCommands::execute(const SetClusterName& command) {
  if (CheckError error = check_name("cluster name", command.name)) return error;
  if (catalog_.cluster_name_ == command.name) return {};
  catalog_.cluster_name_ = command.name;
  changes_.push_back(ClusterNameChanged{});
  return {};
}

bool ReplicatedCatalog::NodeCommands::is_unfinished(const ReplicatedCatalog& catalog, const Command& command) {
  if (const auto* up = std::get_if<NodeUp>(&command)) {
    const NodeDefinition* node = catalog.node(up->node);
    return node != nullptr && node->incarnation != up->incarnation;
  }
  if (const auto* down = std::get_if<NodeDown>(&command)) {
    const NodeDefinition* node = catalog.node(down->node);
    if (node == nullptr || node->incarnation != down->incarnation) return false;
    return node->leaving != NodeExit::none || (node->may_return && !down->may_return);
  }
  if (const auto* verdict = std::get_if<SetNodeHealth>(&command)) {
    const NodeDefinition* node = catalog.node(verdict->node);
    if (node == nullptr || !node->running || node->incarnation != verdict->incarnation) return false;
    return verdict->health == NodeHealth::failed_disk && node->health == verdict->health &&
           !are_members_suspended(catalog) && !Assigner::queues_to_relieve_of(catalog, node->id, 1).empty();
  }
  const auto* removal = std::get_if<RemoveNode>(&command);
  return removal != nullptr && catalog.node(removal->node) != nullptr;
}

void ReplicatedCatalog::NodeCommands::remove_process_state(NodeId node) {
  catalog_.topology_.remove_queues(ending_with_process(node), changes_);
  delete_unused(node);
}

void ReplicatedCatalog::NodeCommands::delete_unused(NodeId node) {
  Topology& topology = catalog_.topology_;
  // If no other node runs, the whole cluster has stopped. That deletes no durable auto-delete exchanges.
  if (is_other_running(node))
    topology.delete_unused(changes_);
  else
    topology.keep_unused();
}

// A member that is down counts too: it will apply the log when it returns.
void ReplicatedCatalog::NodeCommands::raise_feature_level() {
  const auto lowest =
      std::ranges::min_element(catalog_.nodes_, {}, [](const auto& held) { return held->feature_level; });
  FeatureLevel& committed = catalog_.counters_.feature_level;
  if (lowest != catalog_.nodes_.end()) committed = std::max(committed, (*lowest)->feature_level);
}

bool ReplicatedCatalog::NodeCommands::is_other_running(NodeId node) const {
  return std::ranges::any_of(catalog_.nodes_, [&](const auto& held) { return held->running && held->id != node; });
}

}  // namespace warren::broker
