// Helpers that return the first step of a request, using the catalog of surroundings.hpp.
#pragma once

#include "manage/core/operation_table.hpp"
#include "manage/http/routes.hpp"
#include "tests/manage/core/surroundings.hpp"

namespace warren::manage::testing {

// Adds further arguments.
inline JsonMap with(JsonMap arguments, const JsonMap& more) {
  for (const auto& [name, value] : more) arguments[name] = value;
  return arguments;
}

inline RequestUserPtr local_user(std::string name) {
  return std::make_shared<RequestUser>(access::Principal::of_local_user(std::move(name)));
}

inline AdminContext admin_context(const AdminFixture& fixture, bool app_running = true) {
  return {fixture.catalog, std::make_shared<RequestUser>(access::Principal::of_operator()), "a@h", app_running, 1};
}

inline RequestStep request_step(const AdminFixture& fixture, std::string_view operation, const JsonMap& arguments,
                                bool app_running = true) {
  CAPTURE(operation);
  REQUIRE_FALSE(check_arguments(*find_operation(operation), arguments));
  return first_step({std::string(operation), arguments}, admin_context(fixture, app_running));
}

inline AdminError request_error(const AdminFixture& fixture, std::string_view operation, const JsonMap& arguments,
                                bool app_running = true) {
  const RequestStep needed = request_step(fixture, operation, arguments, app_running);
  const AdminResult* answer = std::get_if<AdminResult>(&needed);
  REQUIRE(answer != nullptr);
  REQUIRE_FALSE(answer->ok());
  return answer->error();
}

inline JsonValue value(const AdminFixture& fixture, std::string_view operation, const JsonMap& arguments) {
  const RequestStep needed = request_step(fixture, operation, arguments);
  const AdminResult* answer = std::get_if<AdminResult>(&needed);
  REQUIRE(answer != nullptr);
  REQUIRE(answer->ok());
  return **answer;
}

// Returns an HTTP API request made by an administrator.
inline ApiRequest api_request(std::string_view method, std::string_view target, std::string_view body = "") {
  auto request = find_route(routes(), method, target);
  REQUIRE_MESSAGE(request.ok(), target);
  request->body = *parse_body(body);
  request->user = local_user("guest");
  request->caller = {"guest", true};
  return *std::move(request);
}

// The node command of the step.
template <class Kind>
Kind node_command(const AdminFixture& fixture, std::string_view operation, const JsonMap& arguments,
                  bool app_running = true) {
  const RequestStep needed = request_step(fixture, operation, arguments, app_running);
  const auto* command = std::get_if<NodeCommandStep>(&needed);
  REQUIRE(command != nullptr);
  const Kind* found = std::get_if<Kind>(&command->command);
  REQUIRE(found != nullptr);
  return *found;
}

// The catalog command that the step proposes.
template <class Kind>
Kind catalog_command(const AdminFixture& fixture, std::string_view operation, const JsonMap& arguments) {
  const auto propose = node_command<ChangeCatalog>(fixture, operation, arguments);
  const Kind* found = std::get_if<Kind>(&propose.command);
  REQUIRE(found != nullptr);
  return *found;
}

}  // namespace warren::manage::testing
