// The audit log: a line for each administrative request that changes something, logs in to the management UI, or
// takes definitions or messages out of the broker.
#pragma once

#include <string>
#include <string_view>

#include "manage/core/shard_query.hpp"
#include "manage/http/api_request.hpp"
#include "manage/protocol/request.hpp"
#include "server/log.hpp"

namespace warren::server {

// The authors of requests without a user: on the control socket, on that of another node, and at the start.
inline constexpr std::string_view kToolAuthor = "warrenctl";
inline constexpr std::string_view kRemoteToolAuthor = "warrenctl on another node";
inline constexpr std::string_view kFileAuthor = "load_definitions";

struct Change {
  std::string operation;
  std::string object;             // "queue 'q', vhost '/'"; only arguments that cannot be secret
  std::string author;             // of author_of(), or one of those above
  bool is_always_logged = false;  // even if the request changes nothing
};

// "user 'guest' from 127.0.0.1"
std::string author_of(std::string_view user, std::string_view address);

Change change_of(const manage::OperationRequest& request, std::string_view author);
// A command of warrenctl over HTTP counts as that command. Requires: authorize() permits the request.
Change change_of(const manage::ApiRequest& request, std::string_view address);

// "HTTP access denied: user 'eve' from 192.0.2.7 may not run delete_user: username 'guest'"
std::string describe_refusal(const manage::ApiRequest& request, std::string_view user, std::string_view address);

bool changes_something(const manage::ShardQuery& query);

// "admin: delete_queue: queue 'q', vhost '/': done by user 'guest' from 127.0.0.1". A request that failed may have
// changed a part.
LogLine describe_change(const Change& change, bool has_succeeded);

}  // namespace warren::server
