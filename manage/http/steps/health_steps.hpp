// Health checks that only the HTTP API has (management.md 1.11).
#pragma once

#include "manage/http/routes.hpp"

namespace warren::manage {

// Fails unless the broker runs and is not in maintenance mode.
RequestStep in_service_step(const ApiRequest& request, const AdminContext& context);
// Fails when the node has as many connections as connection_max permits.
RequestStep connection_limit_step(const ApiRequest& request, const AdminContext& context);
// Both checks above, and that the node listens for AMQP clients.
RequestStep ready_for_clients_step(const ApiRequest& request, const AdminContext& context);
// Fails while fewer nodes run than target_cluster_size_hint says.
RequestStep cluster_size_step(const ApiRequest& request, const AdminContext& context);
// As check_if_node_is_quorum_critical.
RequestStep quorum_critical_step(const ApiRequest& request, const AdminContext& context);
// As node_health_check, for the node in the path or this one.
RequestStep node_health_step(const ApiRequest& request, const AdminContext& context);

}  // namespace warren::manage
