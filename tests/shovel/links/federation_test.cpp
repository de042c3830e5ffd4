#include <fmt/core.h>

#include <algorithm>

#include "tests/shovel/linked_brokers.hpp"

namespace warren::shovel::testing {
namespace {

// Each broker has a queue "q", which is bound to amq.direct with the key "k".
struct Federating : LinkedBrokers {
  Federating() {
    for (Broker* one : {&a, &b, &c}) {
      one->declare("q");
      one->call(amqp::QueueBind{.queue = "q", .exchange = "amq.direct", .routing_key = "k"});
    }
  }
  void federate(Broker& downstream, std::string_view upstreams, int hops = 1, const char* pattern = "^amq.direct$") {
    for (const char name : upstreams)
      downstream.set(kUpstreamComponent, {name},
                     fmt::format(R"({{"uri":"amqp://{}","max-hops":{},"reconnect-delay":1}})", name, hops));
    broker::PolicyDefinition policy;
    policy.name = "f";
    policy.pattern = pattern;
    policy.definition.set("federation-upstream-pattern", "^[abc]$");
    downstream.apply(broker::SetPolicy{"/", policy});
    pass();
  }
};

}  // namespace

TEST_CASE_FIXTURE(Federating, "federated exchanges deliver each message once per broker") {
  SUBCASE("a ring") { federate(a, "b", 2), federate(b, "c", 2), federate(c, "a", 2); }
  SUBCASE("a ring with too many hops") { federate(a, "b", 9), federate(b, "c", 9), federate(c, "a", 9); }
  SUBCASE("a mesh") { federate(a, "bc"), federate(b, "ac"), federate(c, "ab"); }
  SUBCASE("two pairs") { federate(a, "b", 2), federate(b, "ac", 2), federate(c, "b", 2); }
  a.publish("amq.direct", "k", "a");
  b.publish("amq.direct", "k", "b");
  c.publish("amq.direct", "k", "c");
  pass();
  for (Broker* one : {&a, &b, &c}) CHECK(std::ranges::is_permutation(one->take("q"), std::string("abc")));
}

TEST_CASE_FIXTURE(Federating,
                  "a link restores its bindings after the upstream exchange is deleted and declared again") {
  for (Broker* one : {&a, &b}) one->call(amqp::ExchangeDeclare{.exchange = "x", .type = "direct", .durable = true});
  for (const char* key : {"1", "2"}) a.call(amqp::QueueBind{.queue = "q", .exchange = "x", .routing_key = key});
  federate(a, "b", 1, "^x$");
  b.call(amqp::ExchangeDelete{.exchange = "x"});
  SUBCASE("at once") {}
  SUBCASE("much later") {
    pass(70'000);
    CHECK(a.links().at(0).state == LinkState::running);
  }
  b.call(amqp::ExchangeDeclare{.exchange = "x", .type = "topic", .durable = true});
  pass(35'000);
  for (const char* key : {"1", "2"}) b.publish("x", key, key);
  pass();
  CHECK(a.take("q") == "12");
}

TEST_CASE_FIXTURE(Federating, "the upstream keeps messages during an outage, and gets the changed bindings after it") {
  federate(a, "b");
  b.is_reachable = false;
  b.cut();
  pass(kTurn_ms);
  a.call(amqp::QueueBind{.queue = "q", .exchange = "amq.direct", .routing_key = "new"});
  b.publish("amq.direct", "k", "1");
  pass();
  b.is_reachable = true;
  pass(3000);
  b.publish("amq.direct", "new", "2");
  pass();
  CHECK(a.take("q") == "12");

  b.cut();
  a.call(amqp::QueueUnbind{.queue = "q", .exchange = "amq.direct", .routing_key = "k"});
  pass(3000);
  b.publish("amq.direct", "k", "3");
  pass();
  CHECK(a.links().at(0).forwarded == 2);
}

TEST_CASE_FIXTURE(Federating,
                  "the upstream's queue outlasts maintenance of the node, but not the removal of the policy") {
  const std::size_t exchanges = b.shard().catalog().exchange_count();
  federate(a, "b");
  a.apply(broker::ClearPolicy{"/", broker::PolicyKind::user, "f"});
  pass();
  CHECK(b.shard().catalog().exchange_count() == exchanges);
  federate(c, "b");
  c.apply(broker::SetDraining{NodeId(1), true});
  pass();
  b.publish("amq.direct", "k", "1");
  CHECK(b.stats("federation: amq.direct -> c").ready == 1);
}

TEST_CASE_FIXTURE(Federating, "the upstream's queue is deleted although the policy was removed during an outage") {
  federate(a, "bc");
  b.is_reachable = false;
  b.cut();
  pass();
  a.apply(broker::ClearParameter{"/", std::string(kUpstreamComponent), "b"});
  pass();
  b.is_reachable = true;
  pass(5000);
  CHECK(b.shard().queue_count() == 1);
  CHECK(c.shard().queue_count() == 2);
}

TEST_CASE_FIXTURE(Federating, "queues that federate each other move messages only towards a client") {
  federate(a, "b", 1, "^q$");
  federate(b, "a", 1, "^q$");
  b.fill("q", "12");
  a.call(amqp::BasicConsume{.queue = "q", .consumer_tag = "client", .no_ack = true});
  pass();
  CHECK(a.bodies() == "12");
  a.call(amqp::BasicCancel{"client"});
  pass();
  CHECK(a.stats("q").consumers + b.stats("q").consumers == 0);
}

TEST_CASE_FIXTURE(Federating, "a binding that outgrows a frame does not stop the link") {
  const std::string text(131'000, 'x');
  a.call(amqp::QueueBind{.queue = "q", .exchange = "amq.direct", .arguments = {{{"h", std::string_view(text)}}}});
  federate(a, "b");
  CHECK(a.links().at(0).state == LinkState::running);
}

TEST_CASE_FIXTURE(Federating, "an administrator's upstream set lends no permissions to the author of an upstream") {
  a.apply(broker::SetParameter{.vhost = "/",
                               .component = std::string(kUpstreamComponent),
                               .name = "u",
                               .value = R"({"uri":"amqp://"})",
                               .id = 1,
                               .author = "plain"});
  a.apply(broker::SetParameter{.vhost = "/",
                               .component = std::string(kUpstreamSetComponent),
                               .name = "s",
                               .value = R"([{"upstream":"u","max-hops":2}])",
                               .id = 2,
                               .author = "guest"});
  broker::PolicyDefinition policy;
  policy.name = policy.pattern = "direct";
  policy.definition.set("federation-upstream-set", "s");
  a.apply(broker::SetPolicy{"/", policy});
  pass();
  CHECK(a.links().at(0).plan.settings()->sources[0].user == "plain");
}

}  // namespace warren::shovel::testing
