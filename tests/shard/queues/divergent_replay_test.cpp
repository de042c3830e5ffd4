#include "shard/queues/divergent_replay.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::divergent_replay_test {

using namespace warren::cluster;
using namespace warren::shard;
using broker::testing::message;

namespace {

constexpr NodeId kLocal{1};
constexpr NodeId kOwner{2};
constexpr SessionRef kSelf{DivergentReplay::kPublisher, kLocal, 0};

// A node that has discarded its generation, and the present owner of a queue.
struct ReplayFixture : broker::session::testing::SessionFixture {
  ReplayFixture() {
    apply(broker::AddNode{"a@h", broker::NodeKind::disc, "h", 1});
    apply(broker::AddNode{"b@h", broker::NodeKind::disc, "h", 2});
    for (const NodeId node : {kLocal, kOwner}) apply(broker::NodeUp{node, 7, "h", 1});
    broker::QueueDefinition queue;
    queue.vhost = catalog.find_vhost("/")->id;
    queue.name = "q";
    queue.owner = kOwner;
    queue.durable = true;
    apply(broker::DeclareQueue{queue});
  }

  static DivergentReplay::DivergentMessages divergent(std::string queue, int messages) {
    DivergentReplay::DivergentMessages divergent{"/", std::move(queue)};
    for (int i = 0; i < messages; ++i) divergent.messages.push_back({message("m" + std::to_string(i))});
    return divergent;
  }
  // Returns the keys that are published now, with a mark for redelivered messages.
  std::vector<std::string> publish() {
    std::vector<broker::AddressedCommand> commands;
    replay.publish(catalog, kSelf, now.instant_ms, commands, loads);
    std::vector<std::string> keys;
    for (const broker::AddressedCommand& one : commands) {
      const auto& enqueue = std::get<broker::Enqueue>(one.command);
      CHECK(enqueue.publisher == kSelf);
      CHECK(one.to == catalog.find_queue(catalog.find_vhost("/")->id, "q")->ref);
      last = enqueue.sequence;
      channel = enqueue.channel;
      keys.push_back(std::string(enqueue.message->routing_key()) + (enqueue.redelivered ? "!" : ""));
    }
    return keys;
  }
  void confirm(std::uint64_t first, std::uint64_t up_to) {
    replay.on_reply(broker::PublishConfirmed{channel, first, up_to}, now.instant_ms);
  }
  void reject(std::uint64_t first, std::uint64_t up_to) {
    replay.on_reply(broker::PublishRejected{channel, first, up_to}, now.instant_ms);
  }

  // A message that was accepted at that position.
  static DivergentReplay::ReplayMessage message_at(Position position) {
    return {message(std::to_string(position)), false, position};
  }
  // Reads the requested chunk: it has these messages.
  void read(const std::vector<Position>& positions) {
    REQUIRE(loads.size() == 1);
    std::vector<broker::StoredMessage> messages;
    for (const Position position : positions) messages.push_back({message(std::to_string(position)), position});
    replay.on_chunk_loaded(loads.front(), messages, now.instant_ms);
    loads.clear();
  }

  DivergentReplay replay;
  std::uint64_t last = 0;
  broker::ChannelRef channel;  // of the last publish
  std::vector<broker::ChunkRequest> loads;
};

using Keys = std::vector<std::string>;

}  // namespace

TEST_CASE("divergent messages go to the owner in order, and are reported when all are confirmed") {
  ReplayFixture world;
  CHECK(world.replay.idle());
  world.replay.add(ReplayFixture::divergent("q", 3));
  REQUIRE(world.replay.is_due(world.now.instant_ms));
  CHECK(world.publish() == Keys{"m0", "m1", "m2"});
  CHECK_FALSE(world.replay.is_due(world.now.instant_ms));
  world.confirm(1, 2);
  CHECK(world.publish().empty());
  CHECK(world.replay.take_log().empty());
  world.confirm(3, 3);
  CHECK(world.publish().empty());
  CHECK(world.replay.idle());
  CHECK(world.replay.take_log() ==
        Keys{"recovery: queue 'q' in vhost '/': 3 divergent messages republished to owner b@h"});
  const std::vector<DivergentReplayed> ended = world.replay.take_finished();
  REQUIRE(ended.size() == 1);
  CHECK(ended.front().queue == "q");
  CHECK(ended.front().vhost == "/");
  CHECK(ended.front().owner == "b@h");
  CHECK(ended.front().messages == 3);
  CHECK(ended.front().lost == 0);
}

TEST_CASE("rejected messages are published again after a while, in order and marked, and are dropped in the end") {
  ReplayFixture world;
  world.replay.add(ReplayFixture::divergent("q", 3));
  CHECK(world.publish().size() == 3);
  world.confirm(2, 2);
  world.reject(1, 3);
  CHECK(world.publish().empty());
  for (int times = 0; times < 100 && !world.replay.idle(); ++times) {
    world.now.instant_ms += 250;
    const Keys keys = world.publish();
    if (world.replay.idle()) break;
    CHECK(keys == Keys{"m0!", "m2!"});
    world.reject(world.last - 1, world.last);
  }
  CHECK(world.replay.idle());
  REQUIRE(world.replay.take_log().size() == 1);
}

TEST_CASE("messages that are not confirmed in time are published again, marked as redelivered") {
  ReplayFixture world;
  world.replay.add(ReplayFixture::divergent("q", 3));
  CHECK(world.publish() == Keys{"m0", "m1", "m2"});
  world.confirm(1, 1);
  world.now.instant_ms += 4999;
  CHECK(world.publish().empty());
  CHECK(world.replay.deadline() == world.now.instant_ms + 1);
  world.now.instant_ms += 1;
  CHECK(world.publish() == Keys{"m1!", "m2!"});
  // The confirm of the first publish is late, and is ignored.
  world.confirm(2, 3);
  CHECK(world.publish().empty());
  CHECK_FALSE(world.replay.idle());
  world.confirm(4, 5);
  world.publish();
  CHECK(world.replay.idle());
}

TEST_CASE("the number of unconfirmed messages is limited, and an owner that is down is waited for") {
  ReplayFixture world;
  world.replay.add(ReplayFixture::divergent("q", 100));
  CHECK(world.publish().size() == 64);
  world.confirm(1, 60);
  CHECK(world.publish().size() == 36);
  world.confirm(61, 100);
  world.publish();
  CHECK(world.replay.idle());
  world.apply(broker::NodeDown{kOwner, 7});
  world.replay.add(ReplayFixture::divergent("q", 1));
  CHECK(world.publish().empty());
  CHECK(world.replay.deadline() == world.now.instant_ms + 250);
  world.apply(broker::NodeUp{kOwner, 7, "h", 1});
  world.now.instant_ms += 250;
  CHECK(world.publish().size() == 1);
}

TEST_CASE("no message is published while the owner is unreachable") {
  ReplayFixture world;
  world.replay.add(ReplayFixture::divergent("q", 1));
  world.catalog.set_unreachable({kOwner});
  CHECK(world.publish().empty());
  world.catalog.set_unreachable({});
  world.now.instant_ms += 250;
  REQUIRE(world.replay.is_due(world.now.instant_ms));
  CHECK(world.publish() == Keys{"m0"});
}

TEST_CASE("messages of a deleted queue are reported as lost") {
  ReplayFixture world;
  DivergentReplay::DivergentMessages divergent = ReplayFixture::divergent("gone", 2);
  divergent.on_disk = broker::PositionSet::from_ranges({{10, 14}});
  world.replay.add(std::move(divergent));
  CHECK(world.publish().empty());
  CHECK(world.replay.idle());
  const Keys log = world.replay.take_log();
  REQUIRE(log.size() == 1);
  CHECK(log.front().find("7 rejected and lost") != std::string::npos);
  const std::vector<DivergentReplayed> ended = world.replay.take_finished();
  REQUIRE(ended.size() == 1);
  CHECK(ended.front().messages == 0);
  CHECK(ended.front().lost == 7);
}

TEST_CASE("messages that are only on disk are read in order, one chunk at a time") {
  ReplayFixture world;
  DivergentReplay::DivergentMessages divergent{"/", "q"};
  divergent.id = QueueId(5);
  for (const Position position : {1, 2, 7, 20}) divergent.messages.push_back(ReplayFixture::message_at(position));
  divergent.chunks = {{0, 3}, {1, 8}};
  divergent.on_disk = broker::PositionSet::from_ranges({{3, 6}, {8, 10}, {21, 21}});
  divergent.delivered_to = {4, 0};
  world.replay.add(std::move(divergent));
  CHECK(world.publish() == Keys{"1", "2"});
  REQUIRE(world.loads.size() == 1);
  CHECK(world.loads.front().for_replay);
  CHECK(world.loads.front().queue.id == QueueId(5));
  CHECK(world.loads.front().first == 3);
  CHECK(world.publish().empty());
  // The chunk also has a message that was removed from the queue.
  world.read({3, 4, 5, 6, 11});
  CHECK(world.publish() == Keys{"3!", "4!", "5", "6", "7"});
  CHECK(world.loads.front().level == 1);
  // Position 9 cannot be read.
  world.read({8, 10, 21});
  CHECK(world.publish() == Keys{"8", "10", "20", "21"});
  CHECK(world.loads.empty());
  world.confirm(1, 100);
  world.publish();
  CHECK(world.replay.idle());
  CHECK(
      world.replay.take_log() ==
      Keys{"recovery: queue 'q' in vhost '/': 11 divergent messages republished to owner b@h; 1 unreadable and lost"});
}

TEST_CASE("no chunk is erased before it was read") {
  ReplayFixture world;
  std::vector<broker::ChunkKey> erased{{QueueId(5), 0, 3}};
  world.replay.keep_unread(erased);
  CHECK(erased.size() == 1);
  DivergentReplay::DivergentMessages divergent{"/", "q"};
  divergent.id = QueueId(5);
  divergent.chunks = {{0, 3}, {0, 8}};
  divergent.on_disk = broker::PositionSet::from_ranges({{3, 9}});
  world.replay.add(std::move(divergent));
  erased.push_back({QueueId(6), 0, 3});
  world.replay.keep_unread(erased);
  CHECK(erased == std::vector<broker::ChunkKey>{{QueueId(6), 0, 3}});
  world.publish();
  world.read({3});
  world.replay.keep_unread(erased);
  CHECK(erased == std::vector<broker::ChunkKey>{{QueueId(6), 0, 3}, {QueueId(5), 0, 3}});
  world.apply(broker::DeleteQueue{world.catalog.find_queue(world.catalog.find_vhost("/")->id, "q")->ref.id});
  erased = {{QueueId(5), 0, 8}};
  world.replay.keep_unread(erased);
  CHECK(erased.empty());
  world.publish();
  world.replay.keep_unread(erased);
  CHECK(erased.size() == 1);
}

TEST_CASE("only messages of the discarded generation are divergent, marked as redelivered if a client had them") {
  using namespace warren::broker;
  std::vector<AddressedEvent> events;
  std::vector<DeadLetter> dead_letters;
  std::vector<QueueUnused> unused;
  WalRecordWriter wal;
  std::vector<AddressedEvent> when_durable;
  std::vector<ChunkKey> erased;
  wal.begin({});
  QueueEffects effects{events, dead_letters, unused, wal, when_durable, erased};
  const Now now{1000, 50};
  const auto enqueue = [&](Queue& queue, std::string_view key) {
    broker::testing::step_one(queue, Enqueue{message(key), {}, {}, 0}, now, effects);
  };
  ClassicQueue first({QueueId(1), Epoch(1)}, QueueSettings{}, now);
  enqueue(first, "before");
  CatalogCounters former;
  former.generations = {{77}, Epoch(1)};
  former.epoch_offset = 2;
  const Epoch own = broker::next_epoch(Epoch(1), 2);
  std::vector<Enqueue> waiting;
  ClassicQueue queue({QueueId(1), own}, QueueSettings{}, now);
  queue.messages().load(first.take_contents(waiting));
  for (const std::string_view key : {"a", "b"}) enqueue(queue, key);
  const Get get{SessionRef{SessionId(1), NodeId(1), 0}, {1, 1}, false};
  for (int i = 0; i < 2; ++i) broker::testing::step_one(queue, get, now, effects);
  const auto keys = [&](bool all) {
    Keys keys;
    const DivergentReplay::DivergentMessages divergent = find_divergent(queue.messages(), former, ~Position{0}, all);
    CHECK(divergent.on_disk.empty());
    CHECK(divergent.chunks.empty());
    for (const DivergentReplay::ReplayMessage& one : divergent.messages)
      keys.push_back(std::string(one.message->routing_key()) + (one.redelivered ? "!" : ""));
    return keys;
  };
  CHECK(keys(false) == Keys{"a!", "b"});
  CHECK(keys(true) == Keys{"before!", "a!", "b"});
  DivergentReplay::DivergentMessages some =
      find_divergent(queue.messages(), former, queue.messages().meta().next_position - 1, false);
  REQUIRE(some.messages.size() == 1);
  CHECK(some.positions().count() == 1);
  some.mark_all_redelivered();
  CHECK(some.messages.front().redelivered);
  former.epoch_offset = 3;
  CHECK(keys(false).empty());
}

}  // namespace warren::divergent_replay_test
