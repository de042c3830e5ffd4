// The headers that links add to messages and bindings, with RabbitMQ's names.
#pragma once

#include <string_view>

#include "amqp/properties.hpp"
#include "shovel/relay.hpp"

namespace warren::shovel {

// A header with one table for each federation link that a message has passed, the latest first.
inline constexpr std::string_view kReceivedFrom = "x-received-from";

amqp::Properties properties_of(const Delivered& delivered);
// Sets the properties with which the delivery is republished. Requires: the headers are encodable.
void set_properties(Delivered& delivered, amqp::Properties properties);
std::optional<amqp::Value> find_header(const Delivered& delivered, std::string_view name);

// Returns the table's array of this name, or an empty array if there is none.
amqp::Array hops_in(const amqp::Table& table, std::string_view name);
void prepend_hop(amqp::Table& table, std::string_view name, amqp::Table hop);
// Whether `hop`, an entry of a header such as x-received-from, is a table whose field `name` equals `text`.
bool hop_has(const amqp::Value& hop, std::string_view name, std::string_view text);
// Returns the hop's numeric field `name`, or 0 if the hop is not a table or lacks that field.
std::int64_t hop_number(const amqp::Value& hop, std::string_view name);
bool has_passed(const amqp::Array& hops, std::string_view cluster_name, std::string_view vhost);

// Renames the CC header of a message that goes to one queue through the default exchange, where CC would also route it
// to other queues.
void rename_carbon_copies(amqp::Table& headers);
// Records the message's exchange and routing key in the headers, unless an earlier link has done so.
void keep_original_route(const broker::Message& message, amqp::Table& headers);

}  // namespace warren::shovel
