// basic.publish, from the complete content to the queues.
#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "amqp/frame_writer.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/queue/delayed/delay_headers.hpp"
#include "broker/session/checks/route_targets.hpp"
#include "broker/session/methods/access.hpp"
#include "broker/session/methods/handlers.hpp"
#include "broker/session/methods/names.hpp"
#include "broker/session/methods/tracing.hpp"

namespace warren::broker::session {
namespace {

using amqp::ReplyCode;

MethodError check_size(const MethodContext& ctx, const IncomingPublish& publish) {
  const std::uint64_t most = ctx.step.settings.max_message_size;
  if (publish.body_bytes <= most) return {};
  if (most >= limits::kBodyBytesCeiling)
    return method_error(ReplyCode::precondition_failed, fmt::format("message size {} is larger than max size {}",
                                                                    publish.body_bytes, limits::kBodyBytesCeiling));
  return method_error(ReplyCode::precondition_failed,
                      fmt::format("message size {} is larger than configured max size {}", publish.body_bytes, most));
}

// `exchange`: null if it does not exist.
MethodError check_may_write(MethodContext& ctx, IncomingPublish& publish, const Exchange* exchange) {
  CachedRoute& cached = publish.cached_route;
  const Instant now = ctx.step.now.instant_ms;
  const CatalogVersion version = ctx.step.catalog.version();
  const bool is_current = cached.catalog_version == version && now < cached.checked_until;
  if (is_current && exchange != nullptr && cached.checked_exchange == exchange->definition.id) return {};
  MethodError failure = check_exchange_permission(ctx, Permission::write, publish.method.exchange);
  if (failure || exchange == nullptr) return failure;
  cached.catalog_version = version;
  cached.checked_until = ctx.session.remote_access == nullptr ? kNever : now + access::RememberedGrants::kUse_ms;
  cached.checked_exchange = exchange->definition.id;
  cached.exchange_counts = nullptr;
  return {};
}

// Performs the checks of a publish in RabbitMQ's order, and sets `exchange`.
MethodError check_publish(MethodContext& ctx, IncomingPublish& publish, const Exchange*& exchange) {
  const SessionState& session = ctx.session;
  if (MethodError failure = check_size(ctx, publish)) return failure;
  if (publish.method.immediate) return method_error(ReplyCode::not_implemented, "immediate=true");
  const std::string_view name = publish.method.exchange;
  exchange = ctx.step.catalog.find_exchange(session.vhost, name);
  if (MethodError failure = check_may_write(ctx, publish, exchange)) return failure;
  if (exchange == nullptr) return exchange_not_found(name, session.vhost_name);
  if (exchange->definition.internal)
    return method_error(ReplyCode::access_refused,
                        "cannot publish to internal " + describe_exchange(name, session.vhost_name));
  if (MethodError failure = check_topic_permission(ctx, Permission::write, *exchange, publish.method.routing_key))
    return failure;
  if (!publish.extras) return {};
  if (publish.extras->is_undecodable) {
    ctx.channel.method_id = {0, 0};
    return method_error(ReplyCode::internal_error, "");
  }
  if (publish.extras->error) return publish.extras->error;
  return check_extra_keys(ctx, *exchange, *publish.extras);
}

// Makes the publish the first of the channel's deferred methods, so that its checks run again.
void repeat_later(MethodContext& ctx, std::unique_ptr<IncomingPublish> publish) {
  const std::size_t bytes = publish->footprint_bytes();
  ctx.channel.deferred.push_front({std::move(publish), bytes});
  ctx.session.deferred_bytes += bytes;
}

// Sends the message to the direct reply-to consumer in the routing key. Returns false if there is none.
bool reply_directly(MethodContext& ctx, const IncomingPublish& publish, const MessageRef& message) {
  if (!publish.method.exchange.empty() || !publish.method.routing_key.starts_with(kReplyQueueName)) return false;
  const std::optional<ReplyAddress> address = read_reply_address(publish.method.routing_key);
  if (!address) return false;
  // Clients can invent addresses: send nothing to unknown nodes.
  if (is_available(ctx.step.catalog, address->session.node, ctx.session.self.node))
    ctx.step.session_messages.push_back({address->session, DirectReply{address->channel, address->secret, message,
                                                                       ctx.session.self, ctx.session.vhost}});
  return true;
}

void cache_route(IncomingPublish& publish, const RouteTargets& targets, Tracked<MessageCounts>& exchange) {
  CachedRoute& cached = publish.cached_route;
  cached.exchange_counts = &exchange;
  cached.targets = targets;
}

// Stores the message for later bindings of these exchanges.
void store_in_history(MethodContext& ctx, const MessageRef& message, std::span<const ExchangeId> exchanges) {
  if (ctx.channel.mode == ChannelMode::transactional)
    return ctx.channel.transaction->publishes.back().history_exchanges.assign(exchanges.begin(), exchanges.end());
  for (const ExchangeId exchange : exchanges) ctx.step.history.push_back({exchange, message, ctx.session.self});
}

// Without the attribute, GCC calls it out of line, which adds 1% to the instructions of a small message.
[[gnu::always_inline]] inline void count_publish(MethodContext& ctx, const Message& message, std::size_t queues,
                                                 MessageCounter unroutable, Tracked<MessageCounts>& exchange) {
  ctx.count(&MessageCounts::publish);
  ctx.note_use();
  if (exchange.interval() != ctx.step.counts.interval()) [[unlikely]]
    exchange.enter(ctx.step.counts.interval(), ctx.step.counts.exchange_retention());
  ++exchange.now.publish;
  ctx.step.counts.sizes.add(message.body_bytes());
  if (ctx.channel.mode == ChannelMode::confirming) ctx.count(&MessageCounts::publish_confirming);
  if (queues != 0) [[likely]] {
    ctx.count(&MessageCounts::routed, queues);
    exchange.now.routed += queues;
  } else if (unroutable != nullptr) {
    ctx.count(unroutable);
    ++(exchange.now.*unroutable);
  }
}

void buffer_publish(MethodContext& ctx, MessageRef message, const RouteTargets& targets, bool is_returnable) {
  ChannelTransaction& transaction = *ctx.channel.transaction;
  transaction.open_bytes +=
      message->footprint_bytes() + sizeof(BufferedPublish) + targets.queues.size() * sizeof(QueueRef);
  // Which of the queues are available is decided at the commit.
  std::vector<QueueRef> queues = targets.queues;
  queues.insert(queues.end(), targets.unavailable.begin(), targets.unavailable.end());
  transaction.publishes.push_back({std::move(message), std::move(queues), {}, is_returnable, ctx.route_basis()});
}

// Sends the message to its queues or buffers it for tx.commit, and handles confirms and returns.
void dispatch(MethodContext& ctx, bool is_mandatory, MessageRef message, const RouteTargets& targets,
              Tracked<MessageCounts>& exchange, bool delivered_directly = false) {
  Channel& channel = ctx.channel;
  const bool returnable = !delivered_directly && is_mandatory;
  // A message for an unavailable queue has a route. It is nacked, or counted as RemovalReason::queue_unavailable.
  const bool has_other_route = delivered_directly || !targets.unavailable.empty();
  count_publish(ctx, *message, targets.queues.size(),
                returnable        ? &MessageCounts::return_unroutable
                : has_other_route ? nullptr
                                  : &MessageCounts::drop_unroutable,
                exchange);
  if (channel.mode == ChannelMode::transactional) return buffer_publish(ctx, std::move(message), targets, returnable);
  if (returnable && targets.is_unroutable()) {
    return_unroutable(ctx, message);
    if (channel.mode == ChannelMode::confirming) channel.unconfirmed.add(0, targets.must_reject());
    return ctx.mark_unflushed();
  }
  if (!targets.unavailable.empty() && channel.mode == ChannelMode::plain) [[unlikely]]
    enqueue(ctx, message, targets.unavailable, 0, {});  // the shard records the loss
  const std::uint64_t sequence =
      channel.mode == ChannelMode::confirming ? expect_confirms(ctx, channel.unconfirmed, targets) : 0;
  enqueue(ctx, std::move(message), targets.queues, sequence, ctx.route_basis());
}

// Whether the cached route and checks of the channel's last publish also apply to this one.
bool matches_cached_route(const MethodContext& ctx, const IncomingPublish& publish) {
  const CachedRoute& cached = publish.cached_route;
  return cached.exchange_counts != nullptr && cached.catalog_version == ctx.step.catalog.version() && !publish.extras &&
         publish.builder && ctx.step.now.instant_ms < cached.checked_until &&
         !ctx.step.catalog.cluster_state().is_stale(ctx.step.now.instant_ms);
}

bool is_delayed(const Catalog& catalog, QueueRef ref) {
  const QueueDefinition* queue = catalog.queue(ref.id);
  return queue != nullptr && queue->is_delayed();
}

// The header BCC is gone by now, and a delayed exchange routes by it later. Returns the form of the message for such
// exchanges, which other queues must not see; null if the route needs none.
MessageRef form_for_delays(const Catalog& catalog, const IncomingPublish& publish, const Message& message,
                           std::span<const QueueRef> queues) {
  const bool is_needed = publish.extras && !publish.extras->extra_keys.empty() &&
                         std::ranges::any_of(queues, [&](QueueRef ref) { return is_delayed(catalog, ref); });
  return is_needed ? with_blind_keys(message, publish.extras->extra_keys) : MessageRef();
}

// Gives the delayed exchanges among the targets their form of the message. Call right after dispatch().
void replace_for_delays(MethodContext& ctx, const MessageRef& for_delays, const RouteTargets& targets) {
  const auto needs_it = [&](QueueRef ref) { return is_delayed(ctx.step.catalog, ref); };
  if (ctx.channel.mode != ChannelMode::transactional) {
    for (AddressedCommand& sent : std::span(ctx.step.queue_commands).last(targets.queues.size()))
      if (needs_it(sent.to)) std::get<Enqueue>(sent.command).message = for_delays;
    return;
  }
  auto& publishes = ctx.channel.transaction->publishes;
  // The message is buffered twice, and the original stays last, for store_in_history(). Only one of the two may be
  // returned.
  BufferedPublish original = publishes.back();
  BufferedPublish& delayed = publishes.back();
  std::erase_if(original.queues, needs_it);
  std::erase_if(delayed.queues, std::not_fn(needs_it));
  delayed.message = for_delays;
  delayed.provisional.reset();
  (original.queues.empty() ? original : delayed).is_returnable = false;
  publishes.push_back(std::move(original));
  ctx.channel.transaction->open_bytes += for_delays->footprint_bytes() + sizeof(BufferedPublish);
}

// Lets a publish wait for a change in the cluster. It is then checked and routed again.
void hold(MethodContext& ctx, std::unique_ptr<IncomingPublish> publish) {
  repeat_later(ctx, std::move(publish));
  ctx.channel.awaiting = ChannelWait::cluster;
}

// Whether the message may have queues that this node does not know.
bool is_route_provisional(const MethodContext& ctx, const IncomingPublish& publish, std::span<const QueueRef> queues) {
  const bool names_known_queue = publish.method.exchange.empty() && !publish.extras && !queues.empty();
  return !names_known_queue &&
         (publish.choices || ctx.step.catalog.cluster_state().must_await(Activity::drop, ctx.step.now.instant_ms));
}

// Like dispatch(), for a message that is routed again later. `is_withheld`: its confirm waits for that.
void dispatch_provisionally(MethodContext& ctx, IncomingPublish& publish, const MessageRef& message,
                            std::span<const QueueRef> queues, bool is_withheld, Tracked<MessageCounts>& exchange) {
  Channel& channel = ctx.channel;
  const RouteTargets& targets = ctx.step.route_targets;
  ProvisionalRoute route{.message = message,
                         .extra_keys = publish.extras ? publish.extras->extra_keys : std::vector<std::string>(),
                         .vhost_id = ctx.session.vhost,
                         .vhost = ctx.session.vhost_name,
                         .publisher = ctx.session.self,
                         .channel = channel.ref,
                         .choices = publish.choices.value_or(std::vector<ExchangeId>()),
                         .is_mandatory = publish.method.mandatory,
                         .needs_wal = channel.mode == ChannelMode::transactional};
  route.reach(queues, ctx.step.catalog);
  count_publish(ctx, *message, targets.queues.size(), nullptr, exchange);
  if (channel.mode == ChannelMode::transactional) {
    buffer_publish(ctx, message, targets, false);
    channel.transaction->publishes.back().provisional = std::make_shared<ProvisionalRoute>(std::move(route));
    channel.transaction->defers_acks = true;
    return;
  }
  std::uint64_t sequence = 0;
  if (channel.mode == ChannelMode::confirming)
    sequence = expect_confirms(ctx, channel.unconfirmed, targets, is_withheld);
  else
    enqueue(ctx, message, targets.unavailable, 0, {});  // the shard records the loss
  enqueue(ctx, message, targets.queues, sequence, ctx.route_basis());
  route.sequence = is_withheld ? sequence : 0;
  keep_provisional(ctx, std::move(route));
}

// Takes `incoming` if the message must wait for room in ProvisionalRoutes.
MethodError publish_to(MethodContext& ctx, std::unique_ptr<IncomingPublish>& incoming, const MessageRef& message,
                       std::span<const QueueRef> queues, ExchangeId exchange) {
  IncomingPublish& publish = *incoming;
  const ClusterState& cluster_state = ctx.step.catalog.cluster_state();
  const bool is_withheld =
      ctx.channel.mode != ChannelMode::plain && (queues.empty() || withholds_confirms(cluster_state));
  bool is_provisional = is_route_provisional(ctx, publish, queues);
  if (is_provisional && !ctx.step.provisional.has_room(is_withheld, queues.empty(),
                                                       ctx.step.settings.provisional_bytes_max)) [[unlikely]] {
    if (is_withheld && cluster_state.must_await(Activity::drop, ctx.step.now.instant_ms)) {
      if (ctx.session.is_closed_by_broker) return precondition_failed("this node's definitions may be out of date");
      publish.held = message;
      hold(ctx, std::move(incoming));
      return {};
    }
    is_provisional = is_withheld;
  }
  RouteTargets& targets = ctx.step.route_targets;
  resolve_targets(ctx.step.catalog, ctx.session.self.node, queues, targets);
  if (queues.empty() && !is_provisional) [[unlikely]] {
    targets.may_lack_queues = !cluster_state.allows(Activity::drop, ctx.step.now.instant_ms);
    if (targets.may_lack_queues && ctx.channel.mode == ChannelMode::transactional)
      return precondition_failed("the message reaches no queue, but this node's definitions may be out of date");
  }
  Tracked<MessageCounts>& counts = ctx.step.counts.exchange(exchange, ctx.step.catalog);
  const bool traced = is_traced(ctx);
  const bool cacheable =
      ctx.step.router.last_is_cacheable() && !publish.extras && !traced && !is_provisional && !targets.may_lack_queues;
  // An idle channel keeps its cached route. A long one saves little, compared with the work of its queues.
  constexpr std::size_t kCachedQueuesMax = 256;
  if (cacheable && queues.size() <= kCachedQueuesMax)
    cache_route(publish, targets, counts);
  else
    publish.cached_route.exchange_counts = nullptr;
  const MessageRef for_delays = form_for_delays(ctx.step.catalog, publish, *message, queues);
  if (is_provisional) [[unlikely]]
    dispatch_provisionally(ctx, publish, message, queues, is_withheld, counts);
  else
    dispatch(ctx, publish.method.mandatory, message, targets, counts);
  if (for_delays) replace_for_delays(ctx, for_delays, targets);
  if (!cacheable && !is_provisional) store_in_history(ctx, message, ctx.step.router.history_exchanges());
  if (!traced) return {};
  std::vector<std::string_view> more_keys;
  if (publish.extras) more_keys.assign(publish.extras->extra_keys.begin(), publish.extras->extra_keys.end());
  trace_publish(ctx, *message, more_keys, targets.queues);
  return {};
}

// A publisher at another broker may have forged x-death, so only a dead letter from a backup can be redriven.
MessageRef with_trusted_deaths(MessageRef message, std::uint16_t ticket) {
  if ((ticket & kDeadLetterTicket) == 0) return message;
  MessageTraits traits = message->traits();
  traits.dead_lettered = true;
  return with_traits(*message, traits);
}

// See LinkRole::migration. Only operators run migrations, so there is no permission to check.
MethodError publish_migrated(MethodContext& ctx, IncomingPublish& publish) {
  if (MethodError failure = check_size(ctx, publish)) return failure;
  const Catalog& catalog = ctx.step.catalog;
  const QueueDefinition* queue = catalog.find_queue(ctx.session.vhost, ctx.channel.last_queue);
  if (queue == nullptr) return queue_not_found(ctx.channel.last_queue, ctx.session.vhost_name);
  MessageRef message = with_trusted_deaths(publish.builder.finish(), publish.method.ticket);
  RouteTargets& targets = ctx.step.route_targets;
  resolve_targets(catalog, ctx.session.self.node, {&current_partition(catalog, *queue, *message).ref, 1}, targets);
  ctx.count(&MessageCounts::publish);
  ctx.note_use();
  enqueue(ctx, std::move(message), targets.queues, expect_confirms(ctx, ctx.channel.unconfirmed, targets),
          ctx.route_basis());
  if (targets.queues.empty()) return {};
  Enqueue& sent = std::get<Enqueue>(ctx.step.queue_commands.back().command);
  sent.origin = PublishOrigin::migration;
  sent.redelivered = (publish.method.ticket & kRedeliveredTicket) != 0;
  return {};
}

}  // namespace

MethodError on_publish(MethodContext& ctx, std::unique_ptr<IncomingPublish>& incoming) {
  IncomingPublish& publish = *incoming;
  // The channel's next basic.get must count this message.
  if (ctx.channel.partitions != nullptr) ctx.channel.partitions->last_get.reset();
  if (matches_cached_route(ctx, publish)) [[likely]] {
    const CachedRoute& cached = publish.cached_route;
    dispatch(ctx, publish.method.mandatory, publish.builder.finish(), cached.targets, *cached.exchange_counts);
    return {};
  }
  if (ctx.session.client.link == LinkRole::migration) return publish_migrated(ctx, publish);
  const Exchange* exchange = nullptr;
  MethodError failure = check_publish(ctx, publish, exchange);
  if (waits_for_backend(ctx.channel)) [[unlikely]] {
    repeat_later(ctx, std::move(incoming));
    return {};
  }
  if (failure && must_await_cluster(ctx, *failure)) [[unlikely]] {
    hold(ctx, std::move(incoming));
    return {};
  }
  if (failure) return failure;
  if (publish.extras && publish.extras->has_unchecked_keys()) [[unlikely]] {
    repeat_later(ctx, std::move(incoming));
    ctx.await_turn(ChannelWait::key_checks);
    return {};
  }
  const MessageRef message = publish.held ? std::exchange(publish.held, {}) : publish.builder.finish();
  amqp::PropertiesView properties;
  amqp::scan_properties(message->properties(), properties);
  std::vector<std::string_view> more_keys;
  if (publish.extras) more_keys.assign(publish.extras->extra_keys.begin(), publish.extras->extra_keys.end());
  if (reply_directly(ctx, publish, message)) {
    dispatch(ctx, publish.method.mandatory, message, RouteTargets{},
             ctx.step.counts.exchange(exchange->definition.id, ctx.step.catalog), true);
    if (is_traced(ctx)) trace_publish(ctx, *message, more_keys, {});
    return {};
  }
  Router& router = ctx.step.router;
  publish.choices.reset();
  if (ctx.step.catalog.cluster_state().must_await(Activity::drop, ctx.step.now.instant_ms)) [[unlikely]]
    publish.choices.emplace();
  const RoutingExtras extras{more_keys, &properties, publish.choices ? &*publish.choices : nullptr};
  const auto route = router.route(*exchange, publish.method.routing_key, extras, ctx.step.rng, ctx.step.work);
  if (route) return publish_to(ctx, incoming, message, *route, exchange->definition.id);
  ctx.channel.interrupted_publish = std::make_unique<InterruptedPublish>(
      InterruptedPublish{std::move(incoming), message, properties, router.take_interrupted()});
  ctx.channel.interrupted_publish->walk->properties = &ctx.channel.interrupted_publish->properties;
  ctx.await_turn(ChannelWait::route);
  return {};
}

MethodError resume_publish(MethodContext& ctx) {
  std::unique_ptr<InterruptedPublish> interrupted = std::move(ctx.channel.interrupted_publish);
  const auto route = ctx.step.router.resume(*interrupted->walk, ctx.step.rng, ctx.step.work);
  if (route) return publish_to(ctx, interrupted->publish, interrupted->message, *route, interrupted->walk->start);
  ctx.channel.interrupted_publish = std::move(interrupted);
  ctx.await_turn(ChannelWait::route);
  return {};
}

void keep_provisional(MethodContext& ctx, ProvisionalRoute route) {
  if (route.reached.empty()) ++ctx.channel.unplaced;
  ctx.step.provisional.add(std::move(route));
}

void on_rerouted(MethodContext& ctx, const Rerouted& rerouted) {
  Channel& channel = ctx.channel;
  const ProvisionalRoute& route = rerouted.route;
  const RouteTargets& added = rerouted.added;
  UnconfirmedPublishes& confirms = route.needs_wal ? channel.transaction->unconfirmed : channel.unconfirmed;
  const auto count = static_cast<std::uint32_t>(added.queues.size());
  const std::uint64_t sequence = rerouted.sequence;
  const bool is_open = sequence != 0 && confirms.add_queues(sequence, count, added.must_reject(), added.are_numbered);
  if (is_open)
    for (const NodeId node : added.remote_nodes) confirms.expect_from(node, sequence);
  enqueue_added(rerouted, is_open ? sequence : 0, ctx.step);
  if (count != 0) ctx.count(&MessageCounts::routed, count);
  const bool is_unroutable = rerouted.is_final && route.reached.empty();
  if (is_unroutable)
    ctx.count(route.is_mandatory ? &MessageCounts::return_unroutable : &MessageCounts::drop_unroutable);
  if (is_unroutable && route.is_mandatory) return_unroutable(ctx, route.message);
  if (rerouted.was_unplaced && (rerouted.is_final || !route.reached.empty())) --channel.unplaced;
  while (channel.unplaced == 0 && !channel.parked_acks.empty()) ack_buffered(ctx, channel.parked_acks.pop_front());
  const bool may_lack_queues =
      is_unroutable && !ctx.step.catalog.cluster_state().allows(Activity::drop, ctx.step.now.instant_ms);
  if (is_open && rerouted.releases_confirm) confirms.on_confirm(sequence, sequence, may_lack_queues);
  ctx.mark_unflushed();
}

std::uint64_t expect_confirms(MethodContext& ctx, UnconfirmedPublishes& confirms, const RouteTargets& targets,
                              bool is_withheld) {
  const auto answers = static_cast<std::uint32_t>(targets.queues.size()) + (is_withheld ? 1 : 0);
  const std::uint64_t sequence = confirms.add(answers, targets.must_reject());
  for (const NodeId node : targets.remote_nodes) confirms.expect_from(node);
  if (targets.are_numbered) confirms.expect_from_resender();
  if (targets.queues.empty()) ctx.mark_unflushed();
  return sequence;
}

void enqueue(MethodContext& ctx, MessageRef message, std::span<const QueueRef> queues, std::uint64_t sequence,
             RouteBasis route) {
  // With many queues, hardly any is in the CPU cache.
  constexpr std::size_t kFewQueues = 64;
  ctx.step.work.spend(queues.size() * (queues.size() <= kFewQueues ? 5 : 20));
  if (queues.size() > 1) ctx.step.work.spend(queues.size() * copy_units(*message));
  // Growing step by step would move the commands several times.
  if (auto& commands = ctx.step.queue_commands; queues.size() > std::max(kFewQueues, commands.capacity())) [[unlikely]]
    commands.reserve(commands.size() + queues.size());
  const bool needs_wal = ctx.channel.mode == ChannelMode::transactional;
  for (std::size_t left = queues.size(); const QueueRef& queue : queues) {
    // The last queue takes the caller's reference: with one queue, the reference count does not change.
    MessageRef own = --left == 0 ? std::move(message) : message;
    ctx.step.queue_commands.emplace_back(queue, Enqueue{.message = std::move(own),
                                                        .publisher = ctx.session.self,
                                                        .channel = ctx.channel.ref,
                                                        .sequence = sequence,
                                                        .needs_wal = needs_wal,
                                                        .route = route});
  }
}

void return_unroutable(MethodContext& ctx, const MessageRef& message) {
  if (ctx.channel.unconfirmed.has_changed()) write_confirms(ctx);
  ctx.reply(amqp::BasicReturn{.reply_code = static_cast<std::uint16_t>(ReplyCode::no_route),
                              .reply_text = amqp::reply_name(ReplyCode::no_route),
                              .exchange = message->exchange(),
                              .routing_key = message->routing_key()});
  write_content(ctx.session, ctx.channel.ref.number, message);
}

void write_content(SessionState& session, ChannelNumber channel, const MessageRef& message) {
  amqp::append_content_header_frame(session.output.bytes(), channel, message->body_bytes(), message->properties());
  write_body(session, channel, message);
}

void write_body(SessionState& session, ChannelNumber channel, const MessageRef& message) {
  // Below this, copying costs less than another part in the system call that writes.
  constexpr std::uint32_t kCopiedBytesMax = 4096;
  const std::uint32_t frame_bytes = session.body_frame_bytes();
  const std::uint32_t total = message->body_bytes();
  ByteBuffer& out = session.output.bytes();
  for (std::uint32_t first = 0; first < total; first += frame_bytes) {
    const std::uint32_t bytes = std::min(frame_bytes, total - first);
    if (bytes <= kCopiedBytesMax) {
      amqp::append_body_frame(out, channel, message->body().substr(first, bytes));
    } else {
      amqp::append_body_frame_head(out, channel, bytes);
      session.output.append_body(message, first, bytes);
      amqp::append_frame_end(out);
    }
    if (total - first <= frame_bytes) break;
  }
}

}  // namespace warren::broker::session
