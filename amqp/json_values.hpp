// Converts JSON to AMQP values.
#pragma once

#include "amqp/properties.hpp"
#include "amqp/table.hpp"
#include "base/text/json.hpp"

namespace warren {

// Converts a JSON value to an AMQP field value. Whole numbers become 64-bit integers, and other numbers doubles.
amqp::Value amqp_value(const JsonValue& value);
amqp::Table amqp_table(const JsonMap& map);

struct TextProperty {
  std::string_view name;
  std::optional<std::string> amqp::Properties::*value;
};
inline constexpr TextProperty kTextProperties[] = {{"content_type", &amqp::Properties::content_type},
                                                   {"content_encoding", &amqp::Properties::content_encoding},
                                                   {"correlation_id", &amqp::Properties::correlation_id},
                                                   {"reply_to", &amqp::Properties::reply_to},
                                                   {"expiration", &amqp::Properties::expiration},
                                                   {"message_id", &amqp::Properties::message_id},
                                                   {"type", &amqp::Properties::type},
                                                   {"user_id", &amqp::Properties::user_id},
                                                   {"app_id", &amqp::Properties::app_id},
                                                   {"cluster_id", &amqp::Properties::cluster_id}};

// Sets the properties that the map names, except the headers. Returns an error message, or an empty string on success.
std::string overwrite_properties(const JsonMap& map, amqp::Properties& properties);

}  // namespace warren
