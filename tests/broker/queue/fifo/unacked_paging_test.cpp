// Examples for paging unacked messages. Random cases are in queue_model_test.
#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::queue_unacked_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr std::size_t kBodyBytes = 1000;

// A queue whose messages a, b, c ... are unacked and only in the store.
struct PagedOutFixture : QueueFixture {
  explicit PagedOutFixture(int count, const QueueSettings& settings = {}) : QueueFixture(settings) {
    handle = consume(1);
    for (int i = 0; i < count; ++i) publish(message(std::string(1, static_cast<char>('a' + i)), kBodyBytes));
    take_events<Delivery>();
    page_out();
  }

  void page_out() {
    std::vector<ChunkWrite> fresh;
    queue.messages().page_out(1 << 20, 3 * kBodyBytes, now, fresh);
    queue.messages().page_out_unacked(1 << 20, 3 * kBodyBytes, now, fresh);
    for (const ChunkWrite& write : fresh) queue.messages().on_chunk_written(write.key.priority, write.key.first);
    writes.insert(writes.end(), fresh.begin(), fresh.end());
  }
  // Loads the chunks that the queue requests. Returns their number.
  std::size_t load_chunk(bool damaged = false) {
    std::size_t count = 0;
    std::vector<ChunkRequest> loads;
    for (queue.take_chunk_requests(1 << 20, loads, true); !loads.empty();
         queue.take_chunk_requests(1 << 20, loads, true))
      for (const ChunkRequest& load : std::exchange(loads, {})) {
        ++count;
        for (const ChunkWrite& write : writes)
          if (write.key.priority == load.priority && write.key.first == load.first)
            lost_messages += queue.on_chunk_loaded(
                load.priority, load.first, damaged ? std::vector<StoredMessage>() : write.messages, now, effects);
        end_batch();
      }
    return count;
  }

  ConsumerHandle handle;
  std::vector<ChunkWrite> writes;
  std::uint32_t lost_messages = 0;
};

QueueSettings dead_lettering_settings() {
  QueueSettings settings;
  settings.dead_letter = DeadLetterTarget{"dlx", {}};
  return settings;
}

}  // namespace

TEST_CASE("unacked messages are paged out, and an ack needs nothing from the store") {
  PagedOutFixture paged(9);
  CHECK(paged.queue.messages().memory().unacked_bytes == 0);
  CHECK(paged.queue.stats().unacked == 9);
  paged.ack(1, 9, AckOutcome::acked);
  CHECK(paged.queue.stats().unacked == 0);
  CHECK(paged.load_chunk() == 0);
  CHECK(paged.erased_chunks.size() == paged.writes.size());
}

TEST_CASE("paged-out messages are requeued at their old position, marked as redelivered if a client received them") {
  PagedOutFixture paged(6);
  paged.cancel(1, paged.handle);
  paged.publish("z");
  paged.ack(4, 6, AckOutcome::requeued);
  paged.ack(1, 1, AckOutcome::undelivered);
  paged.ack(3, 3, AckOutcome::requeued);
  CHECK(paged.queue.stats().ready_body_bytes == 5 * kBodyBytes);
  CHECK(paged.load_chunk() == 0);
  paged.take_events<Delivery>();
  paged.consume(2);
  paged.load_chunk();
  CHECK(paged.take_deliveries() == "a* c* d* e* f* z");
}

TEST_CASE("requeued messages are paged out again, except the next one") {
  QueueFixture fixture;
  const ConsumerHandle handle = fixture.consume(1);
  for (int i = 0; i < 50; ++i) fixture.publish(message("k", kBodyBytes));
  fixture.cancel(1, handle);
  fixture.ack(1, 50, AckOutcome::requeued);
  const std::size_t all = fixture.queue.messages().memory().ready_bytes;
  std::vector<ChunkWrite> writes;
  fixture.queue.messages().page_out(1 << 20, 5 * kBodyBytes, fixture.now, writes);
  for (const ChunkWrite& write : writes) fixture.queue.messages().on_chunk_written(write.key.priority, write.key.first);
  CHECK(fixture.queue.messages().memory().ready_bytes == all / 50);
  CHECK(fixture.queue.stats().ready == 50);
}

TEST_CASE("rejected messages are loaded before they are dead-lettered, in the order of rejection") {
  PagedOutFixture paged(5, dead_lettering_settings());
  paged.publish("late");
  paged.ack(4, 4, AckOutcome::rejected);
  paged.ack(6, 6, AckOutcome::rejected);
  paged.ack(1, 2, AckOutcome::rejected);
  CHECK(paged.take_dead_letters() == "");
  CHECK(paged.load_chunk() > 0);
  CHECK(paged.take_dead_letters() == "d:rejected late:rejected a:rejected b:rejected");
  paged.publish("hot");
  paged.ack(7, 7, AckOutcome::rejected);
  CHECK(paged.take_dead_letters() == "hot:rejected");
  CHECK(paged.lost_messages == 0);
}

TEST_CASE("rejected messages without a dead-letter exchange are dropped without being loaded") {
  PagedOutFixture paged(5);
  paged.ack(1, 5, AckOutcome::rejected);
  CHECK(paged.load_chunk() == 0);
  CHECK(paged.queue.stats().unacked == 0);
}

TEST_CASE("the messages of a corrupt chunk are counted as lost when they are requeued or dead-lettered") {
  PagedOutFixture back(3);
  back.ack(1, 3, AckOutcome::requeued);
  back.load_chunk(true);
  CHECK(back.lost_messages == 3);
  CHECK(back.queue.stats().ready == 0);
  PagedOutFixture dead(3, dead_lettering_settings());
  dead.ack(1, 3, AckOutcome::rejected);
  CHECK(dead.take_dead_letters() == "");
  dead.load_chunk(true);
  CHECK(dead.lost_messages == 3);
  CHECK(dead.take_dead_letters() == "");
}

TEST_CASE("messages of several priorities are paged out, and return by priority") {
  QueueSettings settings;
  settings.max_priority = 2;
  PagedOutFixture paged(0, settings);
  for (const auto& [key, priority] :
       std::initializer_list<std::pair<const char*, std::uint8_t>>{{"a", 0}, {"b", 2}, {"c", 1}, {"d", 2}})
    paged.publish(message(key, kBodyBytes, {.priority = priority}));
  paged.page_out();
  CHECK(paged.queue.messages().memory().unacked_bytes == 0);
  paged.take_events<Delivery>();
  paged.ack(1, 4, AckOutcome::requeued);
  paged.load_chunk();
  CHECK(paged.take_deliveries() == "b* d* c* a*");
}

}  // namespace warren::queue_unacked_test
