// The arguments that control deliveries: the rate limit, the delivery limit and the retry delay.
//
// Version 0.6.0 stored x-delivery-rate unchecked, as it did any unknown argument. So the rate is checked only before a
// queue is declared or updated, and an invalid one in the catalog has no effect.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "amqp/table.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

inline constexpr std::string_view kDeliveryRateArgument = "x-delivery-rate";
inline constexpr std::string_view kDeliveryLimitArgument = "x-delivery-limit";
inline constexpr std::string_view kRetryTypeArgument = "x-delayed-retry-type";
inline constexpr std::string_view kRetryMinArgument = "x-delayed-retry-min";
inline constexpr std::string_view kRetryMaxArgument = "x-delayed-retry-max";

// Returns the deliveries per second that a value of x-delivery-rate allows, or none if it is invalid. It may be a
// number of any AMQP type, or a string, because some client libraries cannot encode fractions.
std::optional<double> delivery_rate_in(const amqp::Value& value);
// Returns the whole queue's limit in deliveries per second, or nullopt if its delivery rate is unlimited.
std::optional<double> delivery_rate_of(const QueueDefinition& queue);
// Returns why the queue's x-delivery-rate is not allowed, or nullopt if it is allowed or absent.
std::optional<std::string> delivery_rate_error(const QueueDefinition& wanted);

// Whether the arguments include a delivery limit or a retry type.
bool has_redelivery_arguments(const amqp::Table& arguments);
// Whether the queue needs the feature kQueueControls.
bool uses_queue_controls(const QueueDefinition& queue);
// Returns the arguments for declaring the same queue on another broker. Omits the delivery control arguments that
// RabbitMQ does not support for the queue's type.
amqp::Table portable_arguments(const QueueDefinition& queue);

}  // namespace warren::broker
