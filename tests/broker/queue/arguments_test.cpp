#include "broker/queue/arguments.hpp"

#include <doctest/doctest.h>

#include <string>

namespace warren::arguments_test {

using namespace warren::broker;
using amqp::Table;
using amqp::Value;

namespace {

Table table(std::initializer_list<std::pair<std::string, Value>> entries) { return Table{entries}; }

// Returns the error text, or "fine".
std::string check(const Table& arguments) {
  const auto result = check_arguments("argq", "/", arguments);
  if (result.ok()) return "fine";
  CHECK(result.error().code == amqp::ReplyCode::precondition_failed);
  return result.error().text;
}

// Returns the detail after "invalid arg ... : ".
std::string detail(const std::string& name, const Value& value) {
  const std::string text = check(table({{name, value}}));
  const std::string prefix = "invalid arg '" + name + "' for queue 'argq' in vhost '/': ";
  return text.substr(0, prefix.size()) == prefix ? text.substr(prefix.size()) : text;
}

QueueDefinition queue(const Table& arguments = {}) {
  QueueDefinition definition;
  definition.name = "q1";
  definition.arguments = arguments;
  return definition;
}

// Returns the error text of a redeclaration, or "fine".
std::string redeclare(const QueueDefinition& existing, const QueueDefinition& wanted) {
  const auto refusal = check_equivalence(existing, wanted, "/");
  return refusal ? refusal->text : "fine";
}

std::string redeclare(const Table& existing, const Table& wanted) { return redeclare(queue(existing), queue(wanted)); }

constexpr SessionRef kOwnSession{SessionId(1), NodeId(1), 0};
constexpr SessionRef kOtherSession{SessionId(2), NodeId(1), 0};

struct ArgumentCase {
  const char* name;
  Value value;
  const char* detail;
};

QueueDefinition named(std::string name) {
  QueueDefinition definition;
  definition.name = std::move(name);
  return definition;
}

QueueSettings settings_of(std::vector<std::pair<std::string, amqp::Value>> arguments,
                          std::vector<std::pair<std::string, amqp::Value>> policy) {
  const Table in_force{std::move(policy)};
  return settings_of(queue(Table{std::move(arguments)}), &in_force);
}

amqp::Value number(std::int64_t value) { return value; }

}  // namespace

TEST_CASE("an argument with a wrong type or value is rejected with RabbitMQ's error text") {
  const ArgumentCase lines[] = {
      {"x-queue-type", "foo", "\"unsupported queue type 'foo'\""},
      {"x-queue-type", std::int32_t{1}, "{unacceptable_type,signedint}"},
      {"x-message-ttl", std::int32_t{-1}, "{value_negative,-1}"},
      {"x-message-ttl", std::int64_t{315360000001}, "{value_too_large,315360000001}"},
      {"x-message-ttl", "1", "\"expected integer, got longstr\""},
      {"x-expires", std::int32_t{0}, "{value_zero,0}"},
      {"x-expires", std::int32_t{-1}, "{value_negative,-1}"},
      {"x-expires", std::int64_t{315360000001}, "{value_too_large,315360000001}"},
      {"x-expires", 1.5, "\"expected integer, got double\""},
      {"x-max-length", std::int32_t{-1}, "{value_negative,-1}"},
      {"x-max-length", true, "\"expected integer, got bool\""},
      {"x-max-length-bytes", std::int32_t{-1}, "{value_negative,-1}"},
      {"x-overflow", "foo", "invalid_overflow"},
      {"x-overflow", std::int32_t{1}, "{unacceptable_type,signedint}"},
      {"x-dead-letter-routing-key", "k", "routing_key_but_no_dlx_defined"},
      {"x-dead-letter-routing-key", std::int32_t{1}, "{unacceptable_type,signedint}"},
      {"x-dead-letter-strategy", "foo", "invalid_dlx_strategy"},
      {"x-max-priority", std::int32_t{256}, "{max_value_exceeded,256}"},
      {"x-max-priority", std::int32_t{-1}, "{value_negative,-1}"},
      {"x-max-priority", "1", "\"expected integer, got longstr\""},
      {"x-queue-mode", "foo", "\"unsupported queue mode 'foo'\""},
      {"x-queue-version", std::int32_t{3}, "\"unsupported queue version '3'\""},
      {"x-single-active-consumer", "true", "{unacceptable_type,longstr}"},
      {"x-queue-leader-locator", "foo", "invalid_queue_locator_arg"},
      {"x-queue-master-locator", "foo", "invalid_queue_locator_arg"},
  };
  for (const ArgumentCase& line : lines) {
    INFO(line.name);
    CHECK(detail(line.name, line.value) == line.detail);
  }
}

TEST_CASE("the smallest allowed values are accepted") {
  const ArgumentCase lines[] = {
      {"x-message-ttl", std::int32_t{0}, ""},
      {"x-message-ttl", std::int64_t{315360000000}, ""},
      {"x-max-priority", std::int32_t{0}, ""},
      {"x-max-priority", std::uint8_t{255}, ""},
      {"x-expires", std::int32_t{1}, ""},
      {"x-max-length", std::int32_t{0}, ""},
      {"x-max-length-bytes", std::int8_t{0}, ""},
      {"x-queue-mode", "lazy", ""},
      {"x-queue-version", std::int32_t{1}, ""},
      {"x-overflow", "reject-publish-dlx", ""},
      {"x-queue-type", "classic", ""},
      {"x-queue-leader-locator", "balanced", ""},
      {"x-queue-master-locator", "min-masters", ""},
  };
  for (const ArgumentCase& line : lines) {
    INFO(line.name);
    CHECK(check(table({{line.name, line.value}})) == "fine");
  }
}

TEST_CASE("unknown arguments pass") {
  CHECK(check(table({{"x-foo", std::int32_t{1}}, {"x-consumer-timeout", "soon"}})) == "fine");
}

TEST_CASE("arguments of other queue types are rejected with their name") {
  for (const char* name : {"x-max-age", "x-quorum-initial-group-size"}) {
    CHECK(check(table({{name, std::int32_t{1}}})) ==
          "invalid arg '" + std::string(name) + "' for queue 'argq' in vhost '/' of queue type rabbit_classic_queue");
  }
}

TEST_CASE("a dead-letter exchange that is not a string is reported before all other errors") {
  CHECK(check(table({{"x-expires", "1"}, {"x-dead-letter-exchange", std::int32_t{1}}})) ==
        "invalid type 'signedint' for arg 'x-dead-letter-exchange' in queue 'argq' in vhost '/'");
}

TEST_CASE("the first error in RabbitMQ's order is reported, arguments of other queue types last") {
  CHECK(check(table({{"x-max-age", "5"}, {"x-max-length", "1"}, {"x-expires", "1"}})) ==
        "invalid arg 'x-expires' for queue 'argq' in vhost '/': \"expected integer, got longstr\"");
  CHECK(check(table({{"x-expires", "1"}, {"x-queue-type", "foo"}})) ==
        "invalid arg 'x-queue-type' for queue 'argq' in vhost '/': \"unsupported queue type 'foo'\"");
}

TEST_CASE("a new queue has a dead-letter exchange and key that fit into a message") {
  const auto declare = [](std::size_t exchange_bytes, std::size_t key_bytes) {
    const std::string exchange(exchange_bytes, 'x');
    const std::string key(key_bytes, 'k');
    const Table arguments = table(
        {{"x-dead-letter-exchange", std::string_view(exchange)}, {"x-dead-letter-routing-key", std::string_view(key)}});
    const auto error = check_new_queue(queue(arguments), "/");
    return error ? error->text : "fine";
  };
  CHECK(declare(255, 255) == "fine");
  CHECK(declare(256, 255).starts_with("invalid arg 'x-dead-letter-exchange' "));
  CHECK(declare(255, 256) ==
        "invalid arg 'x-dead-letter-routing-key' for queue 'q1' in vhost '/': the value is 256 bytes long, but at most "
        "255 are "
        "allowed");
}

TEST_CASE("check_arguments and settings_of return the same settings") {
  QueueDefinition definition = queue(table({{"x-dead-letter-routing-key", "k"},
                                            {"x-dead-letter-exchange", ""},
                                            {"x-max-length", std::uint8_t{9}},
                                            {"x-overflow", "reject-publish"}}));
  definition.auto_delete = true;
  const auto checked = check_arguments("q1", "/", definition.arguments);
  REQUIRE(checked.ok());
  const QueueSettings read = settings_of(definition, nullptr);
  for (const QueueSettings& settings : {*checked, read}) {
    CHECK(settings.dead_letter->exchange == "");
    CHECK(settings.dead_letter->routing_key == "k");
    CHECK(settings.max_length == 9);
    CHECK(settings.overflow == Overflow::reject_publish);
    CHECK_FALSE(settings.message_ttl_ms);
  }
  CHECK(read.auto_delete);
  CHECK_FALSE(settings_of(queue(table({{"x-max-length", "many"}})), nullptr).max_length);
}

TEST_CASE("a redeclaration with other durability or auto-delete is rejected, durability first") {
  QueueDefinition existing = queue(), wanted = queue();
  wanted.auto_delete = true;
  CHECK(redeclare(existing, wanted) ==
        "inequivalent arg 'auto_delete' for queue 'q1' in vhost '/': received 'true' but current is 'false'");
  existing.durable = true;
  CHECK(redeclare(existing, wanted) ==
        "inequivalent arg 'durable' for queue 'q1' in vhost '/': received 'false' but current is 'true'");
}

TEST_CASE("only the owner can redeclare an exclusive queue, and only as exclusive") {
  QueueDefinition mine = queue(), wanted = queue();
  mine.exclusive_owner = kOwnSession;
  const std::string text =
      "cannot obtain exclusive access to locked queue 'q1' in vhost '/'. It could be originally declared on another "
      "connection or the exclusive property value does not match that of the original declaration.";
  CHECK(redeclare(mine, wanted) == text);
  CHECK(redeclare(wanted, mine) == text);
  wanted.exclusive_owner = kOtherSession;
  CHECK(redeclare(mine, wanted) == text);
  CHECK(check_equivalence(mine, wanted, "/")->code == amqp::ReplyCode::resource_locked);
  CHECK(redeclare(mine, mine) == "fine");
}

TEST_CASE("durability is not compared for exclusive queues") {
  QueueDefinition existing = queue(), wanted = queue();
  existing.exclusive_owner = wanted.exclusive_owner = kOwnSession;
  existing.durable = true;
  CHECK(redeclare(existing, wanted) == "fine");
}

TEST_CASE("an argument on one side only is reported with its type") {
  const Table ttl = table({{"x-message-ttl", std::int32_t{1000}}});
  CHECK(redeclare(Table{}, ttl) ==
        "inequivalent arg 'x-message-ttl' for queue 'q1' in vhost '/': received the value '1000' of type 'signedint' "
        "but current is none");
  CHECK(redeclare(ttl, Table{}) ==
        "inequivalent arg 'x-message-ttl' for queue 'q1' in vhost '/': received none but current is the value '1000' "
        "of type 'signedint'");
}

TEST_CASE("different values are reported") {
  CHECK(redeclare(table({{"x-message-ttl", std::int32_t{1000}}}), table({{"x-message-ttl", std::int32_t{2000}}})) ==
        "inequivalent arg 'x-message-ttl' for queue 'q1' in vhost '/': received '2000' but current is '1000'");
}

TEST_CASE("integers of different widths are equivalent, an integer and a double are not") {
  const Table existing = table({{"x-message-ttl", std::int32_t{1000}}});
  CHECK(redeclare(existing, table({{"x-message-ttl", std::int64_t{1000}}})) == "fine");
  CHECK(redeclare(existing, table({{"x-message-ttl", std::int16_t{1000}}})) == "fine");
  CHECK(redeclare(existing, table({{"x-message-ttl", std::uint16_t{1000}}})) == "fine");
  CHECK(redeclare(existing, table({{"x-message-ttl", 1000.0}})) ==
        "inequivalent arg 'x-message-ttl' for queue 'q1' in vhost '/': received '1.0e3' but current is '1000'");
}

TEST_CASE("unknown arguments are not compared") {
  CHECK(redeclare(Table{}, table({{"x-foo", std::int32_t{1}}})) == "fine");
}

TEST_CASE("the classic type is equivalent to none, other types are not") {
  CHECK(redeclare(Table{}, table({{"x-queue-type", "classic"}})) == "fine");
  CHECK(redeclare(table({{"x-queue-type", "classic"}}), Table{}) == "fine");
  CHECK(redeclare(Table{}, table({{"x-queue-type", "quorum"}})) ==
        "inequivalent arg 'x-queue-type' for queue 'q1' in vhost '/': received the value 'quorum' of type 'longstr' "
        "but current is none");
}

TEST_CASE("a consumer's priority must be an integer, and stream arguments are rejected") {
  const auto text = [](const Table& arguments) {
    const auto result = check_consumer_arguments(named("qc6"), "/", arguments);
    return result.ok() ? std::to_string(result->priority) : result.error().text;
  };
  CHECK(text(table({{"x-priority", "1"}})) ==
        "invalid arg 'x-priority' for queue 'qc6' in vhost '/': \"expected integer, got longstr\"");
  CHECK(text(table({{"x-stream-offset", "first"}})) ==
        "invalid arg 'x-stream-offset' for queue 'qc6' in vhost '/' of queue type rabbit_classic_queue");
  CHECK(text(table({{"x-foo", "1"}})) == "0");
  CHECK(text(table({{"x-priority", std::int8_t{-7}}})) == "-7");
  CHECK(text(table({{"x-priority", std::int64_t{1} << 40}})) == "2147483647");
}

TEST_CASE("a consumer can ask to be cancelled when its queue gets another owner") {
  const auto cancels = [](const amqp::Value& value) {
    const auto result = check_consumer_arguments(named("q"), "/", table({{"x-cancel-on-ha-failover", value}}));
    return result.ok() ? std::string(result->cancel_on_failover ? "yes" : "no") : result.error().text;
  };
  CHECK(cancels(amqp::Value(true)) == "yes");
  CHECK(cancels(amqp::Value(false)) == "no");
  CHECK(cancels(amqp::Value("true")) ==
        "invalid arg 'x-cancel-on-ha-failover' for queue 'q' in vhost '/': {unacceptable_type,longstr}");
  CHECK_FALSE(check_consumer_arguments(named("q"), "/", {})->cancel_on_failover);
}

TEST_CASE("the smaller limit of argument and policy counts") {
  CHECK(settings_of({{"x-max-length", number(5)}}, {{"max-length", number(3)}}).max_length == 3);
  CHECK(settings_of({{"x-max-length", number(3)}}, {{"max-length", number(5)}}).max_length == 3);
  const QueueSettings all = settings_of(
      {},
      {{"max-length", number(1)}, {"max-length-bytes", number(2)}, {"message-ttl", number(3)}, {"expires", number(4)}});
  CHECK(all.max_length == 1);
  CHECK(all.max_length_bytes == 2);
  CHECK(all.message_ttl_ms == 3);
  CHECK(all.expires_ms == 4);
}

TEST_CASE("the overflow argument precedes the policy") {
  CHECK(settings_of({}, {{"overflow", "reject-publish"}}).overflow == Overflow::reject_publish);
  CHECK(settings_of({{"x-overflow", "drop-head"}}, {{"overflow", "reject-publish"}}).overflow == Overflow::drop_head);
}

TEST_CASE("each dead-letter setting comes from its argument, or else from the policy") {
  const QueueSettings by_policy = settings_of({}, {{"dead-letter-exchange", "x"}, {"dead-letter-routing-key", "k"}});
  CHECK(by_policy.dead_letter->exchange == "x");
  CHECK(by_policy.dead_letter->routing_key == "k");
  const QueueSettings mixed = settings_of({{"x-dead-letter-exchange", "own"}},
                                          {{"dead-letter-exchange", "x"}, {"dead-letter-routing-key", "k"}});
  CHECK(mixed.dead_letter->exchange == "own");
  CHECK(mixed.dead_letter->routing_key == "k");
  CHECK_FALSE(settings_of({}, {{"dead-letter-routing-key", "k"}}).dead_letter);
}

TEST_CASE("dead letters are published at least once, unless the argument, or else the policy, says at-most-once") {
  CHECK_FALSE(settings_of({}, {}).dead_letters_at_most_once);
  CHECK_FALSE(settings_of({}, {{"dead-letter-exchange", "x"}}).dead_letters_at_most_once);
  CHECK(settings_of({}, {{"dead-letter-strategy", "at-most-once"}}).dead_letters_at_most_once);
  CHECK(settings_of({{"x-dead-letter-strategy", "at-most-once"}}, {}).dead_letters_at_most_once);
  CHECK_FALSE(settings_of({{"x-dead-letter-strategy", "at-least-once"}}, {{"dead-letter-strategy", "at-most-once"}})
                  .dead_letters_at_most_once);
}

TEST_CASE("policy keys that a classic queue does not know have no effect") {
  const QueueSettings settings = settings_of({}, {{"delivery-limit", number(1)}, {"queue-mode", "lazy"}});
  CHECK_FALSE(settings.max_length);
  CHECK_FALSE(settings.dead_letter);
}

TEST_CASE("a redeclaration is compared with the stored type, which need not be in the arguments") {
  QueueDefinition existing = named("q");
  existing.type = QueueType::quorum;
  QueueDefinition wanted = named("q");
  CHECK(check_equivalence(existing, wanted, "/")
            ->text.ends_with("received none but current is the value 'quorum' of type 'longstr'"));
  wanted.type = QueueType::quorum;
  CHECK_FALSE(check_equivalence(existing, wanted, "/"));
}

TEST_CASE("a declaration without x-queue-type is checked as one of the default type") {
  CHECK(check_arguments("q", "/", table({{"x-delivery-limit", 1}}), QueueType::quorum).ok());
  CHECK(check_arguments("q", "/", table({{"x-queue-type", "classic"}}), QueueType::quorum).ok());
}

TEST_CASE("a quorum queue may be declared as a classic one if it was converted, or if the checks are relaxed") {
  QueueDefinition existing = queue(table({{"x-queue-type", "quorum"}}));
  existing.type = QueueType::quorum;
  const QueueDefinition wanted = queue(table({{"x-queue-type", "classic"}, {"x-queue-mode", "lazy"}}));
  CHECK(redeclare(existing, wanted).ends_with("received 'classic' but current is 'quorum'"));
  CHECK_FALSE(check_equivalence(existing, wanted, "/", true));
  CHECK(check_equivalence(existing, queue(table({{"x-max-length", 1}})), "/", true));
  existing.group.edit().is_converted = true;
  CHECK(redeclare(existing, wanted) == "fine");
  existing.type = QueueType::classic;
  CHECK(redeclare(existing, wanted) == "fine");
}

TEST_CASE("a quorum queue has the stricter delivery limit, and the overflow of its policy") {
  const Table policy = table({{"delivery-limit", 3}, {"overflow", "reject-publish"}});
  for (const auto& [argument, limit] : {std::pair(-1, 3), {2, 2}, {5, 3}}) {
    QueueDefinition definition = queue(table({{"x-delivery-limit", argument}, {"x-overflow", "drop-head"}}));
    definition.type = QueueType::quorum;
    CHECK(settings_of(definition, &policy).delivery_limit == limit);
    CHECK(settings_of(definition, &policy).overflow == Overflow::reject_publish);
  }
}

}  // namespace warren::arguments_test
