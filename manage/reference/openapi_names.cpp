// The names in the OpenAPI file. Generated clients use them for their functions and classes, so a name depends only on
// its own operation and path, and not on the number of a route.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "manage/reference/openapi_parts.hpp"

namespace warren::manage {
namespace {

// "queue" for list_queues, "policy" for list_policies; a name without such a verb stays as it is.
std::string listed_object(const Operation& operation) {
  std::string_view name = operation.name;
  if (!name.starts_with("list_") && !name.starts_with("get_")) return std::string(name);
  name.remove_prefix(name.find('_') + 1);
  if (name.ends_with("ies")) return fmt::format("{}y", name.substr(0, name.size() - 3));
  if (name.ends_with('s')) name.remove_suffix(1);
  return std::string(name);
}

// "TopicPermission" for "topic_permission"
std::string capitalised(std::string_view words) {
  std::string name;
  bool begins_word = true;
  for (const char letter : words) {
    if (letter != '_') name += begins_word ? static_cast<char>(std::toupper(letter)) : letter;
    begins_word = letter == '_';
  }
  return name;
}

// The words that the path adds to the first one of its operation: "_detailed", "_by_vhost". A fixed segment in front of
// a parameter only introduces it.
std::string path_suffix(const Route& route) {
  const std::vector<std::string_view> first = path_segments(route.operation->routes.begin()->path);
  const std::vector<std::string_view> own = path_segments(route.path);
  std::string words;
  std::string last_parameter;
  for (std::size_t at = 0; at < own.size(); ++at) {
    if (std::ranges::count(first, own[at]) != 0) continue;
    if (const std::string_view name = parameter_in(own[at]); !name.empty())
      last_parameter = fmt::format("_by_{}", name);
    else if (at + 1 == own.size() || parameter_in(own[at + 1]).empty())
      words += fmt::format("_{}", own[at]);
  }
  std::ranges::replace(words, '-', '_');
  return words + last_parameter;
}

bool have_equal_fields(const Operation& one, const Operation& other) {
  return std::ranges::equal(one.columns, other.columns, [](const ColumnSpec& a, const ColumnSpec& b) {
    return a.field == b.field && a.type == b.type;
  });
}

}  // namespace

std::string operation_id(const Route& route) {
  if (!route.id.empty()) return std::string(route.id);
  if (body_form(route) == BodyForm::object) return "get_" + listed_object(*route.operation);
  return std::string(route.operation->name) + path_suffix(route);
}

std::string schema_name(const Route& route) {
  const Operation* named = route.operation;
  // Listings with equal fields have one schema, with the shortest of their names.
  if (!std::empty(named->columns))
    for (const Route& other : routes())
      if (have_equal_fields(*other.operation, *named) && other.operation->name.size() < named->name.size())
        named = other.operation;
  return capitalised(listed_object(*named)) + (body_form(route) == BodyForm::row ? "Result" : "");
}

}  // namespace warren::manage
