#include "manage/replication/verify_text.hpp"

#include <doctest/doctest.h>

#include "broker/queue/storage/contents.hpp"
#include "manage/protocol/exit_codes.hpp"
#include "tests/manage/replication/mirrored_rig.hpp"

namespace warren::manage::testing {
namespace {

const NodeId kMirror{2};

struct VerifyTextFixture : MirroredAdminFixture {
  VerifyTextFixture() {
    declare_on(NodeId(1), "q");
    declare_on(NodeId(1), "plain");
  }
  AdminResult verify_result(std::vector<VerifiedMirror> replicas, std::string_view name = "q") const {
    return describe_verification({1234, 1234, 0xabc, std::move(replicas)}, queue(name), catalog);
  }
  // The text of a successful comparison.
  std::string message(std::vector<VerifiedMirror> replicas, std::string_view name = "q") const {
    const AdminResult answer = verify_result(std::move(replicas), name);
    REQUIRE(answer.ok());
    REQUIRE(answer->if_object() != nullptr);
    return std::string(text_of(*answer->if_object(), "message"));
  }
};

}  // namespace

TEST_CASE("equal mirrors are reported with the number of messages and the digest") {
  const VerifyTextFixture fixture;
  CHECK(fixture.message({{kMirror, VerifyState::same, 1234}}) ==
        "Queue 'q' in vhost '/' is the same on every node: 1234 messages (digest 0000000000000abc)");
  CHECK(fixture.message({{kMirror, VerifyState::same, 1200}}) ==
        "Queue 'q' in vhost '/' is the same on every node: 1234 messages (digest 0000000000000abc)\n"
        "  node b@h: 1200 by content, 34 by position only");
  const AdminResult answer = fixture.verify_result({{kMirror, VerifyState::same, 1234}});
  REQUIRE(answer.ok());
  const JsonMap& map = *answer->if_object();
  CHECK(*map.if_contains("messages") == JsonValue(1234));
  CHECK(text_of(map, "digest") == "0000000000000abc");
  CHECK(to_json(*map.if_contains("mirrors")) == R"([{"node":"b@h","state":"same","compared_by_content":1234}])");
}

TEST_CASE("a queue without mirrors is reported as having one replica") {
  const VerifyTextFixture fixture;
  CHECK(fixture.message({}, "plain") ==
        "Queue 'plain' in vhost '/' has no mirrors: 1234 messages (digest 0000000000000abc)");
}

TEST_CASE("a mirror that cannot be compared is reported, but is no difference") {
  VerifyTextFixture fixture;
  CHECK(fixture.message({{kMirror, VerifyState::not_in_sync}}) ==
        "Queue 'q' in vhost '/' was not compared with any mirror: 1234 messages (digest 0000000000000abc)\n  node b@h: "
        "not in sync: not compared");
  CHECK(fixture.message({}).ends_with("\n  node b@h: not in sync: not compared"));
  fixture.apply(broker::NodeDown{kMirror, 8});
  CHECK(fixture.message({{kMirror, VerifyState::no_response}}).ends_with("\n  node b@h: not running: not compared"));
  CHECK(fixture.message({{kMirror, VerifyState::same, 1234}}).find("is the same on every node") != std::string::npos);
}

TEST_CASE("the first difference is reported as an error") {
  const VerifyTextFixture fixture;
  const Position position = broker::first_position(Epoch(3)) + 16;
  const std::pair<VerifyDifferenceKind, std::string> faults[]{
      {VerifyDifferenceKind::missing, "only the owner has this message"},
      {VerifyDifferenceKind::extra, "only the mirror has this message"},
      {VerifyDifferenceKind::content, "the mirror has a different message"}};
  for (const auto& [fault, words] : faults) {
    const AdminResult answer =
        fixture.verify_result({{kMirror, VerifyState::differs, 0, VerifyDifference{position, 18, fault}}});
    REQUIRE_FALSE(answer.ok());
    CHECK(answer.error().code == kUnavailable);
    CHECK(answer.error().kind == "copies_differ");
    CHECK(answer.error().message ==
          "Queue 'q' in vhost '/' differs on node b@h: position 17 of epoch 3 (message 18 of 1234): " + words);
  }
}

TEST_CASE("unreadable messages are reported as an error that names their node") {
  const VerifyTextFixture fixture;
  const AdminResult answer = fixture.verify_result({{kMirror, VerifyState::same, 1200, {}, 34}});
  REQUIRE_FALSE(answer.ok());
  CHECK(answer.error().code == kUnavailable);
  CHECK(answer.error().kind == "unreadable");
  CHECK(answer.error().message.ends_with("\n  node b@h: cannot read 34 messages"));
}

TEST_CASE("an in-sync mirror that does not respond makes the comparison fail temporarily") {
  const VerifyTextFixture fixture;
  const AdminResult answer = fixture.verify_result({{kMirror, VerifyState::no_response}});
  REQUIRE_FALSE(answer.ok());
  CHECK(answer.error().code == kTemporary);
  CHECK(answer.error().message.ends_with("\n  node b@h: no response"));
}

}  // namespace warren::manage::testing
