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

// The authors logged for requests without a user: from the control socket, forwarded by another node, and at startup.
inline constexpr std::string_view kToolAuthor = "warrenctl";
inline constexpr std::string_view kRemoteToolAuthor = "warrenctl on another node";
inline constexpr std::string_view kFileAuthor = "load_definitions";

struct Change {
  std::string operation;
  // What was changed, such as "queue 'q', vhost '/'". Contains only arguments that cannot be secret.
  std::string object;
  std::string author;             // who made the change: from author_of(), or a constant such as kToolAuthor
  bool is_always_logged = false;  // logged even if the request changes nothing
};

// Returns a description such as "user 'guest' from 127.0.0.1".
std::string author_of(std::string_view user, std::string_view address);

Change change_of(const manage::OperationRequest& request, std::string_view author);
// Describes an HTTP request. A warrenctl command sent over HTTP is logged as that command. Requires: authorize()
// permits the request.
Change change_of(const manage::ApiRequest& request, std::string_view address);

// Returns a line such as "HTTP access denied: user 'eve' from 192.0.2.7 may not run delete_user: username 'guest'"
std::string describe_refusal(const manage::ApiRequest& request, std::string_view user, std::string_view address);

bool changes_something(const manage::ShardQuery& query);

// Returns a line such as "admin: delete_queue: queue 'q', vhost '/': done by user 'guest' from 127.0.0.1". A request
// that failed may have been partly applied.
LogLine describe_change(const Change& change, bool has_succeeded);

}  // namespace warren::server
