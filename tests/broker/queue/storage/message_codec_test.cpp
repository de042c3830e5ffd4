#include "broker/queue/storage/message_codec.hpp"

#include <doctest/doctest.h>

#include <string>

#include "base/rng.hpp"
#include "tests/broker/queue/storage/bytes.hpp"
#include "tests/broker/queue/storage/recorded.hpp"

namespace warren::message_codec_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

std::string encoded_message(const Message& message) {
  ByteBuffer out;
  append_message(out, message);
  CHECK(out.size() <= message_record_bytes_max(message));
  return std::string(out.view());
}

}  // namespace

TEST_CASE("a message is encoded as the format says") {
  const MessageRef plain = make_message("ex", "key", literal("\x10\x00\x02"), "body", {});
  CHECK(encoded_message(*plain) == literal("\x00\x00\x03\x04\x02"
                                           "ex\x03key\x10\x00\x02"
                                           "body"));
  const MessageTraits traits{.expiration_ms = 300, .priority = 7, .persistent = true, .dead_lettered = true};
  const MessageRef rich = make_message("", "", literal("\x00\x00"), std::string(200, 'b'), traits);
  CHECK(encoded_message(*rich) == literal("\x07\x07\xac\x02\x02\xc8\x01\x00\x00\x00\x00") + std::string(200, 'b'));
}

TEST_CASE("a decoded message equals the encoded one") {
  Rng rng(1);
  for (int round = 0; round < 500; ++round) {
    const MessageRef message = random_message(rng);
    const std::string bytes = encoded_message(*message) + "rest";
    VarintReader reader(bytes);
    const MessageRef again = broker::testing::read_message(reader);
    REQUIRE(again);
    CHECK(same_message(*again, *message));
    CHECK(reader.offset() == bytes.size() - 4);
    CHECK(message_record_bytes(*message) == bytes.size() - 4);
  }
}

TEST_CASE("a truncated record is invalid") {
  const std::string bytes =
      encoded_message(*make_message("ex", "key", literal("\x00\x00"), "body", {.expiration_ms = 200}));
  for (std::size_t length = 0; length < bytes.size(); ++length) {
    VarintReader reader(std::string_view(bytes).substr(0, length));
    CHECK_FALSE(broker::testing::read_message(reader));
    CHECK_FALSE(reader.ok());
  }
}

TEST_CASE("sizes beyond the end of the record allocate no memory") {
  // Flags, priority, then a size of 2^63 for the properties, for the body, or for both so that their sum wraps around.
  const std::string huge = literal("\xff\xff\xff\xff\xff\xff\xff\xff\x7f");
  for (const std::string& bytes :
       {literal("\x00\x00") + huge + literal("\x00\x00\x00"), literal("\x00\x00\x00") + huge + literal("\x00\x00"),
        literal("\x00\x00") + huge + huge + literal("\x00\x00"), literal("\x00\x00\x00\x00\xff\x00")}) {
    VarintReader reader(bytes);
    CHECK_FALSE(broker::testing::read_message(reader));
  }
}

TEST_CASE("random bytes are rejected or decoded, and never read beyond their end") {
  Rng rng(2);
  int read = 0;
  for (int round = 0; round < 20'000; ++round) {
    const std::string bytes = random_bytes(rng, 40);
    VarintReader reader(bytes);
    const MessageRef message = broker::testing::read_message(reader);
    CHECK(reader.offset() <= bytes.size());
    CHECK(static_cast<bool>(message) == reader.ok());
    read += static_cast<bool>(message);
  }
  CHECK(read > 0);
}

TEST_CASE("varints have seven bits per byte") {
  for (const auto& [number, bytes] : {std::pair<std::uint64_t, std::string>{0, literal("\x00")},
                                      {127, "\x7f"},
                                      {128, "\x80\x01"},
                                      {300, "\xac\x02"},
                                      {~std::uint64_t{0}, "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"}}) {
    ByteBuffer out;
    append_varint(out, number);
    CHECK(out.view() == bytes);
    VarintReader reader(bytes);
    CHECK(reader.varint() == number);
    CHECK((reader.ok() && reader.at_end()));
    VarintReader cut(std::string_view(bytes).substr(0, bytes.size() - 1));
    CHECK(cut.varint() == 0);
    CHECK_FALSE(cut.ok());
  }
  VarintReader endless("\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01");
  CHECK(endless.varint() == 0);
  CHECK_FALSE(endless.ok());
}

}  // namespace warren::message_codec_test
