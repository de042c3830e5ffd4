// bench-wire: measures encoding and decoding of one item for another node, in nanoseconds of CPU time.
#include <fmt/core.h>

#include <utility>

#include "amqp/properties.hpp"
#include "base/check.hpp"
#include "shard/wire/batch_codec.hpp"
#include "tests/bench/timing.hpp"

namespace warren::bench {
namespace {

constexpr int kRounds = 101;
constexpr std::size_t kItems = 256;
constexpr QueueRef kQueue{QueueId(1000), Epoch(3)};
constexpr SessionRef kSession{SessionId(1ull << 48 | 1000), NodeId(2), 1};
constexpr broker::ChannelRef kChannel{1, 1};

broker::MessageRef small_message() {
  return broker::make_message("", "queue", amqp::kNoProperties, "sixteen bytes...", {});
}

template <class Fill>
void measure(const char* name, Fill fill) {
  shard::ShardBatch batch;
  for (std::size_t i = 0; i < kItems; ++i) fill(batch, i);
  RoundTimes writing;
  RoundTimes reading;
  ByteBuffer bytes;
  for (int round = 0; round < kRounds; ++round) {
    bytes.clear();
    const double begin = thread_ns();
    encode(batch, bytes);
    const double written = thread_ns();
    shard::ShardBatch back;
    WARREN_CHECK(shard::decode(bytes.view(), back), "an encoded batch can be decoded");
    back = {};
    reading.add(thread_ns() - written, kItems);
    writing.add(written - begin, kItems);
  }
  fmt::print("{:<10} {:4} bytes, {:6.1f} ns to write, {:6.1f} ns to read and drop\n", name, bytes.size() / kItems,
             writing.median(), reading.median());
}

void measure_all() {
  measure("enqueue", [](shard::ShardBatch& batch, std::size_t i) {
    batch.queue_commands.push_back({kQueue, broker::Enqueue{small_message(), kSession, kChannel, 100'000 + i}});
  });
  measure("delivery", [held = std::vector<broker::MessageRef>()](shard::ShardBatch& batch, std::size_t i) mutable {
    held.push_back(small_message());
    batch.session_events.push_back(
        {kSession, broker::Delivery{held.back(), kQueue, 100'000 + i, kChannel, broker::ConsumerId(1), false}});
  });
  measure("confirmed", [](shard::ShardBatch& batch, std::size_t i) {
    batch.session_events.push_back({kSession, broker::PublishConfirmed{kChannel, 100'000 + i, 100'000 + i}});
  });
  measure("settle", [](shard::ShardBatch& batch, std::size_t i) {
    batch.queue_commands.push_back(
        {kQueue, broker::Ack{kSession, kChannel, 100'000 + i, 100'000 + i, broker::AckOutcome::acked}});
  });
}

}  // namespace
}  // namespace warren::bench

int main() { warren::bench::measure_all(); }
