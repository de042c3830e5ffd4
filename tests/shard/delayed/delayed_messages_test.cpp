// Delayed messages on a node with a disk, as clients see them.
#include <doctest/doctest.h>
#include <fmt/core.h>

#include "amqp/properties.hpp"
#include "shard/storage/store_codec.hpp"
#include "tests/shard/disk_node.hpp"

namespace warren::delayed_messages_test {

using namespace warren::shard;
using namespace warren::shard::testing;

// The direct exchange 'x' with the queue 'q'. A client publishes with confirms.
struct DelayFixture {
  explicit DelayFixture(const StorageSettings& storage = small_storage(), const Thresholds& thresholds = kSmallMemory)
      : node(1, storage, thresholds) {
    send(amqp::ExchangeDeclare{
        .exchange = "x", .type = "x-delayed-message", .durable = true, .arguments = {{{"x-delayed-type", "direct"}}}});
    add_queue("q");
    node.send(client, "confirm.select nowait=1");
  }

  template <class Method>
  void send(const Method& method) {
    ByteBuffer bytes;
    amqp::append_method_frame(bytes, 1, method);
    node.step(0, ClientBytes{client, bytes.view()});
    node.take_output(client);
  }
  void add_queue(std::string_view name, amqp::Table arguments = {}) {
    send(amqp::QueueDeclare{.queue = name, .durable = true, .arguments = std::move(arguments)});
    send(amqp::QueueBind{.queue = name, .exchange = "x"});
  }
  // Returns the reply. The message is transient.
  std::string publish(std::string_view body, amqp::Value delay, std::size_t padding = 0) {
    const std::string filler(padding, '.');
    ByteBuffer properties;
    amqp::encode_properties({.has_headers = true, .headers = {{{"x-delay", delay}, {"filler", filler.c_str()}}}},
                            properties);
    ByteBuffer bytes;
    amqp::append_method_frame(bytes, 1, amqp::BasicPublish{.exchange = "x", .mandatory = true});
    amqp::append_content_header_frame(bytes, 1, body.size(), properties.view());
    amqp::append_body_frame(bytes, 1, body);
    node.step(0, ClientBytes{client, bytes.view()});
    return node.take_output(client);
  }
  // A tick reads or delivers a limited number of messages.
  void pass(std::int64_t ms) {
    for (int ticks = 0; ticks < 20; ++ticks) node.advance(std::exchange(ms, 0));
  }
  std::string arrived_after(std::int64_t ms) {
    pass(ms);
    return node.get_all(client, "q");
  }
  void restart() {
    node.restart(1);
    client = node.connect(0);
  }
  QueueId held_id() { return node.shard(0).catalog().find_delayed_queue(VhostId(1), "x")->ref.id; }
  const broker::Queue& held() { return node.shard(0).queues().queue(held_id()); }

  DiskNode node;
  SessionId client = node.connect(0);
};

TEST_CASE_FIXTURE(DelayFixture, "a delayed message is confirmed when it is durable, and survives a power loss") {
  node.hold_syncs(true);
  CHECK(publish("a", 5000) == "");
  node.hold_syncs(false);
  CHECK(node.take_output(client) == "basic.ack");
  restart();
  CHECK(arrived_after(5000) == "");
  CHECK(arrived_after(1000) == "a");
  restart();
  CHECK(held().stats().ready == 0);
}

TEST_CASE_FIXTURE(DelayFixture, "only a number from 1 to 2^32 - 1 delays a message") {
  for (const amqp::Value& delay : amqp::Array{0, -5, std::int64_t{1} << 32, 0.5, 1e300, "5s", true})
    publish("n", delay);
  for (const amqp::Value& delay : amqp::Array{std::uint8_t{200}, 1.5, "500", ~std::uint32_t{0}}) publish("d", delay);
  CHECK(arrived_after(0) == "n n n n n n n");
  CHECK(arrived_after(1000) == "d d d");
}

TEST_CASE_FIXTURE(DelayFixture, "paged-out messages leave at their due times, whatever their order on the disk") {
  constexpr int kCount = 101;
  for (int i = 0; i < kCount; ++i) publish(std::to_string(i * 37 % kCount), i * 37 % kCount * 2000 + 1500, 400);
  REQUIRE(held().messages().chunks()->size() > 10);
  for (int due = 0; due < kCount - 5; ++due) {
    if (due % 30 == 10) restart();
    REQUIRE(arrived_after(1000) == "");
    REQUIRE(arrived_after(1000) == std::to_string(due));
  }
  CHECK(arrived_after(60'000) == "96 97 98 99 100");
  CHECK(held().messages().chunks()->empty());
}

TEST_CASE_FIXTURE(DelayFixture, "a step of the wall clock moves no due time, even after a restart") {
  for (const WallSeconds step : {3600, -7200}) {
    for (int i = 0; i < 60; ++i) publish("m", 9500, 400);
    node.step_wall_clock(step);
    CHECK(arrived_after(1000) == "");
    // The WAL segment with the reading of the clock is reused.
    for (int i = 0; i < 60; ++i) publish("m", 8500, 400);
    restart();
    CHECK(arrived_after(8000) == "");
    arrived_after(1000);
    CHECK(held().stats().ready == 0);
  }
}

TEST_CASE_FIXTURE(DelayFixture, "downtime counts towards a delay, and a clock that starts behind does not add to it") {
  publish("a", 5000);
  publish("b", 14'500);
  node.step_wall_clock(10);
  restart();
  CHECK(arrived_after(0) == "a*");
  node.step_wall_clock(-1'000'000);
  restart();
  CHECK(arrived_after(4000) == "");
  CHECK(arrived_after(1000) == "b");
}

TEST_CASE_FIXTURE(DelayFixture, "a delayed message is not early after restarts and the loss of its clock's reading") {
  for (int restarts = 0; restarts < 10; ++restarts) {
    pass(1000);
    restart();
  }
  // The WAL segment with the reading is reused, so only the store has it.
  for (int i = 0; i < 120; ++i) publish("m", 5050, 400);
  node.store.damage(persist::StoreTable::queues, queue_meta_key(held_id()));
  restart();
  CHECK(arrived_after(5000) == "");
  arrived_after(2000);
  CHECK(held().stats().ready == 0);
}

TEST_CASE("a full queue gets its delayed messages later, and the other queue gets each once meanwhile") {
  StorageSettings storage;
  storage.enabled = true;
  DelayFixture at(storage, kDefaultThresholds);
  at.add_queue("full", {{{"x-max-length", 30}, {"x-overflow", "reject-publish"}}});
  constexpr std::size_t kPadding = 100'000;
  constexpr std::size_t kCount = 120;  // more than may be in flight
  const auto take = [&](std::string_view queue) { return std::ranges::count(at.node.get_all(at.client, queue), 'm'); };
  for (std::size_t i = 0; i < kCount; ++i) at.publish("m", 500, kPadding);
  at.pass(1000);
  at.pass(0);  // a step routes only a few messages with such headers
  CHECK(take("q") == kCount);
  CHECK(at.held().stats().ready == kCount - 30);
  CHECK(at.held().stats().overdue_ms > 400);
  std::ptrdiff_t taken = 0;
  for (int round = 0; round < 6; ++round, at.pass(10'000)) taken += take("full");
  CHECK(taken == kCount);
  CHECK(take("q") == 0);
  CHECK(at.held().stats().ready == 0);
}

}  // namespace warren::delayed_messages_test
