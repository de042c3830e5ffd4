// Actions of operators: create and delete definitions, add and remove nodes. Also the turns of clients.
#include <algorithm>
#include <utility>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {

void World::on_event(Member&, OperatorTurn&) {
  if (faults_off_) return;
  schedule(10 * kMilli + random(200 * kMilli), 0, OperatorTurn{});
  Member* at = any_up();
  if (at == nullptr || at->frozen(sim_.now)) return;
  if (elastic_ && elastic_->operate(*at)) return;
  if (mix_ == Mix::partitions) return change_partitions(*at);
  if (swarm_) return swarm_->operate(*at);
  if (registry_ && !rng_.one_in(4)) return rng_.one_in(3) ? registry_->change_vhost(*at) : void();
  if (links_) return rng_.one_in(3) ? links_->operate(*at) : void();
  if (streams_) streams_->disturb(*at);
  if (quorum_ && rng_.one_in(2)) return quorum_->operate(*at);
  if (mix_ == Mix::mirrors && !rng_.one_in(4)) return mirror_work(*at);
  if (mix_ == Mix::membership && rng_.one_in(3)) return change_membership();
  switch (rng_.below(8)) {
    case 0:
    case 1: return undefine(*at);
    case 2: return bind_random(*at);
    default: return define(*at);
  }
}

void World::propose(Member& at, broker::Command command, OperatorRequest request) {
  if (!at.up()) return;
  request.at = sim_.now;
  pending_requests_.emplace(std::pair{at.index, ++requests_}, request);
  feed(at, shard::AdminProposal{requests_, "operator", std::move(command)});
}

void World::define(Member& at) {
  const broker::Catalog& catalog = at.shard->catalog();
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  Entity entity;
  entity.type = vhost == nullptr ? EntityType::vhost : static_cast<EntityType>(rng_.below(4));
  entity.name = fmt::format("t{}", ++names_);
  entity.created = RequestState::sent;
  broker::Command command = broker::AddVhost{entity.name};
  if (entity.type == EntityType::user) command = broker::PutUser{{entity.name, "hash", {}}};
  if (entity.type == EntityType::exchange)
    command = broker::DeclareExchange{{{}, vhost->id, entity.name, "fanout", true, false, false, {}}};
  if (entity.type == EntityType::queue) {
    broker::QueueDefinition queue;
    queue.vhost = vhost->id;
    queue.name = entity.name;
    queue.durable = !rng_.one_in(3);
    // The owner is a node that this one knows. Like queues of clients, it is never on a node that has not run yet: when
    // such a node joins again, the cluster removes it with everything that it owns.
    std::vector<NodeId> nodes;
    catalog.for_each_node([&](const broker::NodeDefinition& node) {
      if (node.kind != broker::NodeKind::witness && node.incarnation != 0) nodes.push_back(node.id);
    });
    if (nodes.empty()) return;
    queue.owner = nodes[rng_.below(nodes.size())];
    queue.declared_on = static_cast<ShardIndex>(thread_rng_.below(at.shards));
    entity.owner = queue.owner;
    entity.transient = !queue.durable;
    command = broker::DeclareQueue{std::move(queue)};
  }
  checks_.entities().push_back(entity);
  propose(at, std::move(command), {.entity = checks_.entities().size() - 1});
}

void World::undefine(Member& at) {
  std::vector<Entity>& entities = checks_.entities();
  if (entities.empty()) return;
  const std::size_t number = rng_.below(entities.size());
  Entity& entity = entities[number];
  const broker::Catalog& catalog = at.shard->catalog();
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  if (entity.of_client || entity.exclusive || vhost == nullptr || entity.created != RequestState::committed ||
      entity.deleted != RequestState::none)
    return;
  if (!ClusterChecks::exists_in(catalog, entity)) return;
  broker::Command command = broker::DeleteVhost{entity.name};
  if (entity.type == EntityType::user) command = broker::DeleteUser{entity.name};
  if (entity.type == EntityType::exchange) command = broker::DeleteExchange{vhost->id, entity.name};
  if (entity.type == EntityType::queue)
    command = broker::DeleteQueue{catalog.find_queue(vhost->id, entity.name)->ref.id};
  sim_.log("{} is asked to delete {}", at.identity.name, entity.name);
  entity.deleted = RequestState::sent;
  const bool revokes_access = entity.type == EntityType::user || entity.type == EntityType::vhost;
  propose(at, std::move(command), {.entity = number, .removal = true, .revokes_access = revokes_access});
}

// Bindings have no names and are not tracked. The comparison of catalogs covers them.
void World::bind_random(Member& at) {
  const broker::VhostDefinition* vhost = at.shard->catalog().find_vhost("/");
  const std::vector<Entity>& entities = checks_.entities();
  if (vhost == nullptr || entities.size() < 2) return;
  const Entity& source = entities[rng_.below(entities.size())];
  const Entity& destination = entities[rng_.below(entities.size())];
  if (source.type != EntityType::exchange || destination.type != EntityType::queue) return;
  const broker::Bind bind{vhost->id, source.name, broker::DestinationKind::queue, destination.name, "k", {}};
  ++requests_;
  feed(at, shard::AdminProposal{requests_, "operator",
                                rng_.one_in(4) ? broker::Command(broker::Unbind{bind}) : broker::Command(bind)});
}

// ---- members of the cluster ----

void World::add_node(Member& at) {
  for (const auto& member : members_) {
    if (member->member || rng_.one_in(2)) continue;
    const bool under_way =
        std::ranges::any_of(pending_requests_, [&](const auto& entry) { return entry.second.joiner == member->index; });
    if (under_way) continue;
    sim_.log("{} is asked to add {}", at.identity.name, member->identity.name);
    return propose(at, broker::AddNode{member->identity.name, member->identity.kind, "h", 1, 0, kFeatureLevel},
                   {.joiner = member->index});
  }
}

void World::joined(const Member& at, MemberIndex joiner) {
  Member& member = *members_[joiner];
  const broker::NodeDefinition* node = at.shard->catalog().find_node(member.identity.name);
  if (member.member || node == nullptr || node->incarnation != 0) return;
  checks_.check_disc_node_alive(at, disc_seen_at_);
  ++checks_.counts["nodes joined"];
  member.member = true;
  member.identity.self = node->id;
  member.identity.generation = generation_;
  member.identity.known_nodes.clear();
  at.shard->catalog().for_each_node(
      [&](const broker::NodeDefinition& known) { member.identity.known_nodes.push_back(known); });
  member.disk_events = {};
  member.storage = std::make_unique<Storage>(sim_, member.disk_events, rng_.next(), storage_plan_, 1);
  schedule(random(500 * kMilli), joiner, Restart{});
}

// A node that was added and never started counts for the modes that pause. A real one repeats its request.
void World::repeat_joins() {
  using enum cluster::NetsplitMode;
  const bool may_pause = group_.partition.mode == pause_minority || group_.partition.mode == pause_if_all_down;
  if (mix_ == Mix::membership || !may_pause || leader() == nullptr) return;
  for (const auto& member : members_) joined(*leader(), member->index);
}

// A node that joined under an abandoned generation is no member of the winning one (decision 17). An operator resets it
// when all members have followed the winner.
void World::reset_abandoned_nodes() {
  if (mix_ == Mix::membership || !faults_off_ || !network_.is_connected()) return;
  for (const auto& winner : members_) {
    if (!winner->leads()) continue;
    const auto follows = [&](const Member& member) {
      return member.up() && member.controller()->generation().id == winner->controller()->generation().id;
    };
    const auto is_missing = [&](const auto& member) { return knows(*winner, *member) && !follows(*member); };
    if (std::ranges::any_of(members_, is_missing)) continue;
    for (const auto& member : members_) {
      if (!member->up() || follows(*member)) continue;
      sim_.log("{} is reset: {} does not know it", member->identity.name, winner->identity.name);
      ++checks_.counts["nodes of abandoned generations reset"];
      crash(*member, CrashKind::process, 0);
      checks_.on_data_erased(member->identity.self);
      member->member = member->retiring = false;
      member->identity.self = {};
    }
  }
}

// force_boot on a stale node, or a restore, brings back the members that were removed meanwhile. Their disks are gone,
// so the operator forgets them.
void World::forget_erased_nodes() {
  if (!faults_off_ || leader() == nullptr) return;
  Member& at = *members_[leader()->index];
  const bool was_forced = elastic_ && at.controller()->generation().operator_recoveries != 0;
  if (!(was_forced || has_replaced_disk_) || !pending_requests_.empty()) return;
  for (const broker::NodeDefinition& peer : at.controller()->peers()) {
    const auto is_peer = [&](const auto& member) { return member->member && member->identity.self == peer.id; };
    if (peer.incarnation == 0 || peer.running || std::ranges::any_of(members_, is_peer)) continue;
    sim_.log("{} is asked to forget {}", at.identity.name, peer.name);
    checks_.on_leaving(peer.id);
    losses_.on_forget_requested(peer.id);
    return propose(at, broker::RemoveNode{peer.id}, {.leaver = peer.id});
  }
}

// A node first stops; later another one removes it. At least one disc node stays in the cluster.
void World::remove_node(Member& at) {
  for (const auto& member : members_) {
    if (!member->retiring || member->up() || !member->member) continue;
    if (elastic_) return elastic_->decommission(at, *member);
    sim_.log("{} is asked to remove {}", at.identity.name, member->identity.name);
    checks_.on_leaving(member->identity.self);
    losses_.on_forget_requested(member->identity.self);
    return propose(at, broker::RemoveNode{member->identity.self}, {.leaver = member->identity.self});
  }
  Member& member = any();
  const auto others = std::ranges::count_if(members_, [&](const auto& other) {
    return other->member && other->disc() && !other->retiring && other->index != member.index;
  });
  if (!member.up() || member.leaving || others == 0) return;
  member.retiring = true;
  stop(member);
}

void World::left(NodeId node) {
  ++checks_.counts["nodes removed"];
  for (const auto& member : members_) {
    if (member->identity.self != node || member->up()) continue;
    // An operator may start the removed node once more. By its own state it is still a voter.
    if (trigger_each_ != 0 && trigger_rng_.one_in(3)) return start(*member);
    sim_.log("{} is removed", member->identity.name);
    checks_.on_data_erased(node);
    member->member = member->retiring = false;
    member->identity.self = {};
  }
}

// ---- clients ----

void World::on_event(Member&, ClientTurn& event) {
  if (links_) return links_->turn();
  if (swarm_) return swarm_->take_turn(event.client);
  if (registry_) return registry_->take_turn(event.client);
  const Micros calm_pause = event.client < slow_clients_ ? 600 * kMilli : 10 * kMilli;
  schedule(5 * kMilli + random(faults_off_ ? calm_pause : 60 * kMilli), 0, event);
  Connection& client = *connections_[event.client];
  if (!client.connected()) {
    Member& server = any();
    if (!server.up() || server.frozen(sim_.now) || !server.serving || server.identity.kind == broker::NodeKind::witness)
      return;
    // A removed node that does not know of its removal still serves clients, but has no peers.
    if (faults_off_ && leader() != nullptr && !is_in_catalog(server)) return;
    open_session(server, event.client);
  }
  Member& server = *members_[client.at()];
  if (!client.connected() || server.frozen(sim_.now)) return;
  client.act(server);
  if (!faults_off_ && rng_.one_in(60)) return disconnect(client);
  send_client_output(client);
}

}  // namespace warren::sim::multi_node
