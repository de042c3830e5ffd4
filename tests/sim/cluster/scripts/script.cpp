#include "tests/sim/cluster/scripts/script.hpp"

#include <algorithm>
#include <utility>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {

Script::Script(World& world, std::uint64_t seed) : world_(world), rng_(seed) {
  world.timeouts_.publish_ms = broker::timeouts::kDefaultWaitLimit_ms;
  world.checks_.set_timeouts(world.timeouts_);
  world.trigger_each_ = 0;
  world.network_.set_delays(1 + world.random(3 * kMilli), 0);
  world.storage_plan_.disk.latency_max = 1 + world.random(3 * kMilli);
}

bool Script::form_cluster() {
  world_.form_by_operator();
  world_.schedule(0, 0, CheckTimeouts{});
  const auto have_joined = [&] { return std::ranges::all_of(world_.members_, &Member::up); };
  return expect(kAnswered, kSetUpWithin, have_joined, "a node has not joined") && converge();
}

bool Script::converge() {
  std::string why;
  if (!world_.converge(&why) && !world_.sim_.failed()) world_.sim_.fail("the cluster converges", "{}", why);
  return !world_.sim_.failed();
}

Member& Script::node(MemberIndex index) const { return *world_.members_[index]; }

MemberIndex Script::any_node() { return rng_.below(world_.members_.size()); }

void Script::propose(broker::Command command) {
  world_.feed(node(0), shard::AdminProposal{++world_.requests_, "operator", std::move(command)});
  world_.run_until(world_.sim_.now + 200 * kMilli);
}

void Script::declare(std::string_view name, MemberIndex owner, amqp::Table arguments, broker::QueueType type) {
  broker::QueueDefinition queue;
  queue.vhost = node(0).shard->catalog().find_vhost("/")->id;
  queue.name = name;
  queue.durable = true;
  queue.owner = node(owner).identity.self;
  queue.declared_on = static_cast<ShardIndex>(rng_.below(3));
  queue.arguments = std::move(arguments);
  queue.type = type;
  propose(broker::DeclareQueue{std::move(queue)});
  expect(
      kAnswered, kSetUpWithin, [&] { return static_cast<bool>(id_of(name)); }, "a queue is not declared");
}

void Script::bind(std::string_view exchange, std::string_view destination, std::string_view key,
                  broker::DestinationKind kind) {
  const VhostId vhost = node(0).shard->catalog().find_vhost("/")->id;
  propose(broker::Bind{vhost, std::string(exchange), kind, std::string(destination), std::string(key), {}});
}

void Script::mirror_queues(std::string_view pattern) {
  broker::PolicyDefinition policy;
  policy.name = policy.pattern = pattern;
  policy.definition.set("ha-mode", std::string_view("all"));
  policy.definition.set("ha-sync-mode", std::string_view("automatic"));
  propose(broker::SetPolicy{"/", std::move(policy)});
}

bool Script::wait_for_replicas(std::string_view queue) {
  const auto is_replicated = [&] {
    return std::ranges::all_of(world_.members_, [&, id = id_of(queue)](const auto& member) {
      const broker::QueueDefinition* definition = member->shard->catalog().queue(id);
      return definition != nullptr && definition->in_sync.size() + 1 == world_.members_.size();
    });
  };
  return expect(kAnswered, kSetUpWithin, is_replicated, "a queue lacks a replica");
}

void Script::isolate(const Member& member) {
  world_.sim_.log("{} is cut off", member.identity.name);
  for (const auto& other : world_.members_)
    if (other->index != member.index) world_.network_.cut_both(member.index, other->index);
}

QueueId Script::id_of(std::string_view name) const {
  const broker::Catalog& catalog = node(0).shard->catalog();
  const broker::QueueDefinition* queue = catalog.find_queue(catalog.find_vhost("/")->id, name);
  return queue == nullptr ? QueueId() : queue->ref.id;
}

// Short writes leave messages incomplete between steps.
ScriptedClient& Script::connect(std::string name, MemberIndex at) {
  ScriptedClient& client = clients_.emplace_back(world_.sim_, std::move(name), rng_.one_in(2) ? 3000 : 64 << 10);
  world_.connections_.push_back(&client);
  world_.open_session(node(at), world_.connections_.size() - 1);
  send_output(client);
  expect(
      kAnswered, kSetUpWithin, [&] { return client.is_open(); }, "a client cannot connect");
  return client;
}

void Script::send_output(ScriptedClient& client) {
  if (!client.connected()) return;
  world_.schedule(1 + world_.random(5 * kMilli), 0, Timer{[this, &client] { send_output(client); }});
  if (!client.is_read || node(client.at()).frozen(world_.sim_.now)) return;
  world_.send_client_output(client);
  if (client.has_hung_up && client.connected() && client.is_read && !client.has_output()) world_.disconnect(client);
}

bool Script::expect(const char* check, Micros time, const std::function<bool()>& condition,
                    std::string_view otherwise) {
  if (!world_.wait_for(time, condition) && !world_.sim_.failed()) world_.sim_.fail(check, "{}", otherwise);
  return !world_.sim_.failed();
}

bool Script::expect_confirms(const char* check, Micros time, const ScriptedClient& publisher) {
  return expect(
      check, time, [&] { return publisher.is_confirmed(); }, "a publisher lacks confirms");
}

bool Script::expect_messages(const char* check, Micros time, const ScriptedClient& consumer, std::size_t count) {
  if (!world_.wait_for(time, [&] { return consumer.received() >= count; }) && !world_.sim_.failed())
    world_.sim_.fail(check, "{} of {} messages have arrived", consumer.received(), count);
  if (consumer.has_unflagged_repeat())
    world_.sim_.fail("a repeated message is flagged", "one has arrived twice without a flag");
  return !world_.sim_.failed();
}

}  // namespace warren::sim::multi_node
