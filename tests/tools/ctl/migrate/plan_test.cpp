#include "tools/ctl/migrate/plan.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "base/password.hpp"
#include "tools/ctl/migrate/definitions.hpp"

namespace warren::ctl::plan_test {
namespace {

JsonMap definitions_in(std::string_view json) { return read_json(json)->as_object(); }

JsonMap with_guest(JsonMap definitions, std::string_view password) {
  definitions["users"].emplace_array().emplace_back(
      JsonMap{{"name", "guest"}, {"password_hash", hash_password(password, 7)}});
  definitions["permissions"].emplace_array().emplace_back(JsonMap{{"user", "guest"}, {"vhost", "/"}});
  return definitions;
}

struct PlanFixture {
  MigrationPlan plan() const { return plan_migration(rabbit, warren, {scope, is_outbound, is_resumed, refused_of}); }
  bool finds(std::string_view text) const {
    return std::ranges::any_of(plan().findings,
                               [text](const Finding& one) { return one.text.find(text) != text.npos; });
  }
  std::string copied(std::string_view list) const { return to_json(list_of(plan().definitions, list)); }

  Survey rabbit;
  JsonMap warren;
  MigrationScope scope;
  bool is_outbound = false;
  bool is_resumed = false;
  std::function<JsonList(const JsonMap&)> refused_of = [](const JsonMap&) { return JsonList(); };
};

}  // namespace

TEST_CASE_FIXTURE(PlanFixture, "the user guest with its known password ends up on no broker that lacked it") {
  warren = with_guest({}, "guest");
  CHECK(plan().deletes_default_user);
  CHECK(finds("guest"));

  is_resumed = true;
  rabbit.definitions = with_guest({}, "secret");
  CHECK_FALSE(plan().deletes_default_user);
  CHECK(list_of(plan().definitions, "users").size() == 1);

  is_outbound = true;
  rabbit.definitions = {};
  CHECK(copied("users") == "[]");
  CHECK(copied("permissions") == "[]");
}

TEST_CASE_FIXTURE(PlanFixture, "only the changed defaults that affect the source are named") {
  const auto names = [&](std::string_view text) {
    return std::ranges::any_of(plan().changed_defaults,
                               [text](const Finding& one) { return one.text.find(text) != text.npos; });
  };
  rabbit.overview = definitions_in(R"({"rabbitmq_version":"3.13.7"})");
  CHECK(plan().changed_defaults.size() == 1);
  CHECK(names("memory watermark"));

  rabbit.nodes = {JsonMap{{"running", true}}, JsonMap{{"running", true}}};
  rabbit.overview["listeners"] = JsonList{JsonMap{{"protocol", "http/prometheus"}, {"node", "a@h"}, {"port", 15692}}};
  rabbit.definitions = definitions_in(R"({"permissions":[{"configure":"","write":"^a","read":"^a"}],
      "topic_permissions":[{"exchange":"x"}]})");
  rabbit.queues = read_json(R"([{"name":"m","vhost":"/","effective_policy_definition":{"ha-mode":"all"}},
      {"name":"chosen","vhost":"/","effective_policy_definition":{"ha-mode":"all","ha-promote-on-failure":"always"}},
      {"name":"work","vhost":"/","durable":true,"arguments":{"x-dead-letter-exchange":""}},
      {"name":"lazy","vhost":"/","arguments":{"x-queue-mode":"lazy"}}])")
                      ->as_array();
  for (const char* text : {"0.6 s", "both nodes continue", "refuse to destroy", "promoted: 'm' in '/'", "disk: 'lazy'",
                           "encrypted", "fill the disk: 'work'", "passive declaration", "Topic permissions", "Metrics"})
    CHECK_MESSAGE(names(text), text);
  CHECK_FALSE(names("chosen"));

  SUBCASE("the source is Warren") { rabbit.overview["product_name"] = "Warren"; }
  SUBCASE("the migration returns to RabbitMQ") { is_outbound = true; }
  CHECK(plan().changed_defaults.empty());
}

TEST_CASE_FIXTURE(PlanFixture, "a pilot copies one vhost and its users, and does not leave them open to guest") {
  warren = with_guest({}, "guest");
  rabbit.definitions = definitions_in(R"({"vhosts":[{"name":"a"},{"name":"b"}],"users":[{"name":"u"},{"name":"v"}],
      "permissions":[{"vhost":"a","user":"u"},{"vhost":"b","user":"v"}],"global_parameters":[{"name":"p"}],
      "exchanges":[{"vhost":"a","name":"x"},{"vhost":"b","name":"x"}]})");
  scope.vhost = "a";
  CHECK(plan().vhosts == std::vector<std::string>{"a"});
  CHECK(copied("users") == R"([{"name":"u"}])");
  CHECK(copied("exchanges") == R"([{"vhost":"a","name":"x"}])");
  CHECK(copied("global_parameters") == "[]");
  CHECK(plan().deletes_default_user);
}

TEST_CASE_FIXTURE(PlanFixture, "a limit of the vhost or of the user leaves a migration one connection") {
  rabbit.user = definitions_in(R"({"name":"u"})");
  rabbit.definitions = definitions_in(R"({"vhosts":[{"name":"a"},{"name":"b"}],
      "parameters":[{"vhost":"a","component":"vhost-limits","value":{"max-connections":8}},
                    {"vhost":"b","component":"vhost-limits","value":{"max-connections":-1,"max-queues":1}}]})");
  CHECK(plan().limited_vhosts == std::set<std::string>{"a"});
  rabbit.definitions["users"] = *read_json(R"([{"name":"u","limits":{"max-connections":5}}])");
  CHECK(plan().limited_vhosts.size() == 2);
}

TEST_CASE_FIXTURE(PlanFixture, "every definition that is left out is a finding, also one that depends on another") {
  rabbit.definitions = definitions_in(R"({"vhosts":[{"name":"a"}],"exchanges":[{"vhost":"a","name":"x"}]})");
  refused_of = [](const JsonMap& definitions) {
    JsonList refused;
    for (const char* list : {"vhosts", "exchanges"})
      if (refused.empty() && !list_of(definitions, list).empty())
        refused.emplace_back(JsonMap{{"list", list}, {"index", 0}, {"error", list}});
    return refused;
  };
  CHECK(finds("Not imported: vhosts"));
  CHECK(finds("Not imported: exchanges"));
  CHECK(copied("exchanges") == "[]");
}

TEST_CASE_FIXTURE(PlanFixture, "a converted queue can go back, and a stream cannot become another type") {
  rabbit.queues.emplace_back(definitions_in(R"({"vhost":"/","name":"q","type":"classic"})"));
  warren = definitions_in(R"({"queues":[{"vhost":"/","name":"q","arguments":{"x-queue-type":"quorum"}}]})");
  CHECK(plan().has_conflicts);
  is_outbound = true;
  CHECK_FALSE(plan().has_conflicts);
  rabbit.queues[0].as_object()["type"] = "stream";
  CHECK(plan().has_conflicts);
}

TEST_CASE_FIXTURE(PlanFixture, "a policy goes back without the keys that only Warren has") {
  is_outbound = true;
  warren = definitions_in(R"({"policies":[{"name":"p","definition":{"partitions":4,"max-length":1}},
                                           {"name":"d","definition":{"max-delayed-messages":1}}]})");
  CHECK(copied("policies") == R"([{"name":"p","definition":{"max-length":1}}])");
  CHECK(finds("the key partitions"));
}

TEST_CASE_FIXTURE(PlanFixture, "clients of another protocol or login are a problem") {
  rabbit.definitions = with_guest({}, "secret");
  const auto connect = [this](std::string_view protocol, std::string_view user) {
    rabbit.connections.emplace_back(
        JsonMap{{"name", "c"}, {"protocol", protocol}, {"user", user}, {"auth_mechanism", "PLAIN"}});
  };
  connect("AMQP 0-9-1", "guest");
  connect("Direct 0-9-1", "none");
  CHECK(plan().findings.empty());
  connect("MQTT 3.1.1", "guest");
  connect("AMQP 0-9-1", "of-the-directory");
  CHECK(finds("the protocol MQTT 3.1.1"));
  CHECK(finds("LDAP"));
  CHECK(std::ranges::all_of(plan().findings, &Finding::is_serious));
  CHECK_FALSE(findings_of(rabbit, /*has_external_backend=*/true).back().is_serious);
}

TEST_CASE_FIXTURE(PlanFixture, "each vhost keeps the default queue type that it has on RabbitMQ") {
  rabbit.definitions = definitions_in(R"({"vhosts": [{"name": "a", "default_queue_type": "undefined"},
                                                     {"name": "b", "metadata": {"default_queue_type": "quorum"}}]})");
  complete_definitions(rabbit);
  const JsonList vhosts = list_of(plan().definitions, "vhosts");
  CHECK(text_of(fields_of(vhosts.at(0)), "default_queue_type") == "classic");
  CHECK(text_of(fields_of(vhosts.at(1)), "default_queue_type") == "quorum");
}

TEST_CASE_FIXTURE(PlanFixture, "a deduplicating queue whose cache arguments would become a window is named") {
  const JsonMap deduplicating{{"x-message-deduplication", true}};
  rabbit.queues.emplace_back(JsonMap{{"vhost", "/"}, {"name", "plain"}, {"arguments", deduplicating}});
  CHECK_FALSE(finds("x-cache-ttl"));
  rabbit.queues.emplace_back(JsonMap{{"vhost", "/"},
                                     {"name", "jobs"},
                                     {"arguments", deduplicating},
                                     {"effective_policy_definition", JsonMap{{"x-cache-ttl", 5}}}});
  CHECK(finds("x-cache-ttl"));
}

}  // namespace warren::ctl::plan_test
