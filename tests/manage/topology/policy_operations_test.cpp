#include <doctest/doctest.h>

#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

using broker::PolicyKind;

JsonMap named(std::string name) { return JsonMap{{"name", std::move(name)}}; }
JsonMap policy(std::string definition, std::string pattern = "^q") {
  return with(named("p"), {{"pattern", std::move(pattern)}, {"definition", std::move(definition)}});
}

}  // namespace

TEST_CASE("a policy is read from JSON, with its options") {
  const AdminFixture fixture;
  const auto set = catalog_command<broker::SetPolicy>(
      fixture, "set_policy",
      with(policy(R"({"max-length":3,"overflow":"reject-publish"})"), {{"priority", "-7"}, {"apply_to", "queues"}}));
  CHECK(set.vhost == "/");
  CHECK(set.policy.kind == PolicyKind::user);
  CHECK(set.policy.pattern == "^q");
  CHECK(set.policy.priority == -7);
  CHECK(set.policy.apply_to == broker::ApplyTo::queues);
  CHECK(amqp::print(set.policy.definition) == "{max-length=3, overflow=reject-publish}");
  const auto usual = catalog_command<broker::SetPolicy>(fixture, "set_operator_policy", policy(R"({"max-length":3})"));
  CHECK(usual.policy.kind == PolicyKind::operators);
  CHECK(usual.policy.priority == 0);
  CHECK(usual.policy.apply_to == broker::ApplyTo::all);
}

TEST_CASE("invalid definitions are rejected with the codes and texts of RabbitMQ") {
  const AdminFixture fixture;
  const auto message = [&](JsonMap arguments) {
    const AdminError refused = request_error(fixture, "set_policy", arguments);
    CHECK(refused.code == kUnavailable);
    return refused.message;
  };
  CHECK(message(policy("{")).starts_with("JSON decoding error"));
  CHECK(message(policy("5")) == "Validation failed\n\nparse error while reading policy: 5");
  CHECK(message(policy("[1]")) == "Validation failed\n\ndefinition must be a dictionary: [1]");
  CHECK(message(policy("{}")) == "Validation failed\n\nno policy provided");
  CHECK(message(policy(R"({"queue-master-locator":"bogus"})")) ==
        "Validation failed\n\n<<\"bogus\">> invalid queue-master-locator value");
  CHECK(message(with(policy(R"({"max-length":1})"), {{"priority", "x"}})) ==
        "Validation failed\n\npriority should be a number, actually was <<\"x\">>");
  CHECK(message(with(policy(R"({"max-length":1})"), {{"apply_to", "x"}})) ==
        "Validation failed\n\napply-to should be one of "
        "[all,exchanges,queues,classic_queues,quorum_queues,streams], actually was <<\"x\">>");
}

TEST_CASE("a policy is set in an existing vhost, and only an existing one is cleared") {
  AdminFixture fixture;
  CHECK(request_error(fixture, "set_policy", with(policy(R"({"max-length":1})"), {{"vhost", "gone"}})).code ==
        kDataError);
  CHECK(request_error(fixture, "clear_policy", with(named("p"), {{"vhost", "gone"}})).code == kDataError);
  const AdminError unknown = request_error(fixture, "clear_policy", named("p"));
  CHECK(unknown.message == "Parameter does not exist");
  CHECK(unknown.code == kUnavailable);
  fixture.apply(catalog_command<broker::SetPolicy>(fixture, "set_policy", policy(R"({"max-length":1})")));
  CHECK(catalog_command<broker::ClearPolicy>(fixture, "clear_policy", named("p")).kind == PolicyKind::user);
  CHECK(request_error(fixture, "clear_operator_policy", named("p")).message == "Parameter does not exist");
}

TEST_CASE("policies are listed by kind") {
  AdminFixture fixture;
  fixture.apply(catalog_command<broker::SetPolicy>(fixture, "set_policy", policy(R"({"max-length":1})")));
  CHECK(to_json(value(fixture, "list_policies", {})) ==
        R"([{"vhost":"/","name":"p","pattern":"^q","apply-to":"all","definition":"{\"max-length\":1}","priority":0}])");
  CHECK(to_json(value(fixture, "list_operator_policies", {})) == "[]");
}

TEST_CASE("the policies that match a name are listed, the effective one first") {
  AdminFixture fixture;
  for (const char* name : {"any", "high", "other"}) {
    broker::PolicyDefinition policy;
    policy.name = name;
    policy.pattern = policy.name == "other" ? "^x" : "^q";
    policy.priority = policy.name == "high" ? 5 : 0;
    policy.apply_to = policy.name == "high" ? broker::ApplyTo::queues : broker::ApplyTo::all;
    policy.definition.set("max-length", std::int64_t{3});
    fixture.apply(broker::SetPolicy{"/", policy});
  }
  const auto names = [&fixture](const JsonMap& arguments) {
    std::string text;
    const JsonValue rows = value(fixture, "list_policies_that_match", arguments);
    for (const JsonValue& row : *rows.if_array()) (text += text_of(*row.if_object(), "name")) += ' ';
    return text;
  };
  CHECK(names(JsonMap{{"name", "q1"}}) == "high any ");
  CHECK(names(JsonMap{{"name", "q1"}, {"object_type", "exchange"}}) == "any ");
  CHECK(request_error(fixture, "list_policies_that_match", JsonMap{{"name", "q"}, {"object_type", "x"}}).code ==
        kDataError);
}

}  // namespace warren::manage::testing
