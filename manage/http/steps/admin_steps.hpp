// The first steps of requests on users, virtual hosts and connections that only the HTTP API has.
#pragma once

#include "manage/http/routes.hpp"

namespace warren::manage {

// One limit of a vhost or user; DELETE removes it.
RequestStep vhost_limit_step(const ApiRequest& request, const AdminContext& context);
RequestStep user_limit_step(const ApiRequest& request, const AdminContext& context);
RequestStep vhost_limits_step(const ApiRequest& request, const AdminContext& context);
RequestStep user_limits_step(const ApiRequest& request, const AdminContext& context);

// The body names the users. An unknown one changes nothing.
RequestStep delete_users_step(const ApiRequest& request, const AdminContext& context);
RequestStep users_without_permissions_step(const ApiRequest& request, const AdminContext& context);
RequestStep hash_password_step(const ApiRequest& request, const AdminContext& context);
// Closes all connections of a user.
RequestStep close_user_step(const ApiRequest& request, const AdminContext& context);

// Vhosts of Warren run on every running node, so there is nothing to start.
RequestStep start_vhost_step(const ApiRequest& request, const AdminContext& context);
RequestStep rebalance_step(const ApiRequest& request, const AdminContext& context);
// `action` in the body: sync or cancel_sync.
RequestStep queue_action_step(const ApiRequest& request, const AdminContext& context);

// The features of RabbitMQ that this cluster uses and later releases remove.
RequestStep used_features_step(const ApiRequest& request, const AdminContext& context);

// The list of a plugin that Warren does not have.
RequestStep empty_list_step(const ApiRequest& request, const AdminContext& context);
RequestStep extensions_step(const ApiRequest& request, const AdminContext& context);

}  // namespace warren::manage
