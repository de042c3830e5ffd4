#include "broker/catalog/checks.hpp"

#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

using amqp::ReplyCode;

// Returns the text of the error. Requires: there is one.
std::string text(const CheckError& check_error, ReplyCode code) {
  REQUIRE(check_error.has_value());
  CHECK(check_error->code == code);
  return check_error->text;
}

std::string inequivalence(const ExchangeDefinition& existing, const ExchangeDefinition& wanted) {
  return text(check_exchange_equivalence(existing, wanted, "/"), ReplyCode::precondition_failed);
}

ExchangeDefinition exchange(std::string type, amqp::Table arguments = {}) {
  ExchangeDefinition definition;
  definition.name = "x1";
  definition.type = std::move(type);
  definition.arguments = std::move(arguments);
  return definition;
}

}  // namespace

TEST_CASE("object descriptions and errors for missing objects read as in RabbitMQ") {
  CHECK(describe_exchange("x", "/") == "exchange 'x' in vhost '/'");
  CHECK(describe_queue("q", "v") == "queue 'q' in vhost 'v'");
  CHECK(queue_not_found("nope", "/").text == "no queue 'nope' in vhost '/'");
  CHECK(queue_not_found("nope", "/").code == ReplyCode::not_found);
}

TEST_CASE("a missing exchange reads as in RabbitMQ") {
  CHECK(exchange_not_found("nox", "/").text == "no exchange 'nox' in vhost '/'");
  CHECK(exchange_not_found("nox", "/").code == ReplyCode::not_found);
}

TEST_CASE("an exchange of another type is not equivalent") {
  CHECK(inequivalence(exchange("direct"), exchange("fanout")) ==
        "inequivalent arg 'type' for exchange 'x1' in vhost '/': received 'fanout' but current is 'direct'");
}

TEST_CASE("an exchange with other flags is not equivalent, and flags are compared in order") {
  const ExchangeDefinition existing = exchange("direct");
  ExchangeDefinition wanted = exchange("direct");
  wanted.internal = true;
  CHECK(inequivalence(existing, wanted) ==
        "inequivalent arg 'internal' for exchange 'x1' in vhost '/': received 'true' but current is 'false'");
  wanted.auto_delete = true;
  CHECK(inequivalence(existing, wanted) ==
        "inequivalent arg 'auto_delete' for exchange 'x1' in vhost '/': received 'true' but current is 'false'");
  wanted.durable = true;
  CHECK(inequivalence(wanted, existing) ==
        "inequivalent arg 'durable' for exchange 'x1' in vhost '/': received 'false' but current is 'true'");
}

TEST_CASE("an exchange with another alternate exchange is not equivalent") {
  const auto with = [](amqp::Value value) { return exchange("direct", table({{"alternate-exchange", value}})); };
  CHECK(inequivalence(exchange("direct"), with("ae")) ==
        "inequivalent arg 'alternate-exchange' for exchange 'x1' in vhost '/': received the value 'ae' of type "
        "'longstr' but current is none");
  CHECK(inequivalence(with("ae"), exchange("direct")) ==
        "inequivalent arg 'alternate-exchange' for exchange 'x1' in vhost '/': received none but current is the value "
        "'ae' of type 'longstr'");
  CHECK(inequivalence(with("ae"), with("other")) ==
        "inequivalent arg 'alternate-exchange' for exchange 'x1' in vhost '/': received 'other' but current is 'ae'");
  CHECK_FALSE(check_exchange_equivalence(with("ae"), with("ae"), "/"));
}

TEST_CASE("other arguments are not compared") {
  CHECK_FALSE(check_exchange_equivalence(exchange("direct"), exchange("direct", table({{"x-foo", 1}})), "/"));
}

TEST_CASE("an unknown exchange type is rejected") {
  CHECK(text(check_exchange_type("nonesuch"), ReplyCode::precondition_failed) == "unknown exchange type 'nonesuch'");
  CHECK(text(check_exchange_type("none"), ReplyCode::precondition_failed) == "invalid exchange type 'none'");
  CHECK_FALSE(check_exchange_type("topic"));
}

TEST_CASE("the name of the default exchange is rejected") {
  CHECK(text(check_not_default_exchange(""), ReplyCode::access_refused) ==
        "operation not permitted on the default exchange");
  CHECK_FALSE(check_not_default_exchange("x"));
}

TEST_CASE("a reserved exchange name is rejected") {
  CHECK(text(check_exchange_name_not_reserved("amq.zzz"), ReplyCode::access_refused) ==
        "exchange name 'amq.zzz' contains reserved prefix 'amq.*'");
  CHECK_FALSE(check_exchange_name_not_reserved("amq"));
  CHECK_FALSE(check_exchange_name_not_reserved("amqp.x"));
}

TEST_CASE("an alternate exchange that is not a string is rejected") {
  ExchangeDefinition wanted = exchange("direct", table({{"alternate-exchange", 1}}));
  wanted.name = "x3";
  CHECK(text(check_alternate_exchange(wanted, "/"), ReplyCode::precondition_failed) ==
        "invalid type 'signedint' for arg 'alternate-exchange' in exchange 'x3' in vhost '/'");
}

TEST_CASE("a new exchange is checked for type, default name, reserved name, alternate and arguments, in this order") {
  const amqp::Table bad_alternate = table({{"alternate-exchange", 1}, {"hash-property", "foo"}});
  ExchangeDefinition wanted = exchange("nonesuch", bad_alternate);
  wanted.name = "";
  CHECK(check_new_exchange(wanted, "/")->text.starts_with("unknown exchange type"));
  wanted.type = "x-consistent-hash";
  CHECK(check_new_exchange(wanted, "/")->text.starts_with("operation not permitted"));
  wanted.name = "amq.x";
  CHECK(check_new_exchange(wanted, "/")->text.starts_with("exchange name 'amq.x'"));
  wanted.name = "x";
  CHECK(check_new_exchange(wanted, "/")->text.starts_with("invalid type 'signedint'"));
  wanted.arguments = table({{"hash-property", "foo"}});
  CHECK(check_new_exchange(wanted, "/")->text == "Unsupported property: foo");
  wanted.arguments = {};
  CHECK_FALSE(check_new_exchange(wanted, "/"));
}

TEST_CASE("a session can check a binding before it proposes it") {
  CatalogFixture world;
  world.declare_queue("q");
  CHECK_FALSE(check_bind(world.catalog(), world.queue_binding("amq.topic", "q", "k")));
  CHECK(check_bind(world.catalog(), world.queue_binding("amq.topic", "nq", "k"))->text == "no queue 'nq' in vhost '/'");
  CHECK(check_bind(world.catalog(), world.queue_binding("amq.match", "q", "k", table({{"x-match", "no"}})))->code ==
        ReplyCode::precondition_failed);
}

}  // namespace warren::broker
