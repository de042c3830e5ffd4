// Describes the responses of a route. The status codes of a change are those that its own function gives to examples of
// results, so they cannot differ from the node's.
#include <algorithm>
#include <set>
#include <vector>

#include "manage/http/access.hpp"
#include "manage/http/lists/binding_list.hpp"
#include "manage/http/lists/queue_list.hpp"
#include "manage/http/rates.hpp"
#include "manage/http/responses.hpp"
#include "manage/protocol/names.hpp"
#include "manage/reference/openapi_parts.hpp"

namespace warren::manage {
namespace {

struct ResponderForm {
  decltype(Route::respond) respond;
  BodyForm form;
};

constexpr ResponderForm kResponderForms[] = {{respond_list, BodyForm::paged_list},
                                             {respond_plain_list, BodyForm::list},
                                             {respond_found_list, BodyForm::list},
                                             {respond_own_list, BodyForm::list},
                                             {respond_bindings, BodyForm::list},
                                             {respond_object, BodyForm::object},
                                             {respond_queue, BodyForm::object},
                                             {respond_exchange, BodyForm::object},
                                             {respond_connection, BodyForm::whole_object},
                                             {respond_channel, BodyForm::whole_object},
                                             {respond_row, BodyForm::row},
                                             {respond_health, BodyForm::health}};

// Their rows declare no result because warrenctl does not print it as it is, but the API returns it.
constexpr std::string_view kUndeclaredResults[] = {"import_configs"};
// They return a value only if the change may have to wait for a node that is down.
constexpr std::string_view kPendingResults[] = {"add_member", "delete_member", "add_replica", "delete_replica",
                                                "convert_queue"};

std::vector<JsonValue> example_results(const Operation& operation) {
  if (std::ranges::count(kPendingResults, operation.name) != 0)
    return {JsonValue(), JsonValue(JsonMap{{"pending", true}})};
  if (std::ranges::count(kUndeclaredResults, operation.name) != 0) return {JsonValue(JsonMap{})};
  if (operation.shape == ResultShape::nothing) return {JsonValue()};
  if (operation.shape == ResultShape::text) return {JsonValue("text")};
  if (operation.shape == ResultShape::rows) return {JsonValue(JsonList(1, JsonValue(JsonMap{})))};
  return {JsonValue(JsonMap{{"dry_run", false}}), JsonValue(JsonMap{{"dry_run", true}})};
}

// The body of a route whose function does not show its form.
JsonMap other_result_schema(const Route& route) {
  const Operation& operation = *route.operation;
  if (has_schema(operation)) return component_link("schemas", schema_name(route));
  if (operation.shape == ResultShape::job) return component_link("schemas", "MessageJob");
  const bool is_object = operation.shape != ResultShape::nothing || route.respond == respond_with_details;
  return kind_schema(is_object ? FieldKind::object : FieldKind::json);
}

JsonMap result_schema(const Route& route) {
  JsonMap object =
      has_schema(*route.operation) ? component_link("schemas", schema_name(route)) : kind_schema(FieldKind::object);
  switch (body_form(route)) {
    case BodyForm::paged_list:
      return {{"oneOf", JsonList{list_schema(object), component_link("schemas", schema_name(route) + "Page")}}};
    case BodyForm::list:
    case BodyForm::rows: return list_schema(object);
    case BodyForm::object:
    case BodyForm::whole_object:
    case BodyForm::row: return object;
    case BodyForm::health: return component_link("schemas", "Health");
    case BodyForm::unknown: break;
  }
  return other_result_schema(route);
}

// Whether a setting of the node can forbid the route, for some values in its path.
bool can_be_locked(const Route& route) {
  AdminRules rules;
  rules.locks_operator_policies = true;
  rules.locks_members = true;
  ApiRequest request{.route = &route};
  if (route.path.find("{component}") != std::string_view::npos) request.path["component"] = names::kOperatorPolicy;
  return check_restrictions(request, rules).has_value();
}

JsonMap response_with_body(std::string_view meaning, JsonMap schema) {
  return {{"description", meaning}, {"content", JsonMap{{"application/json", JsonMap{{"schema", std::move(schema)}}}}}};
}

JsonMap success_response(const Route& route, unsigned code) {
  if (code == 201) return {{"description", "Created"}};
  if (code == 202) return {{"description", "Accepted"}};
  if (code != 200) return {{"description", "Done"}};
  return response_with_body("The result", result_schema(route));
}

}  // namespace

BodyForm body_form(const Route& route) {
  if (route.list == queues_step) return BodyForm::paged_list;
  const ResponderForm* known = std::ranges::find(kResponderForms, route.respond, &ResponderForm::respond);
  if (known != std::end(kResponderForms)) return known->form;
  return route.operation->shape == ResultShape::rows ? BodyForm::rows : BodyForm::unknown;
}

std::set<unsigned> success_codes(const Route& route) {
  if (route.method == "GET") return {200};
  std::set<unsigned> codes;
  for (const JsonValue& result : example_results(*route.operation))
    for (const bool existed : {false, true})
      codes.insert(respond({.route = &route, .existed = existed}, AdminResult(result)).status);
  return codes;
}

JsonMap openapi_responses(const Route& route) {
  JsonMap responses;
  for (const unsigned code : success_codes(route)) responses[std::to_string(code)] = success_response(route, code);
  responses["401"] = component_link("responses", "NotAuthorised");
  responses["429"] = component_link("responses", "TooManyLogins");
  if (route.respond == respond_operation) {
    for (const char* code : {"400", "404", "409", "503", "default"})
      responses[code] = response_with_body("The command failed", kind_schema(FieldKind::object));
    return responses;
  }
  responses["400"] = component_link("responses", "BadRequest");
  if (route.path.find('{') != std::string_view::npos) responses["404"] = component_link("responses", "NotFound");
  if (can_be_locked(route)) responses["405"] = component_link("responses", "Locked");
  if (std::ranges::count(route.operation->options, "expected_md5", &Option::name) != 0)
    responses["409"] = component_link("responses", "Conflict");
  if (route.method == "PUT" && route.exists != nullptr) responses["412"] = component_link("responses", "Exists");
  const bool is_check = body_form(route) == BodyForm::health;
  responses["503"] = component_link("responses", is_check ? "CheckFailed" : "Unavailable");
  responses["default"] = component_link("responses", "OtherError");
  return responses;
}

JsonMap openapi_shared_responses() {
  const JsonMap error = component_link("schemas", "Error");
  return {{"BadRequest", response_with_body("An argument is missing or invalid, or the request was refused", error)},
          {"NotAuthorised",
           response_with_body("Authentication failed, or the user lacks a required tag or permission", error)},
          {"NotFound", response_with_body("An object named in the path does not exist", error)},
          {"Locked", response_with_body("The node's configuration forbids this change over HTTP", error)},
          {"Conflict", response_with_body("The value has changed since the client read it", error)},
          {"Exists", response_with_body("The object exists, and the request has the header If-None-Match: *", error)},
          {"TooManyLogins", response_with_body("Too many failed login attempts from this address", error)},
          {"Unavailable", response_with_body("The request may succeed later, or on another node", error)},
          {"CheckFailed", response_with_body("The health check failed", component_link("schemas", "Health"))},
          {"OtherError", response_with_body("Any other error, such as a request that is too long or too slow", error)}};
}

}  // namespace warren::manage
