// Adds one node to the members of many queues, or removes it.
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "manage/core/request_step.hpp"

namespace warren::manage {

// Looks up a queue by the arguments "vhost" and "queue". For a partitioned queue, returns all partitions, or the one
// selected by "partition". Fails unless the queue has members and, if `type` is given, is of that type.
// `action` completes the error "Cannot ... a classic queue".
Result<std::vector<QueueId>, AdminError> named_member_queues(const JsonMap& arguments, const AdminContext& context,
                                                             std::optional<broker::QueueType> type,
                                                             std::string_view action);

struct MemberChange {
  NodeId node;  // the node to add or remove; unset if the cluster has no such node
  bool is_member = false;
};

// Returns why the change would be refused, or nullopt if it is allowed. The error's kind is RabbitMQ's error name,
// which also begins its message.
std::optional<AdminError> check_member_change(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                              MemberChange change);

struct MemberChangeResults {
  // One row for each queue that still exists: "vhost", "name", "size" after the change, and "result", which is "ok",
  // "pending: ..." or "error: ...".
  Rows rows;
  std::string first_error;  // the first error among the changes; empty if none failed
};

// Proposes the change for each queue, a few queues at a time, and then calls finish(). An error for one queue does not
// stop the others.
RequestStep change_members(std::vector<QueueId> queues, MemberChange change, const AdminContext& context,
                           std::function<RequestStep(MemberChangeResults)> finish);

}  // namespace warren::manage
