#include "shard/wire/body_parts.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "base/limits.hpp"
#include "shard/wire/batch_codec.hpp"
#include "shard/wire/received_batches.hpp"
#include "tests/shard/wire/batch_samples.hpp"

namespace warren::body_parts_test {

using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

// No two parts of it are equal.
std::string body_of(std::size_t bytes, char fill) {
  std::string body(bytes, fill);
  for (std::size_t at = 0; at < bytes; at += kBodyPartBytes) body[at] = static_cast<char>(at / kBodyPartBytes);
  return body;
}

std::string joined(const broker::session::Output& output) {
  std::string bytes;
  output.for_each_piece([&](std::string_view piece) {
    bytes.append(piece);
    return true;
  });
  return bytes;
}

// The frames of a lane for a batch that publishes these messages.
struct Sent {
  explicit Sent(const std::vector<broker::MessageRef>& messages) {
    ShardBatch publishes;
    for (const broker::MessageRef& message : messages)
      publishes.queue_commands.push_back({kQueue, broker::Enqueue{message, kSession, kChannel, 0}});
    broker::session::Output output;
    std::vector<broker::MessageRef> detached;
    encode(publishes, output, &detached);
    batch = joined(output);
    for (const broker::MessageRef& message : detached)
      for (std::size_t part = 0; part < body_part_count(*message); ++part) {
        output.clear();
        append_body_part(message, part, output);
        parts.push_back(joined(output));
      }
  }

  // None: the receiver has refused something.
  std::optional<std::vector<broker::MessageRef>> receive() const {
    ReceivedBatches received;
    for (const std::string& part : parts)
      if (!received.add_body_part(part)) return std::nullopt;
    if (!received.add(0, batch)) return std::nullopt;
    std::vector<broker::MessageRef> messages;
    received.take([&](ShardIndex, const ShardBatch& whole) {
      for (const broker::AddressedCommand& one : whole.queue_commands)
        messages.push_back(std::get<broker::Enqueue>(one.command).message);
    });
    return messages;
  }

  std::vector<std::string> parts;
  std::string batch;
};

std::string first_part_of(std::size_t body_bytes) {
  std::string part(sizeof(std::uint32_t) + 1, 'x');
  store_big(part.data(), static_cast<std::uint32_t>(body_bytes));
  return part;
}

}  // namespace

TEST_CASE("long bodies travel ahead of their batch, each once, and return to their messages") {
  const std::vector bodies{body_of(kDetachedBodyBytesMin + 1, 'a'), body_of(5'000, 'b'),
                           body_of(kDetachedBodyBytesMin, 'c')};
  const Sent sent = [&] {
    const broker::MessageRef first = sample_message(bodies[0]);
    return Sent({first, sample_message(bodies[1]), sample_message(bodies[2]), broker::with_traits(*first, {})});
  }();
  CHECK(sent.parts.size() == 2 * kDetachedBodyBytesMin / kBodyPartBytes + 1);
  CHECK(sent.batch.size() < 6'000);
  const auto messages = sent.receive();
  REQUIRE(messages);
  REQUIRE(messages->size() == 4);
  for (std::size_t i = 0; i < bodies.size(); ++i) CHECK(((*messages)[i]->body() == bodies[i]));
  CHECK((*messages)[3]->body_address() == (*messages)[0]->body_address());
}

TEST_CASE("a body that arrives in parts is not kept if it is in memory already") {
  const broker::MessageRef message = sample_message(body_of(kDetachedBodyBytesMin, 'a'));
  const auto messages = Sent({message}).receive();
  REQUIRE(messages);
  CHECK(messages->front()->body_address() == message->body_address());
}

TEST_CASE("a batch whose parts do not fit it is invalid") {
  Sent sent({sample_message(body_of(kDetachedBodyBytesMin, 'a'))});
  const Sent longer({sample_message(body_of(kDetachedBodyBytesMin + 1, 'b'))});
  SUBCASE("no part") { sent.parts.clear(); }
  SUBCASE("a missing part") { sent.parts.pop_back(); }
  SUBCASE("an empty part") { sent.parts.insert(sent.parts.begin(), sent.parts[0].substr(0, sizeof(std::uint32_t))); }
  SUBCASE("a part beyond the end") { sent.parts.back() += 'x'; }
  SUBCASE("a part of another body") { sent.parts[1] = longer.parts[1]; }
  SUBCASE("a body of another size") { sent.parts = longer.parts; }
  SUBCASE("a body too many") { sent.parts.insert(sent.parts.end(), longer.parts.begin(), longer.parts.end()); }
  CHECK_FALSE(sent.receive());
}

TEST_CASE("the size of a body is checked before its memory is allocated") {
  const std::size_t before = shared_bytes_in_memory();
  for (const std::size_t bytes : {kDetachedBodyBytesMin - 1, std::size_t{limits::kBodyBytesCeiling} + 1}) {
    BodyAssembler bodies;
    CHECK_FALSE(bodies.add(first_part_of(bytes)));
    CHECK(shared_bytes_in_memory() == before);
  }
}

}  // namespace warren::body_parts_test
