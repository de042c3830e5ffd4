// Errors of operations, with the messages and codes of RabbitMQ.
#pragma once

#include <string>
#include <string_view>

#include "broker/client_error.hpp"
#include "cluster/membership/commands.hpp"
#include "manage/core/shard_query.hpp"
#include "manage/protocol/request.hpp"
#include "registry/model.hpp"

namespace warren::manage {

// The errors of operations that need a running broker or a stopped one.
AdminError app_must_run();
AdminError app_must_stop();
// The error for a request that the cluster did not answer in time, so that its outcome is unknown.
AdminError timed_out();

// Converts the error of a membership change. The details of `would_lose` are maps with "vhost" and "name".
AdminError admin_error(const cluster::MembershipFailure& error);
// Copies "messages" from `rows` to the matching elements of `queues`. Requires: both contain "vhost" and "name".
void add_message_counts(JsonList& queues, const Rows& rows);

// Converts an error of the catalog.
AdminError admin_error(const broker::ClientError& error);
// Converts an error of the registry.
AdminError admin_error(const registry::Error& error);

AdminError invalid_argument(std::string message);
// The error for a request that cannot be forwarded to `node`.
AdminError not_forwarded(std::string_view node, std::string_view why);
// The error for a request that cannot be forwarded because `node` does not accept requests yet. The details are
// {"starting": true}.
AdminError not_forwarded_while_starting(std::string_view node);
// Returns whether the error was made by not_forwarded_while_starting(), on this node or another.
bool is_target_starting(const AdminError& error);
// The error for a user who lacks a permission on the named queue or exchange.
AdminError access_refused(std::string_view name, std::string_view user);
AdminError no_such_user(std::string_view user);
// The error for an invalid regular expression.
AdminError invalid_pattern(std::string_view pattern, std::string_view why);
AdminError no_such_vhost(std::string_view vhost);

}  // namespace warren::manage
