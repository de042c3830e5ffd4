#include "shard/queues/queue_reconciler.hpp"

#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::queue_reconciler_test {

using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

struct ReconcilerFixture : MirroredHostFixture {
  ReconcilerFixture() {
    shard_settings.identity.self = kLocalNode;
    shard_settings.identity.incarnation = catalog.node(kLocalNode)->incarnation;
  }

  // Returns whether the queue is here.
  template <class Action>
  bool execute(const Action& action, QueueId queue) {
    reconciler.execute(action, now, effects);
    end_batch();
    return host.has_any(queue);
  }

  ShardSettings shard_settings;
  WalTracker wal_tracker{shard_settings.storage};
  QueueReconciler reconciler{shard_settings, catalog, host, wal_tracker};
};

}  // namespace

TEST_CASE_FIXTURE(ReconcilerFixture, "a shard hosts the queues of the catalog that are declared on it") {
  const QueueId queue = declare_queue("q").id;
  CHECK(execute(ReconcileQueue{queue}, queue));
  CHECK_FALSE(execute(DropQueue{queue}, queue));
  CHECK(execute(ReconcileQueues{}, queue));
  shard_settings.shards = 2;
  shard_settings.shard = 1;
  const QueueId other = declare_queue("other").id;
  CHECK_FALSE(execute(ReconcileQueue{other}, other));
}

TEST_CASE_FIXTURE(ReconcilerFixture,
                  "a queue that only the discarded generation has is kept until the new log is complete") {
  const QueueId queue = host_queue("q");
  run(queue, broker::Enqueue{broker::testing::message("m"), {}, {}, 0});
  const QueueOwnership ownership = queue_ownership(*catalog.queue(queue), catalog);
  CompareGenerations replaced{catalog.counters(), Epoch(9)};
  replaced.former.generations = {{77}, Epoch(0)};
  apply(broker::DeleteQueue{queue});
  CHECK(execute(replaced, queue));
  CHECK(execute(ReviewMissingQueue{ownership}, queue));
  CHECK(execute(CheckDiscardedGeneration{}, queue));
  reconciler.end_generation_change(effects);
  CHECK_FALSE(host.has_any(queue));
}

TEST_CASE_FIXTURE(ReconcilerFixture,
                  "a queue that a snapshot lacks does not count as expired, as its owner had proposed") {
  apply(broker::ClearPolicy{"/", broker::PolicyKind::user, "ha"});
  const QueueId queue = create_queue("q", {{{"x-expires", 10}}}).id;
  run(queue, broker::Enqueue{broker::testing::message("m"), {}, {}, 0});
  now.instant_ms += 10;
  host.tick(queue, now, effects);
  end_batch();
  REQUIRE(host.deletions().contains(queue));
  const QueueOwnership ownership = queue_ownership(*catalog.queue(queue), catalog);
  apply(broker::DeleteQueue{queue});

  CHECK_FALSE(execute(ReviewMissingQueue{ownership}, queue));
  CHECK(host.removals().counts()[broker::RemovalReason::queue_expired] == 0);
  CHECK(host.removals().counts()[broker::RemovalReason::queue_deleted] == 1);
}

TEST_CASE_FIXTURE(ReconcilerFixture,
                  "a recovered copy waits for a definition that comes after the queues have started") {
  ++shard_settings.identity.incarnation;
  const QueueId queue(catalog.counters().queue.value + 1);
  broker::RecoveredQueue recovered{.meta = {queue, 2}};
  recovered.messages.push_back({.message = broker::testing::message("m"), .position = 1});
  reconciler.start({}, {recovered}, {}, now, effects);
  REQUIRE(declare_queue("q").id == queue);
  REQUIRE(execute(ReconcileQueue{queue}, queue));
  CHECK(host.queue(queue).stats().ready == 1);
}

TEST_CASE_FIXTURE(ReconcilerFixture, "divergent messages outlast their queue, whose consumers are cancelled") {
  apply(broker::ClearPolicy{"/", broker::PolicyKind::user, "ha"});
  const QueueId queue = host_queue("q");
  run(queue, broker::Enqueue{broker::testing::message("m"), {}, {}, 0});
  run(queue, broker::Consume{broker::testing::kConsumerSession, broker::testing::kChannel, {}, {}, {}});
  const DivergentQueue divergent{.vhost = "/", .definition = *catalog.queue(queue), .is_new = true};
  apply(broker::DeleteQueue{queue});
  reconciler.hold_divergent({divergent}, now, effects);
  CHECK(std::holds_alternative<broker::ConsumerCancelled>(session_events.back().event));
  CHECK_FALSE(execute(DropQueue{queue}, queue));
  CHECK(host.divergent().count() == 1);
}

TEST_CASE_FIXTURE(ReconcilerFixture, "a former owner keeps divergent messages even if its successor has taken over") {
  const QueueId queue = host_queue("q");
  run(queue, broker::Enqueue{broker::testing::message("m"), {}, {}, 0});
  apply(broker::TransferOwner{queue, catalog.queue(queue)->ref.epoch, kPeerNode});
  execute(ReconcileQueue{queue}, queue);
  SUBCASE("the successor may not know") {}
  SUBCASE("the successor replicates") { receive(queue, mirror::StartReplication{1}); }
  reconciler.hold_divergent({{.vhost = "/", .definition = *catalog.queue(queue), .is_new = true}}, now, effects);
  CHECK(host.divergent().count() == 1);
}

TEST_CASE_FIXTURE(ReconcilerFixture, "messages that the other side of a partition may have delivered are flagged") {
  const QueueId queue = host_queue("q");
  run(queue, broker::Enqueue{broker::testing::message("before"), {}, {}, 0});
  catalog.start_generation({kLocalNode, 77});
  execute(ReconcileQueue{queue}, queue);
  run(queue, broker::Enqueue{broker::testing::message("after"), {}, {}, 0});
  std::vector<bool> flags;
  host.queue(queue).messages().for_each_in_memory(
      [&](const broker::QueuedMessage& queued, bool) { flags.push_back(queued.redelivered != 0); });
  CHECK(flags == std::vector{true, false});
}

TEST_CASE_FIXTURE(ReconcilerFixture, "without another generation, a queue that a snapshot lacks is dropped at once") {
  const QueueId queue = host_queue("q");
  const QueueOwnership ownership = queue_ownership(*catalog.queue(queue), catalog);
  apply(broker::DeleteQueue{queue});
  CHECK_FALSE(execute(ReviewMissingQueue{ownership}, queue));
}

}  // namespace warren::queue_reconciler_test
