#include "tools/ctl/migrate/usage.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "tools/ctl/migrate/definitions.hpp"

namespace warren::ctl::usage_test {
namespace {

JsonList listing(std::string_view json) { return read_json(json)->as_array(); }

Usage queues_in(std::string_view counted, std::string_view listed, const MigrationScope& scope = {}) {
  Usage usage;
  add_rabbit_queues(listing(counted), listing(listed), scope, usage);
  return usage;
}

std::size_t count_clients(const JsonList& connections, std::string_view before, std::string_view after) {
  Usage usage;
  add_clients(without_own_connections(connections, listing(before), listing(after)), {}, usage);
  return usage.clients.size();
}

bool has_problem(const Survey& survey, std::string_view text) {
  return std::ranges::any_of(findings_of(survey, false),
                             [text](const Finding& one) { return one.is_serious && one.text.find(text) != text.npos; });
}

constexpr std::string_view kEmptyRow = R"([{"vhost":"/","queue":"q","state":"empty"}])";
constexpr std::string_view kOneLink = R"([{"vhost":"/","peer_user":"u","local_connection":"<1>"},
                                          {"vhost":"/","peer_user":"u","local_connection":"<1>"},
                                          {"vhost":"/","peer_user":"u","local_connection":null}])";

}  // namespace

TEST_CASE("a queue whose length is unknown is unfinished, although its link has counted no messages") {
  const std::string_view running = R"([{"vhost":"/","name":"q","state":"running"}])";
  const std::string_view empty = R"([{"vhost":"/","name":"q","state":"running","messages":0}])";
  CHECK(unfinished_queues(queues_in(empty, running), listing(kEmptyRow)).empty());
  for (const Usage& usage : {queues_in("[]", running), queues_in(running, running),
                             queues_in("[]", R"([{"vhost":"/","name":"q","type":"stream","state":"running"}])"),
                             queues_in(empty, R"([{"vhost":"/","name":"q","state":"minority"}])"),
                             queues_in(R"([{"vhost":"/","name":"q","state":"down","messages":0}])", running)}) {
    JsonList rows = listing(kEmptyRow);
    CHECK(usage.has_unavailable_queues());
    CHECK(unfinished_queues(usage, rows).size() == 1);
    CHECK(unfinished_queues(usage, {}).size() == 1);
    mark_unavailable(usage, rows);
    CHECK(text_of(fields_of(rows[0]), "state") == "unavailable");
  }
}

TEST_CASE("an unavailable queue does not matter to a migration that leaves it out") {
  const std::string_view down = R"([{"vhost":"/","name":"q","state":"down"},{"vhost":"v","name":"amq.gen-1"}])";
  CHECK(queues_in("[]", down, {"v"}).messages.empty());
}

TEST_CASE("a stream has no totals, so it is finished only when a link has copied it") {
  const std::string_view stream = R"([{"vhost":"/","name":"q","type":"stream","state":"running"}])";
  CHECK(unfinished_queues(queues_in(stream, stream), listing(kEmptyRow)).empty());
  CHECK(unfinished_queues(queues_in(stream, stream), {}).size() == 1);
}

TEST_CASE("without labels, each link accounts for one connection of its user and vhost") {
  JsonList connections = listing(R"([{"name":"a","vhost":"/","user":"u"},{"name":"<direct>","vhost":"/","user":"u"}])");
  CHECK(count_clients(connections, kOneLink, kOneLink) == 0);
  for (const std::string_view client :
       {R"([{"name":"b","vhost":"/","user":"u"}])", R"([{"name":"b","vhost":"/","user":"other"}])",
        R"([{"name":"b","vhost":"other","user":"u"}])",
        R"([{"name":"b","vhost":"/","user":"u","user_provided_name":"Warren migration"}])"})
    CHECK(count_clients(merge_connections(connections, listing(client)), kOneLink, kOneLink) == 1);
}

TEST_CASE("a link that has reconnected during the listing does not hide a client") {
  const JsonList connections = listing(R"([{"name":"a","vhost":"/","user":"u"}])");
  CHECK(count_clients(connections, kOneLink, R"([{"vhost":"/","peer_user":"u","local_connection":"<2>"}])") == 1);
  CHECK(count_clients(connections, kOneLink, "[]") == 1);
  CHECK(count_clients(connections, "[]", kOneLink) == 1);
}

TEST_CASE("a connection that both listings contain keeps its details") {
  const JsonList detailed = listing(R"([{"name":"a","protocol":"AMQP 0-9-1"}])");
  CHECK(merge_connections(detailed, listing(R"([{"name":"a"}])")) == detailed);
}

TEST_CASE("the check reports what it cannot examine") {
  Survey survey;
  survey.nodes = listing(R"([{"name":"r@up","running":true},{"name":"r@gone","running":false}])");
  survey.queues = listing(R"([{"vhost":"/","name":"q","state":"minority"}])");
  survey.connections = listing(R"([{"name":"a","vhost":"/","user":"external"}])");
  CHECK(has_problem(survey, "nodes are down: r@gone"));
  CHECK(has_problem(survey, "cannot be counted or moved: 'q'"));
  CHECK_FALSE(has_problem(survey, "were not checked: 'a'"));
  survey.overview["disable_stats"] = true;
  CHECK(has_problem(survey, "were not checked: 'a'"));
  CHECK(has_problem(survey, "another backend: 'a'"));
}

TEST_CASE("the policies of a queue are looked up by name if RabbitMQ reports only their names") {
  Survey survey;
  survey.definitions["policies"] = listing(R"([{"vhost":"/","name":"p","definition":{"expires":1}}])");
  survey.definitions["parameters"] =
      listing(R"([{"vhost":"/","component":"operator_policy","name":"p","value":{"definition":{"max-length":2}}}])");
  survey.queues = listing(R"([{"vhost":"/","name":"q","policy":"p","operator_policy":"p"}])");
  complete_queue_policies(survey);
  CHECK(to_json(survey.queues[0].at("effective_policy_definition")) == R"({"expires":1,"max-length":2})");
}

}  // namespace warren::ctl::usage_test
