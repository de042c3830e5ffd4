#include "broker/session/methods/access.hpp"

#include <fmt/core.h>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/exchange/exchange_type.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/session/channel/consumers.hpp"
#include "broker/session/checks/route_targets.hpp"
#include "broker/session/connection_log.hpp"
#include "broker/session/methods/names.hpp"

namespace warren::broker::session {
namespace {

constexpr std::string_view kDefaultExchange = "amq.default";
constexpr std::string_view kTopicType = "topic";

using access::Access;
using access::Resource;
using access::Verdict;

void ask_backend(MethodContext& ctx, const Access& wanted, ChannelRef waiting) {
  SessionState& session = ctx.session;
  session.may_move = false;  // the reply comes to this shard
  const access::Question question = access::Question::of(wanted);
  session.remote_access->open.emplace(session.ask_backend(question, ctx.step),
                                      RemoteAccess::OpenQuestion{question, waiting});
}

// Unknown: the channel waits for the answer.
Verdict cached_or_ask(MethodContext& ctx, const Access& wanted) {
  using Found = access::RememberedGrants::Found;
  if (const BackendAnswers* answers = ctx.channel.backend_answers.get())
    if (const auto answer = answers->find(wanted); answer != answers->end()) return answer->second;
  std::unique_ptr<RemoteAccess>& remote = ctx.session.remote_access;
  if (remote == nullptr) remote = std::make_unique<RemoteAccess>();
  const Found found = remote->grants.use(wanted, ctx.step.now.instant_ms);
  if (found == Found::aging) ask_backend(ctx, wanted, {});
  if (found != Found::none) return Verdict::granted;
  ask_backend(ctx, wanted, ctx.channel.ref);
  ctx.channel.awaiting = ChannelWait::backend_reply;
  return Verdict::unknown;
}

Access access_to(const SessionState& session, Resource resource, Permission right, std::string_view name,
                 std::string_view routing_key = {}) {
  return {session.vhost, session.vhost_name, resource, right, name, routing_key};
}

Verdict decide(MethodContext& ctx, const Access& wanted) {
  const Verdict verdict = ctx.session.rights.check(ctx.step.catalog, wanted);
  return verdict == Verdict::unknown ? cached_or_ask(ctx, wanted) : verdict;
}

MethodError refusal_of(const Access& wanted, const SessionState& session) {
  std::string object =
      (wanted.resource == Resource::queue ? describe_queue : describe_exchange)(wanted.name, wanted.vhost);
  if (wanted.resource == Resource::topic) object = fmt::format("topic '{}' in {}", wanted.routing_key, object);
  return method_error(amqp::ReplyCode::access_refused,
                      fmt::format("{} access to {} refused for user '{}'{}", name_of(wanted.permission), object,
                                  session.user(), session.rights.has_ended() ? ", whose token has expired" : ""));
}

MethodError check_permission(MethodContext& ctx, const Access& wanted) {
  return decide(ctx, wanted) == Verdict::granted ? MethodError() : refusal_of(wanted, ctx.session);
}

// The error names the configure permission, as in RabbitMQ since 4.2.7.
MethodError check_any_permission(MethodContext& ctx, Resource resource, std::string_view name) {
  if (!ctx.step.settings.passive_declare_needs_permission) return {};
  Verdict verdict = Verdict::refused;
  for (const Permission right : {Permission::read, Permission::write, Permission::configure})
    if (verdict == Verdict::refused) verdict = decide(ctx, access_to(ctx.session, resource, right, name));
  if (verdict == Verdict::granted) return {};
  return refusal_of(access_to(ctx.session, resource, Permission::configure, name), ctx.session);
}

// Operators and health checks do not wait for an unresponsive node: they want to know, and have time limits of their
// own.
bool is_operator(const SessionState& session) {
  return session.client.internal && session.client.link == LinkRole::none;
}

// A removal must not wait, or it could take effect long after its client has stopped waiting.
bool is_removal(amqp::MethodId method) { return method == amqp::QueuePurge::id || method == amqp::QueueDelete::id; }

bool can_use_node(const MethodContext& ctx, NodeId node) {
  const SessionState& session = ctx.session;
  if (is_operator(session) || is_removal(ctx.channel.method_id))
    return node == session.self.node || ctx.step.catalog.node_reachable(node);
  return is_available(ctx.step.catalog, node, session.self.node);
}

}  // namespace

// A failure ends no grant before its time, so that a short outage closes no channel.
Channel* take_access_reply(access::RequestId id, const access::BackendReply& reply, SessionState& session,
                           Channels& channels, SessionContext& context) {
  using Status = access::BackendReply::Status;
  if (session.remote_access == nullptr || reply.status == Status::overdue) return nullptr;
  RemoteAccess& remote = *session.remote_access;
  auto open = remote.open.extract(id);
  if (!open) return nullptr;
  access::Question& question = open.mapped().question;
  if (reply.status == Status::granted) remote.grants.add(question, context.now.instant_ms);
  if (reply.status == Status::refused) remote.grants.remove(question);
  Channel* channel = channels.find_open(open.mapped().channel);
  if (channel == nullptr || channel->awaiting != ChannelWait::backend_reply) return nullptr;
  if (reply.status != Status::granted) log_refused_access(session, reply.reason, context);
  if (channel->backend_answers == nullptr) channel->backend_answers = std::make_unique<BackendAnswers>();
  channel->backend_answers->emplace(std::move(question), access::granted_if(reply.status == Status::granted));
  return channel;
}

MethodError check_any_exchange_permission(MethodContext& ctx, std::string_view exchange) {
  return exchange.starts_with(kReservedPrefix) ? MethodError()
                                               : check_any_permission(ctx, Resource::exchange, exchange);
}

MethodError check_any_queue_permission(MethodContext& ctx, std::string_view queue) {
  return check_any_permission(ctx, Resource::queue, queue);
}

MethodError check_exchange_permission(MethodContext& ctx, Permission right, std::string_view exchange) {
  return check_permission(
      ctx, access_to(ctx.session, Resource::exchange, right, exchange.empty() ? kDefaultExchange : exchange));
}

MethodError check_queue_permission(MethodContext& ctx, Permission right, std::string_view queue) {
  return check_permission(ctx, access_to(ctx.session, Resource::queue, right, queue));
}

MethodError check_topic_permission(MethodContext& ctx, Permission right, const Exchange& exchange,
                                   std::string_view key) {
  if (exchange.type_info->name != kTopicType) return {};
  return check_permission(ctx, access_to(ctx.session, Resource::topic, right, exchange.definition.name, key));
}

MethodError check_forwarding(MethodContext& ctx, Permission right, std::string_view exchange,
                             std::optional<std::string_view> key) {
  const SessionState& session = ctx.session;
  const Exchange* existing = ctx.step.catalog.find_exchange(session.vhost, exchange);
  // A backend cannot be asked about all keys, so it is asked about the one that stands for them in a binding.
  const Access wanted = access_to(session, Resource::topic, right, exchange, key.value_or("#"));
  if (!session.rights.user()->has_catalog_permissions())
    return existing != nullptr && existing->type_info->name == kTopicType ? check_permission(ctx, wanted)
                                                                          : MethodError();
  // The present type does not matter here, because the exchange may be declared again as a topic exchange.
  if (key) return check_permission(ctx, wanted);
  if (!access::restricts_topics(ctx.step.catalog, session.vhost, session.account(), exchange, right)) return {};
  return method_error(
      amqp::ReplyCode::access_refused,
      fmt::format("{} access to all topics in {} refused for user '{}', which forwarding with any routing key needs",
                  name_of(right), describe_exchange(exchange, session.vhost_name), session.user()));
}

MethodError check_extra_keys(MethodContext& ctx, const Exchange& exchange, PublishExtras& extras) {
  constexpr std::uint64_t kKeyUnits = 10;
  if (exchange.type_info->name != kTopicType) extras.permitted_keys = extras.extra_keys.size();
  while (extras.has_unchecked_keys()) {
    const Access wanted = access_to(ctx.session, Resource::topic, Permission::write, exchange.definition.name,
                                    extras.extra_keys[extras.permitted_keys]);
    if (MethodError failure = check_permission(ctx, wanted)) return failure;
    ++extras.permitted_keys;
    // The channel keeps the backend's answers until its method ends, and must not collect one for each key.
    if (BackendAnswers* answers = ctx.channel.backend_answers.get())
      if (const auto answer = answers->find(wanted); answer != answers->end()) answers->erase(answer);
    ctx.step.work.spend(kKeyUnits);
    if (ctx.step.work.spent()) break;
  }
  return {};
}

std::vector<ConsumerId> forbidden_consumers(const MethodContext& ctx) {
  return consumers_where(ctx.channel, [&ctx](const ChannelConsumer& consumer) {
    // Partition 0 has the name of a partitioned queue, and the other subscriptions end with the one to it.
    if (consumer.first && consumer.first != consumer.id) return false;
    const QueueDefinition* queue = ctx.step.catalog.queue(consumer.queue.id);
    if (queue == nullptr) return false;
    const Access wanted = access_to(ctx.session, Resource::queue, Permission::read, queue->name);
    return ctx.session.rights.check(ctx.step.catalog, wanted) == Verdict::refused;
  });
}

MethodError cancel_forbidden_consumers(MethodContext& ctx) {
  Channel& channel = ctx.channel;
  for (const ConsumerId id : forbidden_consumers(ctx)) {
    const ChannelConsumer& consumer = *channel.consumers.find(id);
    const Access wanted =
        access_to(ctx.session, Resource::queue, Permission::read, ctx.step.catalog.queue(consumer.queue.id)->name);
    MethodError refusal = refusal_of(wanted, ctx.session);
    if (!ctx.session.capabilities.consumer_cancel_notify || channel.pending_consumer()) return refusal;
    if (!ctx.session.client.internal)
      ctx.step.log.push_back({fmt::format("consumer '{}' was cancelled: {}", consumer.tag, refusal->text),
                              LogLevel::warning, LogCategory::channel});
    if (!consumer.first && consumer.handle)
      ctx.send(consumer.queue, Cancel{ctx.session.self, channel.ref, id, consumer.handle});
    cancel_consumer(ctx, id);
  }
  return {};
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
  // Once the owner of a mirrored queue is marked as down, the cluster has found no mirror to promote.
  const bool is_awaited = ctx.step.catalog.is_awaited(queue) && (queue.has_members() || owner->running);
  return {amqp::ReplyCode::not_found,
          fmt::format("home node '{}' of {}{} is down or inaccessible", owner->name, queue.durable ? "durable " : "",
                      phrase),
          is_awaited ? ClientError::Cause::owner_awaited : ClientError::Cause::other};
}

ClientError queue_unavailable_error(const MethodContext& ctx, std::string_view name) {
  return {amqp::ReplyCode::not_found,
          describe_queue(name, ctx.session.vhost_name) +
              " is unavailable: a node that it needs is down or unreachable, or it is suspended or being deleted"};
}

bool must_await_cluster(const MethodContext& ctx, const ClientError& error) {
  if (is_operator(ctx.session) || ctx.session.is_closed_by_broker) return false;
  if (error.cause == ClientError::Cause::unknown_name)
    return ctx.step.catalog.cluster_state().must_await(Activity::route, ctx.step.now.instant_ms);
  return error.cause == ClientError::Cause::owner_awaited && !is_removal(ctx.channel.method_id);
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
