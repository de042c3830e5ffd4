// Events about logins, connections, channels and consumers, for the exchange amq.rabbitmq.event
// (docs/reference/events.md).
#pragma once

#include <string_view>

#include "broker/session/channel/channel.hpp"
#include "broker/session/context.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// Each function adds an event to the context, unless the exchange has no binding or the connection is internal.

// Emits the event for a login. `failure` is the reason for a refusal, or nullopt on success.
void emit_login(const SessionState& session, std::string_view user, std::optional<std::string_view> failure,
                SessionContext& context);
void emit_connection_created(const SessionState& session, SessionContext& context);
// Emits the event for a closed connection, unless the connection was never opened.
void emit_connection_closed(const SessionState& session, SessionContext& context);
void emit_channel_created(const SessionState& session, ChannelNumber channel, SessionContext& context);
// Emits the events for a closed channel and for its remaining consumers.
void emit_channel_closed(const SessionState& session, const Channel& channel, SessionContext& context);
void emit_consumer_created(const SessionState& session, const Channel& channel, const ChannelConsumer& consumer,
                           std::string_view queue, SessionContext& context);
void emit_consumer_deleted(const SessionState& session, const Channel& channel, const ChannelConsumer& consumer,
                           SessionContext& context);

}  // namespace warren::broker::session
