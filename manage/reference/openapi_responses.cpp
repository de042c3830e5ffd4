// Describes the responses of a route. The status codes of a change are those that its own function gives to examples of
// results, so they cannot differ from the node's.
#include <algorithm>
#include <set>
#include <vector>

#include "manage/http/lists/binding_list.hpp"
#include "manage/http/lists/queue_list.hpp"
#include "manage/http/responses.hpp"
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

std::vector<JsonValue> example_results(const Operation& operation) {
  if (std::ranges::count(kUndeclaredResults, operation.name) != 0) return {JsonValue(JsonMap{})};
  if (operation.shape == ResultShape::nothing) return {JsonValue()};
  if (operation.shape == ResultShape::text) return {JsonValue("text")};
  if (operation.shape == ResultShape::rows) return {JsonValue(JsonList(1, JsonValue(JsonMap{})))};
  return {JsonValue(JsonMap{{"dry_run", false}}), JsonValue(JsonMap{{"dry_run", true}})};
}

std::set<unsigned> success_codes(const Route& route) {
  if (route.method == "GET") return {200};
  std::set<unsigned> codes;
  for (const JsonValue& result : example_results(*route.operation))
    for (const bool existed : {false, true})
      codes.insert(respond({.route = &route, .existed = existed}, AdminResult(result)).status);
  return codes;
}

JsonMap typed(std::string_view type) { return {{"type", type}}; }

// "a.b" is the property b of the property a.
void add_property(JsonMap& schema, std::string_view path) {
  const auto inner_map = [](JsonValue& value) -> JsonMap& {
    return value.is_object() ? value.get_object() : value.emplace_object();
  };
  const std::size_t dot = path.find('.');
  JsonMap& property = inner_map(inner_map(schema["properties"])[path.substr(0, dot)]);
  if (dot != std::string_view::npos) add_property(property, path.substr(dot + 1));
}

JsonMap columns_schema(const Route& route) {
  const BodyForm form = body_form(route);
  JsonMap schema = typed("object");
  for (const ColumnSpec& column : route.operation->columns)
    if (!column.field.empty())
      add_property(schema, form == BodyForm::rows || form == BodyForm::row ? column.name : column.field);
  return schema;
}

JsonMap page_schema(const JsonMap& list) {
  JsonMap properties{{"items", list}};
  return {{"allOf", JsonList{component_link("schemas", "Page"), JsonMap{{"properties", std::move(properties)}}}}};
}

JsonMap result_schema(const Route& route) {
  const Operation& operation = *route.operation;
  JsonMap object = std::empty(operation.columns) ? typed("object") : component_link("schemas", operation.name);
  JsonMap list{{"type", "array"}, {"items", object}};
  switch (body_form(route)) {
    case BodyForm::paged_list: return {{"oneOf", JsonList{list, page_schema(list)}}};
    case BodyForm::list:
    case BodyForm::rows: return list;
    case BodyForm::object:
    case BodyForm::whole_object:
    case BodyForm::row: return object;
    case BodyForm::health: return component_link("schemas", "Health");
    case BodyForm::unknown: break;
  }
  return operation.shape == ResultShape::job ? component_link("schemas", "list_message_jobs") : JsonMap{};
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

JsonMap openapi_responses(const Route& route) {
  JsonMap responses;
  for (const unsigned code : success_codes(route)) responses[std::to_string(code)] = success_response(route, code);
  if (route.respond != respond_operation) responses["400"] = component_link("responses", "BadRequest");
  responses["401"] = component_link("responses", "NotAuthorised");
  if (route.respond == respond_operation) {
    responses["default"] = response_with_body("The command has failed", typed("object"));
    return responses;
  }
  const bool is_check = body_form(route) == BodyForm::health;
  if (route.path.find('{') != std::string_view::npos) responses["404"] = component_link("responses", "NotFound");
  responses["503"] = component_link("responses", is_check ? "CheckFailed" : "Unavailable");
  responses["default"] = component_link("responses", "OtherError");
  return responses;
}

JsonMap openapi_shared_responses() {
  const JsonMap error = component_link("schemas", "Error");
  return {{"BadRequest", response_with_body("An argument is missing or invalid, or the request is refused", error)},
          {"NotAuthorised", response_with_body("The login has failed, or the user lacks a tag or a permission", error)},
          {"NotFound", response_with_body("An object that the path names does not exist", error)},
          {"Unavailable", response_with_body("The request may succeed later, or on another node", error)},
          {"CheckFailed", response_with_body("The check has failed", component_link("schemas", "Health"))},
          {"OtherError", response_with_body("Another error", error)}};
}

JsonMap openapi_schemas() {
  const auto object_of = [](JsonMap properties, std::string_view required) {
    return JsonMap{
        {"type", "object"}, {"properties", std::move(properties)}, {"required", JsonList(1, JsonValue(required))}};
  };
  JsonMap numbers;
  for (const char* name : {"page", "page_count", "page_size", "item_count", "filtered_count", "total_count"})
    numbers[name] = typed("integer");
  const JsonMap status{{"enum", JsonList{"ok", "failed"}}};
  JsonMap schemas{{"Error", object_of({{"error", typed("string")}, {"reason", typed("string")}}, "reason")},
                  {"Health", object_of({{"status", status}, {"reason", typed("string")}}, "status")},
                  {"Page", object_of(std::move(numbers), "page")}};
  for (const Route& route : routes())
    if (!std::empty(route.operation->columns) && success_codes(route).contains(200))
      schemas[route.operation->name] = columns_schema(route);
  return schemas;
}

}  // namespace warren::manage
