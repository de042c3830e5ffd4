#include "shard/divergent/divergent_replay.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "tests/broker/catalog/peer_states.hpp"
#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::divergent_replay_test {

using namespace warren::shard;
using namespace warren::shard::testing;
using manage::ReplayObstacle;

namespace {

using Keys = std::vector<std::string>;

// A node that has discarded its generation. The peer owns the queue "q".
struct ReplayFixture : MirroredHostFixture {
  ReplayFixture() {
    storage.enabled = true;
    wal.begin(ByteBuffer());
    target = host_queue("q", kPeerNode);
  }

  // Holds messages with the keys 1, 2, ... for a durable queue of that name.
  void hold(std::string name, Position messages, bool is_new = false) {
    DivergentQueue queue{"/", *catalog.queue(target), Epoch(1), {{Epoch(0), Epoch(1), 0}}, is_new, "record"};
    queue.definition.name = std::move(name);
    queue.definition.durable = true;
    key = queue.key;
    broker::RecoveredQueue recovered{{target, messages + 1}};
    for (Position position = 1; position <= messages; ++position)
      recovered.messages.push_back(
          {broker::make_message("", std::to_string(position), amqp::kNoProperties, "body", {.persistent = true}),
           position});
    held = &host.divergent().add(std::move(queue), {.durable = true}, broker::load_contents(recovered, 1, now));
    replay.add(*held, now, effects);
  }
  // Lets the time pass, and returns the keys that are published then.
  Keys publish(Instant after_ms = 0) {
    now.instant_ms += after_ms;
    sent.clear();
    replay.step(now, sent, effects);
    Keys keys;
    for (const broker::AddressedCommand& one : sent) {
      const auto& enqueue = std::get<broker::Enqueue>(one.command);
      CHECK(enqueue.redelivered);
      keys.emplace_back(enqueue.message->routing_key());
    }
    if (!sent.empty()) first_sent = std::get<broker::Enqueue>(sent.front().command);
    return keys;
  }
  // Replies to the last publishes, counted from 0.
  template <class Reply>
  void reply(std::uint64_t first, std::uint64_t last) {
    replay.on_reply(Reply{first_sent.channel, first_sent.sequence + first, first_sent.sequence + last}, now.instant_ms);
  }
  void confirm(std::uint64_t first, std::uint64_t last) { reply<broker::PublishConfirmed>(first, last); }
  void reject(std::uint64_t first, std::uint64_t last) { reply<broker::PublishRejected>(first, last); }
  std::uint64_t left() const { return host.divergent().count(); }

  DivergentReplay replay{catalog, host.divergent(), host.removals(), kLocalNode, 0};
  QueueId target;
  HeldMessages* held = nullptr;
  std::string key;
  std::vector<broker::AddressedCommand> sent;
  broker::Enqueue first_sent;
};

}  // namespace

TEST_CASE_FIXTURE(ReplayFixture, "a divergent message stays until it is confirmed, its record until that is durable") {
  hold("q", 3);
  CHECK(replay.take_results(0).log ==
        Keys{"recovery: queue 'q' in vhost '/': 3 divergent messages are waiting to be republished"});
  CHECK(publish() == Keys{"1", "2", "3"});
  CHECK(left() == 3);
  confirm(0, 1);
  CHECK(publish().empty());
  CHECK(left() == 1);
  confirm(2, 2);
  CHECK(publish().empty());
  CHECK(replay.idle());
  const DivergentReplay::Results results = replay.take_results(0);
  CHECK(results.log == Keys{"recovery: queue 'q' in vhost '/': 3 divergent messages republished to owner b@h"});
  CHECK(results.finished.at(0).messages == 3);
  CHECK(results.obsolete_keys.empty());
  CHECK(replay.take_results(effects.next_write).obsolete_keys == Keys{key});
}

TEST_CASE_FIXTURE(ReplayFixture, "a full queue is tried with one divergent message at a time, without end") {
  hold("q", 3);
  CHECK(publish().size() == 3);
  confirm(1, 1);
  reject(0, 2);
  CHECK(publish().empty());
  for (int times = 0; times < 200; ++times) {
    REQUIRE(publish(250) == Keys{"1"});
    reject(0, 0);
  }
  CHECK(held->obstacle == ReplayObstacle::rejected);
  CHECK(publish(250) == Keys{"1"});
  confirm(0, 0);
  CHECK(publish() == Keys{"3"});
}

TEST_CASE_FIXTURE(ReplayFixture, "divergent messages that are not confirmed in time are published again") {
  hold("q", 100);
  CHECK(publish().size() == 64);
  confirm(0, 59);
  CHECK(publish().size() == 36);
  confirm(0, 35);
  CHECK(publish(4999).empty());
  CHECK(publish(1) == Keys{"61", "62", "63", "64"});
}

TEST_CASE_FIXTURE(ReplayFixture, "divergent messages wait for an owner that is away") {
  hold("q", 1);
  catalog.set_peers(broker::testing::unresponsive({kPeerNode}));
  CHECK(publish(3'600'000).empty());
  CHECK(held->obstacle == ReplayObstacle::owner_away);
  catalog.set_peers({});
  CHECK(publish(250) == Keys{"1"});
}

TEST_CASE_FIXTURE(ReplayFixture, "the deletion of a transient queue drops its divergent messages, and says so") {
  hold("q", 2, true);
  held->queue.definition.durable = false;
  CHECK(publish().size() == 2);
  apply(broker::DeleteQueue{target});
  confirm(0, 1);
  publish();
  CHECK(left() == 0);
  CHECK(replay.take_results(0).log.back().ends_with("2 dropped, because the queue no longer exists"));
}

TEST_CASE_FIXTURE(ReplayFixture, "a durable queue that only the discarded generation had is declared again") {
  hold("new", 1, true);
  proposals.clear();
  CHECK(publish().empty());
  CHECK(held->obstacle == ReplayObstacle::no_queue);
  REQUIRE(proposals.size() == 1);
  apply(proposals.front().command);
  CHECK(publish(1000) == Keys{"1"});
  CHECK(catalog.queue(sent.front().to.id)->durable);
}

TEST_CASE_FIXTURE(ReplayFixture, "a durable queue that is deleted during a replay is declared again") {
  hold("new", 1);
  for (int times = 0; times < 3; ++times) {
    proposals.clear();
    REQUIRE(publish(1000).empty());
    REQUIRE(proposals.size() == 1);
    apply(proposals.front().command);
    REQUIRE(publish(1000) == Keys{"1"});
    apply(broker::DeleteQueue{sent.front().to.id});
    confirm(0, 0);
  }
  CHECK(left() == 1);
}

TEST_CASE_FIXTURE(ReplayFixture, "a replay continues as soon as its queue is declared, before that can expire") {
  hold("new", 1, true);
  proposals.clear();
  CHECK(publish().empty());
  replay.on_queue_changed(*catalog.queue(target));
  CHECK(replay.deadline() > now.instant_ms);
  apply(proposals.front().command);
  replay.on_queue_changed(*catalog.find_queue(catalog.queue(target)->vhost, "new"));
  CHECK(publish() == Keys{"1"});
}

TEST_CASE_FIXTURE(ReplayFixture, "a replay declares an expiring queue before it publishes to it") {
  broker::PolicyDefinition policy;
  policy.name = "ha";
  policy.pattern = ".*";
  policy.definition.set("expires", std::int64_t{1000});
  apply(broker::SetPolicy{"/", policy});
  hold("q", 1);
  replay.step(now, sent, effects);
  REQUIRE(sent.size() == 2);
  CHECK(std::get<broker::Inspect>(sent.front().command).declared);
}

TEST_CASE_FIXTURE(ReplayFixture, "a queue whose arguments an older version has not stored is left to its application") {
  hold("new", 1, true);
  held->queue.definition.lacks_arguments = true;
  proposals.clear();
  CHECK(publish().empty());
  CHECK(held->obstacle == ReplayObstacle::no_queue);
  CHECK(proposals.empty());
  declare_queue("new");
  CHECK(publish(1000) == Keys{"1"});
}

TEST_CASE_FIXTURE(ReplayFixture, "paged-out divergent messages are read in order, and unreadable ones are counted") {
  storage.chunk_bytes = 1 << 20;
  hold("q", 4);
  StoreJob job;
  REQUIRE(host.flush_range(target, {1, 4}, 1 << 20, now, job));
  CHECK(job.erased_queues.empty());
  host.on_job_committed(job);
  CHECK(publish().empty());
  REQUIRE(loads.size() == 1);
  std::vector<broker::StoredMessage> readable = job.writes.at(0).messages;
  readable.erase(readable.begin() + 1);
  replay.on_chunk_loaded(loads.front(), readable);
  CHECK(publish() == Keys{"1", "3", "4"});
  CHECK(erased_chunks.empty());
  confirm(0, 2);
  publish();
  CHECK(erased_chunks.size() == 1);
  CHECK(replay.take_results(0).log.back().ends_with("to owner b@h; 1 unreadable and lost"));
}

}  // namespace warren::divergent_replay_test
