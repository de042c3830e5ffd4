#include "shard/events/exchange_history.hpp"

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/limits.hpp"
#include "shard/flow/thresholds.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::shard {
namespace {

using broker::MessageRef;
using broker::Names;

MessageRef message(std::string_view key, std::size_t body_bytes = 0, const amqp::Table& headers = {}) {
  amqp::Properties properties;
  properties.has_headers = !headers.empty();
  properties.headers = headers;
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  broker::MessageBuilder draft("x", key, encoded.view(), body_bytes, {});
  draft.append(std::string(body_bytes, 'b'));
  return draft.finish();
}

// A catalog and the history of its exchanges.
class HistoryFixture {
 public:
  broker::CatalogFixture catalog;

  void apply(const broker::Command& command) { history_.apply_changes({catalog.apply(command)}); }
  void declare(std::string name, std::int64_t length) {
    const auto type = length == 0 ? "fanout" : "x-recent-history";
    catalog.declare_exchange(std::move(name), type, broker::table({{"x-recent-history-length", length}}));
  }
  void store(std::string_view exchange, MessageRef kept) {
    history_.add({catalog.exchange_record(exchange).definition.id, std::move(kept)});
  }
  void set_limit(std::size_t bytes) { history_.set_limit(bytes); }
  void store_by_id(ExchangeId exchange, MessageRef kept) { history_.add({exchange, std::move(kept)}); }

  // Queue and routing key of each message sent since the last call.
  Names sent() {
    Names lines;
    for (const broker::AddressedCommand& addressed : std::exchange(queue_commands_, {})) {
      const auto& enqueue = std::get<broker::Enqueue>(addressed.command);
      CHECK(enqueue.sequence == 0);
      lines.push_back(catalog.catalog().queue(addressed.to.id)->name + " " +
                      std::string(enqueue.message->routing_key()));
    }
    return lines;
  }
  InternalPublisher& publisher() { return publisher_; }
  std::vector<broker::HistoryMessage> take_history() { return std::exchange(history_messages_, {}); }

 private:
  broker::Router router_{catalog.catalog()};
  std::vector<broker::AddressedCommand> queue_commands_;
  std::vector<broker::HistoryMessage> history_messages_;
  InternalPublisher publisher_{catalog.catalog(), router_, catalog.rng(), queue_commands_, history_messages_};
  ExchangeHistory history_{catalog.catalog(), publisher_, queue_commands_};
};

}  // namespace

TEST_CASE("a long history for many queues is replayed in steps, and in its order") {
  HistoryFixture fixture;
  fixture.declare("h", 2000);
  fixture.declare("fanout", 0);
  for (int i = 0; i < 100; ++i) {
    fixture.catalog.declare_queue(std::to_string(i));
    fixture.apply(fixture.catalog.queue_binding("fanout", std::to_string(i)));
  }
  for (int i = 1; i <= 2000; ++i) fixture.store("h", message(std::to_string(i)));
  fixture.publisher().begin_step(shard::kDefaultThresholds.internal_publish_units());
  fixture.apply(fixture.catalog.exchange_binding("h", "fanout"));
  Names sent = fixture.sent();
  std::size_t total = sent.size();
  while (fixture.publisher().has_waiting()) {
    CHECK(sent.size() < 30'000);
    fixture.publisher().begin_step(shard::kDefaultThresholds.internal_publish_units());
    fixture.publisher().publish_waiting();
    sent = fixture.sent();
    total += sent.size();
    CHECK(sent.back() == "99 " + std::to_string(total / 100));
  }
  CHECK(total == 200'000);
  CHECK(sent.size() < 30'000);
}

TEST_CASE("a new queue gets the last messages, oldest first, and again for each new binding") {
  HistoryFixture fixture;
  fixture.declare("h", 2);
  fixture.catalog.declare_queue("q");
  for (const char* key : {"1", "2", "3"}) fixture.store("h", message(key));
  fixture.apply(fixture.catalog.queue_binding("h", "q"));
  CHECK(fixture.sent() == Names{"q 2", "q 3"});
  fixture.apply(fixture.catalog.queue_binding("h", "q"));  // exists already: no effect
  CHECK(fixture.sent().empty());
  fixture.store("h", message("4"));
  fixture.apply(fixture.catalog.queue_binding("h", "q", "another"));
  CHECK(fixture.sent() == Names{"q 3", "q 4"});
}

TEST_CASE("a binding from another exchange sends nothing") {
  HistoryFixture fixture;
  fixture.declare("h", 2);
  fixture.declare("empty", 2);
  fixture.declare("f", 0);
  fixture.catalog.declare_queue("q");
  fixture.store("h", message("1"));
  fixture.apply(fixture.catalog.queue_binding("f", "q"));
  fixture.apply(fixture.catalog.queue_binding("empty", "q"));
  fixture.apply(fixture.catalog.exchange_binding("f", "h"));
  CHECK(fixture.sent().empty());
}

TEST_CASE("a new exchange routes the history onward, with the original routing keys") {
  HistoryFixture fixture;
  fixture.declare("h", 5);
  fixture.catalog.declare_exchange("d", "direct");
  for (const char* name : {"a", "b"}) fixture.catalog.declare_queue(name);
  fixture.catalog.bind("d", "a", "to-a");
  fixture.catalog.bind("d", "b", "to-b");
  fixture.store("h", message("to-a"));
  fixture.store("h", message("nowhere"));
  fixture.store("h", message("nor-here", 0, broker::table({{"CC", amqp::Array{amqp::Value("to-b")}}})));
  fixture.apply(fixture.catalog.exchange_binding("h", "d"));
  CHECK(fixture.sent() == Names{"a to-a", "b nor-here"});
}

TEST_CASE("an x-recent-history exchange bound to another one gets its history") {
  HistoryFixture fixture;
  fixture.declare("h", 5);
  fixture.declare("next", 5);
  fixture.store("h", message("1"));
  fixture.apply(fixture.catalog.exchange_binding("h", "next"));
  const auto history = fixture.take_history();
  REQUIRE(history.size() == 1);
  CHECK(history.front().exchange == fixture.catalog.exchange_record("next").definition.id);
  CHECK(history.front().message->routing_key() == "1");
}

TEST_CASE("the history is deleted with its exchange, and later messages for it are dropped") {
  HistoryFixture fixture;
  fixture.declare("h", 5);
  fixture.catalog.declare_queue("q");
  fixture.store("h", message("1"));
  const ExchangeId gone = fixture.catalog.exchange_record("h").definition.id;
  fixture.apply(broker::DeleteExchange{fixture.catalog.vhost(), "h"});
  fixture.store_by_id(gone, message("2"));
  fixture.declare("h", 5);
  fixture.apply(fixture.catalog.queue_binding("h", "q"));
  CHECK(fixture.sent().empty());
}

TEST_CASE("a history is limited in bytes: the oldest messages are dropped, but never the newest") {
  HistoryFixture fixture;
  fixture.declare("h", 100);
  fixture.catalog.declare_queue("q");
  constexpr std::size_t kThird = limits::kHistoryBytesMax / 3;
  for (const char* key : {"1", "2", "3", "4"}) fixture.store("h", message(key, kThird));
  fixture.apply(fixture.catalog.queue_binding("h", "q"));
  CHECK(fixture.sent() == Names{"q 3", "q 4"});
  fixture.store("h", message("5", limits::kHistoryBytesMax));
  fixture.apply(fixture.catalog.queue_binding("h", "q", "another"));
  CHECK(fixture.sent() == Names{"q 5"});
  fixture.store("h", message("6", kThird));
  fixture.apply(fixture.catalog.queue_binding("h", "q", "third"));
  CHECK(fixture.sent() == Names{"q 6"});
}

TEST_CASE("all histories share a limit, and the vhost with the most bytes pays for it") {
  constexpr std::size_t kBodyBytes = 1000;
  const std::size_t each = message("1", kBodyBytes)->footprint_bytes();
  HistoryFixture fixture;
  fixture.set_limit(4 * each);
  fixture.declare("h", 100);
  fixture.catalog.declare_queue("q");
  fixture.store("h", message("1", kBodyBytes));
  fixture.apply(broker::AddVhost{"greedy"});
  for (const char* name : {"a", "b", "c", "d", "e"}) {
    broker::ExchangeDefinition exchange;
    exchange.vhost = fixture.catalog.catalog().find_vhost("greedy")->id;
    exchange.name = name;
    exchange.type = "x-recent-history";
    fixture.apply(broker::DeclareExchange{exchange});
    const ExchangeId id = fixture.catalog.catalog().find_exchange(exchange.vhost, name)->definition.id;
    fixture.store_by_id(id, message("x", kBodyBytes));
  }
  fixture.store("h", message("2", kBodyBytes));
  fixture.store("h", message("too large", 4 * each));
  fixture.apply(fixture.catalog.queue_binding("h", "q"));
  CHECK(fixture.sent() == Names{"q 1", "q 2"});
  fixture.store("h", message("3", kBodyBytes));
  fixture.apply(fixture.catalog.queue_binding("h", "q", "another"));
  CHECK(fixture.sent() == Names{"q 2", "q 3"});
  fixture.set_limit(0);
  fixture.apply(fixture.catalog.queue_binding("h", "q", "third"));
  CHECK(fixture.sent().empty());
}

}  // namespace warren::shard
