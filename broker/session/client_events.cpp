#include "broker/session/client_events.hpp"

#include <fmt/core.h>

#include <string>
#include <utility>

namespace warren::broker::session {
namespace {

// Bounds the work of a step in which a connection with many consumers ends. Further events are left out.
constexpr std::size_t kEventsPerStepMax = 4096;

bool is_event_wanted(const SessionState& session, const SessionContext& context) {
  return !session.client.internal && context.events.size() < kEventsPerStepMax &&
         subscribed_event_exchange(context.catalog) != nullptr;
}

void add_event(std::string_view key, amqp::Table headers, const SessionState& session, SessionContext& context) {
  headers.set("node", std::string_view(context.settings.node_name));
  if (session.vhost) headers.set("vhost", std::string_view(session.vhost_name));
  context.events.push_back({key, std::move(headers), std::string(session.user())});
}

std::string channel_name(const SessionState& session, ChannelNumber channel) {
  return fmt::format("{} ({})", session.client.name, channel);
}

// The headers that all events of a client's connection have.
amqp::Table peer_headers(const SessionState& session) {
  return {{{"peer_host", std::string_view(session.client.address)},
           {"auth_mechanism", std::string_view(session.mechanism)},
           {"ssl", session.client.tls != nullptr}}};
}

void emit_connection(std::string_view key, const SessionState& session, SessionContext& context) {
  if (!session.vhost || !is_event_wanted(session, context)) return;
  amqp::Table headers = peer_headers(session);
  headers.set("name", std::string_view(session.client.name));
  headers.set("user", session.user());
  headers.set("connected_at", std::int64_t{session.connected_at_ms});
  if (!session.provided_name.empty()) headers.set("user_provided_name", std::string_view(session.provided_name));
  add_event(key, std::move(headers), session, context);
}

void emit_channel(std::string_view key, const SessionState& session, ChannelNumber channel, SessionContext& context) {
  add_event(key,
            {{{"name", std::string_view(channel_name(session, channel))},
              {"connection_name", std::string_view(session.client.name)},
              {"number", std::int32_t{channel}},
              {"user", session.user()}}},
            session, context);
}

amqp::Table consumer_headers(const SessionState& session, const Channel& channel, const ChannelConsumer& consumer,
                             std::string_view queue) {
  return {{{"consumer_tag", std::string_view(consumer.tag)},
           {"channel", std::string_view(channel_name(session, channel.ref.number))},
           {"queue", queue}}};
}

}  // namespace

void emit_login(const SessionState& session, std::string_view user, std::optional<std::string_view> failure,
                SessionContext& context) {
  if (!is_event_wanted(session, context)) return;
  amqp::Table headers = peer_headers(session);
  headers.set("name", user);
  headers.set("connection_name", std::string_view(session.client.name));
  if (failure) headers.set("error", *failure);
  add_event(failure ? "user.authentication.failure" : "user.authentication.success", std::move(headers), session,
            context);
}

void emit_connection_created(const SessionState& session, SessionContext& context) {
  emit_connection("connection.created", session, context);
}

void emit_connection_closed(const SessionState& session, SessionContext& context) {
  emit_connection("connection.closed", session, context);
}

void emit_channel_created(const SessionState& session, ChannelNumber channel, SessionContext& context) {
  if (is_event_wanted(session, context)) emit_channel("channel.created", session, channel, context);
}

void emit_channel_closed(const SessionState& session, const Channel& channel, SessionContext& context) {
  if (!is_event_wanted(session, context)) return;
  channel.consumers.for_each([&](ConsumerId id, const ChannelConsumer& consumer) {
    if (!consumer.first || consumer.first == id) emit_consumer_deleted(session, channel, consumer, context);
  });
  emit_channel("channel.closed", session, channel.ref.number, context);
}

void emit_consumer_created(const SessionState& session, const Channel& channel, const ChannelConsumer& consumer,
                           std::string_view queue, SessionContext& context) {
  if (!is_event_wanted(session, context)) return;
  amqp::Table headers = consumer_headers(session, channel, consumer, queue);
  headers.set("exclusive", consumer.exclusive);
  headers.set("ack_required", !consumer.no_ack);
  headers.set("prefetch_count", std::int32_t{consumer.prefetch});
  // The event goes to another vhost, whose clients may accept only the smallest frames.
  constexpr std::size_t kArgumentsBytesMax = 2048;
  headers.set("arguments",
              amqp::encoded_size(consumer.arguments) <= kArgumentsBytesMax ? consumer.arguments : amqp::Table());
  add_event("consumer.created", std::move(headers), session, context);
}

void emit_consumer_deleted(const SessionState& session, const Channel& channel, const ChannelConsumer& consumer,
                           SessionContext& context) {
  if (!consumer.is_announced || !is_event_wanted(session, context)) return;
  const QueueDefinition* queue = context.catalog.queue(consumer.queue.id);
  const std::string_view name = queue == nullptr ? std::string_view() : queue->name;
  add_event("consumer.deleted", consumer_headers(session, channel, consumer, name), session, context);
}

}  // namespace warren::broker::session
