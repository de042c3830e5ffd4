#include <doctest/doctest.h>

#include "manage/service/text_source.hpp"
#include "tests/manage/service/ask.hpp"

namespace warren::manage::testing {
namespace {

JsonMap shovel(std::string value = "{}") {
  return JsonMap{{"component", "shovel"}, {"name", "s"}, {"value", std::move(value)}};
}

}  // namespace

TEST_CASE("a parameter is set as JSON, listed and cleared") {
  AdminFixture rig;
  const auto set = catalog_command<broker::SetParameter>(rig, "set_parameter", shovel(R"( {"a" : 1} )"));
  CHECK(set.vhost == "/");
  CHECK(set.value == R"({"a":1})");
  rig.apply(set);
  CHECK(to_json(value(rig, "list_parameters", {})) == R"([{"component":"shovel","name":"s","value":"{\"a\":1}"}])");
  const auto clear =
      catalog_command<broker::ClearParameter>(rig, "clear_parameter", {{"component", "shovel"}, {"name", "s"}});
  rig.apply(clear);
  const AdminError unknown = request_error(rig, "clear_parameter", {{"component", "shovel"}, {"name", "s"}});
  CHECK(unknown.message == "Parameter does not exist");
  CHECK(unknown.code == kUnavailable);
}

TEST_CASE("a global parameter has no component") {
  AdminFixture rig;
  rig.apply(catalog_command<broker::SetParameter>(rig, "set_global_parameter", {{"name", "g"}, {"value", "5"}}));
  CHECK(to_json(value(rig, "list_global_parameters", {})) == R"([{"name":"g","value":"5"}])");
  CHECK(to_json(value(rig, "list_parameters", {})) == "[]");
  CHECK(catalog_command<broker::ClearParameter>(rig, "clear_global_parameter", {{"name", "g"}}).name == "g");
  CHECK(request_error(rig, "clear_global_parameter", {{"name", "h"}}).kind == "no_such_parameter");
}

TEST_CASE("invalid parameters are rejected with the texts of RabbitMQ") {
  const AdminFixture rig;
  CHECK(request_error(rig, "set_parameter", with(shovel(), {{"component", "bogus"}})).message ==
        "Validation failed\n\ncomponent bogus not found");
  CHECK(request_error(rig, "set_parameter", shovel("{")).message.starts_with("JSON decoding error"));
  CHECK(request_error(rig, "set_parameter", with(shovel(), {{"vhost", "gone"}})).kind == "no_such_vhost");
  CHECK(request_error(rig, "set_global_parameter", {{"name", ""}, {"value", "1"}}).code == kUnavailable);
}

TEST_CASE("definitions are exported as text, and imported by a node command") {
  const AdminFixture rig;
  const auto exported = [&rig](const JsonMap& arguments) {
    const RequestStep step = request_step(rig, "export_definitions", arguments);
    std::string text;
    while (!std::holds_alternative<TextEnds>(std::get<TextStep>(step).source->step({}, admin_context(rig), text))) {}
    return text;
  };
  CHECK(read_json(exported({})).ok());
  CHECK(exported({{"vhost", "/"}}).find("\"users\"") == std::string::npos);
  const auto import = node_command<ImportFile>(rig, "import_definitions", {{"definitions", "{}"}, {"vhost", "/"}});
  CHECK(import.json == "{}");
  CHECK(import.vhost == "/");
}

TEST_CASE("an unknown vhost and a format other than JSON are rejected") {
  const AdminFixture rig;
  for (const char* operation : {"import_definitions", "export_definitions"}) {
    CHECK(request_error(rig, operation, {{"vhost", "gone"}}).kind == "no_such_vhost");
    CHECK(request_error(rig, operation, {{"format", "erlang"}}).code == kUsage);
  }
}

}  // namespace warren::manage::testing
