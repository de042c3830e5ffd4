#include "broker/catalog/policies/policy_list.hpp"

#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

PolicyDefinition policy(std::string name, std::string pattern, std::int64_t priority = 0,
                        PolicyKind kind = PolicyKind::user, ApplyTo apply_to = ApplyTo::all, std::int64_t length = 1) {
  return {{}, kind, std::move(name), std::move(pattern), apply_to, priority, table({{"max-length", length}})};
}

std::string user_of(const PolicyList::EffectivePolicyPtr& policy) { return policy == nullptr ? "none" : policy->user; }

}  // namespace

TEST_CASE("the matching policy with the highest priority is effective") {
  PolicyList list;
  list.set(policy("low", "^q"));
  list.set(policy("high", "^q1", 5));
  list.set(policy("below", "", -5));
  CHECK(user_of(policy_for(list, "q1")) == "high");
  CHECK(user_of(policy_for(list, "q2")) == "low");
  CHECK(user_of(policy_for(list, "other")) == "below");
  list.clear(PolicyKind::user, "below");
  CHECK(policy_for(list, "other") == nullptr);
}

TEST_CASE("among equal priorities the first name wins, whatever the order in which they were set") {
  PolicyList list;
  list.set(policy("b", ".*"));
  list.set(policy("a", ".*"));
  list.set(policy("c", ".*"));
  CHECK(user_of(policy_for(list, "q")) == "a");
  list.set(policy("a", ".*", -1));
  CHECK(user_of(policy_for(list, "q")) == "b");
}

TEST_CASE("a queue skips a policy with a key that its type does not support, and takes the next one") {
  for (const PolicyKind kind : {PolicyKind::user, PolicyKind::operators}) {
    PolicyList list;
    list.set({{}, kind, "mirror", "", ApplyTo::all, 3, table({{"ha-mode", "all"}, {"max-length-bytes", 1}})});
    list.set({{}, kind, "limit", "", ApplyTo::all, 4, table({{"delivery-limit", 1}})});
    list.set({{}, kind, "size", "", ApplyTo::all, 1, table({{"max-length-bytes", 9}})});
    const auto name_for = [&](QueueType type) {
      const PolicyList::EffectivePolicyPtr found = policy_for(list, "q", type);
      return found->user + found->operators;
    };
    CHECK(name_for(QueueType::classic) == "mirror");
    CHECK(name_for(QueueType::quorum) == "limit");
    CHECK(name_for(QueueType::stream) == "size");
    list.clear(kind, "limit");
    CHECK(name_for(QueueType::quorum) == "size");
  }
}

TEST_CASE("a policy applies to queues, to exchanges or to both") {
  PolicyList list;
  list.set(policy("q", ".*", 2, PolicyKind::user, ApplyTo::queues));
  list.set(policy("x", ".*", 3, PolicyKind::user, ApplyTo::exchanges));
  list.set(policy("s", ".*", 9, PolicyKind::user, ApplyTo::streams));
  list.set(policy("all", ".*", 1));
  CHECK(user_of(policy_for(list, "n")) == "q");
  CHECK(user_of(policy_for(list, "n", std::nullopt)) == "x");
  list.clear(PolicyKind::user, "q");
  CHECK(user_of(policy_for(list, "n")) == "all");
}

TEST_CASE("a user policy and an operator policy are effective together") {
  PolicyList list;
  list.set(policy("p", ".*", 0, PolicyKind::user, ApplyTo::all, 3));
  list.set(policy("p", ".*", 0, PolicyKind::operators, ApplyTo::all, 2));
  const auto both = policy_for(list, "q");
  CHECK(both->user == "p");
  CHECK(both->operators == "p");
  CHECK(amqp::print(both->settings) == "{max-length=2}");
  list.clear(PolicyKind::user, "p");
  CHECK(policy_for(list, "q")->user == "");
  CHECK(policy_for(list, "q")->operators == "p");
}

TEST_CASE("the effective policy stays the same object until it changes") {
  PolicyList list;
  list.set(policy("a", "^a"));
  list.set(policy("b", "^b"));
  const auto a = policy_for(list, "a1");
  const auto b = policy_for(list, "b1");
  CHECK(policy_for(list, "a2") == a);
  CHECK_FALSE(list.set(policy("a", "^a")));
  CHECK(policy_for(list, "a1") == a);
  CHECK(list.set(policy("a", "^a", 0, PolicyKind::user, ApplyTo::all, 9)));
  CHECK(policy_for(list, "a1") != a);
  CHECK(policy_for(list, "b1") == b);
  CHECK_FALSE(list.clear(PolicyKind::operators, "a"));
}

TEST_CASE("a policy with an invalid pattern matches nothing") {
  PolicyList list;
  list.set(policy("p", "("));
  CHECK(policy_for(list, "(") == nullptr);
  CHECK(list.find(PolicyKind::user, "p")->pattern == "(");
  CHECK(list.size() == 1);
}

}  // namespace warren::broker
