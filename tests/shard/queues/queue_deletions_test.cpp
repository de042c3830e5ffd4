#include "shard/queues/queue_deletions.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <variant>

#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::queue_deletions_test {

using namespace warren::shard;
using broker::testing::kChannel;
using broker::testing::kConsumerSession;
using broker::testing::kPublisherSession;
using shard::testing::kLocalNode;
using shard::testing::kPeerNode;

namespace {

constexpr SessionRef kRemoteSession{SessionId(5), kPeerNode, 0};

// A durable queue without mirrors, in a cluster of two nodes. The test is the controller.
struct DeletionFixture : shard::testing::MirroredHostFixture {
  explicit DeletionFixture(bool auto_delete = false) {
    apply(broker::ClearPolicy{"/", broker::PolicyKind::user, "ha"});
    broker::QueueDefinition definition;
    definition.vhost = catalog.find_vhost("/")->id;
    definition.name = "q";
    definition.owner = kLocalNode;
    definition.durable = true;
    definition.auto_delete = auto_delete;
    apply(broker::DeclareQueue{definition});
    queue = catalog.find_queue(definition.vhost, "q")->ref;
    reconcile(queue.id);
  }
  void send(broker::QueueCommand command) { run(queue.id, std::move(command)); }
  broker::Enqueue publish(std::size_t body_bytes = 1) {
    return {broker::testing::message("k", body_bytes), kPublisherSession, kChannel, ++published};
  }
  void commit() {
    apply(std::exchange(proposals, {}).at(0).command);
    host.on_deleted(queue.id, effects);
  }
  void report(std::optional<broker::ClientError> error = {}, bool is_final = true) {
    host.on_deletion_result({queue, std::move(error), is_final}, effects);
    end_batch();
    deliver_requeued();
  }
  void deliver_requeued() {
    std::vector<broker::AddressedCommand> commands = std::exchange(requeued_commands, {});
    if (!commands.empty() && !host.step(commands, now, effects)) requeued_commands = std::move(commands);
    end_batch();
  }
  // The events since the last call.
  std::string take_events() {
    std::string text;
    for (const broker::AddressedEvent& one : std::exchange(session_events, {})) {
      if (std::holds_alternative<broker::PublishConfirmed>(one.event)) text += "ack;";
      if (std::holds_alternative<broker::PublishRejected>(one.event)) text += "nack;";
      if (std::holds_alternative<broker::ConsumeOk>(one.event)) text += "consume-ok;";
      if (const auto* reply = std::get_if<broker::CancelOk>(&one.event))
        text += reply->has_deleted_queue ? "last;" : "cancel-ok;";
      if (const auto* reply = std::get_if<broker::DeleteReply>(&one.event))
        text += reply->status == broker::DeleteReply::DeleteStatus::deleted ? "deleted;" : "failed;";
    }
    return text;
  }

  QueueRef queue;
  std::uint64_t published = 0;
};

broker::Consume consume_from(SessionRef session) {
  broker::Consume consume;
  consume.session = session;
  consume.channel = kChannel;
  consume.consumer = broker::ConsumerId(1);
  return consume;
}

broker::Cancel cancel_from(SessionRef session) { return {session, kChannel, broker::ConsumerId(1), {}}; }

// Partition 0 of a queue, which has agreed to a deletion.
struct AgreedPartition : shard::testing::QueueHostFixture {
  AgreedPartition(bool if_unused, bool if_empty) {
    run(partition, broker::Delete{kConsumerSession, kChannel, if_unused, if_empty});
    REQUIRE(std::get<broker::DeleteReply>(session_events.back().event).status ==
            broker::DeleteReply::DeleteStatus::agreed);
    REQUIRE(proposals.empty());
    session_events.clear();
  }

  // The slot of this key belongs to partition 0.
  void publish() { run(partition, broker::Enqueue{broker::testing::message("b"), kPublisherSession, kChannel, 1}); }
  // Gives the partition the result of its veto, and then the commands that have waited for it.
  void answer(broker::DeletionResult result) {
    host.on_deletion_result(result, effects);
    end_batch();
    for (broker::AddressedCommand& held : std::exchange(requeued_commands, {})) run(held.to, std::move(held.command));
  }
  bool has_vetoed() const {
    return proposals.size() == 1 && std::holds_alternative<broker::VetoDeletion>(proposals[0].command);
  }
  std::uint64_t messages() { return host.queue(partition.id).stats().ready; }

  const QueueRef partition = create_queue("q", {{{"x-partitions", 2}}});
};

}  // namespace

TEST_CASE("a publish behind a deletion is not confirmed, and the client's reply waits for the result") {
  DeletionFixture test;
  std::vector<broker::AddressedCommand> batch{
      {test.queue, broker::Delete{kConsumerSession, kChannel, false, true, "u"}}, {test.queue, test.publish()}};
  test.host.step(batch, test.now, test.effects);
  test.end_batch();
  REQUIRE(test.proposals.size() == 1);
  CHECK(test.proposals[0].user == "u");
  SUBCASE("the deletion is committed") {
    test.commit();
    CHECK(test.take_events() == "");
    CHECK(test.requeued_commands.size() == 1);
    test.report();
    CHECK(test.take_events() == "deleted;");
    CHECK(test.host.deletions().take_log().empty());
  }
  SUBCASE("the controller refuses") {
    test.report(broker::precondition_failed("no"));
    CHECK(test.take_events() == "failed;ack;");
    CHECK(test.ready(test.queue) == 1);
  }
  SUBCASE("the catalog ignores the command") {
    test.report();
    CHECK(test.take_events() == "failed;ack;");
  }
  CHECK(test.host.deletions().empty());
}

TEST_CASE("a deletion continues when the node of its requester is lost, whose other requests are dropped") {
  DeletionFixture test;
  test.send(broker::Delete{kRemoteSession, kChannel});
  test.send(consume_from(kRemoteSession));
  test.send(test.publish());
  test.host.on_peer_reset(kPeerNode, test.now, test.effects);
  CHECK(test.proposals.size() == 1);
  test.report(broker::precondition_failed("no"));
  CHECK(test.take_events() == "ack;");
}

TEST_CASE("a queue refuses publishes and deletions while it is unknown whether it will be deleted") {
  DeletionFixture test;
  test.send(broker::Delete{kConsumerSession, kChannel});
  test.send(test.publish());
  test.report(broker::precondition_failed("no majority"), false);
  test.send(broker::Delete{kConsumerSession, kChannel});
  CHECK(test.take_events() == "failed;nack;failed;");
  test.report(broker::precondition_failed("no majority"));
  test.send(test.publish());
  CHECK(test.take_events() == "ack;");
}

TEST_CASE("a queue that is deleting holds a bounded amount of publishes") {
  DeletionFixture test;
  test.send(broker::Delete{kConsumerSession, kChannel});
  test.send(test.publish(Thresholds().gate_bytes()));
  CHECK(test.take_events() == "");
  test.send(test.publish());
  CHECK(test.take_events() == "nack;");
  test.report(broker::precondition_failed("no"));
  CHECK(test.take_events() == "failed;ack;");
}

TEST_CASE("the last consumer of an auto-delete queue gets its reply with the result, and the deletion is logged") {
  DeletionFixture test(true);
  test.send(consume_from(kConsumerSession));
  test.send(test.publish());
  test.take_events();
  test.send(cancel_from(kConsumerSession));
  test.commit();
  CHECK(test.take_events() == "");
  test.report();
  CHECK(test.take_events() == "last;");
  CHECK(test.host.deletions().take_log().at(0).text ==
        "queue 'q' in vhost '/': deleted because it is auto-delete and its last consumer has left; it had 1 message");
}

TEST_CASE("an auto-delete queue whose deletion is refused serves the next consumer") {
  DeletionFixture test(true);
  test.send(consume_from(kConsumerSession));
  test.send(cancel_from(kConsumerSession));
  test.send(consume_from(kRemoteSession));
  CHECK(test.take_events() == "consume-ok;");
  test.report(broker::precondition_failed("no majority"));
  CHECK(test.take_events() == "cancel-ok;consume-ok;");
  CHECK(test.proposals.size() == 1);
}

TEST_CASE("publishes that wait for a deletion are released when the queue has another epoch") {
  shard::testing::MirroredHostFixture test;
  const QueueId id = test.host_queue("q");
  const broker::QueueDefinition& queue = *test.catalog.queue(id);
  test.apply(broker::SetInSync{id, queue.ref.epoch, queue.mirrors_version, kPeerNode, true});
  test.run(id, broker::Delete{kConsumerSession, kChannel});
  test.run(id, broker::Enqueue{broker::testing::message("k"), kPublisherSession, kChannel, 1});
  CHECK_FALSE(test.host.transfer(id, kPeerNode, test.now));
  test.apply(broker::TransferOwner{id, queue.ref.epoch, kPeerNode});
  test.reconcile(id);
  CHECK(test.requeued_commands.size() == 1);
  CHECK(test.host.deletions().empty());
}

TEST_CASE("a partition that has agreed to a deletion if empty accepts a publish only after its veto") {
  AgreedPartition world(false, true);
  CHECK(world.ready(world.partition) == 0);
  CHECK(world.proposals.empty());
  world.session_events.clear();
  world.publish();
  REQUIRE(world.has_vetoed());
  CHECK(world.messages() == 0);
  CHECK(world.session_events.empty());

  SUBCASE("the veto is committed") {
    world.apply(world.proposals[0].command);
    world.answer({world.partition, {}});
    world.publish();
    CHECK(world.messages() == 2);
    CHECK(world.proposals.size() == 1);
  }
  SUBCASE("the cluster has no majority") {
    world.answer({world.partition, broker::ClientError{amqp::ReplyCode::precondition_failed, "no majority"}, false});
    CHECK(world.messages() == 0);
    REQUIRE(world.session_events.size() == 1);
    CHECK(std::holds_alternative<broker::PublishRejected>(world.session_events[0].event));
  }
}

TEST_CASE("a partition that has agreed to a deletion if unused vetoes it for a consumer, and not for a publish") {
  AgreedPartition world(true, false);
  world.publish();
  CHECK(world.messages() == 1);
  CHECK(world.proposals.empty());
  world.run(world.partition, consume_from(kConsumerSession));
  CHECK(world.has_vetoed());
  CHECK(world.host.queue(world.partition.id).stats().consumers == 0);
}

TEST_CASE("a cancellation does not overtake the consumer that waits for a veto") {
  AgreedPartition world(true, false);
  world.run(world.partition, consume_from(kConsumerSession));
  world.run(world.partition, broker::Cancel{kConsumerSession, kChannel, broker::ConsumerId(1), {}});
  CHECK(world.session_events.empty());
  world.apply(world.proposals.at(0).command);
  world.answer({world.partition, {}});
  CHECK(world.host.queue(world.partition.id).stats().consumers == 0);
}

TEST_CASE("the veto of another partition ends the agreement") {
  AgreedPartition world(true, true);
  const QueueId second = world.catalog.queue(world.partition.id)->partitioning->partitions[1];
  world.apply(broker::VetoDeletion{world.catalog.queue(second)->ref});
  world.publish();
  CHECK(world.messages() == 1);
  CHECK(world.proposals.empty());
}

TEST_CASE_FIXTURE(DeletionFixture, "if-empty fails only if an unmerged replica may have what damage has taken") {
  broker::UnmergedReplica replica{.node = kPeerNode, .version = {{queue.epoch, 1}}, .gaps = {1, 2}};
  broker::Delete request{kConsumerSession, kChannel, false, true};
  bool is_refused = false;
  SUBCASE("the owner's replica was intact") {}
  SUBCASE("it was damaged") {
    replica.version.reset();
    SUBCASE("with if-empty") { is_refused = true; }
    SUBCASE("without a condition") { request.if_empty = false; }
  }
  apply(broker::SetRetained{queue, catalog.queue(queue.id)->mirrors_version, {.unmerged = {replica}}});
  REQUIRE(catalog.queue(queue.id)->retained->has_protected());
  send(request);
  CHECK(take_events() == (is_refused ? "failed;" : ""));
  CHECK(proposals.empty() == is_refused);
}

}  // namespace warren::queue_deletions_test
