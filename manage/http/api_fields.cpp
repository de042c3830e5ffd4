#include "manage/http/api_fields.hpp"

#include <utility>

namespace warren::manage {

JsonValue parsed_value(const JsonValue& text) {
  const auto* json = text.if_string();
  if (json == nullptr) return {};
  Result<JsonValue, std::string> value = read_json(*json);
  return value ? std::move(*value) : JsonValue();
}

JsonValue parsed_json(const JsonValue& text) {
  JsonValue value = parsed_value(text);
  return value.if_object() == nullptr ? JsonValue(JsonMap{}) : value;
}

JsonValue protocol_name(const JsonValue&) { return "AMQP 0-9-1"; }

JsonValue connection_type(const JsonValue&) { return "network"; }

JsonValue provided_name(const JsonValue& client_properties) {
  const JsonMap* const properties = client_properties.if_object();
  const JsonValue* const name = properties == nullptr ? nullptr : properties->if_contains("connection_name");
  return name == nullptr ? JsonValue() : *name;
}

JsonValue text_or_null(const JsonValue& text) { return text == JsonValue("") ? JsonValue() : text; }

}  // namespace warren::manage
