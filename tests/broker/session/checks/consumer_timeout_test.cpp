#include "broker/session/checks/consumer_timeout.hpp"

#include "tests/broker/session/surroundings.hpp"

namespace warren::consumer_timeout_test {

using namespace warren::broker;
using namespace warren::broker::session;
using namespace warren::broker::session::testing;

namespace {

struct TimeoutFixture : SessionFixture {
  TimeoutFixture() {
    apply(SetPolicy{"/",
                    {{},
                     PolicyKind::user,
                     "p",
                     "^short",
                     ApplyTo::queues,
                     0,
                     amqp::Table{{{std::string(kConsumerTimeoutKey), std::int64_t{100}}}}}});
    deliver("long", 1);
    deliver("short", 2);
  }
  void deliver(std::string_view name, std::uint64_t tag, std::optional<std::int64_t> timeout_ms = {}) {
    QueueDefinition queue;
    queue.vhost = catalog.find_vhost("/")->id;
    queue.name = std::string(name);
    queue.owner = kNode;
    if (timeout_ms) queue.arguments.set("x-consumer-timeout", *timeout_ms);
    apply(DeclareQueue{queue});
    const QueueRef ref = catalog.find_queue(queue.vhost, name)->ref;
    unacked.add({.tag = tag, .queue = ref, .position = 1, .delivered_ms = 1000, .consumer = {}});
  }
  std::int64_t overdue_for_ms(Instant now, std::int64_t of_node_ms) {
    return session::AckDeadlines(catalog, of_node_ms, now).overdue_limit_ms(unacked);
  }

  session::UnackedDeliveries unacked;
};

}  // namespace

TEST_CASE("the timeout in a queue's policy overrides that of the node, whether it is shorter or longer") {
  TimeoutFixture world;
  CHECK(world.overdue_for_ms(1099, 500) == 0);
  CHECK(world.overdue_for_ms(1100, 500) == 100);
  CHECK(world.overdue_for_ms(1100, 0) == 100);
  world.unacked.mark_acked(*world.unacked.find(1));
  CHECK(world.overdue_for_ms(1099, 60) == 0);
  CHECK(world.overdue_for_ms(1100, 60) == 100);
}

TEST_CASE(
    "the timeout in a queue's argument overrides that of the node, and the smaller of argument and policy counts") {
  TimeoutFixture world;
  world.unacked.mark_acked(*world.unacked.find(1));
  world.unacked.mark_acked(*world.unacked.find(2));
  world.deliver("slow", 3, 1000);
  CHECK(world.overdue_for_ms(1999, 60) == 0);
  CHECK(world.overdue_for_ms(2000, 60) == 1000);
  world.unacked.mark_acked(*world.unacked.find(3));
  world.deliver("short and slow", 4, 1000);
  CHECK(world.overdue_for_ms(1100, 500) == 100);
  world.unacked.mark_acked(*world.unacked.find(4));
  world.deliver("patient", 5, 0);
  CHECK(world.overdue_for_ms(100'000, 500) == 0);
}

TEST_CASE("without a policy the timeout of the node applies, and 0 means none") {
  TimeoutFixture world;
  world.unacked.mark_acked(*world.unacked.find(2));
  CHECK(world.overdue_for_ms(1499, 500) == 0);
  CHECK(world.overdue_for_ms(1500, 500) == 500);
  CHECK(world.overdue_for_ms(100'000, 0) == 0);
}

}  // namespace warren::consumer_timeout_test
