// Names with a special meaning in RabbitMQ's definitions.
#pragma once

#include <string_view>

namespace warren::manage {

// Stands for the default exchange, whose name is empty, in URL paths.
inline constexpr std::string_view kDefaultExchangeName = "amq.default";

}  // namespace warren::manage

namespace warren::manage::names {

// Runtime parameter components that Warren stores as policies and limits.
inline constexpr std::string_view kOperatorPolicy = "operator_policy";
inline constexpr std::string_view kPolicy = "policy";
inline constexpr std::string_view kVhostLimits = "vhost-limits";
// The only parameter of the component `vhost-limits`.
inline constexpr std::string_view kLimits = "limits";

// The names of global runtime parameters.
inline constexpr std::string_view kClusterName = "cluster_name";
inline constexpr std::string_view kClusterId = "internal_cluster_id";
inline constexpr std::string_view kImportedHash = "imported_definition_hash_value";

// The key of the service registry's list in definitions files. It is specific to Warren.
inline constexpr std::string_view kRegistryList = "registry";

// Returns whether only the broker may declare queues and exchanges of that name.
constexpr bool is_reserved(std::string_view name) { return name.starts_with("amq."); }

}  // namespace warren::manage::names
