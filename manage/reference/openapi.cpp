#include "manage/reference/openapi.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

#include "manage/http/access.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/reference/openapi_parts.hpp"

namespace warren::manage {
namespace {

constexpr std::size_t kJsonLineMax = 120;

constexpr std::string_view kOpenApiIntroduction =
    "Generated from the operations in manage/ by describe-operations. Do not edit.\n\n"
    "The user needs the tag in `x-required-tag`. `administrator` includes all tags; `monitoring` and `policymaker` "
    "include `management`. Names in a path are percent-encoded: the virtual host `/` is `%2F`.\n\n"
    "The schemas of responses name fields without their types. An object may lack some of them, and have others. "
    "The header `x-unanswered-nodes` names the nodes whose rows are missing from a response.";

// ---- paths ----

std::vector<std::string_view> path_segments(std::string_view path) {
  std::vector<std::string_view> segments;
  while (!path.empty()) {
    path.remove_prefix(1);
    segments.push_back(path.substr(0, path.find('/')));
    path.remove_prefix(segments.back().size());
  }
  return segments;
}

// "/api/users/{}"
std::string path_without_names(std::string_view path) {
  std::string text;
  for (const std::string_view segment : path_segments(path))
    text += fmt::format("/{}", segment.starts_with('{') ? "{}" : segment);
  return text;
}

JsonList path_parameters(std::string_view path) {
  JsonList parameters;
  for (const std::string_view segment : path_segments(path))
    if (segment.starts_with('{'))
      parameters.push_back(JsonMap{{"name", segment.substr(1, segment.size() - 2)},
                                   {"in", "path"},
                                   {"required", true},
                                   {"schema", JsonMap{{"type", "string"}}}});
  return parameters;
}

// The name of the operation for the first route of its row, and "name_2" for the second one.
std::string operation_id(const Route& route) {
  const auto& all = route.operation->routes;
  const auto own = std::ranges::find_if(
      all, [&route](const Route& other) { return other.method == route.method && other.path == route.path; });
  if (own == all.begin()) return std::string(route.operation->name);
  return fmt::format("{}_{}", route.operation->name, own - all.begin() + 1);
}

JsonMap described_route(const Route& route) {
  const std::string_view tag = tag_name(required_tag(route));
  JsonMap described{{"operationId", operation_id(route)},
                    {"summary", route.operation->meaning},
                    {"description", fmt::format("Needs the tag `{}`.", tag)},
                    {"tags", JsonList(1, JsonValue(path_segments(route.path).at(1)))},
                    {"x-required-tag", tag}};
  if (JsonList parameters = openapi_parameters(route); !parameters.empty())
    described["parameters"] = std::move(parameters);
  if (JsonMap body = openapi_request_body(route); !body.empty()) described["requestBody"] = std::move(body);
  described["responses"] = openapi_responses(route);
  return described;
}

// OpenAPI forbids paths that differ only in the names of their parameters. They all get the names of the first one.
JsonMap described_paths() {
  std::map<std::string, std::string_view> first_paths;
  JsonMap paths;
  for (const Route& route : routes()) {
    const std::string_view path = first_paths.emplace(path_without_names(route.path), route.path).first->second;
    JsonMap& item = paths.emplace(path, JsonMap{}).first->value().get_object();
    if (JsonList parameters = path_parameters(path); !parameters.empty()) item["parameters"] = std::move(parameters);
    item[lower_case(route.method)] = described_route(route);
  }
  return paths;
}

// ---- text ----

// A value that is too long for a line gets a line for each of its parts, so that a change is easy to review.
std::string indented_json(const JsonValue& value, const std::string& indent) {
  std::string line = to_json(value);
  if (!value.is_structured() || indent.size() + line.size() <= kJsonLineMax) return line;
  const std::string inner = indent + "  ";
  std::vector<std::string> parts;
  if (const JsonList* list = value.if_array()) {
    for (const JsonValue& element : *list) parts.push_back(inner + indented_json(element, inner));
    return fmt::format("[\n{}\n{}]", fmt::join(parts, ",\n"), indent);
  }
  for (const auto& member : value.get_object())
    parts.push_back(
        fmt::format("{}{}: {}", inner, to_json(JsonValue(member.key())), indented_json(member.value(), inner)));
  return fmt::format("{{\n{}\n{}}}", fmt::join(parts, ",\n"), indent);
}

}  // namespace

JsonMap component_link(std::string_view section, std::string_view name) {
  return {{"$ref", fmt::format("#/components/{}/{}", section, name)}};
}

std::string openapi_text() {
  const JsonMap info{{"title", "Warren HTTP API"}, {"version", WARREN_VERSION}, {"description", kOpenApiIntroduction}};
  const JsonMap components{{"securitySchemes", JsonMap{{"basic", JsonMap{{"type", "http"}, {"scheme", "basic"}}}}},
                           {"parameters", openapi_shared_parameters()},
                           {"responses", openapi_shared_responses()},
                           {"schemas", openapi_schemas()}};
  const JsonMap file{{"openapi", "3.1.0"},
                     {"info", info},
                     {"servers", JsonList(1, JsonMap{{"url", "http://localhost:15672"}})},
                     {"security", JsonList(1, JsonMap{{"basic", JsonList{}}})},
                     {"paths", described_paths()},
                     {"components", components}};
  return indented_json(file, "") + '\n';
}

}  // namespace warren::manage
