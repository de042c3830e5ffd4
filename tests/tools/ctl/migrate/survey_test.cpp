#include "tools/ctl/migrate/survey.hpp"

#include <doctest/doctest.h>

#include "tools/ctl/migrate/brokers.hpp"
#include "tools/ctl/migrate/definitions.hpp"
#include "tools/ctl/migrate/findings.hpp"
#include "tools/ctl/migrate/progress.hpp"

namespace warren::ctl {
namespace {

JsonMap surveyed(std::string_view json) { return read_json(json)->as_object(); }

}  // namespace

TEST_CASE("a resumed migration leaves the definitions alone that Warren has, even if they differ") {
  const auto wanted = surveyed(R"({"users":[{"name":"a","tags":"x"},{"name":"b"}],"queues":[{"name":"amq.gen-1"}]})");
  const auto missing = missing_definitions(wanted, surveyed(R"({"users":[{"name":"a"}]})"));
  CHECK(to_json(missing.at("users")) == R"([{"name":"b"}])");
  CHECK(list_of(missing, "queues").empty());
}

TEST_CASE(
    "a queue keeps the type that it has from a default of RabbitMQ, and a vhost without permissions is a problem") {
  Survey survey;
  survey.definitions = surveyed(R"({"queues":[{"vhost":"v","name":"q"}]})");
  survey.queues.emplace_back(surveyed(R"({"vhost":"v","name":"q","type":"quorum"})"));
  complete_definitions(survey);
  CHECK(survey.definitions.at("queues").at(0).at("arguments").at("x-queue-type") == "quorum");
  const std::vector<Finding> findings = findings_of(survey, false);
  REQUIRE(findings.size() == 1);
  CHECK(findings[0].is_serious);
}

TEST_CASE("the exchanges of the deduplication plugin are a problem, and its queues only differ") {
  Survey survey;
  survey.definitions = surveyed(R"({"exchanges":[{"vhost":"v","name":"x","type":"x-message-deduplication"}]})");
  survey.queues.emplace_back(surveyed(R"({"vhost":"v","name":"q","arguments":{"x-message-deduplication":true}})"));
  const std::vector<Finding> findings = findings_of(survey, false);
  REQUIRE(findings.size() == 2);
  CHECK((findings[0].text.ends_with("'q' in 'v'") && !findings[0].is_serious));
  CHECK((findings[1].text.ends_with("'x' in 'v'") && findings[1].is_serious));
}

TEST_CASE("a migration over HTTPS uses no listener without TLS") {
  const auto overview = surveyed(
      R"({"node":"r@a","listeners":[{"node":"r@a","protocol":"amqp","port":1},{"node":"r@b","protocol":"amqp","port":2}]})");
  CHECK(amqp_addresses(overview, "url", false) == std::vector<std::string>{"amqp://b:2", "amqp://url:1"});
  CHECK(amqp_addresses(overview, "url", true).empty());
  const auto url = read_rabbit_url("https://u:p@host/rabbit/api/");
  CHECK(url->port == 443);
  CHECK(url->prefix == "/rabbit");
  CHECK(read_rabbit_url("http://u:a/b@host:1/rabbit/#/queues")->prefix == "/rabbit");
}

TEST_CASE("the remaining time of a queue follows from how fast it has become shorter") {
  MigrationProgress progress;
  JsonList rows;
  rows.emplace_back(surveyed(R"({"vhost":"/","queue":"q","moved":0,"left":400})"));
  progress.draw(rows, 0);
  rows[0] = surveyed(R"({"vhost":"/","queue":"q","moved":100,"left":300})");
  const std::string text = progress.draw(rows, 25'000);
  CHECK(text.find("[#####...............]  25%") != text.npos);
  CHECK(text.find("1:16 remaining") != text.npos);
}

TEST_CASE("the user of a migration needs more than the permission to read") {
  Survey survey;
  survey.user = surveyed(R"({"name":"u"})");
  survey.definitions = surveyed(R"({"queues":[{"vhost":"all","name":"q"},{"vhost":"some","name":"q"}],"permissions":[
      {"user":"u","vhost":"all","configure":".*","write":"^.*$","read":".*"},
      {"user":"u","vhost":"some","configure":"","write":".*","read":".*"}]})");
  const std::vector<Finding> findings = findings_of(survey, false);
  REQUIRE(findings.size() == 1);
  CHECK(findings[0].text == "User 'u' does not have full permissions in vhost 'some'");
}

TEST_CASE("the objects of shovels and federation links are removed with their bindings") {
  auto definitions = surveyed(R"({
      "queues":[{"name":"f","arguments":{"x-internal-purpose":"federation"}},{"name":"f A"},
                {"name":"s","arguments":{"x-internal-purpose":"shovel"}}],
      "exchanges":[{"name":"f A","arguments":{"x-internal-purpose":"federation"}},{"name":"x"}],
      "bindings":[{"source":"x","destination":"f A","destination_type":"exchange"},
                  {"source":"f A","destination":"f","destination_type":"queue"},
                  {"source":"x","destination":"f A","destination_type":"queue"}]})");
  remove_link_objects(definitions);
  CHECK(to_json(definitions.at("queues")) == R"([{"name":"f A"}])");
  CHECK(to_json(definitions.at("exchanges")) == R"([{"name":"x"}])");
  CHECK(to_json(definitions.at("bindings")) == R"([{"source":"x","destination":"f A","destination_type":"queue"}])");
}

TEST_CASE("the HTML escapes in an error of RabbitMQ are undone once") {
  CHECK(without_html_escapes("&lt;&lt;&quot;a&quot;&gt;&gt; &amp;lt; &") == R"(<<"a">> &lt; &)");
}

}  // namespace warren::ctl
