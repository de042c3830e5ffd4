// Limits on the connections and channels of nodes, vhosts and users (docs/reference/conformance.md, 8.1).
#pragma once

#include <optional>
#include <string>

#include "broker/session/context.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// Each returns the reason why the client may not open a connection or channel, or none.
std::optional<std::string> check_node_connections(const SessionState& session, const SessionContext& context);
std::optional<std::string> check_connections(const SessionState& session, const VhostDefinition& vhost,
                                             const SessionContext& context);
// Requires: count_channels() was called since the last change of the session's channels.
std::optional<std::string> check_channels(const SessionState& session, const SessionContext& context);

// Reports the number of channels that the session has now.
void count_channels(SessionState& session, std::size_t channels, const SessionContext& context);

}  // namespace warren::broker::session
