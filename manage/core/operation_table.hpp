// The table of all administrative operations. Each *_operations.cpp file contains handlers, followed by their rows.
#pragma once

#include <span>
#include <string_view>

#include "manage/core/request_step.hpp"

namespace warren::manage {

// All operations, in the order of the help.
std::span<const Operation> operations();
// Returns the operation with this name, or null if there is none.
const Operation* find_operation(std::string_view name);

// Returns the first step of a warrenctl command, whose argument values are still command-line words. The step is an
// error if the command is unknown or its arguments are invalid.
RequestStep first_step(const OperationRequest& request, const AdminContext& context);

// Options shared by several files. queue_in() and QueuePatterns read them.
inline constexpr Option kPartitionOption{.name = "partition",
                                         .value = "number",
                                         .meaning = "the partition number, for a partitioned queue",
                                         .type = ValueType::integer};
inline constexpr Option kVhostPatternOption{
    .name = "vhost_pattern",
    .value = "pattern",
    .meaning = "only queues in virtual hosts that match this pattern (default: .*)"};
inline constexpr Option kQueuePatternOption{
    .name = "queue_pattern", .value = "pattern", .meaning = "only queues whose names match this pattern (default: .*)"};

// ---- the rows of each file, by directory ----

// access/
std::span<const Operation> limit_operations();
std::span<const Operation> permission_operations();
std::span<const Operation> user_operations();
std::span<const Operation> vhost_operations();
std::span<const Operation> web_operations();
std::span<const Operation> login_operations();

// clients/
std::span<const Operation> client_operations();

// core/
std::span<const Operation> tool_operations();

// definitions/
std::span<const Operation> definition_operations();

// messages/
std::span<const Operation> delayed_operations();
std::span<const Operation> inspection_operations();
std::span<const Operation> message_operations();

// nodes/
std::span<const Operation> backup_operations();
std::span<const Operation> cluster_operations();
std::span<const Operation> doctor_operations();
std::span<const Operation> feature_operations();
std::span<const Operation> health_operations();
std::span<const Operation> node_check_operations();
std::span<const Operation> process_operations();
std::span<const Operation> statistics_operations();

// partitioned/
std::span<const Operation> partition_operations();

// placement/
std::span<const Operation> placement_operations();

// queues/
std::span<const Operation> control_operations();
std::span<const Operation> queue_operations();

// registry/
std::span<const Operation> registry_operations();

// replication/
std::span<const Operation> critical_node_operations();
std::span<const Operation> member_operations();
std::span<const Operation> member_status_operations();
std::span<const Operation> mirror_operations();

// shovels/
std::span<const Operation> link_operations();

// topology/
std::span<const Operation> exchange_operations();
std::span<const Operation> policy_operations();
std::span<const Operation> topology_operations();

}  // namespace warren::manage
