#include "broker/queue/dead_letter.hpp"
#include "base/limits.hpp"

#include <doctest/doctest.h>

#include <initializer_list>

#include "amqp/properties.hpp"
#include "broker/queue/storage/message_codec.hpp"
#include "tests/broker/queue/storage/recorded.hpp"

namespace warren::dead_letter_test {

using namespace warren::broker;
using amqp::Array;
using amqp::Table;
using amqp::Value;

namespace {

const DeadLetterTarget kKeepRoutingKey{"dlx", {}};

MessageRef message_with(const amqp::Properties& properties, const MessageTraits& traits = {},
                        std::string_view exchange = "ex", std::string_view key = "key") {
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  MessageBuilder draft(exchange, key, encoded.view(), 4, traits);
  draft.append("body");
  return draft.finish();
}

MessageRef plain_message() { return message_with({}); }

MessageRef with_headers(const Table& headers) {
  amqp::Properties properties;
  properties.has_headers = true;
  properties.headers = headers;
  return message_with(properties);
}

Array texts(std::initializer_list<std::string_view> all) {
  Array array;
  for (const std::string_view one : all) array.emplace_back(one);
  return array;
}

Table headers(const Message& message) {
  const auto properties = amqp::decode_properties(message.properties());
  REQUIRE(properties.ok());
  return properties->headers;
}

const Table& death_entry(const Table& headers, std::size_t number) {
  return *headers.find("x-death")->get<Array>()->at(number).get<Table>();
}

std::size_t death_count(const Table& headers) { return headers.find("x-death")->get<Array>()->size(); }

// Returns "queue/reason*count" for each x-death entry, newest first.
std::string history(const Message& message) {
  const Table all = headers(message);
  std::string text;
  for (std::size_t i = 0; i < death_count(all); ++i) {
    const Table& one = death_entry(all, i);
    if (i > 0) text += ' ';
    text += *one.find("queue")->text() + '/' + *one.find("reason")->text() + '*' +
            std::to_string(*amqp::as_integer(*one.find("count")));
  }
  return text;
}

std::string text_of(const Table& table, std::string_view name) {
  const Value* value = table.find(name);
  return value == nullptr ? "(none)" : value->text() == nullptr ? "(no text)" : *value->text();
}

}  // namespace

TEST_CASE("an x-death entry has these fields, of these types, in this order") {
  const MessageRef dead_letter = make_dead_letter(*plain_message(), "q", DeathReason::rejected, kKeepRoutingKey, 1234);
  const Table all = headers(*dead_letter);
  REQUIRE(death_count(all) == 1);
  const Table& one = death_entry(all, 0);
  std::string names;
  for (const auto& [name, value] : one.entries) names += name + ':' + std::string(amqp::type_name(value)) + ' ';
  CHECK(names == "count:long reason:longstr queue:longstr time:timestamp exchange:longstr routing-keys:array ");
  CHECK(text_of(one, "reason") == "rejected");
  CHECK(text_of(one, "queue") == "q");
  CHECK(text_of(one, "exchange") == "ex");
  CHECK(one.find("time")->get<amqp::Timestamp>()->seconds == 1234);
  CHECK(*one.find("routing-keys") == Value(texts({"key"})));
  CHECK(history(*make_dead_letter(*plain_message(), "q", DeathReason::expired, kKeepRoutingKey, 1)) == "q/expired*1");
  CHECK(history(*make_dead_letter(*plain_message(), "q", DeathReason::maxlen, kKeepRoutingKey, 1)) == "q/maxlen*1");
}

TEST_CASE("a dead letter has the target's exchange, and the body and other properties of the message") {
  amqp::Properties properties;
  properties.content_type = "text/plain";
  properties.delivery_mode = 2;
  properties.priority = 7;
  const MessageRef dead_letter = make_dead_letter(*message_with(properties, {.priority = 7, .persistent = true}), "q",
                                                  DeathReason::rejected, kKeepRoutingKey, 1);
  CHECK(dead_letter->exchange() == "dlx");
  CHECK(dead_letter->routing_key() == "key");
  CHECK(dead_letter->body() == "body");
  CHECK(dead_letter->traits().priority == 7);
  CHECK(dead_letter->traits().persistent);
  CHECK(dead_letter->traits().dead_lettered);
  const auto decoded = amqp::decode_properties(dead_letter->properties());
  CHECK(decoded->content_type == "text/plain");
  CHECK(decoded->delivery_mode == 2);
  CHECK(decoded->priority == 7);
}

TEST_CASE("the expiration is removed and kept in the x-death entry") {
  amqp::Properties properties;
  properties.expiration = "007";
  const MessageRef dead_letter =
      make_dead_letter(*message_with(properties, {.expiration_ms = 7}), "q", DeathReason::expired, kKeepRoutingKey, 1);
  CHECK_FALSE(amqp::decode_properties(dead_letter->properties())->expiration);
  CHECK(dead_letter->traits().expiration_ms == MessageTraits::kNoExpiration);
  const Table all = headers(*dead_letter);
  CHECK(death_entry(all, 0).entries.front().first == "original-expiration");
  CHECK(text_of(death_entry(all, 0), "original-expiration") == "7");
}

TEST_CASE("a repeated death increments the count and moves the entry to the front, with its first values") {
  const MessageRef one = make_dead_letter(*plain_message(), "q1", DeathReason::rejected, kKeepRoutingKey, 1);
  const MessageRef two = make_dead_letter(*one, "q2", DeathReason::expired, kKeepRoutingKey, 2);
  CHECK(history(*two) == "q2/expired*1 q1/rejected*1");
  const MessageRef three = make_dead_letter(*two, "q1", DeathReason::rejected, kKeepRoutingKey, 3);
  CHECK(history(*three) == "q1/rejected*2 q2/expired*1");
  const Table all = headers(*three);
  CHECK(text_of(death_entry(all, 0), "exchange") == "ex");
  CHECK(death_entry(all, 0).find("time")->get<amqp::Timestamp>()->seconds == 1);
  CHECK(history(*make_dead_letter(*three, "q1", DeathReason::expired, kKeepRoutingKey, 4)) ==
        "q1/expired*1 q1/rejected*2 q2/expired*1");
}

TEST_CASE("the x-first-death headers stay, the x-last-death headers change") {
  const MessageRef one = make_dead_letter(*plain_message(), "q1", DeathReason::rejected, kKeepRoutingKey, 1);
  const MessageRef two = make_dead_letter(*one, "q2", DeathReason::expired, kKeepRoutingKey, 2);
  const Table all = headers(*two);
  CHECK(text_of(all, "x-first-death-queue") == "q1");
  CHECK(text_of(all, "x-first-death-reason") == "rejected");
  CHECK(text_of(all, "x-first-death-exchange") == "ex");
  CHECK(text_of(all, "x-last-death-queue") == "q2");
  CHECK(text_of(all, "x-last-death-reason") == "expired");
  CHECK(text_of(all, "x-last-death-exchange") == "dlx");
}

TEST_CASE("without a key of the target, a dead letter has the keys of the message, with CC and BCC") {
  const MessageRef message = with_headers(Table{{{"CC", texts({"c1", "c2"})}, {"BCC", texts({"b"})}}});
  CHECK(dead_letter_keys(*message, kKeepRoutingKey) == std::vector<std::string>{"key", "c1", "c2", "b"});
  CHECK(dead_letter_keys(*message, {"dlx", "own"}) == std::vector<std::string>{"own"});
  const MessageRef dead_letter = make_dead_letter(*message, "q", DeathReason::rejected, kKeepRoutingKey, 1);
  CHECK(*death_entry(headers(*dead_letter), 0).find("routing-keys") == Value(texts({"key", "c1", "c2"})));
  CHECK(dead_letter_keys(*plain_message(), {"dlx", ""}) == std::vector<std::string>{""});
}

TEST_CASE("a target's key replaces CC for all later deaths, although the header stays") {
  const MessageRef message = with_headers(Table{{{"CC", texts({"c1"})}}});
  const MessageRef one = make_dead_letter(*message, "q1", DeathReason::rejected, {"dlx", "own"}, 1);
  CHECK(one->routing_key() == "own");
  CHECK(headers(*one).find("CC") != nullptr);
  CHECK(dead_letter_keys(*one, kKeepRoutingKey) == std::vector<std::string>{"own"});
  const MessageRef two = make_dead_letter(*one, "q2", DeathReason::rejected, kKeepRoutingKey, 2);
  CHECK(*death_entry(headers(*two), 0).find("routing-keys") == Value(texts({"own"})));
  CHECK(dead_letter_keys(*two, kKeepRoutingKey) == std::vector<std::string>{"own"});
  const MessageRef kept = make_dead_letter(*message, "q1", DeathReason::rejected, kKeepRoutingKey, 1);
  CHECK(dead_letter_keys(*kept, kKeepRoutingKey) == std::vector<std::string>{"key", "c1"});
}

TEST_CASE("the x-death history continues when a client publishes a dead letter again with its headers") {
  const MessageRef first = make_dead_letter(*plain_message(), "q", DeathReason::rejected, kKeepRoutingKey, 1);
  const MessageRef again = with_headers(headers(*first));
  const MessageRef second = make_dead_letter(*again, "q2", DeathReason::expired, kKeepRoutingKey, 2);
  CHECK(history(*second) == "q2/expired*1 q/rejected*1");
  CHECK(text_of(headers(*second), "x-first-death-queue") == "q");
  CHECK(text_of(headers(*second), "x-last-death-queue") == "q2");
  const MessageRef third =
      make_dead_letter(*with_headers(headers(*second)), "q", DeathReason::rejected, kKeepRoutingKey, 3);
  CHECK(history(*third) == "q/rejected*2 q2/expired*1");
}

TEST_CASE("a message that a client publishes again has its own keys, whatever its x-death history says") {
  const MessageRef first = make_dead_letter(*plain_message(), "q", DeathReason::rejected, kKeepRoutingKey, 1);
  Table again = headers(*first);
  again.set("CC", texts({"copy"}));
  CHECK(dead_letter_keys(*with_headers(again), kKeepRoutingKey) == std::vector<std::string>{"key", "copy"});
}

TEST_CASE("invalid x-death entries from a client are dropped") {
  Table event;
  event.set("reason", "rejected");
  event.set("queue", "q");
  Table half;
  half.set("queue", "q");
  const MessageRef message = with_headers(Table{{{"x-death", Array{1, "x", Value(half), Value(event)}}}});
  CHECK(history(*make_dead_letter(*message, "q", DeathReason::rejected, kKeepRoutingKey, 1)) == "q/rejected*1");
  const MessageRef odd = with_headers(Table{{{"x-death", "odd"}}});
  CHECK(history(*make_dead_letter(*odd, "q", DeathReason::rejected, kKeepRoutingKey, 1)) == "q/rejected*1");
}

TEST_CASE("the headers of a dead letter are sorted by name") {
  const MessageRef message = with_headers(Table{{{"zz", "1"}, {"aa", "2"}}});
  const Table all = headers(*make_dead_letter(*message, "q", DeathReason::rejected, kKeepRoutingKey, 1));
  CHECK(all.entries.front().first == "aa");
  CHECK(all.entries.back().first == "zz");
  CHECK(all.size() == 9);
}

TEST_CASE("a cycle ends where a message died before, unless a client has rejected it since") {
  const MessageRef expired = make_dead_letter(*plain_message(), "q1", DeathReason::expired, kKeepRoutingKey, 1);
  CHECK(cycle_queues(*expired).contains("q1"));
  CHECK_FALSE(cycle_queues(*expired).contains("q2"));
  const MessageRef twice = make_dead_letter(*expired, "q2", DeathReason::maxlen, kKeepRoutingKey, 2);
  CHECK(cycle_queues(*twice).contains("q1"));
  const MessageRef rejected = make_dead_letter(*twice, "q3", DeathReason::rejected, kKeepRoutingKey, 3);
  CHECK_FALSE(cycle_queues(*rejected).contains("q1"));
  CHECK_FALSE(cycle_queues(*rejected).contains("q3"));
  const MessageRef after = make_dead_letter(*rejected, "q4", DeathReason::expired, kKeepRoutingKey, 4);
  CHECK(cycle_queues(*after).contains("q4"));
  CHECK_FALSE(cycle_queues(*after).contains("q1"));
  CHECK_FALSE(cycle_queues(*plain_message()).contains("q1"));
}

TEST_CASE("deaths from before a client's publish make no cycle, but their counts continue") {
  const auto expire = [](const MessageRef& message, std::string_view queue) {
    return make_dead_letter(*message, queue, DeathReason::expired, kKeepRoutingKey, 1);
  };
  const MessageRef first = expire(expire(plain_message(), "long"), "short");
  MessageRef again = with_headers(headers(*first));
  SUBCASE("published by a client") {}
  SUBCASE("moved by an operator") { again = without_recent_deaths(first); }
  std::string counts = "short/expired*2 long/expired*2";
  SUBCASE("redriven, which also resets the counts") {
    again = make_redriven(first)->message;
    counts = "short/expired*1 long/expired*1";
  }
  const MessageRef retried = expire(again, "long");
  CHECK_FALSE(cycle_queues(*retried).contains("short"));
  CHECK(cycle_queues(*retried).contains("long"));
  CHECK_FALSE(cycle_queues(*expire(retried, "long")).contains("short"));
  CHECK(history(*expire(retried, "short")) == counts);

  ByteBuffer stored;
  append_message(stored, *retried);
  VarintReader reader(stored.view());
  const MessageRef loaded = broker::testing::read_message(reader);
  CHECK_FALSE(cycle_queues(*loaded).contains("short"));
  CHECK(cycle_queues(*expire(loaded, "short")).contains("long"));
}

TEST_CASE("target names that are too long for a message are truncated") {
  const DeadLetterTarget target{std::string(300, 'x'), std::string(300, 'k')};
  const MessageRef dead_letter = make_dead_letter(*plain_message(), "q", DeathReason::rejected, target, 1);
  CHECK(dead_letter->exchange().size() == 255);
  CHECK(dead_letter->routing_key().size() == 255);
}

TEST_CASE("a long CC header keeps routing the message, but x-death lists only its beginning") {
  const Array copies(20'000, Value("k"));
  MessageRef message = with_headers(Table{{{"CC", copies}}});
  const std::size_t published_bytes = message->properties().size();
  for (int hop = 0; hop < 12; ++hop) {
    message = make_dead_letter(*message, "q" + std::to_string(hop), DeathReason::expired, kKeepRoutingKey, 1);
    CHECK(message->properties().size() < published_bytes + limits::kAddedListBytesMax + 1000);
  }
  CHECK(death_count(headers(*message)) == 12);
  CHECK(dead_letter_keys(*message, kKeepRoutingKey).size() == 1 + copies.size());
  CHECK_FALSE(has_overlong_history(*message));
}

TEST_CASE("a full history forgets its oldest entries, unless they are needed to detect a cycle") {
  const auto after_many_deaths = [](DeathReason reason) {
    MessageRef message = plain_message();
    for (int hop = 0; hop < 200; ++hop)
      message = make_dead_letter(*message, std::to_string(hop) + std::string(250, 'q'), reason, kKeepRoutingKey, 1);
    return message;
  };
  const MessageRef rejected = after_many_deaths(DeathReason::rejected);
  CHECK(history(*rejected).starts_with("199q"));
  CHECK(death_count(headers(*rejected)) < 200);
  CHECK_FALSE(has_overlong_history(*rejected));

  const MessageRef expired = after_many_deaths(DeathReason::expired);
  CHECK(cycle_queues(*expired).size() == 200);
  CHECK(has_overlong_history(*expired));
}

}  // namespace warren::dead_letter_test
