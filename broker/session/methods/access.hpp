// Checks before a method uses an exchange or a queue: permissions, existence and availability.
//
// If only the user's backend knows a permission, its check asks the backend, makes the channel wait, and returns an
// error so that the handler ends. The caller of the handler drops that error; see waits_for_backend().
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "broker/access/access.hpp"
#include "broker/session/channel/channels.hpp"
#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

using access::Permission;

// Returns true if a permission check has asked the authorization backend, so that the method must run again when it has
// answered. Otherwise discards the method's collected backend answers. Call it after the checks of a method.
inline bool waits_for_backend(Channel& channel) {
  if (channel.awaiting == ChannelWait::backend_reply) return true;
  channel.backend_answers.reset();
  return false;
}
// Records a backend's reply to a permission check, and ignores other replies. Returns the channel that waits for the
// reply, or null.
Channel* take_access_reply(access::RequestId id, const access::BackendReply& reply, SessionState& session,
                           Channels& channels, SessionContext& context);

// Returns 403 if the user lacks the permission, even for unknown names. The default exchange is checked as amq.default.
MethodError check_exchange_permission(MethodContext& ctx, Permission right, std::string_view exchange);
MethodError check_queue_permission(MethodContext& ctx, Permission right, std::string_view queue);

// Checks the access for a passive declare. Returns 403 if the user has none of the configure, write and read
// permissions, unless the settings waive this check. The predeclared exchanges need no permission.
MethodError check_any_exchange_permission(MethodContext& ctx, std::string_view exchange);
MethodError check_any_queue_permission(MethodContext& ctx, std::string_view queue);

// Returns 403 if this is a topic exchange and the user may not write or read with the routing key.
MethodError check_topic_permission(MethodContext& ctx, Permission right, const Exchange& exchange,
                                   std::string_view key);

// Checks topic permissions for a new dead letter exchange, alternate exchange or exchange binding, which forwards
// messages into this exchange (`write`) or out of it (`read`). Returns 403 if they do not cover the routing key.
// Without `key`, they must cover every key. The exchange need not exist yet.
MethodError check_forwarding(MethodContext& ctx, Permission right, std::string_view exchange,
                             std::optional<std::string_view> key = std::nullopt);

// Returns 403 if this is a topic exchange and the user may not write with one of the keys in CC or BCC. There can be
// thousands of keys, so the check stops early if it must wait for a backend or the step's work budget is spent. The
// next call continues at `extras.permitted_keys`.
MethodError check_extra_keys(MethodContext& ctx, const Exchange& exchange, PublishExtras& extras);

// Returns the channel's consumers whose queue the user may no longer read. Asks no backend.
std::vector<ConsumerId> forbidden_consumers(const MethodContext& ctx);
// Cancels the consumers whose queue the user may no longer read. Returns 403 instead if the client cannot be sent
// basic.cancel, because it lacks the capability or awaits the reply to a method for a consumer.
MethodError cancel_forbidden_consumers(MethodContext& ctx);

// Checks the user's access to the source and destination of a bind or unbind, in RabbitMQ's order. Neither may be the
// default exchange.
MethodError check_binding_access(MethodContext& ctx, const Bind& bind);

// Returns 404 if the queue's owner is down.
MethodError check_owner_up(const MethodContext& ctx, const QueueDefinition& queue);
// Returns 404 if the owner of the queue, or of any of its partitions, is down.
MethodError check_all_owners_up(const MethodContext& ctx, const QueueDefinition& queue);
ClientError owner_down_error(const MethodContext& ctx, const QueueDefinition& queue);
// The error for a method that needs a queue or partition which cannot serve it.
ClientError queue_unavailable_error(const MethodContext& ctx, std::string_view name);
// Whether the method in progress must wait and run again (ChannelWait::cluster) instead of failing with this error,
// because the error may only reflect what this node does not know yet.
bool must_await_cluster(const MethodContext& ctx, const ClientError& error);

// Returns the queue if this session may delete it: it exists, its owner is up, and it is not exclusive to another
// connection.
Result<const QueueDefinition*, ClientError> find_deletable_queue(const MethodContext& ctx, std::string_view name);
// Returns the queue if this session may use it: it passes find_deletable_queue(), and this version supports its type.
// All methods except queue.delete use this lookup.
Result<const QueueDefinition*, ClientError> find_usable_queue(const MethodContext& ctx, std::string_view name);

}  // namespace warren::broker::session
