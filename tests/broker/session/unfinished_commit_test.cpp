#include "broker/session/unfinished_commit.hpp"

#include <doctest/doctest.h>

#include <string>

#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::unfinished_commit_test {

using namespace warren::broker;
using namespace warren::broker::session;
using broker::session::testing::kSelf;
using broker::session::testing::SessionFixture;
using broker::testing::message;

TEST_CASE("an unfinished commit publishes in order, within the budget and without confirms") {
  constexpr std::size_t kPublishes = 10;
  SessionFixture around;
  const QueueRef queue = around.declare_queue("q");
  UnfinishedCommit commit{kSelf, {3, 1}, {}};
  for (std::size_t i = 0; i < kPublishes; ++i) commit.publishes.push_back({message(std::to_string(i)), {queue}});
  around.context.work.refill(commit.publishes[0].commit_units() * 4);
  continue_commit(commit, around.context);
  CHECK(around.queue_commands.size() == 4);
  around.context.work.refill();
  continue_commit(commit, around.context);
  CHECK(commit.publishes.empty());
  REQUIRE(around.queue_commands.size() == kPublishes);
  for (std::size_t i = 0; i < kPublishes; ++i) {
    const auto& enqueue = std::get<Enqueue>(around.queue_commands[i].command);
    CHECK(enqueue.message->routing_key() == std::to_string(i));
    CHECK(enqueue.sequence == 0);
  }
}

TEST_CASE("one step commits only a few large messages") {
  SessionFixture around;
  const QueueRef queue = around.declare_queue("q");
  const MessageRef large = message("large", 8 << 20);
  UnfinishedCommit commit{kSelf, {3, 1}, {}};
  for (int i = 0; i < 300; ++i) commit.publishes.push_back({large, {queue}});
  around.context.work.refill();
  continue_commit(commit, around.context);
  CHECK(around.queue_commands.size() == 3);
}

TEST_CASE("a rollback discards its messages within the budget and publishes none") {
  SessionFixture around;
  UnfinishedCommit commit{kSelf, {3, 1}, {}, true};
  for (int i = 0; i < 10; ++i) commit.publishes.push_back({message("a"), {around.declare_queue("q")}, {ExchangeId(5)}});
  around.context.work.refill(BufferedPublish::kDiscardUnits * 4);
  continue_commit(commit, around.context);
  CHECK(commit.publishes.size() == 6);
  around.context.work.refill();
  continue_commit(commit, around.context);
  CHECK(commit.publishes.empty());
  CHECK(around.queue_commands.empty());
  CHECK(around.history.empty());
}

TEST_CASE("an unfinished commit adds messages to the history of exchanges, and skips queues of nodes that are down") {
  SessionFixture around;
  const NodeId other = around.add_node("other");
  const QueueRef far = around.declare_queue("far", other, true);
  around.apply(NodeDown{other, 1});
  UnfinishedCommit commit{kSelf, {3, 1}, {}};
  commit.publishes.push_back({message("a"), {far}, {ExchangeId(5)}});
  continue_commit(commit, around.context);
  CHECK(around.queue_commands.empty());
  REQUIRE(around.history.size() == 1);
  CHECK(around.history[0].exchange == ExchangeId(5));
  CHECK(around.history[0].publisher == kSelf);
}

}  // namespace warren::unfinished_commit_test
