#include <doctest/doctest.h>

#include "manage/core/text_source.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

JsonMap upstream(std::string value = "{}") {
  return JsonMap{{"component", "federation-upstream"}, {"name", "s"}, {"value", std::move(value)}};
}

}  // namespace

TEST_CASE("a parameter is set as JSON, listed and cleared") {
  AdminFixture fixture;
  const auto set =
      catalog_command<broker::SetParameter>(fixture, "set_parameter", upstream(R"( {"uri" : "amqp://"} )"));
  CHECK(set.vhost == "/");
  CHECK(set.value == R"({"uri":"amqp://"})");
  fixture.apply(set);
  CHECK(to_json(value(fixture, "list_parameters", {})) ==
        R"([{"component":"federation-upstream","name":"s","value":"{\"uri\":\"amqp://\"}"}])");
  const auto clear = catalog_command<broker::ClearParameter>(fixture, "clear_parameter",
                                                             {{"component", "federation-upstream"}, {"name", "s"}});
  fixture.apply(clear);
  const AdminError unknown =
      request_error(fixture, "clear_parameter", {{"component", "federation-upstream"}, {"name", "s"}});
  CHECK(unknown.message == "Parameter does not exist");
  CHECK(unknown.code == kUnavailable);
}

TEST_CASE("a global parameter has no component") {
  AdminFixture fixture;
  fixture.apply(
      catalog_command<broker::SetParameter>(fixture, "set_global_parameter", {{"name", "g"}, {"value", "5"}}));
  CHECK(to_json(value(fixture, "list_global_parameters", {})) == R"([{"name":"g","value":"5"}])");
  CHECK(to_json(value(fixture, "list_parameters", {})) == "[]");
  CHECK(catalog_command<broker::ClearParameter>(fixture, "clear_global_parameter", {{"name", "g"}}).name == "g");
  CHECK(request_error(fixture, "clear_global_parameter", {{"name", "h"}}).kind == "no_such_parameter");
}

TEST_CASE("invalid parameters are rejected with the texts of RabbitMQ") {
  const AdminFixture fixture;
  CHECK(request_error(fixture, "set_parameter", with(upstream(), {{"component", "bogus"}})).message ==
        "Validation failed\n\ncomponent bogus not found");
  CHECK(request_error(fixture, "set_parameter", upstream("{")).message.starts_with("JSON decoding error"));
  CHECK(request_error(fixture, "set_parameter", with(upstream(), {{"vhost", "gone"}})).kind == "no_such_vhost");
  CHECK(request_error(fixture, "set_global_parameter", {{"name", ""}, {"value", "1"}}).code == kUnavailable);
}

TEST_CASE("definitions are exported as text, and imported by a node command") {
  const AdminFixture fixture;
  const auto exported = [&fixture](const JsonMap& arguments) {
    const RequestStep step = request_step(fixture, "export_definitions", arguments);
    std::string text;
    while (!std::holds_alternative<TextEnds>(std::get<TextStep>(step).source->step({}, admin_context(fixture), text))) {
    }
    return text;
  };
  CHECK(read_json(exported({})).ok());
  CHECK(exported({{"vhost", "/"}}).find("\"users\"") == std::string::npos);
  const auto import = node_command<ImportFile>(fixture, "import_definitions", {{"definitions", "{}"}, {"vhost", "/"}});
  CHECK(import.json == "{}");
  CHECK(import.vhost == "/");
}

TEST_CASE("an unknown vhost and a format other than JSON are rejected") {
  const AdminFixture fixture;
  for (const char* operation : {"import_definitions", "export_definitions"}) {
    CHECK(request_error(fixture, operation, {{"vhost", "gone"}}).kind == "no_such_vhost");
    CHECK(request_error(fixture, operation, {{"format", "erlang"}}).code == kUsage);
  }
}

}  // namespace warren::manage::testing
