#include "shard/queues/verify_requests.hpp"

#include <doctest/doctest.h>

#include "manage/replication/verify_result.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::verify_requests_test {

using namespace warren::shard;
using broker::testing::kChannel;
using broker::testing::kPublisherSession;
using broker::testing::message;

namespace {

struct VerifyFixture : testing::MirroredHostFixture {
  void start(std::uint64_t inquiry, QueueId queue) {
    requests.start(inquiry, {manage::QueryKind::verification, {}, {}, {}, queue, 1000}, host, now);
    end_batch();
  }
  std::vector<VerifyRequests::Finished> take_finished() { return requests.take_finished(host); }

  VerifyRequests requests;
};

}  // namespace

TEST_CASE("a request for a queue that is being compared gets the result of that comparison") {
  VerifyFixture world;
  const QueueId queue = world.host_queue("q");
  world.run_catch_up(queue);
  world.run(queue, broker::Enqueue{message("m"), kPublisherSession, kChannel, 0});
  world.start(5, queue);
  CHECK(world.take_finished().empty());
  const auto request = world.last_sent<mirror::PositionsRequest>();
  world.start(6, queue);
  CHECK(world.last_sent<mirror::PositionsRequest>().verification_id == request.verification_id);
  world.receive(queue, mirror::PositionsResponse{request.verification_id, true, {{1, 1}}, true});
  world.receive(queue, mirror::DigestResponse{request.verification_id, 1, {{1, mirror::digest_of(*message("m"))}}});
  const auto ended = world.take_finished();
  REQUIRE(ended.size() == 2);
  CHECK(ended[0].query_id == 5);
  CHECK(ended[1].query_id == 6);
  for (const VerifyRequests::Finished& one : ended) {
    const auto compared = manage::decode_verify_result(one.rows);
    REQUIRE(compared.has_value());
    CHECK(compared->messages == 1);
    REQUIRE(compared->mirrors.size() == 1);
    CHECK(compared->mirrors[0].node == testing::kPeerNode);
    CHECK(compared->mirrors[0].state == manage::VerifyState::same);
    CHECK(compared->mirrors[0].compared_by_content == 1);
  }
  CHECK(world.requests.idle());
  CHECK(world.host.verification(queue) == nullptr);
}

TEST_CASE("the first difference is reported with its ordinal and kind") {
  const auto found = [](const std::vector<broker::PositionRange>& ranges, std::uint64_t digest) {
    VerifyFixture world;
    const QueueId queue = world.host_queue("q");
    world.run_catch_up(queue);
    world.run(queue, broker::Enqueue{message("m"), kPublisherSession, kChannel, 0});
    world.start(5, queue);
    const auto request = world.last_sent<mirror::PositionsRequest>();
    world.receive(queue, mirror::PositionsResponse{request.verification_id, true, ranges, true});
    world.receive(queue, mirror::DigestResponse{request.verification_id, 1, {{1, digest}}});
    const auto ended = world.take_finished();
    REQUIRE(ended.size() == 1);
    const auto compared = manage::decode_verify_result(ended.front().rows);
    REQUIRE(compared.has_value());
    CHECK(compared->mirrors.at(0).state == manage::VerifyState::differs);
    REQUIRE(compared->mirrors[0].difference.has_value());
    return *compared->mirrors[0].difference;
  };
  CHECK(found({}, 7).kind == manage::VerifyDifferenceKind::missing);
  CHECK(found({{1, 2}}, 7).kind == manage::VerifyDifferenceKind::extra);
  CHECK(found({{1, 2}}, 7).position == 2);
  CHECK(found({{1, 2}}, 7).ordinal == 2);
  CHECK(found({{1, 1}}, 7).kind == manage::VerifyDifferenceKind::content);
}

TEST_CASE("a mirror that does not respond is reported when the time is up") {
  VerifyFixture world;
  const QueueId queue = world.host_queue("q");
  world.run_catch_up(queue);
  world.start(5, queue);
  world.now.instant_ms += 1000;
  CHECK(world.timers.next_ms() <= world.now.instant_ms);
  world.host.tick(queue, world.now, world.effects);
  world.end_batch();
  const auto ended = world.take_finished();
  REQUIRE(ended.size() == 1);
  CHECK(manage::decode_verify_result(ended.front().rows)->mirrors.at(0).state == manage::VerifyState::no_response);
}

TEST_CASE("a mirror that is not in sync is reported at once") {
  VerifyFixture world;
  const QueueId queue = world.host_queue("q");
  const broker::QueueDefinition& definition = *world.catalog.queue(queue);
  world.apply(broker::SetInSync{queue, definition.ref.epoch, definition.mirrors_version, testing::kPeerNode, false});
  world.reconcile(queue);
  world.start(5, queue);
  const auto ended = world.take_finished();
  REQUIRE(ended.size() == 1);
  CHECK(manage::decode_verify_result(ended.front().rows)->mirrors.at(0).state == manage::VerifyState::not_in_sync);
}

TEST_CASE("a queue that is not here, a deleted queue, and a request beyond the limit get no rows") {
  VerifyFixture world;
  const QueueId queue = world.host_queue("q");
  world.start(5, QueueId(99));
  REQUIRE(world.take_finished().size() == 1);
  world.run_catch_up(queue);
  for (std::uint64_t inquiry = 0; inquiry <= VerifyRequests::kRunningMax; ++inquiry) world.start(inquiry, queue);
  const auto refused = world.take_finished();
  REQUIRE(refused.size() == 1);
  CHECK(refused.front().query_id == VerifyRequests::kRunningMax);
  CHECK(refused.front().rows.empty());
  world.host.on_deleted(queue, world.effects);
  const auto gone = world.take_finished();
  CHECK(gone.size() == VerifyRequests::kRunningMax);
  CHECK(gone.front().rows.empty());
}

}  // namespace warren::verify_requests_test
