// Methods of the class exchange.
#include <string>

#include "broker/catalog/checks.hpp"
#include "broker/session/methods/access.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/methods/names.hpp"

namespace warren::broker::session {
namespace {

ExchangeDefinition wanted_exchange(const MethodContext& ctx, const amqp::ExchangeDeclare& method) {
  ExchangeDefinition wanted;
  wanted.vhost = ctx.session.vhost;
  wanted.name = clean_name(method.exchange);
  wanted.type = std::string(method.type);
  wanted.durable = method.durable;
  wanted.auto_delete = method.auto_delete;
  wanted.internal = method.internal;
  wanted.arguments = method.arguments;
  return wanted;
}

MethodError declare_passively(MethodContext& ctx, const std::string& name) {
  if (MethodError failure = check_not_default_exchange(name)) return failure;
  if (MethodError failure = check_any_exchange_permission(ctx, name)) return failure;
  if (ctx.step.catalog.find_exchange(ctx.session.vhost, name) != nullptr) return {};
  return exchange_not_found(name, ctx.session.vhost_name);
}

// Checks whether a new exchange may be created.
MethodError check_creation(MethodContext& ctx, const ExchangeDefinition& wanted) {
  if (MethodError failure = check_exchange_name_not_reserved(wanted.name)) return failure;
  if (MethodError failure = check_argument_count(wanted.arguments)) return failure;
  if (MethodError failure = check_alternate_exchange(wanted, ctx.session.vhost_name)) return failure;
  if (const amqp::Value* alternate = wanted.arguments.find(kAlternateExchange)) {
    if (MethodError failure = check_exchange_permission(ctx, Permission::read, wanted.name)) return failure;
    if (MethodError failure = check_exchange_permission(ctx, Permission::write, *alternate->text())) return failure;
    if (MethodError failure = check_forwarding(ctx, Permission::write, *alternate->text())) return failure;
    if (MethodError failure =
            wanted.type == "topic" ? check_forwarding(ctx, Permission::read, wanted.name) : MethodError())
      return failure;
  }
  return check_exchange_arguments(wanted);
}

Bind binding_of(const MethodContext& ctx, const amqp::ExchangeBind& method) {
  return {ctx.session.vhost,
          clean_name(method.source),
          DestinationKind::exchange,
          clean_name(method.destination),
          std::string(method.routing_key),
          method.arguments};
}

}  // namespace

MethodError on(MethodContext& ctx, const amqp::ExchangeDeclare& method) {
  const SessionState& session = ctx.session;
  if (method.passive) {
    if (MethodError failure = declare_passively(ctx, clean_name(method.exchange))) return failure;
  } else {
    ExchangeDefinition wanted = wanted_exchange(ctx, method);
    if (MethodError failure = check_exchange_type(wanted.type)) return failure;
    if (MethodError failure = check_not_default_exchange(wanted.name)) return failure;
    if (MethodError failure = check_exchange_permission(ctx, Permission::configure, wanted.name)) return failure;
    const Exchange* existing = ctx.step.catalog.find_exchange(session.vhost, wanted.name);
    if (existing == nullptr) {
      if (MethodError failure = check_creation(ctx, wanted)) return failure;
      if (MethodError failure = check_no_deduplication(wanted, session.vhost_name)) return failure;
      if (MethodError failure = check_policy_search(ctx.step.catalog, session.vhost, wanted.name, {})) return failure;
      ctx.propose(DeclareExchange{std::move(wanted)});
      return {};
    }
    if (MethodError failure = check_exchange_equivalence(existing->definition, wanted, session.vhost_name))
      return failure;
  }
  if (!ctx.awaits_other_shards() && !method.nowait) ctx.reply(amqp::ExchangeDeclareOk{});
  return {};
}

MethodError on(MethodContext& ctx, const amqp::ExchangeDelete& method) {
  const SessionState& session = ctx.session;
  const std::string name = clean_name(method.exchange);
  if (ctx.channel.catalog_reply != ProposalOutcome::none) {
    if (!method.nowait) ctx.reply(amqp::ExchangeDeleteOk{});
    return {};
  }
  if (MethodError failure = check_exchange_deletable(name, session.vhost_name)) return failure;
  if (MethodError failure = check_exchange_permission(ctx, Permission::configure, name)) return failure;
  const Exchange* exchange = ctx.step.catalog.find_exchange(session.vhost, name);
  if (exchange != nullptr && method.if_unused)
    if (MethodError failure = check_exchange_unused(*exchange, session.vhost_name)) return failure;
  ctx.propose(DeleteExchange{session.vhost, name, method.if_unused});
  return {};
}

MethodError on(MethodContext& ctx, const amqp::ExchangeBind& method) {
  if (ctx.channel.catalog_reply == ProposalOutcome::none) {
    Bind binding = binding_of(ctx, method);
    if (MethodError failure = check_binding_access(ctx, binding)) return failure;
    if (MethodError failure = check_bind(ctx.step.catalog, binding)) return failure;
    if (ctx.step.catalog.find_binding(binding) == nullptr) {
      if (MethodError failure = check_argument_count(binding.arguments)) return failure;
      if (MethodError failure = check_forwarding(ctx, Permission::write, binding.destination)) return failure;
    }
    ctx.propose(std::move(binding));
    return {};
  }
  if (!method.nowait) ctx.reply(amqp::ExchangeBindOk{});
  return {};
}

MethodError on(MethodContext& ctx, const amqp::ExchangeUnbind& method) {
  if (ctx.channel.catalog_reply == ProposalOutcome::none) {
    Bind binding{ctx.session.vhost,
                 clean_name(method.source),
                 DestinationKind::exchange,
                 clean_name(method.destination),
                 std::string(method.routing_key),
                 method.arguments};
    if (MethodError failure = check_binding_access(ctx, binding)) return failure;
    ctx.propose(Unbind{std::move(binding)});
    return {};
  }
  if (!method.nowait) ctx.reply(amqp::ExchangeUnbindOk{});
  return {};
}

}  // namespace warren::broker::session
