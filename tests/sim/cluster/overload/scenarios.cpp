// The scenarios of the mix `overload`. Node 1 has the healthy queues, and the last node is the one that fails.
#include <limits>
#include <set>
#include <utility>

#include "tests/sim/cluster/overload/overload_work.hpp"
#include "tests/sim/cluster/overload/queue_backup.hpp"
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
  declare("stuck", failing_node(), std::move(limit));
  declare("healthy", healthy_node());
  // A route through two exchanges can take more than one step.
  const bool has_long_route = rng_.one_in(2);
  amqp::Table dying = expiring_into(has_long_route ? "amq.headers" : "amq.topic", 20);
  if (rng_.one_in(3)) dying.set("x-max-length", std::int64_t{10});
  declare("retries", 0, std::move(dying));
  if (has_long_route) bind("amq.headers", "amq.topic", "", broker::DestinationKind::exchange);
  bind("amq.fanout", "retries", "");
  bind("amq.topic", "stuck", "#.stuck");
  bind("amq.topic", "healthy", "healthy.#");
  ScriptedClient& publisher = connect("publisher", healthy_node());
  ScriptedClient& healthy = connect("healthy consumer", healthy_node());
  if (sim.failed()) return;
  healthy.consume("healthy");

  const Micros fault_ends = sim.now + kLongFault;
  if (fault == Fault::crash) world_.crash(node(failing_node()), CrashKind::process, kLongFault);
  if (fault == Fault::freeze) world_.freeze(node(failing_node()), kLongFault);
  if (fault == Fault::hung_disk) {
    DiskSettings hung = world_.storage_plan_.disk;
    hung.hangs_until = fault_ends;
    node(failing_node()).storage->disk().set(hung);
  }
  const bool goes_to_both = rng_.one_in(3);
  const std::size_t stuck_count = 1300 + rng_.below(300);
  // A flooded node rejects dead letters, just as a full queue does. Only persistent ones are retried.
  const bool may_reject = fault == Fault::full_queue || world_.storage_plan_.ceilings.flooded_bytes() < (1 << 20);
  const bool is_persistent = fault != Fault::freeze || rng_.one_in(2) || may_reject;
  publisher.publish({.routing_key = goes_to_both ? "healthy.stuck" : "stuck",
                     .count = stuck_count,
                     .body_bytes = rng_.below(200),
                     .exchange = "amq.fanout",
                     .is_persistent = is_persistent});
  publisher.publish({.routing_key = "healthy", .count = 20, .exchange = "amq.fanout", .is_persistent = is_persistent});
  const std::size_t healthy_count = (goes_to_both ? stuck_count : 0) + 20;
  if (!expect_confirms(kServedMeanwhile, kServedWithin, publisher)) return;
  if (!expect_messages(kServedMeanwhile, kServedWithin, healthy, healthy_count)) return;

  publisher.has_hung_up = healthy.has_hung_up = true;
  const bool restarts_source = is_persistent && rng_.one_in(3);
  if (restarts_source) world_.crash(node(0), rng_.one_in(2) ? CrashKind::process : CrashKind::power, kSecond);
  world_.run_until(fault == Fault::full_queue ? sim.now + 3 * kSecond : fault_ends + 3 * kSecond);
  if (!converge()) return;
  ScriptedClient& stuck = connect("late consumer", 1);
  if (sim.failed()) return;
  stuck.consume("stuck");
  if (!expect_messages(kLosesNothing, kRecoversWithin, stuck, stuck_count)) return;
  if (!may_reject && !restarts_source && !stuck.has_kept_order())
    sim.fail("dead letters for a target that does not reject them keep their order", "one has overtaken another");
}

// A client deletes a queue right after pushing many messages out of it. The target may have room for only a few.
void OverloadWork::run_deleted_source() {
  constexpr std::int64_t kLength = 10;
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["deleted dead-letter sources"];
  const bool is_target_full = rng_.one_in(4);
  amqp::Table limit;
  if (is_target_full) {
    limit.set("x-max-length", kLength);
    limit.set("x-overflow", "reject-publish");
  }
  declare("target", any_node(), std::move(limit));
  amqp::Table dropping;
  dropping.set("x-max-length", kLength);
  dropping.set("x-dead-letter-exchange", "amq.fanout");
  const MemberIndex owner = any_node();
  declare("source", owner, std::move(dropping));
  bind("amq.fanout", "target", "");
  ScriptedClient& client = connect("client", owner);
  ScriptedClient& consumer = connect("consumer", any_node());
  if (sim.failed()) return;

  const std::size_t count = 200 + rng_.below(400);
  client.publish({"source", count, rng_.below(1000)});
  if (!expect_confirms(kLosesNothing, kRecoversWithin, client)) return;
  client.remove("source");
  if (!expect(
          kEndsWithCause, kLongFault + kServedWithin, [&] { return !id_of("source"); }, "the queue is not deleted"))
    return;
  consumer.consume("target");
  expect_messages(kLosesNothing, kRecoversWithin, consumer, is_target_full ? kLength : count - kLength);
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
  ScriptedClient& heir = connect("next worker", healthy_node());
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
  declare("far", failing_node());
  declare("far results", failing_node());
  declare("far dead", failing_node());
  declare("near", 0);
  declare("quorum", 0, {}, broker::QueueType::quorum);
  declare("expiring", 0, expiring_into("amq.direct", 0));
  bind("amq.direct", "far dead", "expiring");
  ScriptedClient& worker = start_worker();
  ScriptedClient& flood = connect("flood", 0);
  ScriptedClient& bystander = connect("bystander", 0);
  if (sim.failed()) return;

  const Micros thaws_at = sim.now + kLongFault;
  world_.freeze(node(failing_node()), kLongFault);
  if (!is_pair()) bystander.publish({"quorum", 100, 1000});
  flood.publish({"far", 200, 1000});
  bystander.publish({.routing_key = "expiring", .count = 100, .body_bytes = 1000, .is_persistent = false});
  bystander.publish({"near", 100, 1000});
  if (!expect_confirms(kServedMeanwhile, kServedWithin, bystander)) return;
  // The first half fills the window of the worker's shard, and the second half uses up the worker's own credit.
  worker.publish({"far results", 25, 1000});
  world_.run_until(sim.now + 100 * kMilli);
  worker.publish({"far results", 25, 1000});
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
  constexpr std::size_t kUploadBytes = 3 << 20;
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["memory alarms"];
  declare("backlog", any_node(), {}, rng_.one_in(2) ? broker::QueueType::quorum : broker::QueueType::classic);
  ScriptedClient& worker = start_worker();
  ScriptedClient& publisher = connect("publisher", any_node());
  ScriptedClient& consumer = connect("consumer", any_node());
  if (sim.failed()) return;
  publisher.publish({"backlog", 100, rng_.below(6000)});
  if (!expect_confirms(kLosesNothing, kRecoversWithin, publisher)) return;

  Member& alarmed = node(any_node());
  const auto measure = [&](std::uint64_t watermark_bytes) {
    world_.feed_all_shards(alarmed,
                           shard::ResourceUsage{kUsedBytes, 1ull << 40, shard::ResourceLimits{watermark_bytes, 0}});
    world_.run_until(sim.now + kSecond);
  };
  // The alarm may interrupt a large publish, and closing that connection would even end an alarm that is barely raised.
  ScriptedClient& uploader = connect("uploader", alarmed.index);
  if (sim.failed()) return;
  if (world_.storage_plan_.ceilings.incomplete_bytes >= kUploadBytes && rng_.one_in(2)) {
    uploader.publish({"nowhere", 1, kUploadBytes});
    world_.run_until(sim.now + world_.random(100 * kMilli));
  }
  const std::uint64_t low_bytes = rng_.one_in(2) ? kUsedBytes - 1 : rng_.below(2) * rng_.below(kUsedBytes);
  measure(low_bytes);
  publisher.publish({"backlog", 100, rng_.below(6000)});
  worker.publish({"backlog"});
  consumer.consume("backlog");
  if (!expect_messages(kServedMeanwhile, kServedWithin, consumer, 100)) return;
  end_worker(worker);
  // No connection holds much but its input, so the last resort must close none.
  for (std::uint64_t left = rng_.below(15); left > 0; --left) measure(low_bytes);
  if (publisher.is_confirmed()) return sim.fail("an alarm blocks publishers", "all publishes are confirmed");

  measure(1 << 30);
  if (expect_confirms(kEndsWithCause, kRecoversWithin, publisher))
    expect_messages(kLosesNothing, kRecoversWithin, consumer, 200);
}

void OverloadWork::damage_replica(QueueId id) {
  const broker::QueueDefinition& queue = *node(0).shard->catalog().queue(id);
  const mirror::Mirror* replica = node(any_node()).host_of(queue).mirrors().find(id);
  if (replica == nullptr) return;
  const auto flip_bit = [&](Position, const broker::MessageRef& message) {
    ++damaged_replicas_;
    ++world_.checks_.counts["bits flipped in replicas"];
    const_cast<char&>(message->body().back()) ^= 1;
    return false;
  };
  replica->for_each_in_memory(0, std::numeric_limits<Position>::max(), flip_bit);
}

// An operator moves a backlog into a quorum queue whose owner pauses, and then compares its replicas. The operator may
// cancel the job and start it again.
void OverloadWork::run_message_job() {
  constexpr std::size_t kCount = 300;
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["message jobs"];
  declare("source", 0);
  declare("destination", any_node(), {}, broker::QueueType::quorum);
  ScriptedClient& publisher = connect("publisher", 1);
  if (sim.failed()) return;
  publisher.publish({"source", kCount, rng_.below(2000)});
  if (!expect_confirms(kLosesNothing, kRecoversWithin, publisher)) return;

  manage::ShardQuery job{.kind = manage::QueryKind::job_start, .vhost = "/", .columns = {}, .queue = id_of("source")};
  job.messages.destination = id_of("destination");
  const Epoch first_epoch = node(0).shard->catalog().queue(job.messages.destination)->ref.epoch;
  world_.feed_all_shards(node(0), shard::RunQuery{++world_.requests_, job});
  world_.run_until(sim.now + world_.random(30 * kMilli));
  if (rng_.one_in(2)) world_.freeze(node(failing_node()), world_.random(3 * kSecond));
  if (rng_.one_in(3)) {
    manage::ShardQuery cancel = job;
    cancel.kind = manage::QueryKind::job_cancel;
    world_.feed_all_shards(node(0), shard::RunQuery{++world_.requests_, cancel});
    world_.run_until(sim.now + kServedWithin);
    world_.feed_all_shards(node(0), shard::RunQuery{++world_.requests_, job});
  }
  const broker::QueueDefinition& source = *node(0).shard->catalog().queue(job.queue);
  const auto is_moved = [&] { return node(0).host_of(source).queue(job.queue).depth().ready == 0; };
  // A job fails if the destination changes its owner during a batch. The operator then starts the job again.
  if (!world_.wait_for(kRecoversWithin, is_moved)) {
    const broker::QueueDefinition& destination = *node(0).shard->catalog().queue(job.messages.destination);
    if (destination.ref.epoch == first_epoch) return sim.fail(kEndsWithCause, "the job does not finish");
    world_.feed_all_shards(node(0), shard::RunQuery{++world_.requests_, job});
  }
  if (!expect(kEndsWithCause, kRecoversWithin, is_moved, "the repeated job does not finish")) return;

  const auto is_in_sync = [&] {
    const broker::QueueDefinition& destination = *node(0).shard->catalog().queue(job.messages.destination);
    return destination.in_sync.size() == destination.mirrors.size();
  };
  world_.run_until(sim.now + 5 * kSecond);
  if (!expect(kEndsWithCause, kRecoversWithin, is_in_sync, "a replica does not catch up")) return;
  if (rng_.one_in(2)) damage_replica(job.messages.destination);
  verification_id_ = ++world_.requests_;
  const manage::ShardQuery verify{.kind = manage::QueryKind::verification,
                                  .vhost = "/",
                                  .columns = {},
                                  .queue = job.messages.destination,
                                  .timeout_ms = 10'000};
  for (MemberIndex index = 0; index <= failing_node(); ++index)
    world_.feed_all_shards(node(index), shard::RunQuery{verification_id_, verify});
  if (!expect(
          kEndsWithCause, kRecoversWithin, [&] { return verification_id_ == 0; }, "verify_queue has no result"))
    return;

  ScriptedClient& consumer = connect("consumer", 1);
  if (sim.failed()) return;
  consumer.consume("destination");
  expect_messages(kLosesNothing, kRecoversWithin, consumer, kCount);
}

// A backup is cut while a publisher fills its queue and a consumer empties it. The store is paused meanwhile.
void OverloadWork::run_backup() {
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["backups"];
  amqp::Table arguments;
  const bool is_quorum = rng_.one_in(2);
  if (!is_quorum && rng_.one_in(2)) arguments.set("x-max-priority", std::int64_t{3});
  declare("orders", 0, std::move(arguments), is_quorum ? broker::QueueType::quorum : broker::QueueType::classic);
  declare("copies", 0);
  for (const char* queue : {"orders", "copies"}) bind("amq.fanout", queue, "");
  ScriptedClient& publisher = connect("publisher", any_node());
  ScriptedClient& consumer = connect("consumer", any_node());
  if (sim.failed()) return;
  publisher.publish({"", 100, rng_.below(4000), "amq.fanout"});
  if (!expect_confirms(kLosesNothing, kRecoversWithin, publisher)) return;
  publisher.publish({"", 100, rng_.below(4000), "amq.fanout"});
  if (rng_.one_in(2)) consumer.consume("orders");
  world_.run_until(sim.now + world_.random(50 * kMilli));

  QueueBackup backup(node(0), id_of("orders"));
  std::set<std::size_t> delivered_at_mark;
  for (std::size_t number = 0; number < publisher.published(); ++number)
    if (consumer.has_received(number)) delivered_at_mark.insert(number);
  if (delivered_at_mark.empty() && rng_.one_in(2)) consumer.consume("orders");
  world_.run_until(sim.now + world_.random(rng_.one_in(2) ? 50 * kMilli : 2 * kSecond));

  const Result<std::vector<std::string>, std::string> bodies = backup.cut(1 + rng_.below(5000));
  if (!bodies) return sim.fail("a backup of a healthy node succeeds", "{}", bodies.error());
  std::set<std::size_t> numbers;
  for (const std::string& body : *bodies)
    if (!numbers.insert(std::stoul(body)).second) return sim.fail("a backup has each message once", "{}", body);
  for (std::size_t number = 0; number < publisher.published(); ++number)
    if (publisher.is_confirmed(number) && !delivered_at_mark.contains(number) && !numbers.contains(number))
      return sim.fail("a backup has every confirmed message that was not consumed at its mark", "{} is missing",
                      number);

  if (!expect_confirms(kEndsWithCause, kRecoversWithin, publisher)) return;
  ScriptedClient& reader = connect("reader of the copies", any_node());
  if (sim.failed()) return;
  reader.consume("copies");
  expect_messages(kLosesNothing, kRecoversWithin, reader, publisher.published());
}

// A new binding replays the history of an exchange, which takes more routing work than one step may do.
void OverloadWork::run_long_replay() {
  constexpr std::size_t kCount = 200;
  SimContext& sim = world_.sim_;
  ++world_.checks_.counts["replayed histories"];
  broker::ExchangeDefinition history;
  history.vhost = node(0).shard->catalog().find_vhost("/")->id;
  history.name = "history";
  history.type = "x-recent-history";
  history.arguments.set("x-recent-history-length", std::int64_t{kCount});
  propose(broker::DeclareExchange{history});
  for (const char* queue : {"early", "late"}) declare(queue, any_node());
  bind("history", "early", "");
  bind("amq.topic", "late", "#.news.#");
  ScriptedClient& publisher = connect("publisher", any_node());
  ScriptedClient& consumer = connect("consumer", any_node());
  if (sim.failed()) return;
  publisher.publish({"local.news.today", kCount, 0, "history"});
  if (!expect_confirms(kLosesNothing, kRecoversWithin, publisher)) return;
  world_.run_until(sim.now + kSecond);

  consumer.consume("late");
  bind("history", "amq.topic", "", broker::DestinationKind::exchange);
  if (expect_messages(kEndsWithCause, kRecoversWithin, consumer, kCount) && !consumer.has_kept_order())
    sim.fail("a replay keeps the order", "a message has overtaken another");
}

}  // namespace warren::sim::multi_node
