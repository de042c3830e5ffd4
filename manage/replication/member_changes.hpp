// Adds one node to the members of many queues, or removes it.
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "manage/core/request_step.hpp"

namespace warren::manage {

// Returns the queue of the arguments "vhost" and "queue" or its partitions; with the argument "partition", only that
// one. Fails unless it has members and, if `type` is given, that type. `action` completes "Cannot ... a classic queue".
Result<std::vector<QueueId>, AdminError> named_member_queues(const JsonMap& arguments, const AdminContext& context,
                                                             std::optional<broker::QueueType> type,
                                                             std::string_view action);

struct MemberChange {
  NodeId node;  // unset if the cluster has no such node
  bool is_member = false;
};

// Returns why the change would be refused. RabbitMQ's error name is both the kind and the start of the message.
std::optional<AdminError> check_member_change(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                              MemberChange change);

struct MemberChangeResults {
  // One row for each queue that still exists: "vhost", "name", "size" after the change, and "result", which is "ok",
  // "pending: ..." or "error: ...".
  Rows rows;
  std::string first_error;  // empty if no change failed
};

// Proposes the change for each queue, some at a time, and then calls finish(). An error concerns only its own queue.
RequestStep change_members(std::vector<QueueId> queues, MemberChange change, const AdminContext& context,
                           std::function<RequestStep(MemberChangeResults)> finish);

}  // namespace warren::manage
