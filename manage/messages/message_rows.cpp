#include "manage/messages/message_rows.hpp"

#include <fmt/core.h>

#include <optional>

#include "amqp/json_values.hpp"
#include "amqp/wire/utf8.hpp"
#include "base/base64.hpp"
#include "base/limits.hpp"
#include "manage/core/arguments.hpp"
#include "manage/core/columns.hpp"

namespace warren::manage {
namespace {

using amqp::Properties;

JsonMap property_cells(const Properties& properties) {
  JsonMap cells;
  for (const TextProperty& text : kTextProperties)
    if (const auto& value = properties.*text.value) cells[text.name] = *value;
  if (properties.delivery_mode) cells["delivery_mode"] = *properties.delivery_mode;
  if (properties.priority) cells["priority"] = *properties.priority;
  if (properties.timestamp) cells["timestamp"] = *properties.timestamp;
  if (properties.has_headers) cells["headers"] = value_of(properties.headers);
  return cells;
}

}  // namespace

Result<Properties, std::string> read_properties(const JsonMap& map) {
  Properties properties;
  if (std::string error = overwrite_properties(map, properties); !error.empty()) return error;
  if (const JsonValue* headers = map.if_contains("headers")) {
    const Result<JsonValue, AdminError> object = typed_value({"headers", ValueType::object}, *headers);
    if (!object) return std::string("headers must be an object");
    properties.has_headers = true;
    properties.headers = amqp_table(object->get_object());
    if (!amqp::is_encodable(properties.headers))
      return fmt::format("the headers are nested more than {} levels deep, or a name is longer than {} bytes",
                         warren::limits::kTableDepthMax, warren::limits::kShortStringBytesMax);
  }
  return properties;
}

JsonMap message_cells(const AmqpReply& reply, bool as_base64) {
  amqp::BasicGetOk get;
  if (amqp::decode(reply.arguments, get) != amqp::DecodeStatus::ok) return {};
  const Result<Properties, amqp::DecodeError> properties = amqp::decode_properties(reply.message->properties());
  const std::string_view payload = reply.message->body();
  const bool encode = as_base64 || !amqp::is_utf8(payload);
  return JsonMap{{"payload_bytes", reply.body_bytes},
                 {"redelivered", get.redelivered},
                 {"exchange", get.exchange},
                 {"routing_key", get.routing_key},
                 {"message_count", get.message_count},
                 {"properties", properties ? property_cells(*properties) : JsonMap{}},
                 {"payload", encode ? encode_base64(payload) : std::string(payload)},
                 {"payload_encoding", encode ? "base64" : "string"}};
}

JsonMap message_cells(const broker::Message& message, bool redelivered, std::size_t payload_bytes) {
  const Result<Properties, amqp::DecodeError> properties = amqp::decode_properties(message.properties());
  std::string_view payload = message.body().substr(0, payload_bytes);
  // A text that is cut within a character is still a text.
  for (int cut = 0; cut < 3 && !payload.empty() && payload.size() < message.body_bytes() &&
                    (message.body()[payload.size()] & 0xc0) == 0x80;
       ++cut)
    payload.remove_suffix(1);
  const bool encode = !amqp::is_utf8(payload);
  return JsonMap{{"payload_bytes", message.body_bytes()},
                 {"redelivered", redelivered},
                 {"exchange", message.exchange()},
                 {"routing_key", message.routing_key()},
                 {"properties", properties ? property_cells(*properties) : JsonMap{}},
                 {"payload", encode ? encode_base64(payload) : std::string(payload)},
                 {"payload_encoding", encode ? "base64" : "string"}};
}

}  // namespace warren::manage
