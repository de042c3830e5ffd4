#include "shard/wire/received_batches.hpp"

#include <doctest/doctest.h>
#include <fmt/core.h>

#include <limits>
#include <string>

#include "shard/wire/batch_codec.hpp"

namespace warren::received_batches_test {

using namespace warren::shard;

namespace {

// A batch with one command, for the queue with this id.
std::string encoded(std::uint64_t queue, std::uint64_t revision = 1, std::int64_t credit_bytes = 10) {
  ShardBatch batch;
  batch.catalog_revision = Revision(revision);
  batch.credit_bytes = credit_bytes;
  batch.queue_commands.push_back({{QueueId(queue), Epoch(1)}, broker::Purge{}});
  std::string bytes;
  encode(batch, bytes);
  return bytes;
}

// For each batch its shard, its queues and its credit.
std::string take_text(ReceivedBatches& received) {
  std::string text;
  received.take([&](ShardIndex to, const ShardBatch& batch) {
    text += fmt::format("[{}:", to);
    for (const broker::AddressedCommand& command : batch.queue_commands)
      text += fmt::format(" {}", command.to.id.value);
    text += fmt::format(" +{}]", batch.credit_bytes);
  });
  return text;
}

}  // namespace

TEST_CASE("received batches for the same shard are joined in their order, and their credit is added") {
  ReceivedBatches received;
  CHECK(received.add(0, encoded(1)));
  CHECK(received.add(1, encoded(2)));
  CHECK(received.add(0, encoded(3)));
  CHECK(take_text(received) == "[0: 1 3 +20][1: 2 +10]");
  CHECK(take_text(received).empty());
}

TEST_CASE("a received batch is not joined across a change of the catalog") {
  ReceivedBatches received;
  CHECK(received.add(0, encoded(1, 7)));
  CHECK(received.add(0, encoded(2, 8)));
  CHECK(received.add(0, encoded(3, 7)));
  CHECK(take_text(received) == "[0: 1 +10][0: 2 +10][0: 3 +10]");
}

TEST_CASE("received batches whose credit overflows together are invalid") {
  ReceivedBatches received;
  CHECK(received.add(0, encoded(1, 1, std::numeric_limits<std::int64_t>::max())));
  CHECK_FALSE(received.add(0, encoded(2)));
}

}  // namespace warren::received_batches_test
