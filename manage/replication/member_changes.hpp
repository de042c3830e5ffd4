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
  NodeId node;  // none: the cluster has no such node
  bool is_member = false;
};

// Returns why the change would be refused, with RabbitMQ's word as the kind and at the start of the text.
std::optional<AdminError> check_member_change(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                              MemberChange change);

// Proposes the change for each queue, some at a time; an error concerns only its queue. finish() gets a row for each
// queue that still exists: "vhost", "name", "size" after the change, and "result": "ok", "pending: ..." or "error:
// ...".
RequestStep change_members(std::vector<QueueId> queues, MemberChange change, const AdminContext& context,
                           std::function<RequestStep(Rows)> finish);
// Empty unless the result of the row is an error.
std::string_view change_error_in(const Row& row);

}  // namespace warren::manage
