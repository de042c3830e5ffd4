#include "broker/definitions/mirror_keys.hpp"

#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

using Entries = std::vector<std::pair<std::string, amqp::Value>>;

std::string error_of(Entries entries) { return check_mirror_keys(table(std::move(entries))).value_or(""); }

}  // namespace

TEST_CASE("invalid mirror keys are rejected with RabbitMQ's error texts") {
  const amqp::Value zero = std::int64_t{0};
  CHECK(error_of({{"ha-mode", "bogus"}}) == R"(<<"bogus">> is not a valid ha-mode value)");
  CHECK(error_of({{"ha-params", zero}}) ==
        "ha-mode must be specified to specify ha-params, ha-sync-mode or ha-promote-on-shutdown");
  CHECK(error_of({{"ha-mode", "exactly"}}) == R"(ha-mode="exactly" takes an integer, none given)");
  CHECK(error_of({{"ha-mode", "exactly"}, {"ha-params", zero}}) == R"(ha-mode="exactly" takes an integer, 0 given)");
  CHECK(error_of({{"ha-mode", "nodes"}, {"ha-params", amqp::Array{}}}) == R"(ha-mode="nodes" list must be non-empty)");
  CHECK(error_of({{"ha-mode", "nodes"}, {"ha-params", "a"}}) == R"(ha-mode="nodes" takes a list, <<"a">> given)");
  CHECK(error_of({{"ha-mode", "nodes"}, {"ha-params", amqp::Array{"a", std::int64_t{1}}}}) ==
        R"(ha-mode="nodes" takes a list of strings, [1] was not a string)");
  CHECK(error_of({{"ha-mode", "all"}, {"ha-params", zero}}) == R"(ha-mode="all" does not take parameters)");
  CHECK(error_of({{"ha-mode", "all"}, {"ha-sync-mode", "x"}}) ==
        R"(ha-sync-mode must be "manual" or "automatic", got <<"x">>)");
  CHECK(error_of({{"ha-mode", "all"}, {"ha-sync-batch-size", zero}}) ==
        "ha-sync-batch-size takes an integer greater than 0, 0 given");
  CHECK(error_of({{"ha-mode", "all"}, {"ha-promote-on-shutdown", "x"}}) ==
        R"(ha-promote-on-shutdown must be "always" or "when-synced", got <<"x">>)");
  CHECK(error_of({{"ha-mode", "all"}, {"ha-promote-on-failure", "x"}}) ==
        R"(ha-promote-on-failure must be "always" or "when-synced", got <<"x">>)");
}

TEST_CASE("valid mirror keys have no error") {
  const Entries valid{{"ha-mode", "nodes"}, {"ha-params", amqp::Array{"a@h"}}, {"ha-sync-mode", "automatic"}};
  CHECK(error_of(valid) == "");
  CHECK(error_of({{"ha-mode", "exactly"}, {"ha-params", std::int64_t{2}}}) == "");
  CHECK(error_of({{"max-length", std::int64_t{2}}}) == "");
}

TEST_CASE("operator policies can set the number of mirrors, but not the promotion rules") {
  CHECK(is_mirror_key("ha-promote-on-failure"));
  CHECK(is_operator_mirror_key("ha-sync-mode"));
  CHECK_FALSE(is_operator_mirror_key("ha-promote-on-failure"));
  CHECK_FALSE(is_mirror_key("max-length"));
  CHECK_FALSE(is_operator_mirror_key("max-length"));
}

}  // namespace warren::broker
