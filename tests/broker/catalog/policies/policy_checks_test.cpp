#include "broker/catalog/policies/policy_checks.hpp"

#include "base/limits.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

using Entries = std::vector<std::pair<std::string, amqp::Value>>;

amqp::Value number(std::int64_t value) { return value; }

// Returns the error text after "Validation failed" and the empty line; empty if the policy is valid.
std::string policy_error(Entries entries, PolicyKind kind = PolicyKind::user, std::string pattern = ".*",
                         std::string name = "p") {
  const auto error =
      check_new_policy({{}, kind, std::move(name), std::move(pattern), ApplyTo::all, 0, table(std::move(entries))});
  if (!error) return {};
  constexpr std::string_view kBegin = "Validation failed\n\n";
  REQUIRE(error->text.starts_with(kBegin));
  return error->text.substr(kBegin.size());
}

}  // namespace

TEST_CASE("a policy has at least one key, and all its keys are known") {
  CHECK(policy_error({}) == "no policy provided");
  CHECK(policy_error({{"foo", number(1)}, {"max-length", number(1)}}) ==
        R"([{<<"foo">>,1}] are not recognised policy settings)");
  CHECK(policy_error({{"x-max-priority", number(1)}}) ==
        R"([{<<"x-max-priority">>,1}] are not recognised policy settings)");
}

TEST_CASE("invalid values are rejected with RabbitMQ's error texts, before unknown keys") {
  CHECK(policy_error({{"foo", number(1)}, {"max-length", number(-1)}}) == "-1 is not a valid maximum length");
  CHECK(policy_error({{"max-length", "5"}}) == R"(<<"5">> is not a valid maximum length)");
  CHECK(policy_error({{"message-ttl", number(-1)}}) == "-1 is not a valid message TTL");
  CHECK(policy_error({{"expires", number(0)}}) == "0 is not a valid queue expiry");
  CHECK(policy_error({{"overflow", "x"}}) == R"(<<"x">> is not a valid overflow value)");
  CHECK(policy_error({{"queue-master-locator", "bogus"}}) == R"(<<"bogus">> invalid queue-master-locator value)");
  CHECK(policy_error({{"dead-letter-exchange", number(1)}}) == "1 is not a valid dead letter exchange name");
  CHECK(policy_error({{"max-age", "5"}}) == R"(<<"5">> is not a valid max age)");
}

TEST_CASE("every key of the reference is accepted with a valid value") {
  CHECK(policy_error({{"alternate-exchange", "x"},
                      {"dead-letter-exchange", ""},
                      {"dead-letter-routing-key", "k"},
                      {"dead-letter-strategy", "at-least-once"},
                      {"message-ttl", number(0)},
                      {"expires", number(1)},
                      {"max-length", number(0)},
                      {"max-length-bytes", number(0)},
                      {"max-in-memory-length", number(0)},
                      {"max-in-memory-bytes", number(0)},
                      {"overflow", "reject-publish-dlx"},
                      {"delivery-limit", number(-1)},
                      {"queue-mode", "lazy"},
                      {"queue-version", number(2)},
                      {"queue-master-locator", "min-masters"},
                      {"queue-leader-locator", "balanced"},
                      {"consumer-timeout", number(1000)},
                      {"max-age", "10D"},
                      {"stream-max-segment-size-bytes", number(1)},
                      {"stream-filter-size-bytes", number(16)},
                      {"initial-cluster-size", number(3)},
                      {"target-group-size", number(3)}}) == "");
}

TEST_CASE("operator policies can set only limits") {
  CHECK(policy_error({{"max-length", number(1)}, {"overflow", "drop-head"}}, PolicyKind::operators) == "");
  CHECK(policy_error({{"dead-letter-exchange", "x"}}, PolicyKind::operators) ==
        R"([{<<"dead-letter-exchange">>,<<"x">>}] are not recognised policy settings)");
}

TEST_CASE("invalid mirror keys are rejected") {
  CHECK(policy_error({{"ha-mode", "bogus"}}) == R"(<<"bogus">> is not a valid ha-mode value)");
  CHECK(policy_error({{"ha-mode", "all"}}) == "");
  CHECK(policy_error({{"ha-mode", "all"}}, PolicyKind::operators) == "");
}

TEST_CASE("a committed policy may have a pattern that this node rejects") {
  const PolicyDefinition policy{{}, PolicyKind::user, "p", "(", ApplyTo::all, 0, table({{"max-length", number(1)}})};
  CHECK(check_new_policy(policy));
  CHECK_FALSE(check_policy(policy));
}

TEST_CASE("name, pattern and size of a policy are checked") {
  CHECK(policy_error({{"max-length", number(1)}}, PolicyKind::user, "(") ==
        "pattern should be regular expression but is invalid: " + Regex::parse("(").error());
  CHECK(policy_error({{"max-length", number(1)}}, PolicyKind::user, ".*", "") ==
        "the policy name must be 1 to 128 bytes");
  CHECK(policy_error({{"alternate-exchange", std::string_view(std::string(limits::kPolicyBytesMax, 'x'))}}) ==
        "the policy definition can be at most 65536 bytes");
}

TEST_CASE("a user policy may have one key of federation") {
  for (const char* key : {"federation-upstream", "federation-upstream-set", "federation-upstream-pattern"}) {
    CHECK(policy_error({{key, "u"}, {"max-length", number(1)}}) == "");
    CHECK(policy_error({{key, number(1)}}).starts_with("1 is not a valid federation upstream"));
    CHECK(policy_error({{key, "u"}}, PolicyKind::operators).ends_with("are not recognised policy settings"));
  }
  CHECK(policy_error({{"federation-upstream", "u"}, {"federation-upstream-set", "all"}}).starts_with("cannot specify"));
}

}  // namespace warren::broker
