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

}  // namespace

TEST_CASE_FIXTURE(Shovelling,
                  "an unroutable message stays in the source while later ones pass, and moves when it has a queue") {
  b.declare("out");
  b.call(amqp::QueueBind{.queue = "out", .exchange = "amq.headers", .arguments = {{{"wanted", true}}}});
  // Only the properties distinguish them.
  for (const bool wanted : {true, false, true}) a.publish("", "in", "m", encoded({.headers = {{{"wanted", wanted}}}}));
  start(R"("dest-exchange":"amq.headers")");
  pass(5000);
  CHECK(a.reports("unroutable"));
  CHECK(a.stats("in").unacked == 1);
  CHECK(b.take("out") == "mm");
  b.call(amqp::QueueBind{.queue = "out", .exchange = "amq.headers", .arguments = {{{"wanted", false}}}});
  pass();
  REQUIRE(b.take("out") == "m");
  CHECK(find_header(b.received[0], "wanted") == amqp::Value(false));
  CHECK(a.links()[0].reason.empty());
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

TEST_CASE_FIXTURE(Shovelling, "heartbeats detect a silent destination, and delete-after counts across the reconnect") {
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
  CHECK(a.reports("set it again"));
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
      .value = R"({"src-uri":"amqp://","src-queue":"in","dest-uri":"amqp://b","dest-queue":"out","reconnect-delay":1})",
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
