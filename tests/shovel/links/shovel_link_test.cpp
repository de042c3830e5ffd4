#include "tests/shovel/linked_brokers.hpp"

namespace warren::shovel::testing {
namespace {

// A shovel of `a`, from its queue "in" to `b`.
struct Shovelling : LinkedBrokers {
  Shovelling() { a.declare("in", {{{"x-queue-type", "quorum"}, {"x-delivery-limit", 1}}}); }
  void start(const std::string& keys, std::uint64_t id = 1) {
    a.set(
        kShovelComponent, "s",
        R"({"src-uri":"amqp://","src-queue":"in","dest-uri":"amqp://b?heartbeat=1","reconnect-delay":1,)" + keys + "}",
        id);
    pass();
  }
};

// A shovel of `a`, from the exchange amq.direct of `b` to its own queue "out".
struct CopyingExchange : LinkedBrokers {
  CopyingExchange() { start(R"("src-exchange":"amq.direct","src-exchange-key":"k")"); }
  void start(const std::string& keys) {
    set(keys);
    pass();
  }
  void set(const std::string& keys, const std::string& source = "amqp://b") {
    a.set(
        kShovelComponent, "s",
        R"({"src-uri":")" + source + R"(","dest-uri":"amqp://","dest-queue":"out","reconnect-delay":1,)" + keys + "}");
  }
  // Makes "out" a full queue, so that the shovel holds the next message unacked.
  void fill_destination() {
    a.call(amqp::QueueDelete{.queue = "out"});
    a.declare("out", {{{"x-max-length", 1}, {"x-overflow", "reject-publish"}}});
    a.fill("out", "0");
  }
  void remove() {
    a.apply(broker::ClearParameter{"/", std::string(kShovelComponent), "s"});
    pass();
  }
  // An emptied former queue is not deleted at once.
  void pass_deletion() { pass(7000); }
  std::size_t source_queues() const { return b.shard().queue_count(); }
};

}  // namespace

TEST_CASE_FIXTURE(Shovelling, "what the destination exchange does not route is counted and dropped") {
  b.declare("out");
  b.call(amqp::QueueBind{.queue = "out", .exchange = "amq.headers", .arguments = {{{"wanted", true}}}});
  // Only the properties distinguish them.
  for (const bool wanted : {false, false, true, false, true})
    a.publish("", "in", "m", encoded({.headers = {{{"wanted", wanted}}}}));
  start(R"("dest-exchange":"amq.headers","src-prefetch-count":2)");
  CHECK(b.take("out") == "mm");
  CHECK(a.stats("in").ready + a.stats("in").unacked == 0);
  CHECK(a.links()[0].forwarded == 2);
  CHECK(a.links()[0].unroutable == 3);
  CHECK(a.links()[0].reason.empty());
}

TEST_CASE_FIXTURE(Shovelling,
                  "a message for a missing queue behind the default exchange stays until the queue exists") {
  a.fill("in", "m");
  start(R"("dest-exchange":"","dest-exchange-key":"out")");
  CHECK(a.reports("unroutable"));
  CHECK(a.stats("in").unacked == 1);
  b.declare("out");
  pass();
  CHECK(b.take("out") == "m");
}

TEST_CASE_FIXTURE(CopyingExchange,
                  "the queue behind a source exchange outlasts connections and changes of the shovel") {
  b.is_reachable = false;
  b.cut();
  pass(kTurn_ms);
  b.publish("amq.direct", "k", "1");
  start(R"("src-exchange":"amq.direct","src-exchange-key":"k","src-prefetch-count":5)");
  b.publish("amq.direct", "k", "2");
  b.is_reachable = true;
  pass();
  CHECK(a.take("out") == "12");
  CHECK(source_queues() == 1);
}

TEST_CASE_FIXTURE(CopyingExchange, "the queue behind a source exchange is deleted when no definition needs it") {
  SUBCASE("the shovel is deleted") { remove(); }
  SUBCASE("the shovel is deleted while the source is away") {
    b.is_reachable = false;
    b.cut();
    remove();
    b.is_reachable = true;
    pass(5000);
  }
  SUBCASE("the shovel reads a queue instead") {
    start(R"("src-queue":"in")");
    pass_deletion();
    b.call(amqp::QueueDelete{.queue = "in"});
  }
  CHECK(source_queues() == 0);
}

TEST_CASE_FIXTURE(CopyingExchange, "a shovel with another key first forwards what has waited for the former ones") {
  b.is_reachable = false;
  b.cut();
  pass(kTurn_ms);
  b.publish("amq.direct", "k", "1");
  start(R"("src-exchange":"amq.direct","src-exchange-key":"never bound")");
  start(R"("src-exchange":"amq.direct","src-exchange-key":"new")");
  b.publish("amq.direct", "k", "2");
  b.is_reachable = true;
  pass(4000);
  b.publish("amq.direct", "k", "unwanted");
  b.publish("amq.direct", "new", "3");
  pass();
  CHECK(a.take("out") == "123");
  pass_deletion();
  CHECK(source_queues() == 1);
}

TEST_CASE_FIXTURE(CopyingExchange, "a former queue stays until the destination has confirmed its messages") {
  fill_destination();
  b.publish("amq.direct", "k", "1");
  start(R"("src-exchange":"amq.direct","src-exchange-key":"new")");
  pass(40'000);
  CHECK(source_queues() == 2);
  SUBCASE("the key changes back") {
    start(R"("src-exchange":"amq.direct","src-exchange-key":"k")");
    pass();
  }
  SUBCASE("the connection breaks") { b.cut(); }
  std::string received = a.take("out");
  pass(5000);
  received += a.take("out");
  CHECK(received == "01");
  pass_deletion();
  CHECK(source_queues() == 1);
}

TEST_CASE_FIXTURE(CopyingExchange, "a former queue stays while an earlier connection holds its messages") {
  const std::string without_heartbeats = "amqp://b?heartbeat=0";
  set(R"("src-exchange":"amq.direct","src-exchange-key":"k")", without_heartbeats);
  pass();
  fill_destination();
  b.publish("amq.direct", "k", "1");
  pass();
  const PipePtr earlier = b.pipes().back();
  set(R"("src-exchange":"amq.direct","src-exchange-key":"new")", without_heartbeats);
  // The link stops in order, but the network fails just before its connection.close arrives.
  const std::string_view connection_close("\0\x0a\0\x32", 4);
  for (int turn = 0; turn < 200 && !earlier->is_unresponsive; ++turn) {
    b.turn();
    a.turn();
    a.host.turn(now);
    now.instant_ms += kTurn_ms;
    earlier->is_unresponsive = earlier->to_broker.find(connection_close) != std::string::npos;
  }
  REQUIRE(earlier->is_unresponsive);
  pass(120'000);
  CHECK(source_queues() == 2);
  CHECK(a.take("out") == "0");

  earlier->is_unresponsive = false;
  earlier->is_abandoned = true;
  pass_deletion();
  CHECK(a.take("out") == "1");
  pass_deletion();
  CHECK(source_queues() == 1);
}

TEST_CASE_FIXTURE(CopyingExchange, "a shovel that has acked refused messages does not leave their former queue") {
  b.is_reachable = false;
  b.cut();
  pass(kTurn_ms);
  b.publish("amq.direct", "k", "1");
  a.set(kShovelComponent, "s", R"({"src-uri":"amqp://b","src-exchange":"amq.direct","src-exchange-key":"new",
      "dest-uri":"amqp://","dest-exchange":"","dest-exchange-key":"later","ack-mode":"on-publish"})");
  b.is_reachable = true;
  pass(60'000);
  REQUIRE(a.reports("NO_ROUTE"));
  a.declare("later");
  pass(10'000);
  CHECK(a.take("later") == "1");
}

TEST_CASE_FIXTURE(CopyingExchange, "a message that returns late to a former queue is forwarded before its deletion") {
  std::string former;
  b.shard().catalog().for_each_queue(b.shard().catalog().find_vhost("/")->id,
                                     [&](const broker::QueueDefinition& queue) { former = queue.name; });
  start(R"("src-exchange":"amq.direct","src-exchange-key":"new")");
  b.fill(former, "1");
  pass_deletion();
  CHECK(a.take("out") == "1");
  pass_deletion();
  CHECK(source_queues() == 1);
}

TEST_CASE_FIXTURE(CopyingExchange, "the deletion of a shovel also deletes the former queue that it has not emptied") {
  b.is_reachable = false;
  b.cut();
  start(R"("src-exchange":"amq.direct","src-exchange-key":"new")");
  remove();
  b.is_reachable = true;
  pass(5000);
  CHECK(source_queues() == 0);
}

TEST_CASE_FIXTURE(CopyingExchange, "a shovel that is set again keeps the queue that was about to be deleted") {
  b.is_reachable = false;
  b.cut();
  remove();
  start(R"("src-exchange":"amq.direct","src-exchange-key":"k","reconnect-delay":10)");
  b.publish("amq.direct", "k", "1");
  b.is_reachable = true;
  pass(10'000);
  CHECK(a.take("out") == "1");
}

TEST_CASE_FIXTURE(Shovelling,
                  "nacked messages are repeated in order, with pauses, and do not count towards a delivery limit") {
  b.declare("tries");
  b.declare("out", {{{"x-max-length", 2},
                     {"x-overflow", "reject-publish-dlx"},
                     {"x-dead-letter-exchange", ""},
                     {"x-dead-letter-routing-key", "tries"}}});
  a.fill("in", "abcde");
  start(R"("dest-queue":"out")");
  pass(5000);
  CHECK(a.reports("nack"));
  CHECK(b.stats("tries").ready < 20);
  for (const char* wanted : {"ab", "cd", "e"}) {
    CHECK(b.take("out") == wanted);
    pass();
  }
}

TEST_CASE_FIXTURE(Shovelling, "a message that one of an exchange's queues nacks is retried ever more rarely") {
  b.declare("full", {{{"x-max-length", 0}, {"x-overflow", "reject-publish"}}});
  b.declare("other");
  for (const char* queue : {"full", "other"}) b.call(amqp::QueueBind{.queue = queue, .exchange = "amq.fanout"});
  a.fill("in", "a");
  start(R"("dest-exchange":"amq.fanout")");
  pass(120'000);
  CHECK(b.stats("other").ready < 20);
  b.call(amqp::QueueDelete{.queue = "full"});
  pass(61'000);
  CHECK(a.stats("in").ready + a.stats("in").unacked == 0);
}

TEST_CASE_FIXTURE(Shovelling,
                  "a message that closes the destination's channel neither blocks nor multiplies the other ones") {
  a.publish("", "in", "x", encoded({.user_id = "other"}));
  a.fill("in", "ab");
  start(R"("dest-queue":"out")");
  pass(5000);
  CHECK(a.reports("user_id"));
  CHECK(b.take("out") == "ab");
  CHECK(a.stats("in").unacked == 1);
}

TEST_CASE_FIXTURE(Shovelling, "a destination queue that is deleted under a shovel is declared again") {
  start(R"("dest-queue":"out")");
  b.call(amqp::QueueDelete{.queue = "out"});
  a.fill("in", "abc");
  pass();
  CHECK(b.take("out") == "abc");
}

TEST_CASE_FIXTURE(Shovelling,
                  "heartbeats detect an unresponsive destination, and delete-after counts across the reconnect") {
  a.fill("in", "ab");
  start(R"("dest-queue":"out","src-delete-after":3)");
  b.cut(true);
  a.fill("in", "cd");
  for (int turns = 0; turns < 120 && !a.reports("heartbeats"); ++turns) pass(kTurn_ms);
  CHECK(a.reports("heartbeats"));
  pass(3000);
  CHECK(a.links().empty());
  CHECK(b.stats("out").ready == 3);
  CHECK(a.stats("in").ready == 1);
}

TEST_CASE_FIXTURE(Shovelling, "a shovel with a duration deletes itself, even if it never connects") {
  b.is_reachable = false;
  start(R"("src-delete-after-duration":3)");
  CHECK(a.links().size() == 1);
  pass();
  CHECK(a.links().empty());
}

TEST_CASE_FIXTURE(Shovelling, "the end of a former shovel does not delete a new one of the same name") {
  start(R"("dest-queue":"out")", 2);
  a.apply(broker::SetProgress{.vhost = "/", .component = "shovel", .name = "s", .id = 1, .is_finished = true});
  pass();
  CHECK(a.stats("in").consumers == 1);
}

TEST_CASE_FIXTURE(Shovelling, "after an upgrade, a shovel without an author is listed, and runs once it is set again") {
  start(R"("dest-queue":"out")", 0);
  CHECK(a.reports("set the parameter again"));
  CHECK(a.stats("in").consumers == 0);
  start(R"("dest-queue":"out")");
  CHECK(a.stats("in").consumers == 1);
}

TEST_CASE_FIXTURE(Shovelling,
                  "a message whose properties outgrow a frame stays in the source, and breaks no connection") {
  const std::string text(131'000, 'x');
  a.fill("in", "1");
  a.publish("", "in", "L", encoded({.headers = {{{"h", std::string_view(text)}}}}));
  a.fill("in", "2");
  start(R"("dest-queue":"out","dest-add-forward-headers":true)");
  pass(3000);
  CHECK(a.reports("frame_max"));
  CHECK(a.stats("in").unacked == 1);
  CHECK(b.take("out") == "12");
}

TEST_CASE_FIXTURE(Shovelling, "the shovel of a deleted user does not run for a new user of that name") {
  const auto add_user = [this] {
    a.apply(broker::PutUser{{"bob", "h", {}}});
    a.apply(broker::SetPermission{"/", "bob", ".*", ".*", ".*"});
  };
  const broker::SetParameter wanted{
      .vhost = "/",
      .component = std::string(kShovelComponent),
      .name = "s",
      .value = R"({"src-uri":"amqp://","src-queue":"in","dest-uri":"amqp://","dest-queue":"out","reconnect-delay":1})",
      .id = 1,
      .author = "bob"};
  add_user();
  a.apply(wanted);
  pass();
  REQUIRE(a.stats("in").consumers == 1);
  a.apply(broker::DeleteUser{"bob"});
  add_user();
  pass(5000);
  CHECK(a.reports("user 'bob', was deleted"));
  CHECK(a.stats("in").consumers == 0);
  a.apply(wanted);
  pass();
  CHECK(a.stats("in").consumers == 1);
}

}  // namespace warren::shovel::testing
