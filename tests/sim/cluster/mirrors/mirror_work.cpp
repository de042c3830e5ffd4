// The mix of mirrored queues: policies, owner transfers, and the checks at the end.
#include <algorithm>
#include <array>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kQuiet = 500 * kMilli;
constexpr Micros kEqualMax = 60 * kSecond;  // a slow disk may have to read thousands of chunks
constexpr Micros kAnswerMax = 10 * kSecond;
constexpr Micros kWaitEach = 200 * kMilli;
constexpr int kMovesAtEnd = 12;
constexpr Micros kMoveEach = 60 * kMilli;
constexpr int kBursts = 10;
constexpr int kBurstMessages = 6;
// Client queues with the first prefix are mirrored from their first message on. The policy for the second one changes.
constexpr std::string_view kAlways = "^m";
constexpr std::string_view kSometimes = "^g";

}  // namespace

void World::set_mirror_policy(Member& at, std::string_view pattern) {
  static constexpr std::array<std::string_view, 3> kModes{"all", "exactly", "nodes"};
  const std::uint64_t mode = scenario_ == Scenario::failovers ? 0 : rng_.below(kModes.size());
  broker::PolicyDefinition policy;
  policy.name = policy.pattern = std::string(pattern);
  policy.definition.set("ha-mode", kModes[mode]);
  if (mode == 1) policy.definition.set("ha-params", static_cast<std::int64_t>(2 + rng_.below(2)));
  if (mode == 2) {
    amqp::Array names;
    for (const auto& member : members_)
      if (rng_.one_in(2) || names.empty()) names.push_back(std::string_view(member->identity.name));
    policy.definition.set("ha-params", std::move(names));
  }
  policy.definition.set("ha-sync-mode",
                        std::string_view(scenario_ != Scenario::failovers && rng_.one_in(6) ? "manual" : "automatic"));
  sim_.log("{} is asked to mirror {}: {}", at.identity.name, pattern, kModes[mode]);
  ++checks_.counts["mirror policies set"];
  feed(at, shard::AdminProposal{++requests_, "operator", broker::SetPolicy{"/", std::move(policy)}});
}

void World::mirror_work(Member& at) {
  if (scenario_ == Scenario::failovers) return;
  if (mirror_rng_.one_in(16)) return set_draining(at, mirror_rng_.one_in(2));
  if (mirror_rng_.one_in(24)) return fill_disk(any());
  switch (rng_.below(6)) {
    case 0: return set_mirror_policy(at, kAlways);
    case 1:
    case 2: return set_mirror_policy(at, kSometimes);
    case 3: {
      sim_.log("{} is asked to clear a mirror policy", at.identity.name);
      const broker::ClearPolicy clear{"/", broker::PolicyKind::user, std::string(kSometimes)};
      return feed(at, shard::AdminProposal{++requests_, "operator", clear});
    }
    default: return transfer_queue(at);
  }
}

void World::transfer_queue(Member& at) {
  const broker::Catalog& catalog = at.shard->catalog();
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  const std::vector<Entity>& entities = checks_.entities();
  if (entities.empty() || vhost == nullptr) return;
  const std::size_t number = rng_.below(entities.size());
  const Entity& entity = entities[number];
  const broker::QueueDefinition* queue = entity.of_client ? catalog.find_queue(vhost->id, entity.name) : nullptr;
  if (queue == nullptr || queue->in_sync.empty()) return;
  const NodeId to = queue->in_sync[rng_.below(queue->in_sync.size())];
  sim_.log("{} is asked to move {} to node {}", at.identity.name, entity.name, to.value);
  ++checks_.counts["owner transfers requested"];
  publish_while_moving(number);
  if (Member* owner = running(queue->owner); owner != nullptr && mirror_rng_.one_in(2))
    return transfer_by_owner(*owner, queue->ref.id, to);
  feed(at, shard::AdminProposal{++requests_, "operator", broker::TransferOwner{queue->ref.id, queue->ref.epoch, to}});
}

// A client publishes several bursts to a queue while the queue moves.
void World::publish_while_moving(std::size_t entity) {
  const std::size_t client = burst_rng_.below(clients_.size());
  Micros delay = 0;
  for (int burst = 0; burst < kBursts; ++burst) {
    schedule(delay, 0, Burst{client, entity});
    delay += static_cast<Micros>(burst_rng_.below(kMilli));
  }
}

void World::on_event(Member&, Burst& event) {
  ClusterClient& client = *clients_[event.client];
  Member& server = *members_[client.at()];
  if (!client.connected() || server.frozen(sim_.now)) return;
  client.publish_burst(server, event.entity, kBurstMessages);
  send_client_output(client);
}

// As `warrenctl` does it: the owner first completes what is in progress.
void World::transfer_by_owner(Member& owner, QueueId queue, NodeId to) {
  manage::ShardQuery question;
  question.kind = manage::QueryKind::transfers;
  question.transfers.push_back({queue, to});
  feed_all_shards(owner, shard::RunQuery{++requests_, std::move(question)});
}

// Drains a random node, or revives all drained nodes.
void World::set_draining(Member& at, bool on) {
  const MemberIndex index = mirror_rng_.below(members_.size());
  std::vector<NodeId> nodes;
  at.shard->catalog().for_each_node([&](const broker::NodeDefinition& node) {
    if (on ? node.id == members_[index]->identity.self : node.draining) nodes.push_back(node.id);
  });
  for (const NodeId node : nodes) {
    sim_.log("{} is asked {} node {}", at.identity.name, on ? "to drain" : "to revive", node.value);
    if (at.up()) feed(at, shard::AdminProposal{++requests_, "operator", broker::SetDraining{node, on}});
  }
}

// ---- the end ----

// Without faults, queues change their owners while clients use them.
void World::transfer_repeatedly() {
  for (int moves = 0; moves < kMovesAtEnd && !sim_.failed(); ++moves) {
    if (Member* at = any_up()) transfer_queue(*at);
    run_until(sim_.now + kMoveEach);
  }
}

// Clients stop sending requests and get all replies, and mirrors become equal. Then one node is killed, and the new
// owners must have the messages of the old ones.
void World::check_mirrors_at_end() {
  mirror_all_queues();
  transfer_repeatedly();
  // A request from before the end of the faults may have changed the policies meanwhile.
  mirror_all_queues();
  for (const auto& client : clients_) client->stop_requests();
  const auto is_waiting = [&] {
    return std::ranges::any_of(clients_,
                               [](const auto& client) { return client->connected() && client->is_waiting(); });
  };
  Micros until = sim_.now + kAnswerMax;
  while (is_waiting() && sim_.now < until && !sim_.failed()) run_until(sim_.now + kWaitEach);
  if (is_waiting() && !sim_.failed())
    return sim_.fail("requests get a reply", "{}", [&] {
      std::string text;
      for (const auto& client : clients_) text += client->describe_state() + "; ";
      return text;
    }());
  wait_for_dead_letters();
  if (!wait_for_equal_mirrors()) return;
  checks_.counts["mirrored to the end"] += 1;
  mirrors_.note_contents(leader()->shard->catalog());
  for (const auto& client : clients_) mirrors_.expect_redelivery(client->unacked(), leader()->shard->catalog());
  crash(*members_[rng_.below(members_.size())], CrashKind::process, random(timeouts_.stretch(2 * kSecond)));
  std::string why;
  run_until(sim_.now + 2 * kQuiet);
  until = sim_.now + kEqualMax;
  while (!sim_.failed() && !has_converged(&why) && sim_.now < until) run_until(sim_.now + kWaitEach);
  if (!sim_.failed() && !has_converged(&why)) return sim_.fail("a killed node comes back", "{}", why);
  if (!wait_for_equal_mirrors()) return;
  // The mirror may have paused instead of taking over.
  const cluster::NetsplitHandling& handling = group_.partition;
  const bool may_pause = !handling.preferred.empty() || (handling.mode == cluster::NetsplitMode::pause_minority &&
                                                         leader()->shard->catalog().node_count() <= 2);
  if (!may_pause) mirrors_.check_contents(leader()->shard->catalog());
  mirrors_.note_generations(leader()->controller()->generation());
}

bool World::wait_for_equal_mirrors() {
  std::string why;
  run_until(sim_.now + kQuiet);
  const Micros until = sim_.now + kEqualMax;
  const auto equal = [&] { return leader() != nullptr && mirrors_.equal(leader()->shard->catalog(), &why); };
  while (!sim_.failed() && !equal() && sim_.now < until) run_until(sim_.now + kWaitEach);
  if (!sim_.failed() && !equal()) sim_.fail("mirrors become equal", "{}", why);
  return !sim_.failed();
}

// Mirrors all client queues on all nodes, with automatic sync.
void World::mirror_all_queues() {
  for (const std::string_view pattern : {kAlways, kSometimes}) {
    broker::PolicyDefinition policy;
    policy.name = policy.pattern = std::string(pattern);
    policy.definition.set("ha-mode", std::string_view("all"));
    policy.definition.set("ha-sync-mode", std::string_view("automatic"));
    Member* at = any_up();
    if (at != nullptr)
      feed(*at, shard::AdminProposal{++requests_, "operator", broker::SetPolicy{"/", std::move(policy)}});
  }
}

}  // namespace warren::sim::multi_node
