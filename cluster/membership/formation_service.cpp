#include "cluster/membership/formation_service.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <utility>
#include <variant>

#include "cluster/membership/removal_loss.hpp"

namespace warren::cluster {

namespace {

std::string describe_queues(const std::vector<QueueName>& queues) {
  constexpr std::size_t kNamedMax = 20;
  std::string text;
  for (const QueueName& queue : std::span(queues).first(std::min(queues.size(), kNamedMax)))
    text += fmt::format("{}'{}' in vhost '{}'", text.empty() ? "" : ", ", queue.name, queue.vhost);
  return queues.size() <= kNamedMax ? text : fmt::format("{} and {} more", text, queues.size() - kNamedMax);
}

// The durable queues of a node that is down, of which no other node has all messages. A classic queue with a mirror in
// sync has another owner by now. One with further members may only lack its majority.
std::vector<QueueName> only_replicas_of(const broker::Catalog& catalog, NodeId node) {
  std::vector<QueueName> queues;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      const bool has_other_member = queue.has_members() && queue.mirrors.size() > queue.group->joining.size();
      if (queue.owner == node && queue.survives_restart() && !has_other_member)
        queues.push_back({vhost.name, queue.name});
    });
  });
  return queues;
}

}  // namespace

bool FormationService::on_request(std::uint64_t rpc_id, std::string_view request, const MembershipView& view,
                                  FormationServiceEffects& effects) {
  FormationMessage message;
  if (!decode(request, message)) return false;
  if (const auto* back = std::get_if<RejoinRequest>(&message)) {
    rejoin(rpc_id, *back, view, effects);
  } else if (const auto* question = std::get_if<FormationRequest>(&message)) {
    FormationResponse response;
    response.name = self_.name;
    response.incarnation = self_.incarnation;
    response.membership = membership(*question, view);
    response.is_unused_founder = view.is_unused_founder();
    response.is_only_member = !view.is_clustered();
    const broker::NodeDefinition* namesake = view.catalog().find_node(question->name);
    if (namesake != nullptr &&
        (response.membership == MemberState::lost_data || response.membership == MemberState::other_cluster))
      response.lost_incarnation = namesake->incarnation;
    effects.replies.push_back({rpc_id, encode(response)});
  } else {
    effects.replies.push_back({rpc_id, {}});
  }
  return true;
}

MemberState FormationService::membership(const FormationRequest& request, const MembershipView& view) const {
  if (request.generation == 0) {
    const broker::NodeDefinition* known = view.catalog().find_node(request.name);
    return known != nullptr && known->incarnation != 0 ? MemberState::lost_data : MemberState::unknown;
  }
  if (request.generation != self_.generation) return MemberState::other_cluster;
  const NodeId node(request.node_id);
  // The id of a node that joined under an abandoned generation may have been assigned again.
  const broker::NodeDefinition* known = view.catalog().node(node);
  if (known != nullptr && known->name == request.name) return MemberState::member;
  if (!view.is_up_to_date()) return MemberState::unknown;
  // Node ids only grow: a missing id that was assigned before belongs to a removed node.
  const broker::CatalogCounters& counters = view.catalog().counters();
  if (counters.node >= node) return MemberState::removed;
  // An id that not even the leader's whole log has was assigned in a generation that a forced recovery has replaced.
  const raft::Status& raft = view.controller().status();
  const bool knows_all = raft.role == raft::Role::leader && raft.applied == raft.last.index;
  // But a member that is away may continue in a generation of its own, which has this node and may still win.
  bool is_undisputed = !counters.generations.starts.empty();
  view.catalog().for_each_node([&](const broker::NodeDefinition& member) { is_undisputed &= member.running; });
  return knows_all && is_undisputed ? MemberState::removed : MemberState::unknown;
}

// Replaces a member that has lost its data by a new one of the same name. That cannot be undone, and the data may only
// be on a volume that is not mounted. So a member with the only replica of a queue is replaced only if an operator asks
// for it. Such a queue then stays defined, without an owner, until it is deleted.
void FormationService::rejoin(std::uint64_t rpc_id, const RejoinRequest& request, const MembershipView& view,
                              FormationServiceEffects& effects) {
  const std::string& name = request.name;
  const auto reply = [&](const RejoinResponse& response) { effects.replies.push_back({rpc_id, encode(response)}); };
  const broker::NodeDefinition* known = view.catalog().find_node(name);
  if (known == nullptr || known->incarnation == 0) return reply({});
  if (known->running) {
    const std::string advice = view.waits_for().empty()
                                   ? "if that process really is running, give this node a different name"
                                   : fmt::format(
                                         "if it was the last node to stop and has lost its data, another node needs "
                                         "force_boot: see 'warrenctl -n {} doctor'",
                                         self_.name);
    return reply({.error = fmt::format("the previous process of node {} is still marked as running; {}", name, advice),
                  .is_running = true});
  }
  std::string queues = describe_queues(only_replicas_of(view.catalog(), known->id));
  if (!queues.empty() && !request.is_forced)
    return reply(
        {.error = fmt::format(
             "the data directory is empty, but node {0} had the only replica of {1}. Stop the node and restart it with "
             "its data. If the data is lost, run 'warrenctl -n {0} force_boot' to join without it",
             name, queues),
         .needs_data = true,
         .only_replicas = queues});
  // A member cannot change its type, so the node joins as one that the cluster has never known.
  if (request.kind != broker::NodeKind::none && request.kind != known->kind) {
    if (const auto loss = loss_by_removal(view.catalog(), known->id); loss && !request.is_forced)
      return reply({.error = loss->message, .needs_data = true, .only_replicas = describe_queues(loss->queues)});
    pending_rejoins_[rpc_id] = {name, {}};
    return effects.proposals.push_back({rpc_id, broker::RemoveNode{known->id, request.lost_incarnation}});
  }
  if (!queues.empty())
    queues = fmt::format(
        "Only node {} held these queues: {}. Delete them with 'warrenctl delete_queue' so that they can be declared "
        "again",
        name, queues);
  pending_rejoins_[rpc_id] = {name, std::move(queues)};
  // The new member must not raise the feature level: its JoinRequest is checked next, and its NodeUp announces the
  // level that it supports.
  effects.proposals.push_back({rpc_id, broker::AddNode{.name = known->name,
                                                       .kind = known->kind,
                                                       .host = known->host,
                                                       .cluster_port = known->cluster_port,
                                                       .replaces = request.lost_incarnation,
                                                       .feature_level = view.catalog().feature_level()}});
}

void FormationService::on_proposal_result(std::uint64_t rpc_id, std::string error, FormationServiceEffects& effects) {
  const auto rejoin = pending_rejoins_.extract(rpc_id);
  if (!rejoin) return;
  const auto& [name, lost_data_warning] = rejoin.mapped();
  RejoinResponse response{std::move(error)};
  if (response.error.empty()) {
    response.lost_data_warning = lost_data_warning;
    effects.log.push_back(
        {fmt::format("formation: node {} lost its data and joins as a new member. {}", name, lost_data_warning),
         LogLevel::warning});
  }
  effects.replies.push_back({rpc_id, encode(response)});
}

}  // namespace warren::cluster
