// Starts processes of nodes that have an identity or look for a cluster, and carries out the effects of
// cluster/membership. The counterpart of server/membership and server/admin/node_admin.
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kRestartAfterError = kSecond;
constexpr Micros kFileWriteMax = 20 * kMilli;
constexpr Micros kCopyDelayMax = 4 * kSecond;

bool asks_to_join(const std::string& request) {
  cluster::FormationMessage formation;
  if (cluster::decode(request, formation)) return std::holds_alternative<cluster::RejoinRequest>(formation);
  cluster::RpcMessage message;
  return cluster::decode(request, message) && std::holds_alternative<cluster::JoinRequest>(message);
}

}  // namespace

void World::on_event(Member& member, Deferred& event) {
  if (event.process != 0 && processes_of_[member.index].number != event.process) return;
  if (member.frozen(sim_.now)) return schedule(member.frozen_until - sim_.now, member.index, std::move(event));
  event.run();
}

// Runs it unless the process has ended by then.
void World::defer(Member& member, Micros delay, std::function<void()> run) {
  schedule(delay, member.index, Deferred{processes_of_[member.index].number, std::move(run)});
}

void World::start_process(Member& member) {
  NodeProcess& process = processes_of_[member.index];
  if (process.number != 0 || process.was_removed) return;
  process.number = ++last_process_;
  if (process.identity && process.identity->is_join_abandoned()) {
    process.identity.reset();
    new_disk(member);
  }
  if (!process.identity) return start_search(member);
  if (std::exchange(process.identity->erase_data, false)) new_disk(member);
  member.member = true;
  const std::uint64_t boot_id = member.identity.boot_id;
  member.identity = process.identity->identity;
  member.identity.boot_id = boot_id;
  member.identity.host = cluster::host_of_node(member.identity.name);
  member.identity.cluster_port = 1;
  process.identity->identity.serves = true;
  start(member);
  process.operations.emplace(member.identity, rng_.next() | 1);
  process.check.emplace(member.identity, seeds_);
  process.service.emplace(member.identity);
  check_membership(member);
}

void World::new_disk(Member& member) {
  if (member.member) checks_.on_data_erased(member.identity.self);
  member.disk_events = {};
  member.storage = std::make_unique<Storage>(sim_, member.disk_events, rng_.next(), storage_plan_, 1);
  member.last_acked = {};
  if (faults_off_) member.storage->disk().set(quick_disk());
}

void World::end_process(Member& member) {
  processes_of_[member.index].end();
  for (auto command = pending_commands_.begin(); command != pending_commands_.end();) {
    if (command->second.node != member.index) {
      ++command;
      continue;
    }
    const PendingCommand lost = std::move(command->second);
    command = pending_commands_.erase(command);
    schedule(0, member.index, Deferred{0, [lost] { lost.on_reply(std::nullopt); }});
  }
}

// ---- a new node ----

void World::start_search(Member& member) {
  NodeProcess& process = processes_of_[member.index];
  if (member.storage == nullptr) new_disk(member);
  cluster::ClusterSearchSettings settings;
  settings.name = member.identity.name;
  settings.kind = member.identity.kind;
  settings.cluster_port = 1;
  settings.seeds = seeds_;
  settings.incarnation = process.number;
  settings.started_at = static_cast<std::uint64_t>(sim_.now);
  settings.generation = rng_.next() | 1;
  sim_.log("{} looks for its cluster", member.identity.name);
  process.search.emplace(settings, clock(member).instant_ms);
  step_search(member);
}

void World::step_search(Member& member) {
  NodeProcess& process = processes_of_[member.index];
  if (!process.search) return;
  cluster::ClusterSearchEffects effects;
  process.search->step(clock(member).instant_ms, effects);
  apply_effects(member, std::move(effects));
  if (!process.search) return;
  defer(member, cluster::ClusterSearch::kInterval_ms * kMilli, [this, &member] { step_search(member); });
}

void World::apply_effects(Member& member, cluster::ClusterSearchEffects effects) {
  NodeProcess& process = processes_of_[member.index];
  for (const LogLine& line : effects.log) sim_.log("{} logs: {}", member.identity.name, line.text);
  for (cluster::RpcCall& call : effects.calls)
    send_rpc(member, std::move(call), [this, &member](const cluster::RpcResult& result) {
      NodeProcess& searching = processes_of_[member.index];
      if (!searching.search) return;
      cluster::ClusterSearchEffects more;
      searching.search->on_result(result, clock(member).instant_ms, more);
      apply_effects(member, std::move(more));
    });
  if (!effects.error.empty()) {
    sim_.log("{} ends: {}", member.identity.name, effects.error);
    end_process(member);
    return schedule(kRestartAfterError, member.index, Restart{});
  }
  if (!effects.identity) return;
  process.search.reset();
  defer(member, random(kFileWriteMax), [this, &member, identity = *effects.identity] {
    NodeProcess& found = processes_of_[member.index];
    sim_.log("{} {}", member.identity.name, identity.bootstraps ? "founds a cluster" : "has joined a cluster");
    if (identity.bootstraps && !found.was_wiped && ++founders_ > 1)
      sim_.fail("seed nodes form one cluster", "{} founds another one", member.identity.name);
    found.identity = {identity, false};
    found.number = 0;
    start_process(member);
  });
}

// ---- a member ----

void World::step_membership(Member& member, const cluster::MembershipInput& input) {
  NodeProcess& process = processes_of_[member.index];
  if (!process.operations || !member.up()) return;
  cluster::MembershipEffects effects;
  process.operations->step(input, {member.identity, member.shard->catalog(), *member.controller()}, effects);
  apply_effects(member, std::move(effects));
}

void World::apply_effects(Member& member, cluster::MembershipEffects effects) {
  if (effects.store)
    defer(member, random(kFileWriteMax), [this, &member, identity = *std::move(effects.store)] {
      processes_of_[member.index].identity = identity;
      step_membership(member, cluster::IdentityStored{});
    });
  if (effects.restart && !member.leaving) stop(member);
  if (!effects.removed_by.empty() && !member.leaving) {
    sim_.log("{} ends: it was removed, says {}", member.identity.name, effects.removed_by);
    ++checks_.counts["removed nodes ended"];
    processes_of_[member.index].was_removed = true;
    stop(member);
  }
  if (effects.set_serving)
    defer(member, 0, [this, &member, on = *effects.set_serving] {
      feed(member, shard::SetServing{on});
      if (member.up()) step_membership(member, cluster::ServingChanged{member.shard->serving()});
    });
  if (effects.find_empty_queues_of)
    defer(member, 0, [this, &member, is_self = effects.find_empty_queues_of == member.identity.self] {
      cluster::EmptyQueuesFound found;
      const shard::QueueHost& queues = member.shard->queues();
      queues.for_each([&](QueueId id) {
        if (is_self && queues.is_known_empty(id)) found.queues.insert(id);
      });
      step_membership(member, found);
    });
  if (effects.force_recovery) defer(member, 0, [this, &member] { feed(member, shard::ForceRecovery{}); });
  for (cluster::OperatorProposal& proposal : effects.proposals)
    defer(member, 0, [this, &member, proposal = std::move(proposal)] {
      feed(member, shard::AdminProposal{proposal.request, "operator", proposal.command});
    });
  for (cluster::RpcCall& call : effects.calls)
    send_rpc(member, std::move(call),
             [this, &member](const cluster::RpcResult& result) { step_membership(member, result); });
  for (const cluster::OperatorReply& reply : effects.replies) reply_to_operator(reply.request, reply.reply);
}

void World::check_membership(Member& member) {
  NodeProcess& process = processes_of_[member.index];
  if (!process.check || !member.up()) return;
  cluster::MembershipCheckEffects effects;
  process.check->step({member.identity, member.shard->catalog(), *member.controller()}, clock(member).instant_ms,
                      effects);
  apply_effects(member, std::move(effects));
  if (!process.check) return;
  defer(member, cluster::MembershipCheck::kInterval_ms * kMilli, [this, &member] { check_membership(member); });
}

void World::apply_effects(Member& member, cluster::MembershipCheckEffects effects) {
  for (const LogLine& line : effects.log) sim_.log("{} logs: {}", member.identity.name, line.text);
  for (cluster::RpcCall& call : effects.calls)
    send_rpc(member, std::move(call), [this, &member](const cluster::RpcResult& result) {
      NodeProcess& process = processes_of_[member.index];
      if (!process.check || !member.up()) return;
      cluster::MembershipCheckEffects more;
      process.check->on_result(result, {member.identity, member.shard->catalog(), *member.controller()}, more);
      apply_effects(member, std::move(more));
    });
  for (const std::string& node : effects.removed_by) step_membership(member, cluster::RemovedFromCluster{node});
  if (effects.has_found_cluster) step_membership(member, cluster::ClusterFound{});
}

// ---- RPCs ----

void World::send_rpc(Member& from, cluster::RpcCall call, std::function<void(const cluster::RpcResult&)> on_result) {
  const std::uint64_t id = ++last_rpc_;
  pending_rpcs_[id] = {from.index, processes_of_[from.index].number, call.call, std::move(on_result)};
  defer(from, call.timeout_ms * kMilli, [this, id] { finish_rpc(id, false, "no answer"); });
  const std::string host = cluster::parse_seed(call.to).host;
  for (const auto& to : members_) {
    if (cluster::host_of_node(to->identity.name) != host || !network_.linked(from.index, to->index) ||
        network_.drops_message())
      continue;
    const Deferred arrival{0, [this, id, to = to.get(), request = call.request] { receive_rpc(*to, id, request); }};
    schedule(network_.random_delay(), to->index, arrival);
    // A late copy must not replace the member that has joined meanwhile.
    if (!faults_off_ && asks_to_join(call.request) && rng_.one_in(4))
      schedule(random(kCopyDelayMax), to->index, arrival);
  }
}

void World::receive_rpc(Member& member, std::uint64_t id, const std::string& request) {
  NodeProcess& process = processes_of_[member.index];
  if (process.search) return respond_to_rpc(member, id, true, process.search->on_request(request));
  if (!member.up()) return respond_to_rpc(member, id, false, "connection refused");
  cluster::FormationServiceEffects effects;
  const cluster::MembershipView view(member.identity, member.shard->catalog(), *member.controller());
  if (!process.service->on_request(id, request, view, effects)) return feed(member, shard::RpcReceived{id, request});
  apply_effects(member, std::move(effects));
}

void World::apply_effects(Member& member, cluster::FormationServiceEffects effects) {
  for (const LogLine& line : effects.log) sim_.log("{} logs: {}", member.identity.name, line.text);
  for (auto& reply : effects.replies) respond_to_rpc(member, reply.rpc_id, true, std::move(reply.response));
  for (auto& proposal : effects.proposals) {
    pending_commands_[++requests_] = {member.index, sim_.now, false,
                                      [this, &member, rpc_id = proposal.rpc_id](const CommandReply& reply) {
                                        NodeProcess& process = processes_of_[member.index];
                                        if (!reply || !process.service) return;
                                        cluster::FormationServiceEffects more;
                                        process.service->on_proposal_result(rpc_id, error_of(reply), more);
                                        apply_effects(member, std::move(more));
                                      }};
    feed(member, shard::AdminProposal{requests_, "operator", std::move(proposal.command)});
  }
}

void World::respond_to_rpc(Member& by, std::uint64_t id, bool ok, std::string text) {
  const auto found = pending_rpcs_.find(id);
  if (found == pending_rpcs_.end()) return;
  const PendingRpc& rpc = found->second;
  if (!network_.linked(by.index, rpc.from) || network_.drops_message()) return;
  schedule(network_.random_delay(), rpc.from,
           Deferred{rpc.process, [this, id, ok, text = std::move(text)] { finish_rpc(id, ok, text); }});
}

void World::finish_rpc(std::uint64_t id, bool ok, const std::string& text) {
  const auto found = pending_rpcs_.find(id);
  if (found == pending_rpcs_.end()) return;
  const PendingRpc rpc = std::move(found->second);
  pending_rpcs_.erase(found);
  if (processes_of_[rpc.from].number == rpc.process) rpc.on_result({rpc.call, ok, text});
}

}  // namespace warren::sim::multi_node
