#include "tools/perf/plan.hpp"

#include <doctest/doctest.h>

#include <string>

namespace warren::perf {

namespace {

std::string error_of(const std::vector<std::string>& arguments) {
  const auto plan = read_plan(arguments);
  return plan ? "" : plan.error();
}

}  // namespace

TEST_CASE("the default is one publisher, one consumer and one queue for five seconds") {
  const auto plan = read_plan({});
  REQUIRE(plan.ok());
  CHECK(plan->mode == Mode::load);
  CHECK(plan->publishers == 1);
  CHECK(plan->consumers == 1);
  CHECK(plan->queues == 1);
  CHECK(plan->addresses.size() == 1);
  CHECK(plan->publish_addresses.size() == 1);
  CHECK(plan->addresses[0].port == 5672);
  CHECK(plan->warmup_s == 1);
}

TEST_CASE("options are accepted in any order") {
  const auto plan = read_plan({"--uri", "amqp://h:1/v", "--user", "me", "--body", "0", "--acks", "5", "--durable",
                               "--publishers", "0", "--exchange", "topic", "--bindings", "7"});
  REQUIRE(plan.ok());
  CHECK(plan->addresses[0].host == "h");
  CHECK(plan->addresses[0].user == "me");
  CHECK(plan->body_bytes == 0);
  CHECK(plan->ack_every == 5);
  CHECK(plan->durable);
  CHECK(plan->publishers == 0);
  CHECK(plan->bindings == 7);
}

TEST_CASE("publishers use the consumers' addresses unless they have their own") {
  const auto plan = read_plan({"--uri", "amqp://a", "--uri", "amqp://b", "--publish-uri", "amqp://c"});
  REQUIRE(plan.ok());
  CHECK(plan->addresses.size() == 2);
  REQUIRE(plan->publish_addresses.size() == 1);
  CHECK(plan->publish_addresses[0].host == "c");
}

TEST_CASE("a counted run has no warm-up by default") {
  CHECK(read_plan({"--count", "10"})->warmup_s == 0);
  CHECK(read_plan({"--count", "10", "--warmup", "2"})->warmup_s == 2);
}

TEST_CASE("queue arguments keep their type") {
  const auto plan =
      read_plan({"--queue-argument", "x-max-length=10", "--queue-argument", "x-queue-type=classic", "--queue-argument",
                 "x-single-active-consumer=true", "--queue-argument", "x-text=\"10\""});
  REQUIRE(plan.ok());
  const amqp::Table& table = plan->queue_arguments;
  CHECK(*table.find("x-max-length")->get<std::int64_t>() == 10);
  CHECK(*table.find("x-queue-type")->text() == "classic");
  CHECK(*table.find("x-single-active-consumer")->get<bool>());
  CHECK(*table.find("x-text")->text() == "10");
}

TEST_CASE("each mode has an option") {
  CHECK(read_plan({"--churn", "channel"})->mode == Mode::churn_channels);
  CHECK(read_plan({"--idle-connections", "10"})->mode == Mode::idle_connections);
  CHECK(read_plan({"--declare-queues", "10"})->mode == Mode::declare_queues);
}

TEST_CASE("a repeated option adds to a list, and replaces a single value") {
  const auto plan = read_plan({"--key", "[a,b]", "--body", "1", "--key", "", "--body", "2"});
  REQUIRE(plan.ok());
  CHECK(plan->keys == std::vector<std::string>{"[a,b]", ""});
  CHECK(plan->body_bytes == 2);
}

TEST_CASE("the error for an invalid argument names the option") {
  const std::vector<std::vector<std::string>> invalid = {
      {"--nonsense"},    {"--body"},           {"--body", "many"},  {"--port", "0"},          {"--port", "65536"},
      {"--count", "-1"}, {"--duration", "-1"}, {"--churn", "milk"}, {"--queue-argument", "x"}};
  for (const std::vector<std::string>& arguments : invalid) {
    CAPTURE(arguments.front());
    CHECK(error_of(arguments).find(arguments.front()) != std::string::npos);
  }
  CHECK(error_of({"--uri", "http://x"}) == "'http://x' is not of the form amqp://user:password@host:port/vhost");
}

TEST_CASE("options that contradict each other are rejected") {
  CHECK_FALSE(error_of({"--publishers", "0", "--consumers", "0"}).empty());
  CHECK_FALSE(error_of({"--acks", "10", "--prefetch", "9"}).empty());
  CHECK(error_of({"--acks", "10", "--prefetch", "10"}).empty());
  CHECK_FALSE(error_of({"--bindings", "10"}).empty());
  CHECK_FALSE(error_of({"--backlog", "10", "--consumers", "0"}).empty());
  CHECK_FALSE(error_of({"--publishers", "2000", "--exchange", "topic", "--bindings", "1000"}).empty());
  CHECK_FALSE(error_of({"--key", std::string(256, 'k')}).empty());
}

TEST_CASE("the help lists every option") {
  const std::string help = usage();
  for (const char* option : {"--uri", "--publishers", "--confirms", "--rate", "--churn", "--help"}) {
    const std::size_t at = help.find(std::string("  ") + option + " ");
    CHECK(at != std::string::npos);
  }
}

}  // namespace warren::perf
