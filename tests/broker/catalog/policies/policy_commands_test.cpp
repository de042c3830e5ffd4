#include "base/limits.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::broker {
namespace {

SetPolicy max_length_policy(std::string name, std::string pattern, std::int64_t most,
                            PolicyKind kind = PolicyKind::user) {
  return {"/", {{}, kind, std::move(name), std::move(pattern), ApplyTo::all, 0, table({{"max-length", most}})}};
}

SetPolicy with_alternate_exchange(std::string pattern, std::string_view exchange) {
  return {"/",
          {{},
           PolicyKind::user,
           "ae",
           std::move(pattern),
           ApplyTo::exchanges,
           0,
           table({{"alternate-exchange", exchange}})}};
}

std::string effective_policy(const CatalogFixture& world, std::string_view queue) {
  const auto policy = world.catalog().policy_of(world.queue_id(queue));
  return policy == nullptr ? "none" : amqp::print(policy->settings);
}

}  // namespace

TEST_CASE("a policy applies to existing and to new queues") {
  CatalogFixture world;
  world.declare_queue("q1");
  world.declare_queue("other");
  CHECK(effective_policy(world, "q1") == "none");
  CHECK(count_changes<PolicySet>(world.apply(max_length_policy("p", "^q", 3))) == 1);
  world.declare_queue("q2");
  CHECK(effective_policy(world, "q1") == "{max-length=3}");
  CHECK(effective_policy(world, "q2") == "{max-length=3}");
  CHECK(effective_policy(world, "other") == "none");
  world.apply(max_length_policy("o", "q1", 2, PolicyKind::operators));
  CHECK(effective_policy(world, "q1") == "{max-length=2}");
  CHECK(count_changes<PolicyCleared>(world.apply(ClearPolicy{"/", PolicyKind::user, "p"})) == 1);
  CHECK(effective_policy(world, "q1") == "{max-length=2}");
  CHECK(effective_policy(world, "q2") == "none");
}

TEST_CASE("setting an equal policy and clearing an unknown one change nothing") {
  CatalogFixture world;
  world.apply(max_length_policy("p", "^q", 3));
  const Revision before = world.catalog().revision();
  CHECK(world.apply(max_length_policy("p", "^q", 3)).empty());
  CHECK(world.apply(ClearPolicy{"/", PolicyKind::operators, "p"}).empty());
  CHECK(world.catalog().revision() == before);
  CHECK_FALSE(world.apply(max_length_policy("p", "^q", 4)).empty());
}

TEST_CASE("invalid policies, policies for unknown vhosts and too many policies are rejected") {
  CatalogFixture world;
  SetPolicy wanted = max_length_policy("p", "^q", -1);
  CHECK(world.expect_error(wanted).text == "Validation failed\n\n-1 is not a valid maximum length");
  wanted.vhost = "gone";
  CHECK(world.expect_error(wanted).text == "Virtual host 'gone' does not exist");
  CHECK(world.expect_error(ClearPolicy{"gone", PolicyKind::user, "p"}).text == "Virtual host 'gone' does not exist");
  for (std::size_t i = 0; i < limits::kPoliciesMax; ++i)
    world.apply(max_length_policy("p" + std::to_string(i), "x", 1));
  CHECK(world.expect_error(max_length_policy("more", "x", 1)).text ==
        "Validation failed\n\na virtual host can have at most 1024 policies");
  world.apply(max_length_policy("p0", "x", 2));
}

TEST_CASE("a policy sets the alternate exchange, unless an argument does") {
  CatalogFixture world;
  world.declare_queue("q");
  world.declare_exchange("a", "fanout");
  world.bind("a", "q");
  world.declare_exchange("b", "fanout");
  world.declare_exchange("x", "direct");
  world.declare_exchange("own", "direct", table({{"alternate-exchange", "b"}}));
  CHECK(world.route("x", "k").empty());
  const Revision before = world.catalog().routes_version().revision;
  world.apply(with_alternate_exchange("^x|^own", "a"));
  CHECK(world.catalog().routes_version().revision > before);
  CHECK(world.route("x", "k") == Names{"q"});
  CHECK(world.route("own", "k").empty());
  CHECK(world.route("", "nobody").empty());
  world.apply(with_alternate_exchange("^x|^own", "b"));
  CHECK(world.route("x", "k").empty());
  world.apply(ClearPolicy{"/", PolicyKind::user, "ae"});
  CHECK(world.catalog().alternate_of(world.exchange_record("x")) == nullptr);
  CHECK(*world.catalog().alternate_of(world.exchange_record("own")) == "b");
}

TEST_CASE("a policy without effect on routes does not invalidate cached routes") {
  CatalogFixture world;
  world.declare_exchange("x", "direct");
  const Revision before = world.catalog().routes_version().revision;
  world.apply(max_length_policy("p", ".*", 3));
  CHECK(world.catalog().routes_version().revision == before);
}

TEST_CASE("policies are deleted with their vhost") {
  CatalogFixture world;
  world.apply(max_length_policy("p", "x", 1));
  world.apply(max_length_policy("p", "x", 1, PolicyKind::operators));
  const VhostId vhost = world.vhost();
  const auto changes = world.apply(DeleteVhost{"/"});
  CHECK(count_changes<PolicyCleared>(changes) == 2);
  CHECK(world.catalog().find_policy(vhost, PolicyKind::user, "p") == nullptr);
  world.apply(AddVhost{"/"});
  CHECK(world.catalog().find_policy(world.catalog().find_vhost("/")->id, PolicyKind::user, "p") == nullptr);
}

TEST_CASE("the effective policy of a queue is known before the queue exists") {
  CatalogFixture world;
  world.apply(max_length_policy("p", "^q", 3));
  CHECK(world.catalog().policy_for_queue(world.queue_definition("q9"))->user == "p");
  CHECK(world.catalog().policy_for_queue(world.queue_definition("x")) == nullptr);
  CHECK(world.catalog().policy_for_queue(QueueDefinition{}) == nullptr);
}

}  // namespace warren::broker
