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

// Reads AMQP message properties from an object such as {"delivery_mode":2,"headers":{}}. Unknown names are ignored.
Result<amqp::Properties, std::string> read_properties(const JsonMap& map);

// Returns the cells of a message from basic.get-ok. Binary payloads are Base64-encoded; with `as_base64`, all payloads
// are.
JsonMap message_cells(const AmqpReply& reply, bool as_base64);

// Returns the cells of a message that is still in its queue. They match those for basic.get-ok, without
// "message_count".
JsonMap message_cells(const broker::Message& message, bool redelivered, std::size_t payload_bytes);

}  // namespace warren::manage
