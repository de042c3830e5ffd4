// Checks before a method uses an exchange or a queue: permissions (docs/reference/conformance.md, 8.7), existence and
// availability.
#pragma once

#include <string_view>

#include "broker/session/channel/method_context.hpp"
#include "broker/session/checks/permissions.hpp"

namespace warren::broker::session {

// Returns 403 if the user lacks the permission, even for unknown names. The default exchange is checked as amq.default.
MethodError check_exchange_permission(MethodContext& ctx, Permission right, std::string_view exchange);
MethodError check_queue_permission(MethodContext& ctx, Permission right, std::string_view queue);

// For a passive declare: return 403 if the user has none of the three permissions, unless the settings need none. The
// exchanges that every vhost has need none.
MethodError check_any_exchange_permission(MethodContext& ctx, std::string_view exchange);
MethodError check_any_queue_permission(MethodContext& ctx, std::string_view queue);

// Returns 403 if this is a topic exchange and the user may not write or read with the routing key.
MethodError check_topic_permission(MethodContext& ctx, Permission right, const Exchange& exchange,
                                   std::string_view key);

// Checks both ends of a bind or unbind in RabbitMQ's order. Neither may be the default exchange.
MethodError check_binding_access(MethodContext& ctx, const Bind& bind);

// Returns 404 if the queue's owner is down.
MethodError check_owner_up(const MethodContext& ctx, const QueueDefinition& queue);
// For a partitioned queue the check above needs one partition, and this one all.
MethodError check_all_owners_up(const MethodContext& ctx, const QueueDefinition& queue);
ClientError owner_down_error(const MethodContext& ctx, const QueueDefinition& queue);

// Returns the queue if this session may delete it: it exists, its owner is up, and it is not exclusive to another
// connection.
Result<const QueueDefinition*, ClientError> find_deletable_queue(const MethodContext& ctx, std::string_view name);
// Does the same for all other methods, which also need a type that this version supports.
Result<const QueueDefinition*, ClientError> find_usable_queue(const MethodContext& ctx, std::string_view name);

}  // namespace warren::broker::session
