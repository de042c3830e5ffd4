#include "broker/session/methods/access.hpp"

#include <fmt/core.h>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/exchange/exchange_type.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/session/checks/route_targets.hpp"
#include "broker/session/methods/names.hpp"

namespace warren::broker::session {
namespace {

constexpr std::string_view kDefaultExchange = "amq.default";
constexpr std::string_view kTopicType = "topic";

std::string_view name_of(Permission right) {
  switch (right) {
    case Permission::configure: return "configure";
    case Permission::write: return "write";
    case Permission::read: return "read";
  }
  return "";
}

// `phrase` names the resource in the error text.
template <class Phrase>
MethodError check_permission(MethodContext& ctx, Permission right, std::string_view name, Phrase&& phrase) {
  SessionState& session = ctx.session;
  if (session.permissions.is_allowed(ctx.step.catalog, session.vhost, session.user, right, name)) return {};
  return method_error(amqp::ReplyCode::access_refused,
                      fmt::format("{} access to {} refused for user '{}'", name_of(right),
                                  phrase(name, session.vhost_name), session.user));
}

// The error names the configure permission, as in RabbitMQ since 4.2.7.
template <class Phrase>
MethodError check_any_permission(MethodContext& ctx, std::string_view name, Phrase&& phrase) {
  if (!ctx.step.settings.passive_declare_needs_permission) return {};
  SessionState& session = ctx.session;
  for (const Permission right : {Permission::read, Permission::write})
    if (session.permissions.is_allowed(ctx.step.catalog, session.vhost, session.user, right, name)) return {};
  return check_permission(ctx, Permission::configure, name, phrase);
}

// Operators and health checks do not wait for a silent node: they want to know, and have time limits of their own.
bool can_use_node(const MethodContext& ctx, NodeId node) {
  const SessionState& session = ctx.session;
  if (session.client.internal && session.client.link == LinkRole::none)
    return node == session.self.node || ctx.step.catalog.node_reachable(node);
  return is_available(ctx.step.catalog, node, session.self.node);
}

}  // namespace

MethodError check_any_exchange_permission(MethodContext& ctx, std::string_view exchange) {
  return exchange.starts_with(kReservedPrefix) ? MethodError() : check_any_permission(ctx, exchange, describe_exchange);
}

MethodError check_any_queue_permission(MethodContext& ctx, std::string_view queue) {
  return check_any_permission(ctx, queue, describe_queue);
}

MethodError check_exchange_permission(MethodContext& ctx, Permission right, std::string_view exchange) {
  return check_permission(ctx, right, exchange.empty() ? kDefaultExchange : exchange, describe_exchange);
}

MethodError check_queue_permission(MethodContext& ctx, Permission right, std::string_view queue) {
  return check_permission(ctx, right, queue, describe_queue);
}

MethodError check_topic_permission(MethodContext& ctx, Permission right, const Exchange& exchange,
                                   std::string_view key) {
  SessionState& session = ctx.session;
  const ExchangeDefinition& definition = exchange.definition;
  if (exchange.type_info->name != kTopicType) return {};
  const TopicAccess access{session.vhost, session.vhost_name, session.user, definition.name};
  if (session.topic_permissions.is_allowed(ctx.step.catalog, access, right, key)) return {};
  return method_error(amqp::ReplyCode::access_refused,
                      fmt::format("{} access to topic '{}' in {} refused for user '{}'", name_of(right), key,
                                  describe_exchange(definition.name, session.vhost_name), session.user));
}

MethodError check_binding_access(MethodContext& ctx, const Bind& bind) {
  const bool to_queue = bind.kind == DestinationKind::queue;
  if (MethodError failure = to_queue ? check_queue_permission(ctx, Permission::write, bind.destination)
                                     : check_exchange_permission(ctx, Permission::write, bind.destination))
    return failure;
  if (MethodError failure = check_binding_names(bind)) return failure;
  if (MethodError failure = check_exchange_permission(ctx, Permission::read, bind.source)) return failure;
  const Exchange* source = ctx.step.catalog.find_exchange(bind.vhost, bind.source);
  return source == nullptr ? MethodError() : check_topic_permission(ctx, Permission::read, *source, bind.routing_key);
}

MethodError check_owner_up(const MethodContext& ctx, const QueueDefinition& queue) {
  bool is_any_up = false;
  for_each_partition(ctx.step.catalog, queue,
                     [&](const QueueDefinition& partition) { is_any_up |= can_use_node(ctx, partition.owner); });
  return is_any_up ? MethodError() : owner_down_error(ctx, queue);
}

MethodError check_all_owners_up(const MethodContext& ctx, const QueueDefinition& queue) {
  MethodError failure;
  for_each_partition(ctx.step.catalog, queue, [&](const QueueDefinition& partition) {
    if (!failure && !can_use_node(ctx, partition.owner)) failure = owner_down_error(ctx, partition);
  });
  return failure;
}

ClientError owner_down_error(const MethodContext& ctx, const QueueDefinition& queue) {
  const NodeDefinition* owner = ctx.step.catalog.node(queue.owner);
  const std::string phrase = describe_queue(queue.name, ctx.session.vhost_name);
  if (owner == nullptr)
    return {amqp::ReplyCode::not_found,
            fmt::format("the owner of durable {} has lost its data; delete the queue with 'warrenctl delete_queue'",
                        phrase)};
  return {amqp::ReplyCode::not_found, fmt::format("home node '{}' of {}{} is down or inaccessible", owner->name,
                                                  queue.durable ? "durable " : "", phrase)};
}

Result<const QueueDefinition*, ClientError> find_deletable_queue(const MethodContext& ctx, std::string_view name) {
  const SessionState& session = ctx.session;
  const QueueDefinition* queue = ctx.step.catalog.find_queue(session.vhost, name);
  if (queue == nullptr) return queue_not_found(name, session.vhost_name);
  if (MethodError failure = check_owner_up(ctx, *queue)) return std::move(*failure);
  if (queue->exclusive() && queue->exclusive_owner != session.self) return queue_locked_error(name, session.vhost_name);
  return queue;
}

Result<const QueueDefinition*, ClientError> find_usable_queue(const MethodContext& ctx, std::string_view name) {
  Result<const QueueDefinition*, ClientError> queue = find_deletable_queue(ctx, name);
  if (!queue) return queue;
  if (MethodError failure = check_type_supported(**queue, ctx.session.vhost_name)) return std::move(*failure);
  return queue;
}

}  // namespace warren::broker::session
