#include "broker/message.hpp"

#include <doctest/doctest.h>

#include <cstring>
#include <string>
#include <thread>
#include <vector>

#include "base/limits.hpp"
#include "base/pool.hpp"

namespace warren::message_test {

using namespace warren::broker;

namespace {

MessageRef message_with_body(std::string_view body) {
  MessageBuilder draft("exchange", "key", std::string_view("\0\0", 2), body.size(), {.priority = 3});
  draft.append(body);
  return draft.finish();
}

}  // namespace

TEST_CASE("a message gives back its parts, names also as short strings in one piece") {
  const MessageRef message = message_with_body("body");
  CHECK(message->exchange() == "exchange");
  CHECK(message->routing_key() == "key");
  CHECK(message->encoded_names() == std::string_view("\x08"
                                                     "exchange\x03key"));
  CHECK(message->properties() == std::string_view("\0\0", 2));
  CHECK(message->body() == "body");
  CHECK(message->body_bytes() == 4);
  CHECK(message->traits().priority == 3);
  CHECK(message->footprint_bytes() >= sizeof(Message) + 8 + 3 + 2 + 2 + 4);
}

TEST_CASE("all parts may be empty, and names may have 255 bytes") {
  MessageBuilder empty("", "", "", 0, {});
  const MessageRef message = empty.finish();
  CHECK(message->exchange().empty());
  CHECK(message->body().empty());
  const std::string name(255, 'n');
  MessageBuilder full(name, name, "", 1 << 20, {});
  full.append(std::string(1 << 20, 'b'));
  CHECK(full.finish()->routing_key() == name);
}

TEST_CASE("a draft takes memory for what has come, not for what was announced") {
  const std::int64_t before = pool::live_bytes();
  MessageBuilder draft("exchange", "key", "", limits::kBodyBytesCeiling, {});
  CHECK(pool::live_bytes() - before < 8192);
  draft.append("some");
  CHECK(pool::live_bytes() - before < 8192);
}

TEST_CASE("a body that comes in parts of any size is put together in order") {
  for (const std::size_t part : {1u, 999u, 4096u, 70'000u, 200'000u}) {
    std::string body(300'001, ' ');
    for (std::size_t i = 0; i < body.size(); ++i) body[i] = static_cast<char>(i * 31 >> 4);
    MessageBuilder draft("exchange", "key", std::string_view("\0\0", 2), body.size(), {});
    for (std::size_t at = 0; at < body.size(); at += part) draft.append(std::string_view(body).substr(at, part));
    const MessageRef message = draft.finish();
    CHECK(message->body() == body);
    CHECK(message->routing_key() == "key");
  }
}

TEST_CASE("a finished draft is empty") {
  MessageBuilder draft("", "", "", 0, {});
  CHECK(draft);
  const MessageRef message = draft.finish();
  CHECK(message);
  CHECK_FALSE(draft);
}

TEST_CASE("references share one message, which outlives all but the last") {
  MessageRef first = message_with_body("body");
  MessageRef second = first;
  CHECK(second.get() == first.get());
  first = MessageRef();
  CHECK_FALSE(first);
  CHECK(second->body() == "body");
  const MessageRef third = std::move(second);
  CHECK_FALSE(second);
  CHECK(third->body() == "body");
}

TEST_CASE("references may be taken and dropped on several threads") {
  const MessageRef message = message_with_body("body");
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i)
    threads.emplace_back([message] {
      for (int turn = 0; turn < 10'000; ++turn) {
        const MessageRef copy = message;
        if (copy->body_bytes() != 4) return;
      }
    });
  for (std::thread& thread : threads) thread.join();
  CHECK(message->body() == "body");
}

TEST_CASE("a derived message shares a large body, which outlives the original, and copies a small one") {
  const std::string_view no_properties("\0\0", 2);
  for (const std::size_t bytes : {Message::kLargeBytes - 1, Message::kLargeBytes, std::size_t{1} << 20}) {
    const std::string body(bytes, 'm');
    MessageBuilder builder("e", "k", no_properties, bytes, {});
    for (std::size_t at = 0; at < bytes; at += 1000) builder.append(std::string_view(body).substr(at, 1000));
    MessageRef original = builder.finish();
    CHECK_FALSE(original->is_body_shared());
    const MessageRef derived = derive_message("other", "key", no_properties, *original, {.persistent = true});
    const bool is_large = bytes >= Message::kLargeBytes;
    CHECK((derived->body_address() == original->body_address()) == is_large);
    CHECK(derived->is_body_shared() == is_large);
    CHECK((make_message("", "", no_properties, body, {})->body_address() == original->body_address()) == is_large);
    original = {};
    CHECK(derived->body() == body);
    CHECK(derived->exchange() == "other");
  }
}

}  // namespace warren::message_test
