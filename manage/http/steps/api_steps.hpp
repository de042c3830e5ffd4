// The first steps of requests that only the HTTP API has.
#pragma once

#include "manage/http/routes.hpp"

namespace warren::manage {

// The body names an operation and its arguments, for warrenctl.
RequestStep run_named_operation(const ApiRequest& request, const AdminContext& context);

RequestStep whoami_step(const ApiRequest& request, const AdminContext& context);
RequestStep overview_step(const ApiRequest& request, const AdminContext& context);
RequestStep cluster_name_step(const ApiRequest& request, const AdminContext& context);
// A row for each member of the cluster.
RequestStep nodes_step(const ApiRequest& request, const AdminContext& context);
// For what a node uses memory, in bytes or as percentages.
RequestStep node_memory_step(const ApiRequest& request, const AdminContext& context);
// The logins of AMQP clients at a node.
RequestStep node_attempts_step(const ApiRequest& request, const AdminContext& context);
// Forgets past values of counters: of one node, or of all.
RequestStep reset_step(const ApiRequest& request, const AdminContext& context);

// Creates a vhost, and gives the user all permissions in it.
RequestStep put_vhost_step(const ApiRequest& request, const AdminContext& context);
// Adds the definitions in the body.
RequestStep import_step(const ApiRequest& request, const AdminContext& context);
// All users with their password hashes, which commands do not print.
RequestStep users_step(const ApiRequest& request, const AdminContext& context);
// Creates or replaces a user (management.md 1.10).
RequestStep put_user_step(const ApiRequest& request, const AdminContext& context);

}  // namespace warren::manage
