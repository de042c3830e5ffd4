#include "manage/http/api_request.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/text/url.hpp"
#include "manage/core/arguments.hpp"
#include "manage/http/multipart.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/limits.hpp"

namespace warren::manage {
namespace {

// The field `redirect` becomes a header of the response, and a header holds less than 64 KiB.
constexpr std::size_t kFormFieldBytesMax = 8 << 10;

HttpResponse not_json(std::string_view why) { return bad_request(fmt::format("not_json: {}", why)); }

// Returns null if the request has no such value.
const JsonValue* find_value(const ApiRequest& request, const Parameter& parameter, const JsonMap& preset,
                            const JsonMap& query) {
  std::string with_dashes(parameter.api_name.empty() ? parameter.name : parameter.api_name);
  std::ranges::replace(with_dashes, '_', '-');
  for (const JsonMap* values : {&preset, &request.path, &request.body})
    if (const JsonValue* value = values->if_contains(parameter.name)) return value;
  if (const JsonValue* value = request.body.if_contains(with_dashes)) return value;
  if (parameter.type != ValueType::boolean) return nullptr;
  return query.contains(with_dashes) ? query.if_contains(with_dashes) : query.if_contains(parameter.name);
}

JsonMap values_of(const QueryParameters& parameters) {
  JsonMap values;
  for (const auto& [name, text] : parameters) values[name] = text;
  return values;
}

// Returns a name in the request that would be ignored.
std::optional<std::string> find_ignored(const ApiRequest& request, const std::vector<Parameter>& wanted) {
  const auto find = [&](std::string name) {
    std::ranges::replace(name, '-', '_');
    return std::ranges::find(wanted, name, &Parameter::name);
  };
  // The server adds "reason" to every body.
  for (const auto& [name, value] : request.body)
    if (name != "reason" && (find(std::string(name)) == wanted.end() || (value.is_null() && name != "after")))
      return std::string(name);
  return request.query.empty() ? std::nullopt : std::optional("?" + request.query.begin()->first);
}

// An upper bound of the values in a JSON text. Each takes many times more memory than its text.
std::size_t count_json_values(std::string_view text) {
  std::size_t count = 1;
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at];
    if (letter == '"') is_in_string = !is_in_string;
    if (is_in_string && letter == '\\') ++at;
    if (!is_in_string && (letter == ',' || letter == '[' || letter == '{')) ++count;
  }
  return count;
}

}  // namespace

QueryParameters parse_query(std::string_view text) {
  QueryParameters parameters;
  while (!text.empty()) {
    const QueryField field = take_query_field(text);
    if (!field.name.empty()) parameters[decode_form(field.name)] = decode_form(field.value);
  }
  return parameters;
}

Result<JsonMap, HttpResponse> parse_body(std::string_view text) {
  if (text.empty() || text == "undefined") return JsonMap{};
  Result<JsonValue, std::string> value = read_json(text);
  if (!value) return not_json(value.error());
  if (value->is_null()) return JsonMap{};
  if (value->if_string() != nullptr) return not_json("the body is a JSON string: it may have been encoded twice");
  if (value->if_object() == nullptr) return not_json("the body must be a JSON object");
  return std::move(*value->if_object());
}

std::optional<HttpResponse> read_body(ApiRequest& request, std::string_view content_type, std::string body) {
  if (request.route->body_argument.empty()) {
    if (count_json_values(body) > limits::kBodyValuesMax)
      return not_json(fmt::format("the request body has more than {} values", limits::kBodyValuesMax));
    Result<JsonMap, HttpResponse> read = parse_body(body);
    if (!read) return std::move(read.error());
    request.body = std::move(*read);
    return std::nullopt;
  }
  if (!is_form(content_type)) {
    request.text = std::move(body);
    return std::nullopt;
  }
  Result<FormFields, std::string> form = read_form(content_type, body);
  if (!form) return bad_request(form.error());
  const auto file = form->find("file");
  if (file == form->end()) return bad_request("the form has no field 'file'");
  request.text = std::move(file->second);
  form->erase(file);
  for (const auto& [name, value] : *form) {
    if (value.size() > kFormFieldBytesMax)
      return bad_request(
          fmt::format("form fields other than 'file' must be at most {} bytes long", kFormFieldBytesMax));
    request.body[name] = value;
  }
  return std::nullopt;
}

Result<JsonMap, AdminError> arguments_of(const ApiRequest& request) {
  const Route& route = *request.route;
  const std::vector<Parameter> parameters = parameters_of(*route.operation);
  if (const auto ignored = route.is_strict ? find_ignored(request, parameters) : std::nullopt)
    return AdminError{fmt::format("null or unknown argument '{}'", *ignored), kUsage, "bad_argument", {}};
  const bool asks_for_dry_run = request.query.contains("dry-run") || request.query.contains("dry_run");
  if (asks_for_dry_run && std::ranges::count(parameters, "dry_run", &Parameter::name) == 0)
    return AdminError{"this route has no dry run", kUsage, "bad_argument", {}};
  const JsonMap preset = values_of(parse_query(route.preset));
  const JsonMap query = values_of(request.query);
  JsonMap arguments;
  for (const auto& [name, text] : parse_query(route.defaults)) arguments[name] = *read_json(text);
  std::string missing;
  for (const Parameter& parameter : parameters) {
    const JsonValue* value = find_value(request, parameter, preset, query);
    if (parameter.name == route.body_argument) {
      arguments[parameter.name] = request.text;
    } else if (value != nullptr && !value->is_null()) {
      Result<JsonValue, AdminError> typed = typed_value(parameter, *value);
      if (!typed) return std::move(typed.error());
      arguments[parameter.name] = std::move(*typed);
    } else if (parameter.is_required) {
      missing += fmt::format("{}{{key_missing,{}}}", missing.empty() ? "" : ",",
                             parameter.api_name.empty() ? parameter.name : parameter.api_name);
    }
  }
  if (!missing.empty()) return AdminError{fmt::format("[{}]", missing), kUsage, "key_missing", {}};
  return arguments;
}

}  // namespace warren::manage
