#include "cluster/membership/membership_operations.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "cluster/membership/formation_messages.hpp"
#include "cluster/membership/removal_loss.hpp"

namespace warren::cluster {

using enum MembershipErrorKind;

namespace {

constexpr int kCallTimeout_ms = 10'000;

std::string plain_name(const std::string& member) { return member.substr(0, member.rfind(':')); }

MembershipFailure error_with(std::string message) { return {failed, std::move(message)}; }

// An error of the RPC itself, for example a wrong secret, is part of the text.
MembershipFailure unreachable_error(const std::string& member, const RpcResult& result) {
  MembershipFailure error = membership_error(node_unreachable, plain_name(member));
  if (!result.ok && !result.text.empty()) error.message += ": " + result.text;
  return error;
}

template <class Response>
std::optional<Response> read_response(const RpcResult& result) {
  RpcMessage message;
  if (!result.ok || !decode(result.text, message)) return std::nullopt;
  auto* response = std::get_if<Response>(&message);
  return response == nullptr ? std::nullopt : std::optional(std::move(*response));
}

// This node may have been removed without noticing, so the other one decides unless it is the one that is behind.
bool is_member_with(const FormationResponse& other, const MembershipView& view) {
  using enum MemberState;
  return view.catalog().find_node(other.name) != nullptr &&
         (other.membership == member || (other.membership == unknown && view.is_up_to_date()));
}

}  // namespace

void MembershipOperations::step(const MembershipInput& input, const MembershipView& view, MembershipEffects& effects) {
  std::visit([&](const auto& any) { on(any, view, effects); }, input);
}

void MembershipOperations::on(const OperatorRequest& input, const MembershipView& view, MembershipEffects& effects) {
  if (change_) return effects.replies.push_back({input.request, membership_error(busy, self_.name)});
  std::visit([&](const auto& command) { run(input.request, command, view, effects); }, input.command);
}

// ---- requests ----

void MembershipOperations::run(std::uint64_t request, const JoinCluster& command, const MembershipView& view,
                               MembershipEffects& effects) {
  const std::string name = plain_name(command.member);
  if (name == self_.name) return effects.replies.push_back({request, membership_error(with_itself, self_.name)});
  if (view.is_only_disc_node())
    return effects.replies.push_back({request, membership_error(clustering_only_disc_node)});
  change_ = {.request = request, .cluster = command.member, .kind = command.kind, .accepts_loss = command.accept_loss};
  // The node discards its data only after the other node has answered. The answer also says whether this node is still
  // a member.
  call(Step::checking, command.member, encode(status_request(self_)), effects);
}

void MembershipOperations::run(std::uint64_t request, const Reset& command, const MembershipView& view,
                               MembershipEffects& effects) {
  if (view.controller().serves()) return effects.replies.push_back({request, membership_error(app_running)});
  if (!command.force && view.is_only_disc_node())
    return effects.replies.push_back({request, membership_error(resetting_only_disc_node)});
  change_ = {.request = request, .accepts_loss = command.accept_loss};
  if (command.force)
    join_or_found(effects);
  else
    check_loss(view, effects);
}

void MembershipOperations::run(std::uint64_t request, const ChangeNodeType& command, const MembershipView& view,
                               MembershipEffects& effects) {
  const auto reply = [&](MembershipReply text) { effects.replies.push_back({request, std::move(text)}); };
  if (view.controller().serves()) return reply(membership_error(app_running));
  if (!view.is_clustered()) return reply(membership_error(not_clustered));
  if (command.kind == view.kind()) return reply(Done{});
  if (view.is_only_disc_node()) return reply(membership_error(resetting_only_disc_node));
  if (view.find_running_peer() == nullptr) return reply(membership_error(no_online_cluster_nodes));
  // The node joins its cluster again, as a new member.
  change_ = {.request = request, .kind = command.kind, .accepts_loss = command.accept_loss, .is_returning = true};
  check_loss(view, effects);
}

void MembershipOperations::run(std::uint64_t request, const ForgetNode& command, const MembershipView& view,
                               MembershipEffects& effects) {
  const auto reply = [&](MembershipReply text) { effects.replies.push_back({request, std::move(text)}); };
  // The node that stopped last starts its broker alone, before an operator can run this command.
  const bool is_alone = view.unreachable_peers().size() == view.controller().peers().size();
  const bool stopped_last = is_alone && view.controller().status().configuration.has_resigned_members();
  if (command.offline && view.is_app_running() && !stopped_last)
    return reply(membership_error(online_node_offline_flag));
  if (!command.offline && !view.is_app_running()) return reply(membership_error(offline_node_no_offline_flag));
  const broker::NodeDefinition* node = view.catalog().find_node(command.member);
  if (node == nullptr) return reply(membership_error(not_a_cluster_node));
  const bool has_majority = view.controller().is_majority_reachable();
  const bool is_last = view.kind() == broker::NodeKind::disc && (!has_majority || stopped_last);
  if (command.offline && !is_last) return reply(membership_error(removing_node_from_offline_node));
  if (!command.offline && node->id == self_.self) return reply(membership_error(still_running, node->name));
  change_ = {.request = request, .accepts_loss = command.accept_loss, .forgets = command};
  check_loss(view, effects);
}

void MembershipOperations::run(std::uint64_t request, const StartApp&, const MembershipView& view,
                               MembershipEffects& effects) {
  if (is_decommissioned_)
    return effects.replies.push_back(
        {request, error_with("this node has been decommissioned; run 'reset' or 'join_cluster' first")});
  await_serving(request, true, effects);
  if (!view.controller().serves()) waiting_.ends_maintenance = true;
}

void MembershipOperations::run(std::uint64_t request, const StopApp&, const MembershipView&,
                               MembershipEffects& effects) {
  await_serving(request, false, effects);
}

// ---- requests that wait for the broker ----

void MembershipOperations::await_serving(std::uint64_t request, bool on, MembershipEffects& effects) {
  if (waiting_.is_for_start != on)
    reply_to_waiting(error_with(fmt::format("a later {} has cancelled this command on node {}",
                                            on ? "start_app" : "stop_app", self_.name)),
                     effects);
  waiting_.is_for_start = on;
  waiting_.requests.push_back(request);
  effects.set_serving = on;
}

// A drained node runs without serving clients, so no ServingChanged ends its start. As in RabbitMQ, the start of a
// stopped broker ends the maintenance mode, and start_app changes nothing on a broker that runs.
void MembershipOperations::end_start_if_drained(const MembershipView& view, MembershipEffects& effects) {
  if (!waiting_.is_for_start || !view.is_app_running() || !view.catalog().node(self_.self)->draining) return;
  if (!waiting_.ends_maintenance) return reply_to_waiting(Done{}, effects);
  for (const std::uint64_t request : waiting_.requests)
    effects.proposals.push_back({request, broker::SetDraining{self_.self, false, self_.incarnation}});
  waiting_ = {};
}

void MembershipOperations::on(const CheckWaiting& input, const MembershipView& view, MembershipEffects& effects) {
  // The cluster has admitted this process, so the request of the former one has had no effect.
  if (!has_asked_to_leave_ && view.is_app_running()) set_may_have_left(false, effects);
  end_start_if_drained(view, effects);
  if (!waiting_.is_for_start) return;
  const std::string missing = view.no_majority();
  waiting_.no_majority_since = missing.empty() ? kNever : std::min(waiting_.no_majority_since, input.now);
  if (missing.empty() || input.now < waiting_.no_majority_since + kStartWithoutMajority_ms) return;
  reply_to_waiting(error_with(fmt::format("node {} will start as soon as it reaches a majority of its cluster: {}",
                                          self_.name, missing)),
                   effects);
}

void MembershipOperations::reply_to_waiting(const MembershipReply& reply, MembershipEffects& effects) {
  for (const std::uint64_t request : waiting_.requests) effects.replies.push_back({request, reply});
  waiting_ = {};
}

// ---- the steps of a change ----

void MembershipOperations::on(const ServingChanged& input, const MembershipView& view, MembershipEffects& effects) {
  if (waiting_.is_for_start == input.on) reply_to_waiting(Done{}, effects);
  end_start_if_drained(view, effects);
  if (!change_ || change_->step != Step::stopping || input.on) return;
  // A client may have used the node until now.
  if (!change_->gives_way) return check_loss(view, effects);
  if (!view.is_unused_founder()) return fail(error_with("the node is in use"), effects);
  store(self_, effects);
}

void MembershipOperations::on(const ClusterFound&, const MembershipView& view, MembershipEffects& effects) {
  if (change_ || !view.controller().serves() || !view.is_unused_founder()) return;
  change_ = {.step = Step::stopping, .was_serving = true, .gives_way = true};
  effects.set_serving = false;
}

void MembershipOperations::on(const RpcResult& input, const MembershipView& view, MembershipEffects& effects) {
  if (!change_ || change_->call != input.call) return;
  change_->call = 0;
  switch (change_->step) {
    case Step::checking: return on_checked(input, view, effects);
    case Step::replacing: return on_replaced(input, view, effects);
    case Step::leaving: return on_left(input, view, effects);
    case Step::joining: return on_joined(input, effects);
    case Step::counting:
    case Step::stopping:
    case Step::storing: return;
  }
}

void MembershipOperations::on_checked(const RpcResult& result, const MembershipView& view, MembershipEffects& effects) {
  const std::string& member = change_->cluster;
  FormationMessage message;
  const auto* who = result.ok && decode(result.text, message) ? std::get_if<FormationResponse>(&message) : nullptr;
  MembershipFailure error = unreachable_error(member, result);
  if (who == nullptr) return fail(std::move(error), effects);
  if (who->is_forming) {
    error.message = fmt::format("node {} has not formed or joined a cluster yet", who->name);
    return fail(std::move(error), effects);
  }
  if (member.find('@') != std::string::npos && who->name != plain_name(member)) {
    error.message = fmt::format("unable to perform an operation on node '{}': its address belongs to node {}",
                                plain_name(member), who->name);
    return fail(std::move(error), effects);
  }
  if (is_member_with(*who, view)) return finish(std::string("The node is already a member of this cluster"), effects);
  change_->lost_incarnation = who->lost_incarnation;
  check_loss(view, effects);
}

NodeId MembershipOperations::node_to_remove(const MembershipView& view) const {
  if (!change_->forgets) return self_.self;
  const broker::NodeDefinition* node = view.catalog().find_node(change_->forgets->member);
  return node == nullptr ? NodeId() : node->id;
}

// The catalog does not show which queues are empty, so the node is asked only if the answer matters.
void MembershipOperations::check_loss(const MembershipView& view, MembershipEffects& effects) {
  if (!change_->accepts_loss && !change_->cluster.empty() && view.has_last_config_values())
    return fail({would_lose, fmt::format("this would erase the configuration values in the service registry of node "
                                         "{}. While its broker runs, save each vhost's values with export_configs -p. "
                                         "Then use --accept-loss to confirm the loss",
                                         self_.name)},
                effects);
  const NodeId node = node_to_remove(view);
  if (change_->accepts_loss || !loss_by_removal(view.catalog(), node)) return proceed(view, effects);
  change_->step = Step::counting;
  effects.find_empty_queues_of = node;
}

void MembershipOperations::on(const EmptyQueuesFound& input, const MembershipView& view, MembershipEffects& effects) {
  if (!change_ || change_->step != Step::counting) return;
  const NodeId node = node_to_remove(view);
  std::optional<MembershipFailure> loss = loss_by_removal(view.catalog(), node, input.queues);
  if (!loss) return proceed(view, effects);
  // A running node cannot be forgotten anyway, and hands over its replicated queues when it stops.
  const bool must_stop_first = change_->forgets && !change_->forgets->offline && view.catalog().node_running(node) &&
                               !view.controller().detector().is_unreachable(node);
  fail(must_stop_first ? membership_error(still_running, change_->forgets->member) : *std::move(loss), effects);
}

void MembershipOperations::proceed(const MembershipView& view, MembershipEffects& effects) {
  if (change_->forgets) return forget(view, effects);
  if (const std::uint64_t lost = std::exchange(change_->lost_incarnation, 0); lost != 0)
    return call(Step::replacing, change_->cluster,
                encode(RejoinRequest{self_.name, lost, change_->accepts_loss, change_->kind}), effects);
  if (!view.controller().serves()) return leave(view, effects);
  // As in RabbitMQ 3.13, the broker stops to join, and starts again.
  change_->was_serving = true;
  change_->step = Step::stopping;
  effects.set_serving = false;
}

void MembershipOperations::forget(const MembershipView& view, MembershipEffects& effects) {
  const broker::NodeDefinition* node = view.catalog().node(node_to_remove(view));
  if (node == nullptr) return fail(membership_error(not_a_cluster_node), effects);
  // The removal needs a committed log entry. The node that stopped last is a majority by itself.
  effects.force_recovery = change_->forgets->offline && !view.controller().is_majority_reachable();
  effects.proposals.push_back({change_->request, broker::RemoveNode{node->id, node->incarnation}});
  change_.reset();
}

// The cluster to join has listed a member with this node's name, whose data this node no longer has.
void MembershipOperations::on_replaced(const RpcResult& result, const MembershipView& view,
                                       MembershipEffects& effects) {
  FormationMessage message;
  const auto* response = result.ok && decode(result.text, message) ? std::get_if<RejoinResponse>(&message) : nullptr;
  if (response == nullptr) return fail(unreachable_error(change_->cluster, result), effects);
  if (response->needs_data)
    return fail({would_lose, fmt::format("the cluster still lists node {}, which held the only replica of {}. Start "
                                         "the node with its former data, or use --accept-loss to join without it",
                                         self_.name, response->only_replicas)},
                effects);
  if (!response->error.empty()) return fail({response->is_running ? still_running : failed, response->error}, effects);
  proceed(view, effects);
}

// Asks a member to remove this node, a running one if possible. Members look unreachable to a removed node, but still
// answer its RPCs.
void MembershipOperations::leave(const MembershipView& view, MembershipEffects& effects) {
  if (!view.is_clustered()) return join_or_found(effects);
  std::vector<broker::NodeDefinition> members = view.controller().peers();
  std::erase_if(members, [&](const broker::NodeDefinition& member) {
    return std::ranges::find(change_->elsewhere, member.id) != change_->elsewhere.end();
  });
  if (members.empty()) return on_deserted(effects);
  const auto is_running = [&](const broker::NodeDefinition& member) {
    return member.running && !view.controller().detector().is_unreachable(member.id);
  };
  const auto running = std::ranges::find_if(members, is_running);
  change_->is_peer_running = running != members.end();
  change_->peer = change_->is_peer_running ? *running : members.front();
  has_asked_to_leave_ = true;
  set_may_have_left(true, effects);
  call(Step::leaving, fmt::format("{}:{}", change_->peer.host, change_->peer.cluster_port),
       encode(LeaveRequest{self_.name, self_.generation, self_.self.value}), effects);
}

// The flag is stored before the request leaves. Otherwise a process that ends now would be followed by one that takes
// the removal for the act of another operator, and ends too.
void MembershipOperations::set_may_have_left(bool may_have_left, MembershipEffects& effects) {
  if (std::exchange(may_have_left_, may_have_left) != may_have_left) effects.may_have_left = may_have_left;
}

// All other members are in other clusters, so none is left that could remove this node or miss it.
void MembershipOperations::on_deserted(MembershipEffects& effects) {
  if (change_->elsewhere.empty()) return fail(membership_error(no_running_cluster_nodes), effects);
  if (change_->is_returning) return fail(membership_error(no_online_cluster_nodes), effects);
  join_or_found(effects);
}

void MembershipOperations::on_left(const RpcResult& result, const MembershipView& view, MembershipEffects& effects) {
  const auto response = read_response<LeaveResponse>(result);
  // The cluster may have removed this node nevertheless.
  if (!response)
    return fail(change_->is_peer_running ? membership_error(node_unreachable, change_->peer.name)
                                         : membership_error(no_running_cluster_nodes),
                effects);
  set_may_have_left(response->error.empty(), effects);
  if (!response->error.empty()) return fail(error_with(response->error), effects);
  if (response->is_other_cluster) {
    change_->elsewhere.push_back(change_->peer.id);
    return leave(view, effects);
  }
  if (change_->is_returning) change_->cluster = fmt::format("{}:{}", change_->peer.name, change_->peer.cluster_port);
  join_or_found(effects);
}

void MembershipOperations::join_or_found(MembershipEffects& effects) {
  if (change_->cluster.empty()) return store(founder_identity(self_.name, generation_), effects);
  call(Step::joining, change_->cluster,
       encode(JoinRequest{.name = self_.name,
                          .kind = change_->kind,
                          .host = self_.host,
                          .port = self_.cluster_port,
                          .feature_level = self_.feature_level}),
       effects);
}

void MembershipOperations::on_joined(const RpcResult& result, MembershipEffects& effects) {
  if (!result.ok) return fail(unreachable_error(change_->cluster, result), effects);
  const auto response = read_response<JoinResponse>(result);
  if (!response) return fail(error_with("the node sent an invalid response"), effects);
  if (!response->error.empty()) return fail(error_with(response->error), effects);
  store(member_identity(self_.name, change_->kind, *response), effects);
}

void MembershipOperations::store(NodeIdentity identity, MembershipEffects& effects) {
  identity.serves = change_->was_serving;
  identity.cluster_port = self_.cluster_port;
  change_->step = Step::storing;
  effects.store = {std::move(identity), true};
}

// From now on the process only restarts, so that no other change can begin.
void MembershipOperations::on(const IdentityStored& input, const MembershipView&, MembershipEffects& effects) {
  if (!input.error.empty()) return fail(error_with(input.error), effects);
  effects.restart = true;
  reply_to_waiting(
      error_with(fmt::format("node {} joined or left a cluster before this command completed", self_.name)), effects);
  effects.replies.push_back({change_->request, Done{}});
}

void MembershipOperations::fail(MembershipFailure error, MembershipEffects& effects) {
  if (change_->was_serving) effects.set_serving = true;
  finish(std::move(error), effects);
}

void MembershipOperations::finish(MembershipReply reply, MembershipEffects& effects) {
  effects.replies.push_back({change_->request, std::move(reply)});
  change_.reset();
}

void MembershipOperations::call(Step step, std::string to, std::string request, MembershipEffects& effects) {
  change_->step = step;
  change_->call = ++last_call_;
  effects.calls.push_back({last_call_, std::move(to), std::move(request), kCallTimeout_ms});
}

// ---- removal by others ----

// An operator who has stopped the broker, or wants to move the node, may be about to reset it: keep running.
void MembershipOperations::on(const RemovedFromCluster& input, const MembershipView& view, MembershipEffects& effects) {
  if (view.is_up_to_date()) set_may_have_left(false, effects);
  if (view.controller().is_decommissioning() && !change_) {
    // The process stays, so that the operator can see the end, and let the node join another cluster.
    effects.is_decommissioned = !std::exchange(is_decommissioned_, true);
    if (view.controller().serves()) effects.set_serving = false;
    return;
  }
  if (change_) return;
  if (waiting_.is_for_start && !waiting_.requests.empty()) {
    effects.set_serving = false;
    return reply_to_waiting(error_with(fmt::format("node {} was removed from its cluster, according to node {}; run "
                                                   "'reset' or 'join_cluster' first",
                                                   self_.name, input.according_to)),
                            effects);
  }
  if (may_have_left_)
    effects.has_left = !std::exchange(has_reported_leaving_, true);
  else if (view.controller().serves())
    effects.removed_by = input.according_to;
}

}  // namespace warren::cluster
