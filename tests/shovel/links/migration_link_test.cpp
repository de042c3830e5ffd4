#include "tests/shovel/linked_brokers.hpp"

namespace warren::shovel::testing {
namespace {

// `a` migrates the queue "q" from `b`.
struct Migrating : LinkedBrokers {
  void declare(const amqp::Table& arguments = {}) { a.declare("q", arguments), b.declare("q", arguments); }
  // `keys`: further ones, each with a comma behind it.
  void start(const std::string& direction = "from", const std::string& keys = {}) {
    a.set(kMigrationComponent, "b",
          '{' + keys + R"("uri":"amqp://b","is-warren":true,"direction":")" + direction + "\"}");
    pass(4000);
  }
};

}  // namespace

TEST_CASE_FIXTURE(Migrating, "a migrated message keeps its route, its user and its flag, and is not routed again") {
  declare();
  a.declare("copy");
  b.call(amqp::QueueBind{.queue = "q", .exchange = "amq.fanout"});
  const std::string properties = encoded({.headers = {{{"CC", amqp::Array{"copy"}}}}, .user_id = "other"});
  for (const char* body : {"1", "2"}) b.publish("amq.fanout", "key", body, properties);
  b.call(amqp::BasicGet{.queue = "q"});
  b.call(amqp::BasicRecover{true});
  start();
  REQUIRE(a.take("q") == "12");
  CHECK(a.received[0].message->exchange() == "amq.fanout");
  CHECK(a.received[0].message->routing_key() == "key");
  CHECK(a.received[0].properties() == properties);
  CHECK(a.received[0].redelivered);
  CHECK_FALSE(a.received[1].redelivered);
  CHECK(a.stats("copy").ready == 0);
}

TEST_CASE_FIXTURE(Migrating, "old messages enter a limited queue only when it has no newer ones") {
  SUBCASE("classic") { declare({{{"x-max-length", 3}}}); }
  SUBCASE("quorum") { declare({{{"x-max-length", 3}, {"x-queue-type", "quorum"}, {"x-delivery-limit", 0}}}); }
  b.fill("q", "old");
  a.fill("q", "N");
  start();
  a.fill("q", "EW");
  CHECK(a.take("q") == "NEW");
  pass(3000);
  CHECK(a.take("q") == "old");
}

TEST_CASE_FIXTURE(Migrating,
                  "the backlog of a busy consumer at the source moves only for a consumer at the destination") {
  declare();
  b.fill("q", "123");
  b.call(amqp::BasicQos{.prefetch_count = 1});
  b.call(amqp::BasicConsume{.queue = "q"});
  start();
  CHECK(b.stats("q").ready == 2);
  a.call(amqp::BasicConsume{.queue = "q", .no_ack = true});
  pass();
  CHECK(a.bodies() == "23");
}

TEST_CASE_FIXTURE(Migrating, "an auto-delete queue survives its migration") {
  for (Broker* one : {&a, &b}) one->call(amqp::QueueDeclare{.queue = "q", .auto_delete = true});
  b.fill("q", "12");
  start();
  b.fill("q", "3");
  pass();
  CHECK(a.take("q") == "123");
}

TEST_CASE_FIXTURE(Migrating, "a queue that is auto-delete only at the source keeps its messages") {
  SUBCASE("classic") { a.declare("q", {{{"x-max-length", 1}}}); }
  SUBCASE("stream") { a.declare("q", {{{"x-queue-type", "stream"}}}); }
  b.call(amqp::QueueDeclare{.queue = "q", .durable = true, .auto_delete = true});
  b.fill("q", "123");
  start();
  CHECK(b.take("q") == "123");
}

TEST_CASE_FIXTURE(Migrating, "a delivery limit that only the source has loses no message") {
  a.declare("q", {{{"x-max-length", 1}}});
  b.declare("q", {{{"x-queue-type", "quorum"}, {"x-delivery-limit", 0}}});
  b.fill("q", "123");
  start();
  std::string arrived;
  for (int round = 0; round < 3; ++round, pass(6000)) arrived += a.take("q");
  CHECK(arrived == "123");
}

TEST_CASE_FIXTURE(Migrating, "a stream is copied once, however often the direction changes") {
  declare({{{"x-queue-type", "stream"}}});
  b.fill("q", "12");
  start();
  a.fill("q", "3");
  start("to");
  b.fill("q", "4");
  start();
  CHECK(a.stats("q").ready == 4);
  CHECK(b.stats("q").ready == 4);
}

TEST_CASE_FIXTURE(Migrating, "a backlog that cannot enter does not use up its delivery limit") {
  declare({{{"x-max-length", 3}, {"x-queue-type", "quorum"}, {"x-delivery-limit", 0}}});
  b.fill("q", "old");
  a.fill("q", "N");
  start();
  b.cut();
  pass();
  CHECK(b.take("q") == "old");
}

TEST_CASE_FIXTURE(Migrating, "nothing in a stream passes a refused message") {
  declare({{{"x-queue-type", "stream"}}});
  const std::string text(131'030, 'x');
  b.fill("q", "1");
  b.publish("", "q", "L", encoded({.headers = {{{"h", std::string_view(text)}}}}));
  b.fill("q", "2");
  start();
  CHECK(a.reports("frame_max"));
  CHECK(a.stats("q").ready == 1);
}

TEST_CASE_FIXTURE(Migrating, "a queue that only the destination has is absent until the source declares it") {
  const auto state = [this] {
    MigratedQueue found;
    a.host.for_each([&](const LinkStatus&, const Link* link, const Plan& plan) {
      if (link != nullptr) found = *link->migrated(plan.queues.at(0));
    });
    return found;
  };
  a.declare("q");
  start();
  CHECK(state().is_absent);
  CHECK(state().reason == "the source has no queue of this name, so there is nothing to move");
  b.declare("q");
  pass(10'000);
  CHECK_FALSE(state().is_absent);
  CHECK(state().reason.empty());
}

TEST_CASE_FIXTURE(Migrating, "the messages of a retry queue expire at the source, and move only at the end") {
  amqp::Table arguments{{{"x-dead-letter-exchange", "amq.fanout"}}};
  std::string properties = encoded({});
  SUBCASE("the queue has the delay") { arguments.set("x-message-ttl", 600'000); }
  SUBCASE("the messages have it") { properties = encoded({.expiration = "600000"}); }
  declare(arguments);
  for (const char* body : {"1", "2"}) b.publish("", "q", body, properties);
  start();
  CHECK(b.stats("q").ready == 2);
  start("from", R"("is-finishing":true,)");
  CHECK(a.take("q") == "12");
}

TEST_CASE_FIXTURE(Migrating, "a queue with a TTL and a dead-letter exchange moves for a consumer at the destination") {
  declare({{{"x-dead-letter-exchange", "amq.fanout"}, {"x-message-ttl", 600'000}}});
  b.fill("q", "12");
  a.call(amqp::BasicConsume{.queue = "q", .no_ack = true});
  start();
  CHECK(a.bodies() == "12");
}

TEST_CASE_FIXTURE(Migrating, "an empty queue with an expiry stays at the destination") {
  declare({{{"x-expires", 3000}}});
  start();
  pass(10'000);
  b.fill("q", "1");
  pass();
  CHECK(a.take("q") == "1");
}

TEST_CASE_FIXTURE(Migrating, "only the queues that match the pattern move") {
  declare();
  for (Broker* one : {&a, &b}) one->declare("other");
  b.fill("q", "1");
  b.fill("other", "2");
  start("from", R"("queues":"^q$",)");
  CHECK(a.take("q") == "1");
  CHECK(b.take("other") == "2");
}

TEST_CASE_FIXTURE(Migrating, "a partitioned queue moves back") {
  a.declare("q", {{{"x-partitions", 4}}});
  b.declare("q");
  a.fill("q", "xxxx");
  start("to");
  CHECK(b.take("q") == "xxxx");
}

}  // namespace warren::shovel::testing
