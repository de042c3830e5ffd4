// Limits on the connections and channels of nodes, vhosts and users.
#pragma once

#include <optional>
#include <string>

#include <cstddef>
#include <string_view>
#include "broker/session/context.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// These checks return the reason why the client may not open a connection or channel, or nullopt if it may.
std::optional<std::string> check_node_connections(const SessionState& session, const SessionContext& context);
std::optional<std::string> check_connections(const SessionState& session, const VhostDefinition& vhost,
                                             const SessionContext& context);
// Checks the channel limits. Requires: count_channels() was called since the last change of the session's channels.
std::optional<std::string> check_channels(const SessionState& session, const SessionContext& context);

// Returns why the channels and consumers of the session must not take this much more memory, or nullopt if they may. No
// alarm could free that memory, so it is limited in advance (decision 57).
std::optional<std::string> check_channel_memory(const SessionState& session, std::size_t more_bytes,
                                                const SessionContext& context);
// An estimate of the memory of a consumer, or of its subscription to a partition, in its channel and in its queue.
std::size_t consumer_footprint_bytes(std::string_view tag, const amqp::Table& arguments);

// Reports the number of channels that the session has now, and their memory.
void count_channels(SessionState& session, std::size_t channels, const SessionContext& context);

}  // namespace warren::broker::session
