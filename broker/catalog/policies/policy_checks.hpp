// Validates policies, with RabbitMQ's error texts.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/client_error.hpp"
#include "broker/definitions/policy.hpp"

namespace warren::broker {

// Returns RabbitMQ's validation error: "Validation failed", an empty line, and the reason.
ClientError validation_failed(const std::string& reason);

// Returns the key with which the policy enables federation, or an empty string.
std::string_view federation_key(const PolicyDefinition& policy);

// Returns all keys that a policy of this kind may contain.
std::vector<std::string_view> policy_keys(PolicyKind kind);

// Validates the policy's name, and each key and value of its definition.
std::optional<ClientError> check_policy(const PolicyDefinition& policy);

// Like check_policy(), but also checks the pattern. Do not use it for committed policies: nodes with different versions
// of PCRE2 may disagree about a pattern, but must accept the same commands.
std::optional<ClientError> check_new_policy(const PolicyDefinition& policy);

}  // namespace warren::broker
