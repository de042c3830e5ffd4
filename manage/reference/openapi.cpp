#include "manage/reference/openapi.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

#include "manage/http/access.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/protocol/subjects.hpp"
#include "manage/reference/openapi_parts.hpp"

namespace warren::manage {
namespace {

constexpr std::size_t kJsonLineMax = 120;

constexpr std::string_view kOpenApiIntroduction =
    "Generated from the operations in manage/ by describe-operations. Do not edit.\n\n"
    "Each operation requires the user tag given in `x-required-tag`. `administrator` includes all tags; `monitoring` "
    "and `policymaker` "
    "include `management`. Names in a path are percent-encoded: the virtual host `/` is `%2F`.\n\n"
    "Objects in a response may omit fields, for example when `columns` is given, and may contain additional fields. "
    "The `x-unanswered-nodes` header lists the nodes that did not respond, whose rows are missing from the response.";

// ---- paths ----

// "/api/users/{}"
std::string path_without_names(std::string_view path) {
  std::string text;
  for (const std::string_view segment : path_segments(path))
    text += fmt::format("/{}", segment.starts_with('{') ? "{}" : segment);
  return text;
}

bool is_in_subject(const Route& route, const HelpSubject& subject) {
  return std::ranges::count(subject.operations(), route.operation->name) != 0;
}

JsonList route_tags(const Route& route) {
  JsonList tags;
  for (const HelpSubject& subject : help_subjects())
    if (is_in_subject(route, subject)) tags.emplace_back(subject.name);
  return tags;
}

JsonList described_tags() {
  JsonList tags;
  for (const HelpSubject& subject : help_subjects())
    if (std::ranges::any_of(routes(), [&subject](const Route& route) { return is_in_subject(route, subject); }))
      tags.push_back(JsonMap{{"name", subject.name}, {"description", subject.title}});
  return tags;
}

JsonMap described_route(const Route& route, std::string_view shown_path) {
  const std::string_view tag = tag_name(required_tag(route));
  JsonMap described{{"operationId", operation_id(route)},
                    {"summary", route.operation->meaning},
                    {"description", fmt::format("Requires the `{}` tag.", tag)},
                    {"tags", route_tags(route)},
                    {"x-required-tag", tag}};
  if (JsonList parameters = openapi_parameters(route, shown_path); !parameters.empty())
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
    std::string path(first_paths.emplace(path_without_names(route.path), route.path).first->second);
    // Some tools cannot fill a parameter such as {connection_details.name}.
    std::ranges::replace(path, '.', '_');
    JsonMap& item = paths.emplace(path, JsonMap{}).first->value().get_object();
    item[lower_case(route.method)] = described_route(route, path);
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

std::vector<std::string_view> path_segments(std::string_view path) {
  std::vector<std::string_view> segments;
  while (!path.empty()) {
    path.remove_prefix(1);
    segments.push_back(path.substr(0, path.find('/')));
    path.remove_prefix(segments.back().size());
  }
  return segments;
}

std::string_view parameter_in(std::string_view segment) {
  return segment.starts_with('{') ? segment.substr(1, segment.size() - 2) : std::string_view();
}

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
                     {"tags", described_tags()},
                     {"paths", described_paths()},
                     {"components", components}};
  return indented_json(file, "") + '\n';
}

}  // namespace warren::manage
