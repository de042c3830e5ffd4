// Validates policies, with RabbitMQ's error texts.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/client_error.hpp"
#include "broker/definitions/policy.hpp"

namespace warren::broker {

// "Validation failed", an empty line, and the reason.
ClientError validation_failed(const std::string& reason);

// Returns the key with which the policy asks for federation; empty: none.
std::string_view federation_key(const PolicyDefinition& policy);

// Returns all keys that a policy of this kind may have.
std::vector<std::string_view> policy_keys(PolicyKind kind);

// Checks the name, and each key of the definition with its value.
std::optional<ClientError> check_policy(const PolicyDefinition& policy);

// Checks the pattern too. Not for committed policies: nodes with different versions of PCRE2 may disagree about a
// pattern, but must accept the same commands.
std::optional<ClientError> check_new_policy(const PolicyDefinition& policy);

}  // namespace warren::broker
