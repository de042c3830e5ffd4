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

// Conditions that currently keep this node from serving normally.
struct NodeCondition {
  std::string waits_for = {};    // why the node is not serving yet; empty if it serves or was stopped
  std::string no_majority = {};  // describes the missing members; empty if the node reaches a majority
  std::vector<NodeId> unreachable = {};
  std::uint8_t alarms = 0;         // the cluster-wide alarms that block publishers: a set of broker::session::Alarm
  bool is_decommissioned = false;  // the cluster has removed this node, whatever its catalog says
};

// The node's state as a handler sees it. Valid for one step only.
struct AdminContext {
  const broker::Catalog& catalog;
  RequestUserPtr user;    // the user who made the request; never null
  std::string_view node;  // the name of this node
  bool app_running = true;
  std::uint32_t salt = 0;  // a random salt for hashing a password
  NodeCondition condition = {};
  WallSeconds now_s = 0;
  std::function<ClusterStatus()> cluster_status = [] { return ClusterStatus(); };
  // This node's service registry. It is set even if the registry is disabled, but null until the node has started.
  const registry::Registry* node_registry = nullptr;
  const AdminRules& rules = kNoAdminRules;
};

// Whether the registry is enabled on this node.
bool has_registry(const AdminContext& context);

struct NodeCommandStep {
  NodeCommand command;
  JsonValue result = {};
  // Extracts the result from the cluster status. If null, the whole status is the result.
  AdminResult (*select_result)(const ClusterStatus&, const JsonMap& arguments) = nullptr;
  JsonMap arguments = {};
  // Extracts the result from the process status. If null, the whole status is the result.
  AdminResult (*select_process_result)(const ProcessStatus&, const JsonMap& arguments) = nullptr;
  // Continues the request with the result, after the shard has done other work. If null, the result ends the request.
  std::function<RequestStep(AdminResult result, const AdminContext& context)> resume = {};
};

// Runs AMQP methods as a client of this node, with the permissions of the request's user.
struct AmqpStep {
  AmqpTask task;
  std::string vhost;
  // Computes the result from the replies. If null, the request returns no value.
  AdminResult (*on_replies)(const AmqpReplies&, const JsonMap& arguments) = nullptr;
  JsonMap arguments = {};
  bool changes_definitions = false;  // if true, the request is written to the audit log
};

// A TextStep returns a long text (text_source.hpp). Over HTTP the text is streamed as it is produced, and its first
// part determines the response status.
class TextSource;
struct TextStep {
  std::shared_ptr<TextSource> source;
};

// Queries every shard of this node, or of all running nodes. The response names the nodes that did not answer.
struct ShardQueryStep {
  ShardQuery query;
  bool local_only = false;    // if false, all running nodes are queried
  bool include_down = false;  // also list queues whose node is down; cannot be combined with next_step
  // Computes the next step from the sorted rows. If null, the rows are the result.
  std::function<RequestStep(Rows rows, const JsonMap& arguments, const AdminContext& context)> next_step = {};
  JsonMap arguments = {};
};

// Pauses the request so that the shard can do other work, and then continues it with `resume`.
struct LaterStep {
  std::function<RequestStep(const AdminContext& context)> resume;
  // If set, runs on another thread before the request resumes. For long work on data that only this request uses.
  std::function<void()> compute = {};
};

// Sends a call to this node's service registry with the permissions of the request's user, who must be a local user.
struct RegistryStep {
  registry::Call call;
  bool is_change = false;  // if true, the request is written to the audit log
  std::function<RequestStep(registry::Outcome outcome)> next_step;
};

// Sends a request to an authentication backend, and waits for its final reply.
struct BackendStep {
  access::BackendRequest request;
  std::function<RequestStep(const access::BackendReply& reply, const AdminContext& context)> next_step;
};

// Calls the operation's handler and returns the request's first step. The step is an error if the broker is not in the
// state that the operation requires. Requires: the arguments are converted to their declared types (arguments.hpp).
RequestStep first_step(const Operation& operation, JsonMap arguments, const AdminContext& context);
// Continues after a query. `rows` come from all shards, in any order.
RequestStep next_step(ShardQueryStep finished, Rows rows, const AdminContext& context);
// Converts the node's reply to a result, which ends the request unless the step sets `resume`.
AdminResult next_step(NodeCommandStep finished, NodeReply reply);
// Continues a request after its AMQP task has ended. The returned step is the request's result, or computes it.
RequestStep next_step(const AmqpStep& finished, AmqpTaskResult result);

// ---- long work ----

// Calls compute() and then resume(): at once, or as a LaterStep if `takes_long`.
RequestStep compute_then(bool takes_long, std::function<void()> compute, const AdminContext& context,
                         std::function<RequestStep(const AdminContext&)> resume);
// Ends the request with the result of compute(), which runs on another thread if `takes_long`.
RequestStep compute_result(bool takes_long, std::function<AdminResult()> compute);
// Runs `step`, and continues with then(result). Requires: `step` is a result, or leads to one through LaterSteps and
// queries with a next_step.
RequestStep and_then(RequestStep step, std::function<RequestStep(AdminResult)> then);
// Ends the request with the cells of the rows, in the order of their keys.
RequestStep rows_result(Rows rows);
// The error for a request whose list would contain too many samples (SampleRanges::exceed_limit()).
AdminError too_many_samples();

// ---- shared by several handlers ----

// Lists consumers, and asks single-active-consumer queues which one is active. If `object` is given, the result is a
// list containing that object, with the consumer rows under kConsumerDetails.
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
// Returns the argument "vhost", or "/" if it is absent.
std::string vhost_in(const JsonMap& arguments);
// Like vhost_in(), but returns an empty string, meaning all vhosts, if the flag "global" is set.
std::string queried_vhost(const JsonMap& arguments);
std::vector<std::string> columns_in(const JsonMap& arguments);
// Returns the queue named by the arguments "vhost", "queue" and optionally "partition", or null if there is none.
const broker::QueueDefinition* queue_in(const JsonMap& arguments, const AdminContext& context);
// Returns the queue that the arguments "vhost" and "queue" name, or an error that says which does not exist.
Result<const broker::QueueDefinition*, AdminError> named_queue(const JsonMap& arguments, const AdminContext& context);
// Returns an error if the user lacks a permission for a queue or exchange. Requires: the argument "vhost" names a
// vhost.
std::optional<AdminError> check_permission(const JsonMap& arguments, const AdminContext& context,
                                           access::Permission right, access::Resource resource, std::string_view name);
// Returns the user named by the argument "username", or null if there is none.
const broker::UserDefinition* user_in(const JsonMap& arguments, const AdminContext& context);
std::optional<AdminError> unknown_user(const JsonMap& arguments, const AdminContext& context);
std::optional<AdminError> unknown_vhost(const JsonMap& arguments, const AdminContext& context);
// Returns an error for the first of these arguments that is not a valid regular expression.
std::optional<AdminError> check_patterns(const JsonMap& arguments, std::initializer_list<std::string_view> names);

}  // namespace warren::manage
