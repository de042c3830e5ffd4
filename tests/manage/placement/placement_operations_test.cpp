#include <doctest/doctest.h>

#include "tests/manage/replication/mirrored_rig.hpp"

namespace warren::manage::testing {
namespace {

constexpr std::int64_t kPlacementMiB = 1 << 20;

// a@h owns three queues without mirrors, and b@h none. "large" has 10 MiB.
struct PlacementFixture : MirroredAdminFixture {
  PlacementFixture() {
    for (const char* name : {"large", "x1", "x2"}) declare_on(NodeId(1), name);
  }

  // With it, a@h is not the last disc node. It takes no queues.
  void add_drained_disc_node() {
    apply(broker::AddNode{"c@h", broker::NodeKind::disc, "h", 3, 0, kFeatureLevel});
    apply(broker::NodeUp{NodeId(3), 9, "h", 3, {}, kFeatureLevel});
    apply(broker::SetDraining{NodeId(3), true});
  }

  // Answers the three queries with which the operation begins.
  RequestStep plan(const char* operation, JsonMap arguments, std::int64_t free_bytes = 100 * kPlacementMiB) const {
    const auto answer = [&](const RequestStep& step, Rows rows) {
      const auto* query = std::get_if<ShardQueryStep>(&step);
      REQUIRE(query != nullptr);
      return query->next_step(std::move(rows), query->arguments, admin_context(*this));
    };
    const RequestStep queues =
        answer(request_step(*this, operation, std::move(arguments)),
               {{"b@h", JsonMap{{"disk_free", free_bytes + kPlacementMiB}, {"disk_free_limit", kPlacementMiB}}}});
    const RequestStep exchanges =
        answer(queues, {{"", JsonMap{{"name", "large"}, {"vhost", "/"}, {"message_bytes", 10 * kPlacementMiB}}}});
    return answer(exchanges, {});
  }
};

const AdminError& refusal_in(const RequestStep& step) {
  const auto* result = std::get_if<AdminResult>(&step);
  REQUIRE((result != nullptr && !*result));
  return result->error();
}

}  // namespace

TEST_CASE_FIXTURE(PlacementFixture, "a dry run lists the moves of small queues, and proposes nothing") {
  const RequestStep step = plan("rebalance", {{"type", "all"}, {"dry_run", true}});
  const JsonValue& result = *std::get<AdminResult>(step);
  CHECK(to_json(result.at("moves")) == R"([{"vhost":"/","name":"x1","from":"a@h","to":"b@h","new_owner":"b@h",)"
                                       R"("bytes":0,"reason":"uneven copies"}])");
  CHECK(result.at("shares").at(1).at("copies") == JsonValue(1));
}

TEST_CASE_FIXTURE(PlacementFixture, "a rebalance passes its scope and the large queues on to the leader") {
  const RequestStep step = plan("rebalance", {{"type", "classic"}, {"queue_pattern", "^x"}});
  const broker::Command& command = std::get<ChangeCatalog>(std::get<NodeCommandStep>(step).command).command;
  const auto& start = std::get<broker::StartRebalance>(command);
  CHECK(start.scope == broker::RebalanceScope{broker::QueueType::classic, "", "^x"});
  CHECK(start.large_queues.size() == 1);
}

TEST_CASE_FIXTURE(PlacementFixture, "a rebalance moves only the queues that match") {
  const RequestStep step = plan("rebalance", {{"type", "all"}, {"vhost_pattern", "^w"}, {"dry_run", true}});
  CHECK(std::get<AdminResult>(step)->at("move_count") == JsonValue(0));
}

TEST_CASE_FIXTURE(PlacementFixture, "an unknown type or an invalid pattern cannot be rebalanced") {
  CHECK(request_error(*this, "rebalance", {{"type", "bogus"}}).message ==
        "type bogus is not supported. Try one of all, quorum, classic, stream.");
  CHECK(request_error(*this, "rebalance", {{"type", "all"}, {"queue_pattern", "("}}).kind == "invalid_regexp");
}

TEST_CASE_FIXTURE(PlacementFixture, "a decommission that would fill a disk is refused") {
  add_drained_disc_node();
  CHECK(refusal_in(plan("decommission", {{"member", "a@h"}}, 5 * kPlacementMiB)).message ==
        "node b@h would receive about 11 MiB, but has only 5 MiB left before its disk alarm; nothing was moved");
}

TEST_CASE_FIXTURE(PlacementFixture, "a decommission names the queues that cannot move") {
  add_drained_disc_node();
  apply(broker::SetDraining{NodeId(2), true});
  const RequestStep step = plan("decommission", {{"member", "a@h"}});
  CHECK(refusal_in(step).kind == "queues_cannot_move");
  CHECK(refusal_in(step).message.find("queue 'x1' in vhost '/' cannot move") != std::string::npos);
}

}  // namespace warren::manage::testing
