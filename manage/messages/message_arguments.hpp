// Reads the arguments that select messages.
#pragma once

#include "amqp/table.hpp"
#include "base/time.hpp"
#include "manage/protocol/request.hpp"
#include "manage/service/shard_query.hpp"

namespace warren::manage {

// Reads "name=value" or a JSON object. An empty text has no headers.
Result<amqp::Table, AdminError> read_headers(std::string_view text);

// Reads the filter and the options count, after, truncate, rate and dry_run. Ages are relative to `now_s`.
Result<MessageQuery, AdminError> read_message_query(const JsonMap& arguments, WallSeconds now_s);

}  // namespace warren::manage
