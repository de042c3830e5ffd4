// Messages and their properties as JSON.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "amqp/properties.hpp"
#include "base/result.hpp"
#include "base/text/json.hpp"
#include "broker/message.hpp"
#include "manage/core/amqp_task.hpp"

namespace warren::manage {

// Reads an object such as {"delivery_mode":2,"headers":{}}. Unknown names are ignored.
Result<amqp::Properties, std::string> read_properties(const JsonMap& map);

// The message of a basic.get-ok. Without `as_base64` only payloads that are no text are encoded.
JsonMap message_cells(const AmqpReply& reply, bool as_base64);

// A message that is still in its queue, with the same cells except "message_count".
JsonMap message_cells(const broker::Message& message, bool redelivered, std::size_t payload_bytes);

}  // namespace warren::manage
