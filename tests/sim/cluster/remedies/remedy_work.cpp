#include "tests/sim/cluster/remedies/remedy_work.hpp"

#include <string>
#include <utility>

#include "tests/sim/cluster/world.hpp"
#include "tests/sim/world/shrink.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr const char* kDropsOnlyDuplicates = "a publish is a duplicate only while its original is in the queue";
constexpr std::size_t kSmallShareBytes = 200'000;

amqp::Table deduplicating() { return {{{"x-message-deduplication", true}}}; }

}  // namespace

const RemedyWork::Scenario RemedyWork::kScenarios[] = {
    &RemedyWork::run_hoarder,        &RemedyWork::run_closed_workers,   &RemedyWork::run_resent_publishes,
    &RemedyWork::run_recurring_jobs, &RemedyWork::run_expired_original, &RemedyWork::run_unroutable_publish,
    &RemedyWork::run_new_binding,    &RemedyWork::run_deleted_user,     &RemedyWork::run_firewall,
    &RemedyWork::run_abandoned_purge};

RemedyWork::RemedyWork(World& world, std::uint64_t seed)
    : Script(world, seed), scenario_(kScenarios[rng_.below(std::size(kScenarios))]) {
  for (const auto& member : world.members_) member->identity.kind = broker::NodeKind::disc;
  shard::Thresholds& ceilings = world.storage_plan_.ceilings;
  if (scenario_ == &RemedyWork::run_hoarder)
    ceilings = {.incomplete_bytes = kSmallShareBytes, .vhost_channel_bytes = kSmallShareBytes};
  if (scenario_ == &RemedyWork::run_unroutable_publish)
    ceilings.provisional_bytes = shard::Thresholds().provisional_bytes;
  if (scenario_ == &RemedyWork::run_new_binding && rng_.one_in(2)) shrink(ceilings, rng_);
}

// A consumer acks nothing, and then a memory alarm lasts. It must be slowed down, but keep its connection.
void RemedyWork::run_hoarder() {
  constexpr std::size_t kMessages = 5000;
  constexpr std::uint64_t kUsedBytes = 50 << 20;
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["hoarding consumers"];
  Member& owner = node(any_node());
  declare("hoarded", owner.index, {}, rng_.one_in(2) ? broker::QueueType::quorum : broker::QueueType::classic);
  ScriptedClient& publisher = connect("publisher", owner.index);
  ScriptedClient& hoarder = connect("hoarder", any_node());
  if (sim.failed()) return;
  hoarder.consume("hoarded", false);
  publisher.publish({"hoarded", kMessages, 1000});
  if (!expect_confirms(kAnswered, kRecoversWithin, publisher)) return;
  world_.run_until(sim.now + kPromptly);
  if (hoarder.received() == kMessages)
    return sim.fail("unacked messages are limited", "a consumer holds all {}", kMessages);

  const auto measure = [&](std::uint64_t watermark_bytes) {
    for (const auto& member : world_.members_)
      world_.feed_all_shards(*member,
                             shard::ResourceUsage{kUsedBytes, 1ull << 40, shard::ResourceLimits{watermark_bytes, 0}});
    world_.run_until(sim.now + kSecond);
  };
  for (std::uint64_t left = rng_.below(20); left > 0; --left) measure(kUsedBytes - 64);
  if (rng_.one_in(2)) measure(1 << 30);
  hoarder.start_acking();
  expect_messages("the limit on unacked messages ends with an ack", kRecoversWithin, hoarder, kMessages);
}

// Workers hold the messages of a queue that allows no second delivery, while their nodes are stopped or drained.
void RemedyWork::run_closed_workers() {
  constexpr const char* kCountsOnlyClients = "a delivery limit counts only what clients and crashes did";
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["workers closed by the broker"];
  declare("jobs", any_node(), {{{"x-delivery-limit", std::int64_t{0}}}}, broker::QueueType::quorum);
  ScriptedClient& publisher = connect("publisher", any_node());
  if (sim.failed()) return;
  publisher.publish({"jobs", 1 + rng_.below(20)});
  if (!expect_confirms(kAnswered, kRecoversWithin, publisher)) return;
  publisher.has_hung_up = true;
  for (std::uint64_t left = 1 + rng_.below(3); left > 0; --left) {
    Member& closing = node(any_node());
    ScriptedClient& worker = connect("worker", closing.index);
    if (sim.failed()) return;
    worker.consume("jobs", false);
    if (!expect_messages(kCountsOnlyClients, kRecoversWithin, worker, publisher.published())) return;
    worker.expect_close();
    const bool drains = rng_.one_in(2);
    drains ? propose(broker::SetDraining{closing.identity.self, true}) : world_.stop(closing);
    if (!expect(
            kAnswered, kSetUpWithin, [&] { return worker.has_hung_up; }, "a worker is not closed"))
      return;
    if (drains) propose(broker::SetDraining{closing.identity.self, false});
    world_.run_until(sim.now + 10 * kSecond);
    if (!converge()) return;
  }
  expect_confirmed_messages(kCountsOnlyClients, "jobs", publisher);
}

// The only member of a queue crashes after it has stored some publishes, whose confirms are lost. All messages together
// just fit into the queue.
void RemedyWork::run_resent_publishes() {
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["publishes with an unknown outcome"];
  const std::size_t confirmed = 1 + rng_.below(30);
  const std::size_t unknown = 1 + rng_.below(30);
  const bool is_stream = rng_.one_in(3);
  amqp::Table arguments;
  arguments.set(is_stream ? "x-initial-cluster-size" : "x-quorum-initial-group-size", std::int64_t{1});
  if (!is_stream) arguments.set("x-max-length", static_cast<std::int64_t>(confirmed + unknown + rng_.below(3)));
  Member& owner = node(any_node());
  declare("limited", owner.index, std::move(arguments),
          is_stream ? broker::QueueType::stream : broker::QueueType::quorum);
  ScriptedClient& publisher = connect("publisher", other_than(owner.index));
  if (sim.failed() || !converge()) return;
  publisher.publish({"limited", confirmed});
  if (!expect_confirms(kAnswered, kRecoversWithin, publisher)) return;
  world_.network_.delay_batches(owner.index, publisher.at(), kSecond);
  publisher.expect_nacks();
  publisher.publish({"limited", unknown});
  world_.run_until(sim.now + 50 * kMilli);
  world_.crash(owner, world_.random_kind_of_crash(), world_.random(3 * kSecond));
  world_.network_.remove_faults();
  expect_confirmed_messages("no resent copy pushes a message out", "limited", publisher);
}

// A worker acks its jobs and publishes the next ones with the same keys, at about the time of a failover.
void RemedyWork::run_recurring_jobs() {
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["recurring jobs"];
  const bool is_quorum = !rng_.one_in(3);
  if (!is_quorum) mirror_queues("jobs");
  declare("jobs", any_node(), deduplicating(), is_quorum ? broker::QueueType::quorum : broker::QueueType::classic);
  if (sim.failed() || !wait_for_replicas("jobs")) return;
  Member& owner = *world_.running(node(0).shard->catalog().queue(id_of("jobs"))->owner);
  ScriptedClient& worker = connect("worker", other_than(owner.index));
  if (sim.failed()) return;
  const std::size_t jobs = 1 + rng_.below(20);
  const auto publish_jobs = [&] {
    for (std::size_t job = 0; job < jobs; ++job) worker.publish({.routing_key = "jobs", .key = std::to_string(job)});
  };
  worker.consume("jobs", false);
  publish_jobs();
  if (!expect_confirms(kAnswered, kRecoversWithin, worker) || !expect_messages(kAnswered, kPromptly, worker, jobs))
    return;
  const bool fails_first = rng_.one_in(2);
  const auto fail_owner = [&] {
    rng_.one_in(3) ? world_.freeze(owner, 5 * kSecond) : world_.crash(owner, CrashKind::process, 5 * kSecond);
  };
  if (fails_first) fail_owner();
  if (fails_first) world_.run_until(sim.now + world_.random(rng_.one_in(2) ? 50 * kMilli : 2 * kSecond));
  worker.start_acking();
  publish_jobs();
  world_.run_until(sim.now + world_.random(15 * kMilli));
  if (!fails_first) fail_owner();
  if (expect_confirms(kAnswered, kRecoversWithin, worker))
    expect_messages(kDropsOnlyDuplicates, kRecoversWithin, worker, 2 * jobs);
}

// A message expires behind the head of its queue, and its key is used again, perhaps after a restart or a failover.
void RemedyWork::run_expired_original() {
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["expired originals"];
  Member& owner = node(any_node());
  declare("jobs", owner.index, deduplicating(),
          rng_.one_in(2) ? broker::QueueType::quorum : broker::QueueType::classic);
  ScriptedClient& publisher = connect("publisher", other_than(owner.index));
  if (sim.failed()) return;
  publisher.publish({"jobs", 1 + rng_.below(5)});
  publisher.publish({.routing_key = "jobs", .key = "job", .expiration = "500"});
  if (!expect_confirms(kAnswered, kRecoversWithin, publisher)) return;
  if (rng_.one_in(2)) world_.crash(owner, CrashKind::process, world_.random(kSecond));
  world_.run_until(sim.now + 3 * kSecond);
  if (!converge()) return;
  publisher.publish({.routing_key = "jobs", .key = "job"});
  if (!expect_confirms(kAnswered, kRecoversWithin, publisher)) return;
  ScriptedClient& consumer = connect("consumer", any_node());
  if (sim.failed()) return;
  consumer.consume("jobs");
  expect(
      kDropsOnlyDuplicates, kRecoversWithin, [&] { return consumer.has_received(publisher.published() - 1); },
      "the new job has not arrived");
}

void RemedyWork::expect_confirmed_messages(const char* check, std::string_view queue, const ScriptedClient& publisher) {
  SimContext& sim = world_.sim_;
  if (sim.failed() || !expect_confirms(kAnswered, kRecoversWithin, publisher) || !converge()) return;
  ScriptedClient& consumer = connect("consumer", any_node());
  if (sim.failed()) return;
  const broker::QueueDefinition* definition = node(0).shard->catalog().queue(id_of(queue));
  if (definition == nullptr) return sim.fail(check, "{} is gone", queue);
  definition->type == broker::QueueType::stream ? consumer.read_stream(queue) : consumer.consume(queue);
  std::size_t next = 0;
  const auto has_all = [&] {
    while (next < publisher.published() && (publisher.is_nacked(next) || consumer.has_received(next))) ++next;
    return next == publisher.published();
  };
  if (!world_.wait_for(kRecoversWithin, has_all) && !sim.failed()) sim.fail(check, "{} lacks message {}", queue, next);
  // Copies may still follow.
  world_.run_until(sim.now + kPromptly);
  expect_messages(check, 0, consumer, 0);
}

}  // namespace warren::sim::multi_node
