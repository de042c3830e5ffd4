// Why a node closes its clients, with the texts of connection.close (docs/reference/conformance.md, 8.1).
#pragma once

#include <optional>
#include <string>

#include "broker/catalog/catalog.hpp"
#include "broker/session/session_state.hpp"

namespace warren::shard {

inline constexpr const char* kShutdownReason = "broker forced connection closure with reason 'shutdown'";
inline constexpr const char* kMaintenanceReason = "Node was put into maintenance mode";
inline constexpr const char* kNodeRemovedReason = "this node was removed from its cluster";
inline constexpr const char* kIncompleteTooLargeReason =
    "the incomplete messages of this connection need too much memory; complete each large message before the next";
inline constexpr const char* kIncompleteTooSlowReason =
    "an incomplete message of this connection holds memory for which other publishers wait";
inline constexpr const char* kOpenTransactionsReason =
    "the open transactions of this connection hold the memory alarm; commit smaller transactions";
inline constexpr const char* kUnreadRepliesReason =
    "the direct replies that this connection has not read hold the memory alarm";

// Returns why this catalog does not let the connection stay open; none: it may. The rule reads only the present state.
// So it gives the same answer after a command, after a snapshot that contains it, and after a move between shards.
std::optional<std::string> close_reason(const broker::session::SessionState& session, const broker::Catalog& catalog);

}  // namespace warren::shard
