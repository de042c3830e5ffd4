// The limit on the names in a topic permission, which together form a key of the store.
#pragma once

#include <fmt/core.h>

#include <cstddef>
#include <optional>

#include "broker/client_error.hpp"
#include "broker/definitions/commands.hpp"

namespace warren::broker {

// The maximum combined size of a topic permission's user and exchange names. A store key can be at most 200 bytes, and
// topic_permission_key() adds 6 to the two names.
inline constexpr std::size_t kTopicPermissionNamesBytesMax = 194;

// Returns an error if the user name and the exchange name are too long together.
inline std::optional<ClientError> check_name_lengths(const SetTopicPermission& command) {
  const std::size_t bytes = command.user.size() + command.exchange.size();
  if (bytes <= kTopicPermissionNamesBytesMax) return std::nullopt;
  return ClientError{amqp::ReplyCode::precondition_failed,
                     fmt::format("in a topic permission, the combined length of the user name and the exchange name "
                                 "can be at most {} bytes, but is {}",
                                 kTopicPermissionNamesBytesMax, bytes)};
}

}  // namespace warren::broker
