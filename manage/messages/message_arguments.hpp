// Reads the arguments that select messages.
#pragma once

#include "amqp/table.hpp"
#include "base/time.hpp"
#include "manage/core/shard_query.hpp"
#include "manage/protocol/request.hpp"

namespace warren::manage {

// The maximum number of payload bytes shown per message, which limits the argument "truncate".
inline constexpr std::uint32_t kShownPayloadBytesMax = 1 << 20;

// Reads the argument "headers": an object, or a string that contains "name=value" or a JSON object. Returns an empty
// table if the argument is absent.
Result<amqp::Table, AdminError> read_headers(const JsonMap& arguments);

// Reads the filter and the options count, after, truncate, rate and dry_run. Ages are relative to `now_s`.
Result<MessageQuery, AdminError> read_message_query(const JsonMap& arguments, WallSeconds now_s);

}  // namespace warren::manage
