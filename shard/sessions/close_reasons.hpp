// The texts of connection.close when a node closes its clients (docs/reference/conformance.md, 8.1).
#pragma once

#include <string>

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

inline std::string vhost_deleted_reason(const std::string& vhost) { return "vhost '" + vhost + "' is deleted"; }
inline std::string user_deleted_reason(const std::string& user) { return "user '" + user + "' is deleted"; }

}  // namespace warren::shard
