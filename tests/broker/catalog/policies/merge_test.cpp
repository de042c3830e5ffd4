// The effective policy of a queue that a user policy and an operator policy match.
#include "broker/catalog/policies/policy_list.hpp"

#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

std::string merged(std::vector<std::pair<std::string, amqp::Value>> user,
                   std::vector<std::pair<std::string, amqp::Value>> operators, QueueType type = QueueType::classic) {
  PolicyList list;
  list.set({.vhost = {}, .kind = PolicyKind::user, .name = "u", .pattern = "q", .definition = table(std::move(user))});
  list.set({.vhost = {},
            .kind = PolicyKind::operators,
            .name = "o",
            .pattern = "q",
            .definition = table(std::move(operators))});
  return amqp::print(policy_for(list, "q", type)->settings);
}

amqp::Value value_of(std::int64_t value) { return value; }

}  // namespace

TEST_CASE("the lower of two limits wins") {
  CHECK(merged({{"max-length", value_of(3)}}, {{"max-length", value_of(2)}}) == "{max-length=2}");
  CHECK(merged({{"max-length", value_of(2)}}, {{"max-length", value_of(3)}}) == "{max-length=2}");
}

TEST_CASE("a key that only one policy has keeps its value") {
  CHECK(merged({{"message-ttl", value_of(5)}}, {{"expires", value_of(7)}}) == "{expires=7, message-ttl=5}");
  CHECK(merged({}, {{"expires", value_of(7)}}) == "{expires=7}");
}

TEST_CASE("the operator policy wins for values without an order") {
  CHECK(merged({{"overflow", "drop-head"}}, {{"overflow", "reject-publish"}}) == "{overflow=reject-publish}");
  CHECK(merged({{"queue-version", value_of(1)}}, {{"queue-version", value_of(2)}}) == "{queue-version=2}");
}

TEST_CASE("a finite delivery limit wins over an unlimited one") {
  CHECK(merged({{"delivery-limit", value_of(-1)}}, {{"delivery-limit", value_of(5)}}, QueueType::quorum) ==
        "{delivery-limit=5}");
  CHECK(merged({{"delivery-limit", value_of(9)}}, {{"delivery-limit", value_of(5)}}, QueueType::quorum) ==
        "{delivery-limit=5}");
}

TEST_CASE("the larger number of mirrors wins") {
  const auto mode = [](std::string_view user, std::string_view operators) {
    return merged({{"ha-mode", user}}, {{"ha-mode", operators}});
  };
  CHECK(mode("all", "exactly") == "{ha-mode=all}");
  CHECK(mode("nodes", "exactly") == "{ha-mode=exactly}");
  CHECK(mode("nodes", "all") == "{ha-mode=all}");
  const amqp::Value one = amqp::Array{"a"};
  const amqp::Value two = amqp::Array{"b", "c"};
  const auto params = [](const amqp::Value& user, const amqp::Value& operators) {
    return merged({{"ha-params", user}}, {{"ha-params", operators}});
  };
  CHECK(params(value_of(3), value_of(2)) == "{ha-params=3}");
  CHECK(params(value_of(2), value_of(3)) == "{ha-params=3}");
  CHECK(params(two, value_of(1)) == "{ha-params=1}");
  CHECK(params(value_of(1), two) == "{ha-params=1}");
  CHECK(params(two, one) == params(one, two));
  CHECK(merged({{"ha-sync-mode", "automatic"}}, {{"ha-sync-mode", "manual"}}) == "{ha-sync-mode=manual}");
}

}  // namespace warren::broker
