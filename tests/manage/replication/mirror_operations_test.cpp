#include <doctest/doctest.h>

#include "manage/replication/verify_result.hpp"
#include "tests/manage/replication/mirrored_rig.hpp"

namespace warren::manage::testing {
namespace {

JsonMap transfer(std::string queue, std::string member) {
  return with(queue_argument(std::move(queue)), {{"member", std::move(member)}});
}

ShardQueryStep shard_query(const AdminFixture& fixture, std::string_view operation, const JsonMap& arguments) {
  const RequestStep needed = request_step(fixture, operation, arguments);
  const auto* found = std::get_if<ShardQueryStep>(&needed);
  REQUIRE(found != nullptr);
  return *found;
}

Rows outcome(QueueId queue, bool moved) {
  return {{"", JsonMap{{kTransferredQueue, queue.value}, {kTransferTarget, 2}, {kWasTransferred, moved}}}};
}

}  // namespace

TEST_CASE("sync_queue starts the catch-up of mirrors, and cancel_sync_queue stops it") {
  MirroredAdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  CHECK(value(fixture, "sync_queue", queue_argument("q")).is_null());
  fixture.set_in_sync("q", false);
  CHECK(value(fixture, "cancel_sync_queue", queue_argument("q")) == JsonValue("not_syncing"));
  const auto fill = catalog_command<broker::SyncMirrors>(fixture, "sync_queue", queue_argument("q"));
  CHECK(fill.on);
  fixture.apply(fill);
  CHECK(to_json(value(fixture, "sync_state", queue_argument("q"))) ==
        R"([{"name":"q","node":"a@h","mirrors":1,"synchronised":0,"syncing":true}])");
  CHECK_FALSE(catalog_command<broker::SyncMirrors>(fixture, "cancel_sync_queue", queue_argument("q")).on);
}

TEST_CASE("synchronisation requires an existing mirrored queue") {
  MirroredAdminFixture fixture;
  fixture.declare_on(NodeId(1), "plain");
  for (const char* operation : {"sync_queue", "cancel_sync_queue", "sync_state"}) {
    CAPTURE(operation);
    CHECK(request_error(fixture, operation, queue_argument("q")).message == "not_found");
    CHECK(request_error(fixture, operation, queue_argument("q")).code == kUnavailable);
    CHECK(request_error(fixture, operation, queue_argument("plain")).message == "not_mirrored");
    CHECK(request_error(fixture, operation, with(queue_argument("q"), {{"vhost", "w"}})).kind == "no_such_vhost");
  }
}

TEST_CASE("mirrors of a queue whose node is down cannot be synchronised") {
  MirroredAdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  fixture.set_in_sync("q", false);
  fixture.apply(broker::NodeDown{NodeId(1), 7});
  CHECK(request_error(fixture, "sync_queue", queue_argument("q")).kind == "queue_down");
}

TEST_CASE("a node that owns a mirrored queue without an in-sync mirror is critical") {
  MirroredAdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  fixture.declare_on(NodeId(2), "q of b");
  fixture.declare_on(NodeId(1), "plain");
  constexpr const char* kCheck = "check_if_node_is_mirror_sync_critical";
  CHECK(value(fixture, kCheck, {}) ==
        JsonValue("Node a@h reported no classic mirrored queues without online synchronised mirrors"));
  fixture.set_in_sync("q of b", false);
  CHECK(value(fixture, kCheck, {}).if_string() != nullptr);
  fixture.set_in_sync("q", false);
  const AdminError critical = request_error(fixture, kCheck, {});
  CHECK(critical.code == kUnavailable);
  CHECK(critical.message ==
        "queue 'q' in vhost '/' would lose its only synchronised replica (master) if node a@h is stopped");
}

TEST_CASE("transfer_queue asks the queue's owner") {
  MirroredAdminFixture fixture;
  const QueueRef queue = fixture.declare_on(NodeId(1), "q");
  const ShardQueryStep needed = shard_query(fixture, "transfer_queue", transfer("q", "b@h"));
  CHECK(needed.query.kind == QueryKind::transfers);
  REQUIRE(needed.query.transfers.size() == 1);
  CHECK(needed.query.transfers[0].queue == queue.id);
  CHECK(needed.query.transfers[0].to == NodeId(2));
  const RequestStep moved = needed.next_step(outcome(queue.id, true), needed.arguments, admin_context(fixture));
  CHECK(**std::get_if<AdminResult>(&moved) == JsonValue("queue 'q' in vhost '/' is now owned by node b@h"));
  const RequestStep late = needed.next_step(outcome(queue.id, false), needed.arguments, admin_context(fixture));
  CHECK(std::get<AdminResult>(late).error().code == kTemporary);
}

TEST_CASE("transfer_queue says that the disk of its target has failed") {
  MirroredAdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  const std::uint64_t incarnation = admin_context(fixture).catalog.node(NodeId(2))->incarnation;
  fixture.apply(broker::SetNodeHealth{NodeId(2), incarnation, broker::NodeHealth::failed_disk});
  fixture.set_in_sync("q", true);
  const RequestStep step = request_step(fixture, "transfer_queue", transfer("q", "b@h"));
  CHECK(std::get<AdminResult>(step).error().message == "the disk of node b@h has recently failed or hung");
}

TEST_CASE("if the owner does not respond the controller changes it") {
  MirroredAdminFixture fixture;
  const QueueRef queue = fixture.declare_on(NodeId(1), "q");
  const ShardQueryStep needed = shard_query(fixture, "transfer_queue", transfer("q", "b@h"));
  const RequestStep next = needed.next_step({}, needed.arguments, admin_context(fixture));
  const auto& propose = std::get<ChangeCatalog>(std::get<NodeCommandStep>(next).command);
  const auto& command = std::get<broker::TransferOwner>(propose.command);
  CHECK(command.queue == queue.id);
  CHECK(command.epoch == queue.epoch);
  CHECK(command.to == NodeId(2));
}

TEST_CASE("verify_queue asks the owner, with the requested time limit") {
  MirroredAdminFixture fixture;
  const QueueRef queue = fixture.declare_on(NodeId(1), "q");
  const ShardQueryStep usual = shard_query(fixture, "verify_queue", queue_argument("q"));
  CHECK(usual.query.kind == QueryKind::verification);
  CHECK(usual.query.queue == queue.id);
  CHECK(usual.query.timeout_ms == 10'000);
  const ShardQueryStep needed = shard_query(fixture, "verify_queue", with(queue_argument("q"), {{"within", "60"}}));
  CHECK(needed.query.timeout_ms == 60'000);
  const Rows same = encode_verify_result(VerifyResult{1, 1, 7, {{NodeId(2), VerifyState::same, 1}}});
  const RequestStep result = needed.next_step(same, needed.arguments, admin_context(fixture));
  REQUIRE(std::get<AdminResult>(result).ok());
  CHECK(text_of(*std::get<AdminResult>(result)->if_object(), "message") ==
        "Queue 'q' in vhost '/' is the same on every node: 1 message (digest 0000000000000007)");
  const RequestStep unresponsive = needed.next_step({}, needed.arguments, admin_context(fixture));
  CHECK(std::get<AdminResult>(unresponsive).error().code == kTemporary);
  fixture.apply(broker::DeleteQueue{queue.id});
  const RequestStep gone = needed.next_step(same, needed.arguments, admin_context(fixture));
  CHECK(std::get<AdminResult>(gone).error().message == "not_found");
}

TEST_CASE("verify_queue rejects a missing queue, one whose node is down, and an invalid time limit") {
  MirroredAdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  CHECK(request_error(fixture, "verify_queue", queue_argument("none")).message == "not_found");
  CHECK(request_error(fixture, "verify_queue", with(queue_argument("q"), {{"vhost", "w"}})).kind == "no_such_vhost");
  for (const char* bad : {"0", "-1", "601"})
    CHECK(request_error(fixture, "verify_queue", with(queue_argument("q"), {{"within", bad}})).code == kUsage);
  fixture.set_in_sync("q", false);
  fixture.apply(broker::NodeDown{NodeId(1), 7});
  CHECK(request_error(fixture, "verify_queue", queue_argument("q")).kind == "queue_down");
}

TEST_CASE("a queue cannot move to an unknown node, or a node in maintenance") {
  MirroredAdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  CHECK(request_error(fixture, "transfer_queue", transfer("q", "x@h")).kind == "not_a_cluster_node");
  CHECK(request_error(fixture, "transfer_queue", transfer("x", "b@h")).message == "there is no queue 'x' in vhost '/'");
  CHECK(value(fixture, "transfer_queue", transfer("q", "a@h")) ==
        JsonValue("queue 'q' in vhost '/' is already owned by node a@h"));
  fixture.apply(broker::SetDraining{NodeId(2), true});
  CHECK(request_error(fixture, "transfer_queue", transfer("q", "b@h")).kind == "draining");
  fixture.set_in_sync("q", false);
  CHECK(request_error(fixture, "transfer_queue", transfer("q", "b@h")).kind == "cannot_move");
}

TEST_CASE("transfer_queue to a node without a replica begins a move") {
  MirroredAdminFixture fixture;
  fixture.declare_on(NodeId(1), "plain");
  const RequestStep step = request_step(fixture, "transfer_queue", transfer("plain", "b@h"));
  const broker::Command& command = std::get<ChangeCatalog>(std::get<NodeCommandStep>(step).command).command;
  CHECK(std::get<broker::MoveQueue>(command).move == broker::QueueMove{NodeId(2), NodeId(1), true});
}

}  // namespace warren::manage::testing
