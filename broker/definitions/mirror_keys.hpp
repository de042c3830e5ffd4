// Policy keys for mirrored queues (docs/guides/mirroring.md).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "amqp/table.hpp"

namespace warren::broker {

inline constexpr std::string_view kMirrorModeKey = "ha-mode";
inline constexpr std::string_view kMirrorParamsKey = "ha-params";
inline constexpr std::string_view kPromoteOnShutdownKey = "ha-promote-on-shutdown";
inline constexpr std::string_view kPromoteOnFailureKey = "ha-promote-on-failure";

std::span<const std::string_view> mirror_keys();
bool is_mirror_key(std::string_view key);
// Returns whether operator policies may set the key.
bool is_operator_mirror_key(std::string_view key);

// Returns RabbitMQ's error text for invalid mirror keys; nullopt if they are valid or absent.
std::optional<std::string> check_mirror_keys(const amqp::Table& definition);

// Returns the effective value when both the user policy and the operator policy set a mirror key. The value that gives
// more mirrors wins, and otherwise the operator's value.
const amqp::Value& merged_mirror_value(std::string_view key, const amqp::Value& user, const amqp::Value& operators);

}  // namespace warren::broker
