#include "tests/sim/cluster/overload/overload_work.hpp"

#include <algorithm>
#include <utility>

#include "manage/replication/verify_result.hpp"
#include "tests/sim/cluster/world.hpp"
#include "tests/sim/world/shrink.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr const char* kAnswered = "without faults every request gets a reply";
constexpr Micros kSetUpWithin = 30 * kSecond;

}  // namespace

OverloadWork::OverloadWork(World& world, std::uint64_t seed)
    : world_(world), rng_(seed), kind_(static_cast<Kind>(rng_.below(kKinds))) {
  world.timeouts_.publish_ms = broker::timeouts::kDefaultWaitLimit_ms;
  world.checks_.set_timeouts(world.timeouts_);
  world.trigger_each_ = 0;
  world.network_.set_delays(1 + world.random(3 * kMilli), 0);
  for (const auto& member : world.members_) member->identity.kind = broker::NodeKind::disc;
  if (rng_.one_in(is_pair() ? 2 : 3)) node(failing_node()).identity.kind = broker::NodeKind::ram;

  StoragePlan& plan = world.storage_plan_;
  plan.disk.latency_max = 1 + world.random(3 * kMilli);
  if (kind_ == Kind::paused_node || rng_.one_in(2)) shrink(plan.ceilings, rng_);
  // The scenarios rely on these two: a stuck target's letters fit, and a flood exceeds the credit.
  plan.ceilings.dead_aside_bytes = shard::Thresholds().dead_aside_bytes;
  // A job fails if its batch of up to 1 MiB floods the destination's node, which no real watermark allows.
  if (kind_ == Kind::message_job)
    plan.ceilings.window_bytes = std::max<std::int64_t>(plan.ceilings.window_bytes, 128 << 10);
  if (kind_ == Kind::long_replay || (kind_ == Kind::stuck_target && rng_.one_in(2)))
    plan.ceilings.route_units = 10 << rng_.below(4);
  if (kind_ == Kind::paused_node) {
    plan.ceilings.window_bytes = 2048 << rng_.below(3);
    plan.ceilings.own_credit_bytes = std::min<std::int64_t>(plan.ceilings.own_credit_bytes, 2048);
  }
  if (kind_ != Kind::full_disk && rng_.one_in(2)) return;
  plan.ceilings.ready_bytes = 1000 + rng_.below(8000);
  plan.ceilings.unacked_bytes = 1000 + rng_.below(8000);
  plan.node.chunk_bytes = 500 + rng_.below(4000);
  plan.node.direct_body_bytes = broker::Message::kLargeBytes;
}

void OverloadWork::run() {
  world_.form_by_operator();
  world_.schedule(0, 0, CheckTimeouts{});
  const auto has_joined = [](const auto& member) { return member->up(); };
  if (!expect(
          kAnswered, kSetUpWithin, [&] { return std::ranges::all_of(world_.members_, has_joined); },
          "a node has not joined"))
    return;
  if (std::string why; !world_.converge(&why)) return world_.sim_.fail("the cluster converges", "{}", why);
  query_repeatedly();
  switch (kind_) {
    case Kind::stuck_target: return run_stuck_target();
    case Kind::full_disk: return run_full_disk();
    case Kind::paused_node: return run_paused_node();
    case Kind::memory_alarm: return run_memory_alarm();
    case Kind::message_job: return run_message_job();
    case Kind::backup: return run_backup();
    case Kind::long_replay: return run_long_replay();
  }
}

// The first node is never frozen, so only overload could delay its answers.
void OverloadWork::query_repeatedly() {
  const Micros now = world_.sim_.now;
  world_.schedule(1 + world_.random(400 * kMilli), 0, Deferred{0, [this] { query_repeatedly(); }});
  if (!node(0).up()) return queries_.forget_open();
  if (queries_.oldest_open() < now - kSetUpWithin)
    return world_.sim_.fail("an overloaded node answers operators", "a query has no result");
  Member& asked = node(rng_.one_in(2) ? 0 : any_node());
  if (!asked.up() || asked.frozen(now)) return;
  const std::uint64_t id = ++world_.requests_;
  if (asked.index == 0) queries_.expect_results(id, asked.shards, now);
  world_.feed_all_shards(asked, shard::RunQuery{id, random_query(asked.shard->catalog(), rng_)});
}

void OverloadWork::on_query_results(std::span<const shard::QueryResult> results) {
  for (const shard::QueryResult& result : results) {
    queries_.on_result(result.query_id);
    const auto verified =
        result.query_id == verification_id_ ? manage::decode_verify_result(result.rows) : std::nullopt;
    if (!verified) continue;
    verification_id_ = 0;
    const auto is_same = [](const manage::VerifiedMirror& mirror) { return mirror.state == manage::VerifyState::same; };
    if (!std::ranges::all_of(verified->mirrors, is_same))
      world_.sim_.fail("verify_queue finds equal replicas equal", "a replica differs");
  }
}

Member& OverloadWork::node(MemberIndex index) const { return *world_.members_[index]; }

MemberIndex OverloadWork::any_node() { return rng_.below(world_.members_.size()); }

MemberIndex OverloadWork::failing_node() const { return world_.members_.size() - 1; }

MemberIndex OverloadWork::healthy_node() { return rng_.below(failing_node()); }

void OverloadWork::propose(broker::Command command) {
  world_.feed(node(0), shard::AdminProposal{++world_.requests_, "operator", std::move(command)});
  world_.run_until(world_.sim_.now + 200 * kMilli);
}

void OverloadWork::declare(std::string_view name, MemberIndex owner, amqp::Table arguments, broker::QueueType type) {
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

void OverloadWork::bind(std::string_view exchange, std::string_view destination, std::string_view key,
                        broker::DestinationKind kind) {
  const VhostId vhost = node(0).shard->catalog().find_vhost("/")->id;
  propose(broker::Bind{vhost, std::string(exchange), kind, std::string(destination), std::string(key), {}});
}

QueueId OverloadWork::id_of(std::string_view name) const {
  const broker::Catalog& catalog = node(0).shard->catalog();
  const broker::QueueDefinition* queue = catalog.find_queue(catalog.find_vhost("/")->id, name);
  return queue == nullptr ? QueueId() : queue->ref.id;
}

// Short writes leave messages incomplete between steps.
ScriptedClient& OverloadWork::connect(std::string name, MemberIndex at) {
  ScriptedClient& client = clients_.emplace_back(world_.sim_, std::move(name), rng_.one_in(2) ? 3000 : 64 << 10);
  world_.connections_.push_back(&client);
  world_.open_session(node(at), world_.connections_.size() - 1);
  send_output(client);
  expect(
      kAnswered, kSetUpWithin, [&] { return client.is_open(); }, "a client cannot connect");
  return client;
}

void OverloadWork::send_output(ScriptedClient& client) {
  if (!client.connected()) return;
  world_.schedule(1 + world_.random(5 * kMilli), 0, Deferred{0, [this, &client] { send_output(client); }});
  if (!client.is_read || node(client.at()).frozen(world_.sim_.now)) return;
  world_.send_client_output(client);
  if (client.has_hung_up && client.connected() && client.is_read && !client.has_output()) world_.disconnect(client);
}

bool OverloadWork::expect(const char* check, Micros time, const std::function<bool()>& condition,
                          std::string_view otherwise) {
  if (!world_.wait_for(time, condition) && !world_.sim_.failed()) world_.sim_.fail(check, "{}", otherwise);
  return !world_.sim_.failed();
}

bool OverloadWork::expect_confirms(const char* check, Micros time, const ScriptedClient& publisher) {
  return expect(
      check, time, [&] { return publisher.is_confirmed(); }, "a publisher lacks confirms");
}

bool OverloadWork::expect_messages(const char* check, Micros time, const ScriptedClient& consumer, std::size_t count) {
  if (!world_.wait_for(time, [&] { return consumer.received() >= count; }) && !world_.sim_.failed())
    world_.sim_.fail(check, "{} of {} messages have arrived", consumer.received(), count);
  if (consumer.has_unflagged_repeat())
    world_.sim_.fail("a repeated message is flagged", "one has arrived twice without a flag");
  return !world_.sim_.failed();
}

}  // namespace warren::sim::multi_node
