// The reasons for which a node closes client connections, as sent in connection.close.
#pragma once

#include <optional>
#include <string>

#include "broker/catalog/catalog.hpp"
#include "broker/session/session_state.hpp"

namespace warren::shard {

inline constexpr const char* kShutdownReason = "broker forced connection closure with reason 'shutdown'";
inline constexpr const char* kMaintenanceReason = "Node was put into maintenance mode";
inline constexpr const char* kSplitLostReason =
    "this node has rejoined its cluster after a network partition, and discarded its own definitions";
inline constexpr const char* kQueuesLostReason =
    "this node was cut off for longer than net_ticktime, so the cluster has deleted a queue of this connection";
inline constexpr const char* kNodeRemovedReason = "this node was removed from its cluster";
inline constexpr const char* kIncompleteTooLargeReason =
    "incomplete messages on this connection use too much memory; finish sending each large message before starting the "
    "next";
inline constexpr const char* kIncompleteTooSlowReason =
    "an incomplete message on this connection is holding memory that other publishers are waiting for";
inline constexpr const char* kOpenTransactionsReason =
    "open transactions on this connection are keeping the memory alarm in effect; commit smaller transactions";
inline constexpr const char* kUnreadRepliesReason =
    "unread direct replies on this connection are keeping the memory alarm in effect";

// Returns the reason for closing the connection under this catalog, or nothing if it may stay open. The rule depends
// only on the current state, so the answer is the same after a command, after a snapshot that contains the command, and
// after a move between shards.
std::optional<std::string> close_reason(const broker::session::SessionState& session, const broker::Catalog& catalog);

}  // namespace warren::shard
