// The scenarios of the mix `overload`. Node 1 has the healthy queues, and node 3 is the one that fails.
#include <utility>

#include "tests/sim/cluster/overload/overload_work.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr const char* kServedMeanwhile = "a fault holds up no client that does not need the failed resource";
constexpr const char* kEndsWithCause = "every pause ends with its cause";
constexpr const char* kLosesNothing = "overload loses no confirmed message";
// Shorter than the wait limit, and longer than all time limits for healthy clients together.
constexpr Micros kLongFault = 30 * kSecond;
constexpr Micros kServedWithin = 10 * kSecond;
constexpr Micros kRecoversWithin = 90 * kSecond;
constexpr std::size_t kWorkerMessages = 5;

amqp::Table expiring_into(std::string_view exchange, std::int64_t ttl_ms) {
  amqp::Table arguments;
  arguments.set("x-message-ttl", ttl_ms);
  arguments.set("x-dead-letter-exchange", exchange);
  return arguments;
}

}  // namespace

// A retry queue has more dead letters for one target than it may have unconfirmed, and then some for a healthy one.
void OverloadWork::run_stuck_target() {
  enum class Fault : std::uint8_t { full_queue, crash, freeze, hung_disk };
  const auto fault = static_cast<Fault>(rng_.below(4));
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["stuck dead-letter targets"];
  amqp::Table limit;
  if (fault == Fault::full_queue) {
    limit.set("x-max-length", std::int64_t{200});
    limit.set("x-overflow", "reject-publish");
  }
  declare("stuck", 2, std::move(limit));
  declare("healthy", rng_.below(2));
  declare("retries", 0, expiring_into("amq.topic", 20));
  bind("amq.fanout", "retries", "");
  bind("amq.topic", "stuck", "#.stuck");
  bind("amq.topic", "healthy", "healthy.#");
  ScriptedClient& publisher = connect("publisher", 1);
  ScriptedClient& healthy = connect("healthy consumer", 1);
  if (sim.failed()) return;
  healthy.consume("healthy");

  const Micros fault_ends = sim.now + kLongFault;
  if (fault == Fault::crash) world_.crash(node(2), CrashKind::process, kLongFault);
  if (fault == Fault::freeze) world_.freeze(node(2), kLongFault);
  if (fault == Fault::hung_disk) {
    DiskSettings hung = world_.storage_plan_.disk;
    hung.hangs_until = fault_ends;
    node(2).storage->disk().set(hung);
  }
  const bool goes_to_both = rng_.one_in(3);
  const std::size_t stuck_count = 1300 + rng_.below(300);
  publisher.publish({goes_to_both ? "healthy.stuck" : "stuck", stuck_count, rng_.below(200), "amq.fanout"});
  publisher.publish({"healthy", 20, 0, "amq.fanout"});
  const std::size_t healthy_count = (goes_to_both ? stuck_count : 0) + 20;
  if (!expect_confirms(kServedMeanwhile, kServedWithin, publisher)) return;
  if (!expect_messages(kServedMeanwhile, kServedWithin, healthy, healthy_count)) return;

  const bool restarts_source = rng_.one_in(3);
  if (restarts_source) world_.crash(node(0), rng_.one_in(2) ? CrashKind::process : CrashKind::power, kSecond);
  world_.run_until(fault == Fault::full_queue ? sim.now + 3 * kSecond : fault_ends + 3 * kSecond);
  if (std::string why; !world_.converge(&why)) return sim.fail("the cluster converges", "{}", why);
  ScriptedClient& stuck = connect("late consumer", 1);
  if (sim.failed()) return;
  stuck.consume("stuck");
  if (!expect_messages(kLosesNothing, kRecoversWithin, stuck, stuck_count)) return;
  // A flooded node rejects dead letters, just as a full queue does.
  const bool may_reject = fault == Fault::full_queue || world_.storage_plan_.ceilings.flooded_bytes() < (1 << 20);
  if (!may_reject && !restarts_source && !stuck.has_kept_order())
    sim.fail("dead letters for a target that does not reject them keep their order", "one has overtaken another");
}

// A message does not fit on the disk. Once consumers have emptied the queue, the node must accept publishes again.
void OverloadWork::run_full_disk() {
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["disks filled"];
  declare("backlog", 0);
  declare("other", 0);
  ScriptedClient& publisher = connect("publisher", rng_.below(2));
  ScriptedClient& consumer = connect("consumer", rng_.below(2));
  ScriptedClient& other = connect("other publisher", rng_.below(2));
  if (sim.failed()) return;
  // Without a backlog, no erase makes room for the message. The WAL has room for a few segments.
  const bool has_backlog = !rng_.one_in(3);
  if (has_backlog) publisher.publish({"backlog", 100, 8000});
  if (!expect_confirms(kLosesNothing, kRecoversWithin, publisher)) return;
  world_.run_until(sim.now + 2 * kSecond);
  DiskSettings small = world_.storage_plan_.disk;
  small.capacity_bytes = node(0).storage->disk().used_bytes() + (has_backlog ? rng_.below(200'000) : 300'000);
  node(0).storage->disk().set(small);
  publisher.publish({"backlog", 1, 400'000});
  if (!expect(
          "the scenario fills the disk", kServedWithin, [&] { return node(0).storage->failed(); }, "no write fails"))
    return;
  world_.run_until(sim.now + world_.random(3 * kSecond));

  consumer.consume("backlog");
  if (!expect_messages(kServedMeanwhile, kServedWithin, consumer, publisher.published() - 1)) return;
  other.publish({"other"});
  if (!expect_confirms(kEndsWithCause, kRecoversWithin, other)) return;
  if (expect_confirms(kEndsWithCause, kRecoversWithin, publisher))
    expect_messages(kLosesNothing, kServedWithin, consumer, publisher.published());
}

ScriptedClient& OverloadWork::start_worker() {
  declare("work", 0);
  ScriptedClient& worker = connect("worker", 0);
  if (world_.sim_.failed()) return worker;
  worker.publish({"work", kWorkerMessages});
  worker.consume("work", false);
  expect_messages(kLosesNothing, kServedWithin, worker, kWorkerMessages);
  return worker;
}

void OverloadWork::end_worker(ScriptedClient& worker) {
  if (!expect(
          "the scenario pauses the worker", kServedWithin, [&] { return !worker.is_read; }, "it is still read"))
    return;
  ScriptedClient& heir = connect("next worker", rng_.below(2));
  if (world_.sim_.failed()) return;
  world_.sim_.log("the process of the worker ends");
  worker.has_hung_up = true;
  heir.consume("work");
  expect_messages(kServedMeanwhile, 3 * kSecond, heir, kWorkerMessages);
}

// Publishers and dead letters for a frozen node run out of credit.
void OverloadWork::run_paused_node() {
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["nodes froze"];
  declare("far", 2);
  declare("far results", 2);
  declare("far dead", 2);
  declare("near", 0);
  declare("quorum", 0, {}, broker::QueueType::quorum);
  declare("expiring", 0, expiring_into("amq.direct", 0));
  bind("amq.direct", "far dead", "expiring");
  ScriptedClient& worker = start_worker();
  ScriptedClient& flood = connect("flood", 0);
  ScriptedClient& bystander = connect("bystander", 0);
  if (sim.failed()) return;

  const Micros thaws_at = sim.now + kLongFault;
  world_.freeze(node(2), kLongFault);
  bystander.publish({"quorum", 100, 1000});
  flood.publish({"far", 200, 1000});
  bystander.publish({.routing_key = "expiring", .count = 100, .body_bytes = 1000, .is_persistent = false});
  bystander.publish({"near", 100, 1000});
  if (!expect_confirms(kServedMeanwhile, kServedWithin, bystander)) return;
  worker.publish({"far results", 50, 1000});
  end_worker(worker);

  world_.run_until(thaws_at);
  if (!expect_confirms(kEndsWithCause, kRecoversWithin, flood)) return;
  // The worker's last publishes had reached the node, so they count although it has not seen their confirms.
  for (const auto& [queue, count] : {std::pair("far", 200), std::pair("far results", 50)}) {
    ScriptedClient& consumer = connect("consumer", 1);
    if (sim.failed()) return;
    consumer.consume(queue);
    if (expect_messages(kLosesNothing, kRecoversWithin, consumer, count) && !consumer.has_kept_order())
      sim.fail("a pause keeps the order", "a message of {} has overtaken another", queue);
  }
}

// An operator lowers the watermark of one node below its memory use, and later raises it.
void OverloadWork::run_memory_alarm() {
  constexpr std::uint64_t kUsedBytes = 50 << 20;
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["memory alarms"];
  declare("backlog", rng_.below(3), {}, rng_.one_in(2) ? broker::QueueType::quorum : broker::QueueType::classic);
  ScriptedClient& worker = start_worker();
  ScriptedClient& publisher = connect("publisher", rng_.below(3));
  ScriptedClient& consumer = connect("consumer", rng_.below(3));
  if (sim.failed()) return;
  publisher.publish({"backlog", 100, rng_.below(6000)});
  if (!expect_confirms(kLosesNothing, kRecoversWithin, publisher)) return;

  Member& alarmed = node(rng_.below(3));
  const auto measure = [&](std::uint64_t watermark_bytes) {
    world_.feed_all_shards(alarmed,
                           shard::ResourceUsage{kUsedBytes, 1ull << 40, shard::ResourceLimits{watermark_bytes, 0}});
    world_.run_until(sim.now + kSecond);
  };
  const std::uint64_t low_bytes = rng_.below(2) * rng_.below(kUsedBytes);
  measure(low_bytes);
  publisher.publish({"backlog", 100, rng_.below(6000)});
  worker.publish({"backlog"});
  consumer.consume("backlog");
  if (!expect_messages(kServedMeanwhile, kServedWithin, consumer, 100)) return;
  end_worker(worker);
  // No connection holds much, so the last resort must close none.
  for (std::uint64_t left = rng_.below(15); left > 0; --left) measure(low_bytes);
  if (publisher.is_confirmed()) return sim.fail("an alarm blocks publishers", "all publishes are confirmed");

  measure(1 << 30);
  if (expect_confirms(kEndsWithCause, kRecoversWithin, publisher))
    expect_messages(kLosesNothing, kRecoversWithin, consumer, 200);
}

// An operator moves a backlog into a quorum queue whose owner pauses, and then compares its replicas.
void OverloadWork::run_message_job() {
  constexpr std::size_t kCount = 300;
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["message jobs"];
  declare("source", 0);
  declare("destination", rng_.below(3), {}, broker::QueueType::quorum);
  ScriptedClient& publisher = connect("publisher", 1);
  if (sim.failed()) return;
  publisher.publish({"source", kCount, rng_.below(2000)});
  if (!expect_confirms(kLosesNothing, kRecoversWithin, publisher)) return;

  manage::ShardQuery job{.kind = manage::QueryKind::job_start, .vhost = "/", .columns = {}, .queue = id_of("source")};
  job.messages.destination = id_of("destination");
  world_.feed_all_shards(node(0), shard::RunQuery{++world_.requests_, job});
  world_.run_until(sim.now + world_.random(30 * kMilli));
  if (rng_.one_in(2)) world_.freeze(node(2), world_.random(3 * kSecond));
  const broker::QueueDefinition& source = *node(0).shard->catalog().queue(job.queue);
  const auto is_moved = [&] { return node(0).host_of(source).queue(job.queue).depth().ready == 0; };
  if (!expect(kEndsWithCause, kRecoversWithin, is_moved, "the job does not finish")) return;

  const auto is_in_sync = [&] { return node(0).shard->catalog().queue(job.messages.destination)->in_sync.size() == 2; };
  world_.run_until(sim.now + 5 * kSecond);
  if (!expect(kEndsWithCause, kRecoversWithin, is_in_sync, "a replica does not catch up")) return;
  verification_id_ = ++world_.requests_;
  const manage::ShardQuery verify{.kind = manage::QueryKind::verification,
                                  .vhost = "/",
                                  .columns = {},
                                  .queue = job.messages.destination,
                                  .timeout_ms = 10'000};
  for (MemberIndex index = 0; index < 3; ++index)
    world_.feed_all_shards(node(index), shard::RunQuery{verification_id_, verify});
  if (!expect(
          kEndsWithCause, kRecoversWithin, [&] { return verification_id_ == 0; }, "verify_queue has no result"))
    return;

  ScriptedClient& consumer = connect("consumer", 1);
  if (sim.failed()) return;
  consumer.consume("destination");
  expect_messages(kLosesNothing, kRecoversWithin, consumer, kCount);
}

}  // namespace warren::sim::multi_node
