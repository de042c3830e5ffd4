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

// Returns why the session's channels and consumers must not grow by `more_bytes`, or nullopt if they may. No alarm
// could free that memory, so it is limited in advance (decision 57).
std::optional<std::string> check_channel_memory(const SessionState& session, std::size_t more_bytes,
                                                const SessionContext& context);
// Estimates the memory that one consumer, or one subscription to a partition, takes in its channel and its queue.
std::size_t consumer_footprint_bytes(std::string_view tag, const amqp::Table& arguments);

// Reports the session's current number of channels, and their memory, to the shard's ConnectionCounts.
void count_channels(SessionState& session, std::size_t channels, const SessionContext& context);

}  // namespace warren::broker::session
