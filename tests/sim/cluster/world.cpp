// Simulated time, the steps of nodes, and their effects.
#include "tests/sim/cluster/world.hpp"
#include "tests/sim/world/bounds.hpp"

#include <algorithm>

namespace warren::sim::multi_node {
namespace {

constexpr WallSeconds kWallStart = 1'700'000'000;
// Ticks of one node in a row while no time passes.
// A shard with few step units runs one command per tick, and one queue can send it 1,024 dead letters at once.
constexpr std::uint64_t kTicksAtOnceMax = 4000;
// The longest delay before a busy node continues its work, in microseconds.
constexpr std::uint64_t kBusyFor = 300;

}  // namespace

void World::run_random_faults() {
  form_cluster();
  run_until(sim_.now + 3 * kSecond + random(6 * kSecond) + 3 * timeouts_.detection_delay());
  run_until(quiet_until_);  // a triggered fault runs its course
  while (sim_.now < faults_until_ && !sim_.failed()) run_until(faults_until_);
  const bool has_healthy_network =
      scenario_ == Scenario::restarts || scenario_ == Scenario::failovers || mix_ == Mix::partitions;
  if (!sim_.failed() && mirror_rng_.one_in(6) && !has_healthy_network) isolate_one_node();
  if (!sim_.failed()) heal_with_restarts();
  if (!sim_.failed()) check_end();
}

Outcome World::run() {
  if (overload_)
    overload_->run();
  else if (everyday_)
    everyday_->run();
  else if (remedies_)
    remedies_->run();
  else if (retries_)
    retries_->run();
  else if (pauses_)
    pauses_->run();
  else
    run_random_faults();
  Outcome outcome;
  outcome.violations = sim_.violations();
  outcome.story = sim_.story();
  outcome.counts = std::move(checks_.counts);
  return outcome;
}

// ---- time ----

void World::run_until(Micros end) {
  while (!sim_.failed() && run_next_event(end)) {}
  sim_.now = std::max(sim_.now, end);
}

// Runs the earliest event, of the world or of a disk. Returns false if there is none up to `end`.
bool World::run_next_event(Micros end) {
  Member* disk = nullptr;
  Micros next = schedule_.empty() ? end + 1 : schedule_.begin()->first;
  for (const auto& member : members_) {
    if (member->disk_events.empty()) continue;
    const Micros at = std::max(member->disk_events.next_at(), member->frozen_until);
    if (at < next) next = at, disk = member.get();
  }
  if (next > end) return false;
  sim_.now = std::max(sim_.now, next);
  note_disc_nodes();
  if (disk != nullptr) return run_disk_event(*disk), true;
  auto first = schedule_.extract(schedule_.begin());
  ScheduledEvent& next_event = first.mapped();
  Member& member = *members_[next_event.index];
  if (waits_for_process(next_event.event) && member.up() && member.frozen(sim_.now)) {
    schedule_.emplace(member.frozen_until, std::move(next_event));
    return true;
  }
  std::visit([&](auto& event) { on_event(member, event); }, next_event.event);
  return true;
}

void World::run_disk_event(Member& member) {
  const Event event = member.disk_events.take();
  if (!member.up()) return;
  const auto index = static_cast<ShardIndex>(event.subject);
  member.storage->on_event(event.kind, index, member.threads[index].inputs);
  feed_pending(member, index);
}

void World::note_disc_nodes() {
  for (const auto& member : members_)
    if (member->up() && member->disc() && !member->frozen(sim_.now)) disc_seen_at_ = sim_.now;
}

Now World::clock(const Member& member) const {
  // The registry takes the times of its lists from wall clocks, so there these differ, by up to 100 ms.
  const Micros wall = sim_.now + (registry_ ? member.clock_offset_ms : member.wall_offset);
  return {sim_.now / kMilli + member.clock_offset_ms, kWallStart + wall / kSecond,
          static_cast<std::int32_t>(wall / kMilli % (kSecond / kMilli))};
}

void World::arm(Member& member, ShardIndex index, Instant at_ms) {
  ShardThread& thread = member.threads[index];
  if (at_ms >= thread.armed_ms) return;
  thread.armed_ms = at_ms;
  const Micros at = (at_ms - member.clock_offset_ms) * kMilli;
  const Micros late = member.busy ? static_cast<Micros>(burst_rng_.below(kBusyFor)) : 0;
  schedule(std::max<Micros>(0, at - sim_.now) + late, member.index, Wake{index});
}

void World::on_event(Member& member, Wake& event) {
  if (event.shard >= member.threads.size()) return;
  ShardThread& thread = member.threads[event.shard];
  if (thread.armed_ms > clock(member).instant_ms) return;
  thread.armed_ms = kNever;
  thread.ticks_at_once = thread.ticked_at == sim_.now ? thread.ticks_at_once + 1 : 0;
  thread.ticked_at = sim_.now;
  if (thread.ticks_at_once > kTicksAtOnceMax)
    sim_.fail("wake-ups end", "{} schedules wake-ups without end", member.identity.name);
  feed(member, event.shard, shard::Tick{});
}

// ---- steps ----

void World::feed(Member& member, ShardIndex index, shard::ShardInput input) {
  step(member, index, std::move(input));
  feed_pending(member, index);
}

void World::feed_pending(Member& member, ShardIndex index) {
  while (member.up() && !member.threads[index].inputs.empty())
    step(member, index, member.threads[index].inputs.pop_front());
}

void World::step(Member& member, ShardIndex index, shard::ShardInput input) {
  if (!member.up() || sim_.failed()) return;
  effects_.clear();
  const broker::Catalog& catalog = member.threads[index].shard->catalog();
  const broker::CatalogVersion version = catalog.version();
  const bool is_routine =
      std::holds_alternative<shard::ControlReceived>(input) || std::holds_alternative<shard::Tick>(input);
  if (const auto* durable = std::get_if<shard::WalDurable>(&input); durable != nullptr && quorum_)
    quorum_->on_durable(member, index, durable->write);
  if (const auto* read = std::get_if<shard::ChunkReply>(&input)) losses_.on_chunk_read(member.identity.self, *read);
  member.threads[index].shard->step(std::move(input), clock(member), effects_);
  member.threads[index].shard->check_invariants();
  if (!is_routine) check_waiting_bytes(*member.threads[index].shard, sim_);
  const bool has_controller = index == shard::kControllerShard;
  // Even a majority for a moment, between two checks of the timeouts, gives a request its whole time again.
  if (has_controller && member.rejects_since >= 0 && !member.controller()->rejection_reason())
    member.rejects_since = -1;
  if (has_controller && trigger_each_ != 0) on_member_changed(member);
  // Most steps are heartbeats, which change no queue.
  const bool is_quiet =
      is_routine && catalog.version() == version && effects_.wal_writes.empty() && effects_.peer_batches.empty();
  if (mix_ == Mix::mirrors) losses_.on_step(member, index, effects_);
  losses_.observe(member, index, catalog.version() != version);
  if (quorum_) quorum_->observe(member, index, effects_);
  if (delays_) delays_->observe(member);
  if (retries_) retries_->observe(member);
  if (swarm_) swarm_->observe(member, index, effects_);
  apply_effects(member, index, effects_);
  has_controller ? checks_.observe(member) : checks_.observe_copy(member, index);
  if (mix_ != Mix::mirrors) return;
  if (!is_quiet) mirrors_.observe(member, index);
  inject_mirror_faults();
}

void World::apply_effects(Member& member, ShardIndex index, shard::ShardEffects& effects) {
  if (!effects.fatal_error.empty()) on_fatal_error(member, effects.fatal_error);
  member.storage->apply_effects(index, effects, member.threads[index].inputs);
  for (const LogLine& line : effects.log) on_log_line(member, line.text);
  if (effects.peers) {
    member.peers.clear();
    // As server::write_first_peers() does.
    if (member.identity.known_nodes.empty() && !effects.peers->empty()) {
      member.identity.known_nodes = *effects.peers;
      member.identity.bootstraps = false;
    }
    std::string names;
    for (const broker::NodeDefinition& peer : *effects.peers) {
      member.peers.emplace(peer.id, peer.name);
      names += fmt::format(" {} ({}{})", peer.name, peer.id.value, peer.running ? "" : ", down");
    }
    sim_.log("{} has the peers{}", member.identity.name, names);
  }
  for (const NodeId node : effects.peer_resets) reset_connection(member, node);
  for (auto& [to, bytes] : effects.control_messages) send_control(member, to, std::move(bytes));
  post_effects(member, index, effects);
  if (effects.serving) member.serving = *effects.serving;
  // A node counts as restored until it serves clients.
  member.identity.is_restored &= !member.serving;
  if (effects.serving && mix_ == Mix::membership)
    defer(member, 0, [this, &member, on = *effects.serving] { step_membership(member, cluster::ServingChanged{on}); });
  for (cluster::RpcReply& reply : effects.rpc_replies)
    respond_to_rpc(member, reply.rpc_id, true, std::move(reply.response));
  deliver_to_clients(member, index, effects);
  if (overload_) overload_->on_query_results(effects.query_results);
  if (registry_ && index == shard::kControllerShard) registry_->on_effects(member, effects);
  for (const cluster::AdminReply& reply : effects.admin_replies) on_reply(member, reply);
  arm(member, index, effects.wake_at_ms);
}

void World::deliver_to_clients(Member& member, ShardIndex index, shard::ShardEffects& effects) {
  ShardThread& thread = member.threads[index];
  for (shard::WriteSocket& write : effects.writes) {
    std::string bytes;
    append_output(bytes, write.output);
    thread.inputs.push_back(shard::ClientBytesSent{write.session, write.output.size(), std::move(write.output)});
    if (Connection* client = client_of(member, write.session))
      client->on_bytes(bytes, member, thread.shard->catalog(), disc_seen_at_);
  }
  for (const shard::SetReading& reading : effects.readings)
    if (Connection* client = client_of(member, reading.session)) client->is_read = reading.on;
  for (const SessionId session : effects.socket_checks)
    if (const Connection* client = client_of(member, session); client != nullptr && client->has_hung_up)
      thread.inputs.push_back(shard::ClientHungUp{session});
  for (const shard::CloseSocket& close : effects.closes) {
    if (Connection* client = client_of(member, close.session)) client->on_disconnect();
    thread.inputs.push_back(shard::ClientDisconnected{close.session});
  }
}

void World::on_reply(Member& member, const cluster::AdminReply& reply) {
  const auto found = pending_requests_.find({member.index, reply.request_id});
  if (found == pending_requests_.end())
    return reply_to_operator(
        reply.request_id,
        reply.error ? cluster::MembershipReply(cluster::MembershipFailure{.message = reply.error->text}) : Done{});
  const OperatorRequest request = found->second;
  pending_requests_.erase(found);
  if (request.trial) {
    --trials_open_;
    trials_refused_ += reply.error ? 1 : 0;
    if (reply.error) sim_.log("{} refuses: {}", member.identity.name, reply.error->text);
  }
  // A node whose reply comes after the faults is not started: the cluster may have converged already.
  if (request.joiner) return reply.error || faults_off_ ? void() : joined(member, *request.joiner);
  if (request.leaver) {
    if (reply.error) return;
    checks_.check_disc_node_alive(member, disc_seen_at_);
    return left(request.leaver);
  }
  if (!reply.error) {
    checks_.on_committed(request.entity, request.removal, member, disc_seen_at_);
    return crash_after_commit(member);
  }
  Entity& entity = checks_.entities()[request.entity];
  ++checks_.counts["definitions refused"];
  sim_.log("{} refuses {}: {}", member.identity.name, entity.name, reply.error->text);
  (request.removal ? entity.deleted : entity.created) = RequestState::unknown;
}

// The id of a node that joined under an abandoned generation may have been assigned again: the leader's catalog
// decides.
Member* World::running(NodeId id) {
  Member* found = nullptr;
  for (const auto& member : members_)
    if (member->up() && member->identity.self == id && (!found || (leader() != nullptr && is_in_catalog(*member))))
      found = member.get();
  return found;
}

Member* World::any_up() {
  for (std::size_t tries = 0; tries < 2 * members_.size(); ++tries)
    if (Member& member = any(); member.up() && !member.leaving) return &member;
  return nullptr;
}

}  // namespace warren::sim::multi_node
