#include <doctest/doctest.h>

#include "tests/manage/replication/mirrored_rig.hpp"

namespace warren::manage::testing {
namespace {

JsonMap type(std::string name) { return JsonMap{{"type", std::move(name)}}; }

ShardQueryStep rows_of(const RequestStep& need) {
  const auto* rows = std::get_if<ShardQueryStep>(&need);
  REQUIRE(rows != nullptr);
  return *rows;
}

RequestStep next_step_after(const AdminFixture& fixture, const ShardQueryStep& need, const Rows& rows) {
  return need.next_step(rows, need.arguments, admin_context(fixture));
}

std::string result_text(const RequestStep& need) { return to_json(**std::get_if<AdminResult>(&need)); }

Row length(std::string name, int messages) {
  return {"", JsonMap{{"name", std::move(name)}, {"vhost", "/"}, {"messages", messages}}};
}

}  // namespace

TEST_CASE("the shortest queue of the node with the most queues is transferred and reported") {
  MirroredAdminFixture fixture;
  const QueueRef shorter = fixture.declare_on(NodeId(1), "q1");
  fixture.declare_on(NodeId(1), "q2");
  const ShardQueryStep lengths = rows_of(request_step(fixture, "rebalance", type("all")));
  CHECK(lengths.query.kind == QueryKind::queues);
  CHECK(lengths.query.vhost.empty());
  const ShardQueryStep moves = rows_of(next_step_after(fixture, lengths, {length("q1", 3), length("q2", 5)}));
  REQUIRE(moves.query.transfers.size() == 1);
  CHECK(moves.query.transfers[0].queue == shorter.id);
  CHECK(moves.query.transfers[0].to == NodeId(2));
  const Rows done{{"", JsonMap{{kTransferredQueue, shorter.id.value}, {kTransferTarget, 2}, {kWasTransferred, true}}}};
  CHECK(
      result_text(next_step_after(fixture, moves, done)) ==
      R"({"moved":[{"name":"q1","vhost":"/","moved to":"b@h"}],"nodes":[)"
      R"({"Node name":"a@h","Number of quorum queues":0,"Number of replicated classic queues":1,"Number of streams":0},)"
      R"({"Node name":"b@h","Number of quorum queues":0,"Number of replicated classic queues":1,"Number of streams":0}]})");
  CHECK(result_text(next_step_after(fixture, moves, {}))
            .starts_with(R"({"left":[{"name":"q1","vhost":"/","not moved, because":"the transfer timed out"}])"));
}

TEST_CASE("W4: queues move only to in-sync mirrors") {
  MirroredAdminFixture fixture;
  fixture.declare_on(NodeId(1), "q1");
  fixture.declare_on(NodeId(1), "q2");
  for (const char* name : {"q1", "q2"}) fixture.set_in_sync(name, false);
  const RequestStep next = next_step_after(fixture, rows_of(request_step(fixture, "rebalance", type("classic"))), {});
  CHECK(result_text(next).starts_with(
      R"({"left":[{"name":"q1","vhost":"/","not moved, because":"no node with fewer queues has an in-sync mirror"},)"));
}

TEST_CASE("only queues with matching names are moved") {
  MirroredAdminFixture fixture;
  fixture.declare_on(NodeId(1), "q1");
  fixture.declare_on(NodeId(1), "q2");
  const ShardQueryStep lengths =
      rows_of(request_step(fixture, "rebalance", with(type("all"), {{"queue_pattern", "1$"}})));
  CHECK(result_text(next_step_after(fixture, lengths, {})).starts_with(R"({"nodes":[{"Node name":"a@h")"));
  const ShardQueryStep elsewhere =
      rows_of(request_step(fixture, "rebalance", with(type("all"), {{"vhost_pattern", "^w"}})));
  CHECK(result_text(next_step_after(fixture, elsewhere, {})).find(R"("Number of replicated classic queues":0)") !=
        std::string::npos);
  CHECK(request_error(fixture, "rebalance", with(type("all"), {{"queue_pattern", "("}})).kind == "invalid_regexp");
}

TEST_CASE("an unknown type of queues cannot be rebalanced") {
  const MirroredAdminFixture fixture;
  CHECK(request_error(fixture, "rebalance", type("bogus")).message ==
        "type bogus is not supported. Try one of all, quorum, classic, stream.");
}

}  // namespace warren::manage::testing
