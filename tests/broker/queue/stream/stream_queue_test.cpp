#include "broker/queue/stream/stream_queue.hpp"

#include <doctest/doctest.h>

#include <map>

#include "amqp/properties.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::stream_queue_test {

using namespace warren::broker;
using namespace warren::broker::testing;
using Offsets = std::vector<Offset>;

// A durable stream with its host: commits and the store act when a test says so.
struct Stream {
  explicit Stream(QueueSettings given = {}) : settings(std::move(given)) {
    settings.durable = true;
    effects.streams = &context;
    wal.begin({});
    restart({});
    commit();
  }
  void restart(QueueContents contents) {
    queue.emplace(QueueRef{QueueId(7), Epoch(++epoch)}, settings, now).messages().load(std::move(contents));
    end_batch();
  }
  QueueContents stop() { return queue->take_contents(); }
  void end_batch() { queue->end_batch(now, effects); }
  void run(QueueCommand command) {
    step_one(*queue, std::move(command), now, effects);
    end_batch();
  }
  void publish(int count) {
    while (count-- > 0) run(Enqueue{message("m", 1000), kPublisherSession, kChannel});
  }
  void commit(bool succeeds = true) {
    for (const AddressedEvent& one : std::exchange(waiting, {}))
      if (one.to == context.commit_session)
        queue->on_committed({{}, std::get<StreamCommitted>(one.event).ticket, succeeds}, now);
    end_batch();
  }
  void advance_s(int seconds) {
    now = {now.instant_ms + seconds * 1000, now.wall_s + seconds};
    if (queue->next_deadline() <= now.instant_ms) end_batch();
  }
  void consume(amqp::Value start, std::uint16_t prefetch = 100, amqp::Table arguments = {}) {
    arguments.set(kStreamOffsetArgument, std::move(start));
    run(Consume{kConsumerSession, kChannel, ConsumerId(++consumers), "", std::move(arguments), 0, prefetch});
  }
  // In chunks of three messages.
  void page_out() {
    std::vector<ChunkWrite> writes;
    queue->messages().page_out(SIZE_MAX, 3000, now, writes);
    for (const ChunkWrite& write : writes) {
      store[write.key.first] = write.messages;
      queue->messages().on_chunk_written(0, write.key.first);
    }
  }
  // Answers all requests for chunks, and returns the new deliveries.
  Offsets read() {
    std::vector<ChunkRequest> loads;
    for (std::size_t at = 0; queue->take_chunk_requests(1 << 20, loads, true), at < loads.size(); ++at, ++reads) {
      lost += queue->on_chunk_loaded(0, loads[at].first, store[loads[at].first], now, effects);
      end_batch();
      context.cache.trim(cache_bytes);
    }
    Offsets offsets;
    for (const AddressedEvent& one : std::exchange(events, {}))
      if (const auto* delivery = std::get_if<Delivery>(&one.event)) {
        offsets.push_back(delivery->counter);
        receipt = delivery->position;
      }
    return offsets;
  }

  QueueSettings settings;
  Now now{0, 1'000'000};
  StreamContext context{{session_id(Service::stream_commits), NodeId(1), 0}};
  std::vector<AddressedEvent> events, waiting;
  std::vector<RejectedPublish> rejected_publishes;
  std::vector<DeletionRequest> deletions;
  std::vector<ChunkKey> erased;
  WalRecordWriter wal;
  QueueEffects effects{events, rejected_publishes, deletions, wal, waiting, erased};
  std::optional<StreamQueue> queue;
  std::map<Position, std::vector<StoredMessage>> store;
  std::size_t cache_bytes = SIZE_MAX;
  std::uint32_t epoch = 0, consumers = 0, reads = 0, lost = 0;
  Position receipt = 0;  // of the last delivery
};

TEST_CASE_FIXTURE(Stream, "a reader gets a message only after its commit, which is repeated if it fails") {
  consume("first");
  publish(2);
  commit(false);
  advance_s(1);
  CHECK(read().empty());
  commit();
  CHECK(read() == Offsets{0, 1});
}

TEST_CASE_FIXTURE(Stream, "an ack gives credit only to the reader that got the delivery") {
  publish(3);
  commit();
  consume("first", 2);
  consume("first", 1);
  CHECK(read() == Offsets{0, 1, 0});
  run(Ack{kConsumerSession, kChannel, receipt, receipt, AckOutcome::requeued});
  CHECK(read() == Offsets{1});
}

TEST_CASE_FIXTURE(Stream, "a new owner resolves 'next' and 'last' when it has committed its tail") {
  publish(3);
  restart(stop());
  consume("next");
  consume("last");
  CHECK(events.empty());
  commit();
  CHECK(read() == Offsets{2});
}

TEST_CASE_FIXTURE(Stream, "a new owner drops the messages of an owner that it had not caught up with") {
  publish(2);
  QueueContents contents = stop();
  contents.messages.push_back({message("repeated"), first_position(Epoch(++epoch))});
  contents.next_position = contents.messages.back().position + 1;
  restart(std::move(contents));
  CHECK(queue->log().end() == 2);
  CHECK(queue->messages().positions().count() == 2);
}

TEST_CASE_FIXTURE(Stream, "a stream appends a numbered publish once, also after a change of its owner") {
  const Enqueue numbered{.message = message("m"),
                         .publisher = {session_id(Service::resender), NodeId(2), 0},
                         .channel = kChannel,
                         .sequence = 1,
                         .starts = true};
  run(numbered);
  restart(stop());
  run(numbered);
  CHECK(queue->log().end() == 1);
}

TEST_CASE_FIXTURE(Stream, "a message that may be a duplicate gets the header x-redelivered") {
  run(Enqueue{.message = message("a"), .publisher = {}, .channel = {}});
  run(Enqueue{.message = message("a"), .publisher = {}, .channel = {}, .redelivered = true});
  std::vector<bool> flags;
  queue->log().for_each_in_memory([&](const QueuedMessage& queued, bool) {
    flags.push_back(amqp::decode_properties(queued.message->properties())->headers.find("x-redelivered") != nullptr);
  });
  CHECK(flags == std::vector{false, true});
}

TEST_CASE_FIXTURE(Stream, "readers of paged-out messages") {
  publish(4);
  advance_s(10);
  publish(5);
  page_out();
  publish(1);
  commit();
  SUBCASE("share the chunks, outside of the memory of queues") {
    consume("first");
    consume("first");
    CHECK(read().size() == 20);
    CHECK(reads == 3);
    CHECK(queue->messages().memory().ready_bytes < 2000);
  }
  SUBCASE("need no room in the cache") {
    cache_bytes = 0;
    consume(std::int64_t{2});
    CHECK(read() == Offsets{2, 3, 4, 5, 6, 7, 8, 9});
  }
  SUBCASE("start at a time inside a chunk") {
    consume("5s");
    CHECK(read() == Offsets{4, 5, 6, 7, 8, 9});
    CHECK(reads == 2);
  }
  SUBCASE("skip a corrupt chunk") {
    store[4].clear();
    consume("first");
    CHECK(read() == Offsets{0, 1, 2, 6, 7, 8, 9});
    CHECK(lost == 3);
  }
}

TEST_CASE_FIXTURE(Stream, "a filter that skips many messages continues in later steps") {
  publish(5000);
  ByteBuffer red;
  amqp::encode_properties({.has_headers = true, .headers = {{{"x-stream-filter-value", "red"}}}}, red);
  run(Enqueue{make_message("", "", red.view(), "", {}), kPublisherSession, kChannel});
  commit();
  consume("first", 1, {{{"x-stream-filter", "red"}}});
  CHECK(read().empty());
  advance_s(0);
  CHECK(read() == Offsets{5000});
}

TEST_CASE("retention by size keeps at least the limit, and erases chunks when the cut is committed") {
  Stream stream({.max_length_bytes = 4000});
  stream.publish(12);
  stream.page_out();
  stream.commit();
  stream.advance_s(1);
  CHECK(stream.queue->log().offsets().first() == 6);
  CHECK(stream.erased.empty());
  stream.commit();
  CHECK(stream.erased.size() == 2);
  CHECK(stream.queue->stats().ready_body_bytes == 6000);
}

TEST_CASE("offsets continue after retention by age has removed everything") {
  Stream stream({.max_age_ms = 10'000});
  stream.publish(1);
  stream.advance_s(5);
  stream.publish(1);
  stream.page_out();
  stream.commit();
  stream.advance_s(6);
  CHECK(stream.queue->depth().ready == 2);
  stream.advance_s(5);
  stream.commit();
  CHECK(stream.queue->messages().positions().empty());
  stream.restart(stream.stop());
  stream.publish(1);
  stream.commit();
  stream.consume("first");
  CHECK(stream.read() == Offsets{2});
}

TEST_CASE_FIXTURE(Stream, "readers wait for a turn when other streams have spent the budget of the step") {
  publish(1);
  commit();
  context.work.refill(0);
  consume("first");
  CHECK(read().empty());
  context.work.refill(1);
  REQUIRE(context.can_continue());
  CHECK(context.interrupted.take() == QueueId(7));
  end_batch();
  CHECK(read() == Offsets{0});
  CHECK(context.work.spent());
}

}  // namespace warren::stream_queue_test
