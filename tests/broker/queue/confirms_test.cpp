#include "broker/queue/confirms.hpp"

#include <doctest/doctest.h>

#include <string>
#include <variant>
#include <vector>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::confirms_test {

using namespace warren::broker;

namespace {

Enqueue publish(std::uint64_t session, ChannelNumber channel, std::uint64_t sequence) {
  return {{}, {SessionId(session), NodeId(1), 0}, {1, channel}, sequence};
}

// Returns "1/2:+3-5" for session 1, channel 2, confirmed 3 to 5.
std::string text_of(const std::vector<AddressedEvent>& events) {
  std::string text;
  for (const AddressedEvent& addressed : events) {
    const auto show = [&](const auto& run, char sign) {
      text += (text.empty() ? "" : " ") + std::to_string(addressed.to.id.value) + '/' +
              std::to_string(run.channel.number) + ':' + sign + std::to_string(run.first) + '-' +
              std::to_string(run.last);
    };
    if (const auto* confirmed = std::get_if<PublishConfirmed>(&addressed.event)) show(*confirmed, '+');
    if (const auto* rejected = std::get_if<PublishRejected>(&addressed.event)) show(*rejected, '!');
  }
  return text;
}

struct Flushed {
  std::string at_once;
  std::string when_durable;
};

Flushed flush_all(BatchConfirms& confirms) {
  std::vector<AddressedEvent> events, events_when_durable;
  std::vector<RejectedPublish> rejected_publishes;
  std::vector<DeletionRequest> deletions;
  std::vector<ChunkKey> erased_chunks;
  WalRecordWriter wal;
  QueueEffects effects{events, rejected_publishes, deletions, wal, events_when_durable, erased_chunks};
  confirms.flush(effects);
  return {text_of(events), text_of(events_when_durable)};
}

std::string flush(BatchConfirms& confirms) { return flush_all(confirms).at_once; }

}  // namespace

TEST_CASE("consecutive publishes become one run; a gap or another outcome begins a new one") {
  BatchConfirms confirms;
  for (const std::uint64_t sequence : {1, 2, 3}) confirms.accept(publish(1, 1, sequence), false);
  confirms.reject(publish(1, 1, 4));
  confirms.reject(publish(1, 1, 5));
  confirms.accept(publish(1, 1, 6), false);
  confirms.accept(publish(1, 1, 8), false);
  CHECK(flush(confirms) == "1/1:+1-3 1/1:!4-5 1/1:+6-6 1/1:+8-8");
  CHECK(flush(confirms) == "");
}

TEST_CASE("publishers that take turns have a run each") {
  BatchConfirms confirms;
  for (std::uint64_t sequence = 1; sequence <= 50; ++sequence) {
    confirms.accept(publish(1, 1, sequence), false);
    confirms.accept(publish(1, 2, sequence), false);
    confirms.accept(publish(2, 1, sequence), false);
  }
  CHECK(flush(confirms) == "1/1:+1-50 1/2:+1-50 2/1:+1-50");
}

TEST_CASE("a publish never joins an earlier run than its predecessor") {
  BatchConfirms confirms;
  confirms.accept(publish(1, 1, 1), false);
  confirms.reject(publish(1, 1, 2));
  confirms.accept(publish(2, 1, 1), false);
  confirms.accept(publish(1, 1, 3), false);
  CHECK(flush(confirms) == "1/1:+1-1 1/1:!2-2 2/1:+1-1 1/1:+3-3");
}

TEST_CASE("the confirms of recorded messages wait until the record is durable; rejections do not wait") {
  BatchConfirms confirms;
  confirms.accept(publish(1, 1, 1), true);
  confirms.accept(publish(1, 1, 2), true);
  confirms.accept(publish(1, 1, 3), false);
  confirms.reject(publish(1, 1, 4));
  confirms.accept(publish(1, 1, 5), true);
  const Flushed flushed = flush_all(confirms);
  CHECK(flushed.at_once == "1/1:+3-3 1/1:!4-4");
  CHECK(flushed.when_durable == "1/1:+1-2 1/1:+5-5");
}

TEST_CASE("publishes without a sequence number are not confirmed") {
  BatchConfirms confirms;
  confirms.accept(publish(1, 1, 0), false);
  confirms.reject(publish(1, 1, 0));
  CHECK(flush(confirms) == "");
}

TEST_CASE("capacity for many runs is freed") {
  BatchConfirms confirms;
  for (std::uint64_t session = 1; session <= 1000; ++session) confirms.accept(publish(session, 1, 1), false);
  CHECK(confirms.heap_bytes() > 0);
  flush(confirms);
  CHECK(confirms.heap_bytes() == 0);
}

TEST_CASE("confirms for sessions of a node that is down are dropped") {
  BatchConfirms confirms;
  confirms.accept(publish(1, 1, 1), false);
  confirms.accept({{}, {SessionId(1), NodeId(2), 0}, {1, 1}, 7}, false);
  confirms.drop_node(NodeId(2));
  CHECK(flush(confirms) == "1/1:+1-1");
}

TEST_CASE("a repeated publish to a durable queue waits for a WAL write, which the original may still need") {
  for (const bool is_durable : {false, true}) {
    broker::testing::QueueFixture fixture;
    fixture.wal.begin({});
    const QueueRef queue = fixture.queue.messages().ref();
    SenderTable senders(queue.epoch);
    Enqueue numbered = publish(session_id(Service::resender).value, 1, 1);
    numbered.starts = true;
    BatchConfirms confirms;
    REQUIRE(confirms.admit(numbered, senders, queue, is_durable, fixture.effects));
    CHECK_FALSE(confirms.admit(numbered, senders, queue, is_durable, fixture.effects));
    CHECK(fixture.wal.empty() == !is_durable);
    CHECK(flush_all(confirms).when_durable.empty() == !is_durable);
  }
}

namespace {

struct TestMirror {
  std::uint64_t durable = 0;
  bool in_sync = true;
  bool join_proposed = false;

  bool has_caught_up() const { return true; }
  std::uint64_t durable_batch() const { return durable; }
};

void add(PendingConfirms& confirms, std::uint64_t sequence, std::uint64_t write, std::uint64_t batch) {
  std::vector<AddressedEvent> events{{{SessionId(1), NodeId(1), 0}, PublishConfirmed{{1, 1}, sequence, sequence}}};
  confirms.add(events, write, batch);
  CHECK(events.empty());
}

std::string release(PendingConfirms& confirms, std::uint64_t durable_batch) {
  std::vector<AddressedEvent> events;
  confirms.release(durable_batch, events);
  return text_of(events);
}

}  // namespace

TEST_CASE("a confirm waits for its WAL write, for its batch on the mirrors, and for the confirms before it") {
  PendingConfirms confirms;
  add(confirms, 1, 5, 1);
  add(confirms, 2, 0, 2);
  CHECK(release(confirms, 2) == "");
  confirms.on_wal_durable(5);
  confirms.on_wal_durable(4);
  CHECK(confirms.durable_write() == 5);
  CHECK(release(confirms, 0) == "");
  CHECK(release(confirms, 1) == "1/1:+1-1");
  CHECK(release(confirms, 2) == "1/1:+2-2");
  CHECK(confirms.empty());
}

TEST_CASE("a mirror delays the first confirm only once the WAL write is durable") {
  PendingConfirms confirms;
  add(confirms, 1, 5, 2);
  CHECK_FALSE(confirms.waits_beyond(1));
  confirms.on_wal_durable(5);
  CHECK(confirms.waits_beyond(1));
  CHECK_FALSE(confirms.waits_beyond(2));
}

TEST_CASE("a batch is durable when every mirror that blocks confirms has it") {
  const TestMirror behind{1}, current{2};
  CHECK(durable_on_mirrors(std::vector<TestMirror>{}, 3) == 3);
  CHECK(durable_on_mirrors(std::vector<TestMirror>{current, behind}, 3) == 1);
}

}  // namespace warren::confirms_test
