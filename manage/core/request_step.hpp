// An administrative request runs in steps without I/O: queries and node commands that must finish before its result is
// known. The driver runs each step and passes its outcome to next_step(), until the step is a result.
#pragma once

#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "broker/access/backend_request.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/core/admin_rules.hpp"
#include "manage/core/amqp_task.hpp"
#include "manage/core/errors.hpp"
#include "manage/core/node_command.hpp"
#include "manage/core/request_user.hpp"
#include "manage/core/shard_query.hpp"
#include "manage/protocol/operation.hpp"
#include "registry/requests.hpp"

namespace warren::manage {

// Conditions that limit the node.
struct NodeCondition {
  std::string waits_for = {};    // why the broker does not run yet; empty: it runs, or an operator stopped it
  std::string no_majority = {};  // missing members; empty: the node reaches a majority of its cluster
  std::vector<NodeId> unreachable = {};
  std::uint8_t alarms = 0;         // of any node, that block publishers: a set of broker::session::Alarm
  bool is_decommissioned = false;  // the cluster has removed this node, whatever its catalog says
};

// The node's state at the time of an input. Valid for one step only.
struct AdminContext {
  const broker::Catalog& catalog;
  RequestUserPtr user;    // not null
  std::string_view node;  // the name of this node
  bool app_running = true;
  std::uint32_t salt = 0;  // random, for a password hash
  NodeCondition condition = {};
  WallSeconds now_s = 0;
  std::function<ClusterStatus()> cluster_status = [] { return ClusterStatus(); };
  const registry::Registry* node_registry = nullptr;  // also where it is off; null: the node has not started yet
  const AdminRules& rules = kNoAdminRules;
};

// Whether the registry is on at this node.
bool has_registry(const AdminContext& context);

struct NodeCommandStep {
  NodeCommand command;
  JsonValue result = {};
  // Selects the result; null: all of the status.
  AdminResult (*select_result)(const ClusterStatus&, const JsonMap& arguments) = nullptr;
  JsonMap arguments = {};
  // Selects the result from the status of the process; null: all of it.
  AdminResult (*select_process_result)(const ProcessStatus&, const JsonMap& arguments) = nullptr;
  // Gets the result after other work of the shard; null: the result ends the request.
  std::function<RequestStep(AdminResult result, const AdminContext& context)> resume = {};
};

// Runs methods as a client of this node, with the rights of the request's user.
struct AmqpStep {
  AmqpTask task;
  std::string vhost;
  // Computes the result from the replies; null: there is none.
  AdminResult (*on_replies)(const AmqpReplies&, const JsonMap& arguments) = nullptr;
  JsonMap arguments = {};
  bool changes_definitions = false;  // is logged with its author
};

// The result is a long text (text_source.hpp). Over HTTP it is sent while it is produced: the response to the request
// is that to its first part.
class TextSource;
struct TextStep {
  std::shared_ptr<TextSource> source;
};

// Queries every shard of this node, or of all running nodes. The response names the nodes that did not answer.
struct ShardQueryStep {
  ShardQuery query;
  bool local_only = false;    // otherwise of all running nodes
  bool include_down = false;  // add queues whose node is down; not with next_step
  // Computes the next step from the sorted rows; null: the rows are the result.
  std::function<RequestStep(Rows rows, const JsonMap& arguments, const AdminContext& context)> next_step = {};
  JsonMap arguments = {};
};

// The request continues after other work of the shard.
struct LaterStep {
  std::function<RequestStep(const AdminContext& context)> resume;
  // Runs before it on another thread, for long work on values that only the request has; null: there is none.
  std::function<void()> compute = {};
};

// Sends a call to this node's registry, with the permissions of the request's user, who must be a local one.
struct RegistryStep {
  registry::Call call;
  bool is_change = false;  // is logged with its author
  std::function<RequestStep(registry::Outcome outcome)> next_step;
};

// Asks a backend for logins, and waits for its final reply.
struct BackendStep {
  access::BackendRequest request;
  std::function<RequestStep(const access::BackendReply& reply, const AdminContext& context)> next_step;
};

// Calls the handler. The result is an error if the broker does not have the state that the operation requires.
// Requires: the arguments have their types (arguments.hpp).
RequestStep first_step(const Operation& operation, JsonMap arguments, const AdminContext& context);
// The rows are those of all shards, in any order.
RequestStep next_step(ShardQueryStep finished, Rows rows, const AdminContext& context);
// Ends the request, unless the step has `resume`.
AdminResult next_step(NodeCommandStep finished, NodeReply reply);
// The next step is the result, or computes it.
RequestStep next_step(const AmqpStep& finished, AmqpTaskResult result);

// ---- long work ----

// Calls compute() and then resume(): at once, or as a LaterStep if `takes_long`.
RequestStep compute_then(bool takes_long, std::function<void()> compute, const AdminContext& context,
                         std::function<RequestStep(const AdminContext&)> resume);
// Ends the request with the result of compute(), which runs on another thread if `takes_long`.
RequestStep compute_result(bool takes_long, std::function<AdminResult()> compute);
// Continues with then(result) after the step. Requires: it is a result, or LaterSteps and queries with a next_step lead
// to one.
RequestStep and_then(RequestStep step, std::function<RequestStep(AdminResult)> then);
// Ends the request with the cells of the rows, in the order of their keys.
RequestStep rows_result(Rows rows);
// The error for SampleRanges::exceed_limit().
AdminError too_many_samples();

// ---- shared by several handlers ----

// Lists consumers. Their queues say which ones are active if only one may be. With an object, the result is a list of
// this object, which has the rows as kConsumerDetails.
ShardQueryStep consumers_step(ShardQuery query, std::optional<JsonMap> object = std::nullopt);
inline constexpr std::string_view kConsumerDetails = "consumer_details";
// Ends the request with `rows` and the queues whose node is down or unreachable, with the columns of the query.
RequestStep list_down_queues(const ShardQuery& query, Rows rows, const AdminContext& context);
// Proposes a change of the catalog; `when_done` is the result after its commit.
RequestStep propose(broker::Command command, JsonValue when_done = {});
// Ends the request with an error.
RequestStep refuse(std::string message, int code, std::string kind);
// For ShardQueryStep::next_step: ends the request without a result.
RequestStep ignore_rows(const Rows& rows, const JsonMap& arguments, const AdminContext& context);
std::string text_in(const JsonMap& arguments, std::string_view name);
// "/" by default.
std::string vhost_in(const JsonMap& arguments);
// Empty with the flag "global": all.
std::string queried_vhost(const JsonMap& arguments);
std::vector<std::string> columns_in(const JsonMap& arguments);
// Null: the arguments "vhost", "queue" and, if present, "partition" name no queue.
const broker::QueueDefinition* queue_in(const JsonMap& arguments, const AdminContext& context);
// Returns the queue that the arguments "vhost" and "queue" name, or an error that says which does not exist.
Result<const broker::QueueDefinition*, AdminError> named_queue(const JsonMap& arguments, const AdminContext& context);
// Returns an error if the user lacks a permission for a queue or exchange. Requires: the argument "vhost" names a
// vhost.
std::optional<AdminError> check_permission(const JsonMap& arguments, const AdminContext& context,
                                           access::Permission right, access::Resource resource, std::string_view name);
// Null: the argument "username" names no user.
const broker::UserDefinition* user_in(const JsonMap& arguments, const AdminContext& context);
std::optional<AdminError> unknown_user(const JsonMap& arguments, const AdminContext& context);
std::optional<AdminError> unknown_vhost(const JsonMap& arguments, const AdminContext& context);
// Returns an error for the first of these arguments that is not a valid regular expression.
std::optional<AdminError> check_patterns(const JsonMap& arguments, std::initializer_list<std::string_view> names);

}  // namespace warren::manage
