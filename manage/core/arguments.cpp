#include "manage/core/arguments.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "manage/core/errors.hpp"

namespace warren::manage {
namespace {

using Converted = std::optional<JsonValue>;

Converted as_text(const JsonValue& value) {
  if (value.is_string()) return value;
  if (value.is_number() || value.is_bool()) return JsonValue(to_json(value));
  return std::nullopt;
}

Converted as_boolean(const JsonValue& value) {
  if (value.is_bool()) return value;
  const auto* text = value.if_string();
  if (text == nullptr || (*text != "true" && *text != "false")) return std::nullopt;
  return JsonValue(*text == "true");
}

Converted as_integer(const JsonValue& value) {
  if (const std::optional<std::int64_t> number = integer_in(value)) return JsonValue(*number);
  const auto* text = value.if_string();
  if (text == nullptr) return std::nullopt;
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text->begin(), text->end(), number);
  if (error != std::errc() || end != text->end()) return std::nullopt;
  return JsonValue(number);
}

Converted as_list(const JsonValue& value) {
  const JsonList* list = value.if_array();
  if (list == nullptr) {
    const Converted text = as_text(value);
    return text ? Converted(JsonValue(split_list(text->get_string()))) : std::nullopt;
  }
  JsonList texts;
  for (const JsonValue& element : *list) {
    Converted text = as_text(element);
    if (!text) return std::nullopt;
    texts.push_back(std::move(*text));
  }
  return JsonValue(std::move(texts));
}

// PHP and Ruby write an empty map as an empty list.
Converted as_object(const JsonValue& value) {
  if (value.is_object()) return value;
  const auto* text = value.if_string();
  if ((value.is_array() && value.get_array().empty()) || (text != nullptr && text->empty()))
    return JsonValue(JsonMap{});
  if (text == nullptr) return std::nullopt;
  Result<JsonValue, std::string> read = read_json(*text);
  if (!read || !read->is_object()) return std::nullopt;
  return std::move(*read);
}

Result<JsonValue, AdminError> value_or_error(Converted value, std::string error) {
  if (value) return std::move(*value);
  return invalid_argument(std::move(error));
}

Result<JsonValue, AdminError> typed_word(const Parameter& parameter, const JsonValue& word) {
  if (parameter.type != ValueType::json && parameter.type != ValueType::any) return typed_value(parameter, word);
  Result<JsonValue, std::string> read = read_json(word.get_string());
  if (read) return std::move(*read);
  if (parameter.type == ValueType::any) return word;
  return AdminError{"JSON decoding error. Reason: " + read.error(), kUnavailable, "bad_json", {}};
}

}  // namespace

std::vector<Parameter> parameters_of(const Operation& operation) {
  std::vector<Parameter> all;
  for (const Argument& argument : operation.arguments)
    all.push_back({argument.name, argument.presence == Presence::rest ? ValueType::list : argument.type,
                   argument.presence == Presence::required, argument.api_name, argument.accepted});
  for (const Option& option : operation.options)
    all.push_back({option.name, option.value.empty() ? ValueType::boolean : option.type, false, option.api_name,
                   option.accepted});
  if (operation.takes_vhost) all.push_back({"vhost"});
  return all;
}

Result<JsonValue, AdminError> typed_value(const Parameter& parameter, const JsonValue& value) {
  const std::string_view name = parameter.name;
  switch (parameter.type) {
    case ValueType::text: return value_or_error(as_text(value), fmt::format("not_string: '{}' must be a string", name));
    case ValueType::boolean:
      return value_or_error(as_boolean(value), fmt::format("not_boolean: '{}' must be true or false", name));
    case ValueType::integer:
      return value_or_error(as_integer(value), fmt::format("not_integer: '{}' must be an integer", name));
    case ValueType::list:
      return value_or_error(as_list(value), fmt::format("not_list: '{}' must be a list of strings", name));
    case ValueType::object: return value_or_error(as_object(value), fmt::format("{} must be a JSON object", name));
    case ValueType::json:
    case ValueType::any: break;
  }
  return value;
}

Result<JsonMap, AdminError> typed_words(const Operation& operation, const JsonMap& words) {
  JsonMap arguments;
  for (const Parameter& parameter : parameters_of(operation)) {
    const JsonValue* word = words.if_contains(parameter.name);
    if (word == nullptr) continue;
    Result<JsonValue, AdminError> value = typed_word(parameter, *word);
    // To rabbitmqctl, an option that is not a number is an error of usage, and any other value an error of data.
    const bool is_option =
        std::ranges::find(operation.options, parameter.name, &Option::name) != operation.options.end();
    if (!value && is_option && parameter.type == ValueType::integer)
      return AdminError{fmt::format("the option '{}' requires an integer", parameter.name), kUsage, "bad_option", {}};
    if (!value) return std::move(value.error());
    arguments[parameter.name] = std::move(*value);
  }
  return arguments;
}

JsonList split_list(std::string_view text) {
  JsonList parts;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find(','));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    const std::size_t first = part.find_first_not_of(' ');
    if (first != std::string_view::npos) parts.emplace_back(part.substr(first, part.find_last_not_of(' ') + 1 - first));
  }
  return parts;
}

}  // namespace warren::manage
