#include "mirror/retained_replicas.hpp"

#include <doctest/doctest.h>

#include <variant>
#include <vector>

#include "mirror/mirror.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::retained_replicas_test {

using namespace warren::mirror;
using broker::Trust;

namespace {

constexpr NodeId kSecond{2};
constexpr NodeId kThird{3};
constexpr QueueRef kQueue{QueueId(7), Epoch(2)};
const Position kLastOld = broker::first_position(kQueue.epoch) - 1;

broker::ReplicaState state_at(std::uint64_t batch, Trust trust = Trust::unverified) {
  return {{Epoch(1), batch}, trust};
}

// Node 1 of three has won the election of a classic queue.
struct Winner : broker::session::testing::SessionFixture {
  Winner() {
    add_node("b@h");
    add_node("c@h");
    queue.ref = kQueue;
    queue.owner = NodeId(1);
  }

  static broker::MessageRef message() { return broker::testing::message("key", 3, {.persistent = true}); }

  void have(const std::vector<Position>& positions) {
    broker::QueueContents contents;
    for (const Position position : positions) contents.messages.push_back({message(), position, 0, kNever});
    (void)messages.take_contents();
    messages.load(std::move(contents));
  }
  // Returns the gaps of the third node's replica.
  std::vector<Position> win_without_third(const broker::ReplicaState& own, Position complete_below = 1) {
    queue.retained.edit() = with_unmerged(queue, std::vector{kThird}, own, messages, complete_below);
    CHECK(with_unmerged(queue, std::vector{kThird}, own, messages, complete_below) == *queue.retained);
    return queue.retained->unmerged.at(0).gaps;
  }
  // Returns the number of messages to append.
  std::size_t step() {
    const ServingOwner owner{catalog,    queue,         messages, reserved,      nullptr,
                             last_write, durable_write, true,     repair_sources};
    return release.step(owner, now.instant_ms, outbound, proposals).size();
  }
  std::size_t answer(const ReplicationBody& reply) {
    REQUIRE(release.on(kThird, reply, now));
    return step();
  }
  // The third node is ahead, and has the messages 1 to 3.
  std::size_t examine_third() {
    step();
    answer(VersionResponse{state_at(6)});
    answer(MirrorPositions{last_id, {{1, 3}}});
    const auto request = std::get<RepairRequest>(outbound.back().message.content);
    CHECK(request.ranges == std::vector<broker::PositionRange>{{3, 3}});
    broker::WalRecordWriter writer;
    writer.begin({});
    writer.enqueue(kQueue.id, 3, message(), kNever);
    return answer(RepairResponse{request.repair_id, writer.take_for_peers()});
  }
  bool has_released_all() const {
    return !proposals.empty() && std::get<broker::SetRetained>(proposals.back().command).replicas.empty();
  }

  broker::QueueDefinition queue;
  Mirror messages{kQueue, 1, true};
  broker::PositionSet reserved;
  ReplicationId last_id = 0;
  const std::size_t merge_bytes = 32 << 20;
  MergeTurns turns{merge_bytes};
  ReplicaRelease release{{}, last_id, turns};
  std::uint64_t last_write = 0;
  std::uint64_t durable_write = 0;
  const std::vector<NodeId>* repair_sources = nullptr;
  std::vector<OutboundReplication> outbound;
};

}  // namespace

TEST_CASE_FIXTURE(Winner, "a later election adds gaps only if its winner may have lost further messages") {
  have({1, 2, 3});
  CHECK(win_without_third(state_at(5)) == std::vector<Position>{4, kLastOld});
  have({2, 3});
  CHECK(win_without_third(state_at(9)) == std::vector<Position>{4, kLastOld});
  CHECK(win_without_third(state_at(9, Trust::damaged)) == std::vector<Position>{1, 1, 4, kLastOld});
}

TEST_CASE_FIXTURE(Winner, "the gaps of a damaged winner are few, and cover all that it lacks") {
  std::vector<Position> even;
  for (Position position = 2; position <= 200; position += 2) even.push_back(position);
  have(even);
  CHECK(win_without_third(state_at(5, Trust::damaged)).size() == 2 * broker::UnmergedReplica::kGapsMax);
  const MergeSource source = merge_source_of(queue.retained->unmerged.front(), state_at(1)).value();
  for (const Position position : even) CHECK(source.wanted.contains(position - 1));
}

TEST_CASE_FIXTURE(Winner, "an unmerged replica that was not ahead of the winner is released when it answers") {
  win_without_third(state_at(5));
  step();
  CHECK(proposals.empty());
  answer(VersionResponse{state_at(5)});
  CHECK(has_released_all());
}

TEST_CASE_FIXTURE(Winner, "an unmerged replica restores what the winner lacked, but not what was acked since") {
  have({1, 2});
  win_without_third(state_at(5));
  have({});
  SUBCASE("a queue asks for an election") {
    CHECK(examine_third() == 0);
    CHECK(std::get<broker::TransferOwner>(proposals.at(0).command).is_conceded);
  }
  SUBCASE("a stream appends the message, and releases the replica when that is durable") {
    queue.type = broker::QueueType::stream;
    CHECK(examine_third() == 1);
    ++last_write;
    step();
    CHECK(proposals.empty());
    ++durable_write;
    step();
    CHECK(has_released_all());
  }
}

TEST_CASE_FIXTURE(Winner,
                  "a former mirror is released when its successor is in sync, and a lost proposal is repeated") {
  queue.mirrors = {kSecond};
  queue.retained.edit().former_mirrors = {kThird};
  step();
  CHECK(proposals.empty());
  queue.in_sync = {kSecond};
  step();
  step();
  CHECK(proposals.size() == 1);
  CHECK(has_released_all());
  now.instant_ms = release.deadline();
  step();
  CHECK(proposals.size() == 2);
}

TEST_CASE_FIXTURE(Winner, "a damaged winner has no gaps where an intact replica shows that the messages were removed") {
  have({7, 9});
  CHECK(win_without_third(state_at(5, Trust::damaged), 6) == std::vector<Position>{6, 6, 8, 8, 10, kLastOld});
}

TEST_CASE_FIXTURE(Winner, "an awaited replica stays awaited when an election lists it as unmerged") {
  queue.retained.edit().awaited = {kThird};
  have({1, 2, 3});
  CHECK(win_without_third(state_at(5)) == std::vector<Position>{4, kLastOld});
  CHECK(queue.retained->awaited == std::vector{kThird});
}

TEST_CASE_FIXTURE(Winner, "no former mirror is released while a chunk is under repair") {
  queue.retained.edit().former_mirrors = {kThird};
  const std::vector<NodeId> none;
  repair_sources = &none;
  step();
  CHECK(proposals.empty());
  repair_sources = nullptr;
  step();
  CHECK(has_released_all());
}

}  // namespace warren::retained_replicas_test
