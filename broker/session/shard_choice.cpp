#include "broker/session/shard_choice.hpp"

#include <optional>
#include <span>
#include <string_view>

namespace warren::broker::session {
namespace {

using QueueList = std::span<const QueueRef>;

// The queues of a publish; none if they depend on its properties or take long to find.
QueueList routed_queues(std::string_view arguments, VhostId vhost, SessionContext& context) {
  amqp::BasicPublish method;
  if (amqp::decode(arguments, method) != amqp::DecodeStatus::ok) return {};
  const Exchange* exchange = context.catalog.find_exchange(vhost, method.exchange);
  if (exchange == nullptr) return {};
  const auto route = context.router.route(*exchange, method.routing_key, {}, context.rng, context.work);
  return route && context.router.last_is_cacheable() ? *route : QueueList();
}

template <class Method>
QueueList named_queue(std::string_view arguments, const Channel& channel, VhostId vhost, const Catalog& catalog) {
  Method method;
  if (amqp::decode(arguments, method) != amqp::DecodeStatus::ok) return {};
  const std::string_view name = method.queue.empty() ? std::string_view(channel.last_queue) : method.queue;
  const QueueDefinition* queue = catalog.find_queue(vhost, name);
  return queue == nullptr || queue->is_partition() ? QueueList() : QueueList(&queue->ref, 1);
}

// The shard that has all of these queues, if this node owns them.
std::optional<ShardIndex> common_shard(QueueList queues, NodeId self, const SessionContext& context) {
  std::optional<ShardIndex> common;
  for (const QueueRef& ref : queues) {
    const QueueDefinition* queue = context.catalog.queue(ref.id);
    if (queue == nullptr || queue->owner != self) return std::nullopt;
    const auto shard = static_cast<ShardIndex>(queue->declared_on % context.shards);
    if (common.value_or(shard) != shard) return std::nullopt;
    common = shard;
  }
  return common;
}

// Shards learn of each other's clients late, so they would count a session twice after its move.
bool counts_towards_limit(const SessionState& session, const SessionContext& context) {
  const VhostDefinition* vhost = context.catalog.vhost(session.vhost);
  const UserDefinition* user = context.catalog.find_user(session.account());
  return context.settings.connection_max || context.settings.channel_max_per_node ||
         (vhost != nullptr && vhost->limits.connections) ||
         (user != nullptr && (user->limits.connections || user->limits.channels));
}

bool must_stay(const SessionState& session, const Channels& channels, const SessionContext& context) {
  // The catalog, a method in progress or a write in progress refers to the session's address.
  if (session.owns_exclusive_queues || !channels.idle() || session.unsent_bytes != 0) return true;
  // A move gains nothing: internal clients are short-lived, and encryption needs all cores.
  if (session.client.internal || session.client.tls != nullptr) return true;
  return counts_towards_limit(session, context);
}

}  // namespace

bool choose_shard(const amqp::Frame& frame, SessionState& session, Channels& channels, SessionContext& context) {
  if (!frame.is(amqp::FrameType::method) || frame.payload.size() < amqp::kMethodHeadBytes) return false;
  const amqp::MethodId id = amqp::method_id(frame.payload);
  if (id != amqp::BasicPublish::id && id != amqp::BasicConsume::id && id != amqp::BasicGet::id) return false;
  session.may_move = false;
  const Channel* channel = channels.find(frame.channel);
  if (context.shards == 1 || channel == nullptr || must_stay(session, channels, context)) return false;
  const std::string_view arguments = amqp::method_arguments(frame.payload);
  const QueueList queues = id == amqp::BasicPublish::id ? routed_queues(arguments, session.vhost, context)
                           : id == amqp::BasicGet::id
                               ? named_queue<amqp::BasicGet>(arguments, *channel, session.vhost, context.catalog)
                               : named_queue<amqp::BasicConsume>(arguments, *channel, session.vhost, context.catalog);
  const std::optional<ShardIndex> shard = common_shard(queues, session.self.node, context);
  if (shard != session.self.shard) session.wanted_shard = shard;
  return session.wanted_shard.has_value();
}

void enter_shard(ShardIndex shard, SessionState& session, SessionContext& context) {
  session.self.shard = shard;
  session.wanted_shard.reset();
  session.rights.forget_catalog();
  session.vhost_traffic = context.counts.vhost(session.vhost, context.catalog);
  session.counted_channels = 0;
  session.counted_channel_bytes = 0;
}

}  // namespace warren::broker::session
