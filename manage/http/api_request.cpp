#include "manage/http/api_request.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "manage/http/multipart.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/url_encoding.hpp"

namespace warren::manage {
namespace {

// Removes and returns the text up to the separator.
std::string_view take_until(std::string_view& text, char separator) {
  const std::size_t end = text.find(separator);
  const std::string_view part = text.substr(0, end);
  text = end == std::string_view::npos ? std::string_view() : text.substr(end + 1);
  return part;
}

// Null: the request has no such value.
const JsonValue* find_value(const ApiRequest& request, std::string_view name, std::string_view with_dashes) {
  if (const JsonValue* value = request.path.if_contains(name)) return value;
  if (const JsonValue* value = request.body.if_contains(name)) return value;
  return request.body.if_contains(with_dashes);
}

std::string text_from(const JsonValue& value) {
  const auto* text = value.if_string();
  return text == nullptr ? to_json(value) : std::string(*text);
}

struct WantedValue {
  std::string_view name;
  bool is_flag = false;
  bool is_list = false;
  bool required = false;
  std::string_view api_name = {};
};

std::vector<WantedValue> wanted_values(const Operation& operation) {
  std::vector<WantedValue> wanted;
  for (const Argument& argument : operation.arguments)
    wanted.push_back(
        {argument.name, false, argument.presence == Presence::rest, argument.presence == Presence::required});
  for (const Option& option : operation.options)
    wanted.push_back({option.name, option.value.empty(), false, false, option.api_name});
  if (operation.takes_vhost) wanted.push_back({"vhost"});
  return wanted;
}

// Returns a name in the request that would be ignored.
std::optional<std::string> find_ignored(const ApiRequest& request, const std::vector<WantedValue>& wanted) {
  const auto find = [&](std::string name) {
    std::ranges::replace(name, '-', '_');
    return std::ranges::find(wanted, name, &WantedValue::name);
  };
  // The server adds "reason" to every body.
  for (const auto& [name, value] : request.body)
    if (name != "reason" && (find(std::string(name)) == wanted.end() || (value.is_null() && name != "after")))
      return std::string(name);
  return request.query.empty() ? std::nullopt : std::optional("?" + request.query.begin()->first);
}

}  // namespace

JsonList list_from(const JsonValue& value) {
  JsonList parts;
  if (const JsonList* list = value.if_array()) {
    for (const JsonValue& element : *list) parts.emplace_back(text_from(element));
    return parts;
  }
  const std::string text = text_from(value);
  for (std::string_view rest = text; !rest.empty();)
    if (const std::string_view part = take_until(rest, ','); !part.empty()) parts.emplace_back(part);
  return parts;
}

QueryParameters parse_query(std::string_view text) {
  QueryParameters parameters;
  while (!text.empty()) {
    std::string_view value = take_until(text, '&');
    const std::string_view name = take_until(value, '=');
    if (!name.empty()) parameters[decode_form(name)] = decode_form(value);
  }
  return parameters;
}

Result<JsonMap, HttpResponse> parse_body(std::string_view text) {
  if (text.empty() || text == "undefined") return JsonMap{};
  Result<JsonValue, std::string> value = read_json(text);
  if (!value) return error_response(400, "not_json", value.error());
  if (value->is_null()) return JsonMap{};
  if (value->if_string() != nullptr)
    return error_response(400, "not_json", "the body is a JSON string: it may have been encoded twice");
  if (value->if_object() == nullptr) return error_response(400, "not_json", "the body must be a JSON object");
  return std::move(*value->if_object());
}

std::optional<HttpResponse> read_body(ApiRequest& request, std::string_view content_type, std::string body) {
  if (!request.route->takes_text) {
    Result<JsonMap, HttpResponse> read = parse_body(body);
    if (!read) return std::move(read.error());
    request.body = *std::move(read);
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
  for (const auto& [name, value] : *form) request.body[name] = value;
  return std::nullopt;
}

Result<AdminRequest, AdminError> operation_request(const ApiRequest& request) {
  const Operation& operation = *find_operation(request.route->operation);
  AdminRequest found{std::string(operation.name), {}};
  if (const auto ignored = request.route->is_strict ? find_ignored(request, wanted_values(operation)) : std::nullopt)
    return AdminError{fmt::format("null or unknown argument '{}'", *ignored), kUsage, "bad_argument", {}};
  std::string missing;
  for (const WantedValue& wanted : wanted_values(operation)) {
    std::string with_dashes(wanted.api_name.empty() ? wanted.name : wanted.api_name);
    std::ranges::replace(with_dashes, '_', '-');
    const JsonValue* value = find_value(request, wanted.name, with_dashes);
    const auto parameter = request.query.find(with_dashes);
    const JsonValue of_query = parameter == request.query.end() ? JsonValue() : JsonValue(parameter->second);
    if (value == nullptr && wanted.is_flag) value = &of_query;
    if (value == nullptr || value->is_null()) {
      if (wanted.required) missing += fmt::format("{}{{key_missing,{}}}", missing.empty() ? "" : ",", wanted.name);
    } else if (wanted.is_flag) {
      const Result<bool, AdminError> flag = read_flag(wanted.name, text_from(*value));
      if (!flag) return flag.error();
      found.arguments[wanted.name] = *flag;
    } else if (wanted.is_list) {
      found.arguments[wanted.name] = list_from(*value);
    } else {
      found.arguments[wanted.name] = text_from(*value);
    }
  }
  if (!missing.empty()) return AdminError{fmt::format("[{}]", missing), kUsage, "key_missing", {}};
  return found;
}

}  // namespace warren::manage
