#include "manage/replication/member_changes.hpp"

#include <fmt/core.h>

#include <memory>
#include <utility>

#include "broker/catalog/assignment/partitions.hpp"
#include "manage/core/columns.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

// Scripts look for RabbitMQ's word, and people need the reason.
AdminError explained_word(const char* word, std::string_view reason) {
  return {fmt::format("{}: {}", word, reason), kUnavailable, word, {}};
}

AdminError no_member_queue(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view name = text_of(arguments, "queue");
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(vhost_in(arguments));
  if (vhost != nullptr && context.catalog.find_queue(vhost->id, name) != nullptr)
    return explained_word("not_found", fmt::format("queue '{}' has no such partition", name));
  if (vhost != nullptr && context.catalog.find_delayed_queue(vhost->id, name) != nullptr)
    return explained_word(
        "not_found",
        fmt::format(
            "'{}' is a delayed exchange, not a queue; list_delayed shows its members, and grow and shrink change them",
            name));
  return explained_word("not_found", fmt::format("no queue '{}' in vhost '{}'", name, vhost_in(arguments)));
}

struct MemberChanges {
  std::vector<QueueId> queues;  // not proposed yet
  MemberChange change;
  std::function<RequestStep(MemberChangeResults)> finish;
  MemberChangeResults results = {};

  void add_row(const broker::Catalog& catalog, const broker::QueueDefinition& queue, std::string_view error) {
    const std::string name = listed_name(queue);
    const bool must_wait = contains(queue.group->leaving, change.node) &&
                           2 * serving_members(catalog, queue, change.node) < broker::members_of(queue).size();
    std::string result = must_wait ? "pending: too few of the other members are in sync" : "ok";
    if (!error.empty()) result = fmt::format("error: {}", error);
    if (results.first_error.empty()) results.first_error = error;
    const std::string_view vhost = vhost_name(catalog, queue.vhost);
    results.rows.push_back({fmt::format("{} {}", vhost, name),
                            {{"vhost", vhost}, {"name", name}, {"size", planned_members(queue)}, {"result", result}}});
  }
};

RequestStep propose_next_changes(const std::shared_ptr<MemberChanges>& state, const AdminContext& context) {
  if (state->queues.empty()) return state->finish(std::move(state->results));
  ChangeCatalogTogether batch;
  std::vector<QueueId> proposed;
  for (std::size_t i = 0; i < ChangeCatalogTogether::kCommandsMax && !state->queues.empty(); ++i) {
    const broker::QueueDefinition* queue = context.catalog.queue(state->queues.back());
    state->queues.pop_back();
    if (queue == nullptr || !queue->has_members()) continue;
    if (const auto error = check_member_change(context.catalog, *queue, state->change)) {
      state->add_row(context.catalog, *queue,
                     error->kind == "last_node" ? "the last node cannot be removed" : error->kind);
      continue;
    }
    proposed.push_back(queue->ref.id);
    batch.commands.push_back(broker::SetMember{queue->ref.id, state->change.node, state->change.is_member});
  }
  const auto on_errors = [state, proposed](AdminResult errors, const AdminContext& now) -> RequestStep {
    if (!errors) return errors;
    for (std::size_t i = 0; i < proposed.size(); ++i)
      if (const broker::QueueDefinition* queue = now.catalog.queue(proposed[i]))
        state->add_row(now.catalog, *queue, errors->at(i).as_string());
    return propose_next_changes(state, now);
  };
  return NodeCommandStep{.command = std::move(batch), .resume = on_errors};
}

}  // namespace

Result<std::vector<QueueId>, AdminError> named_member_queues(const JsonMap& arguments, const AdminContext& context,
                                                             std::optional<broker::QueueType> type,
                                                             std::string_view action) {
  const broker::QueueDefinition* queue = queue_in(arguments, context);
  if (queue == nullptr) return no_member_queue(arguments, context);
  if (!queue->has_members())
    return AdminError{
        fmt::format("Cannot {} a classic queue", action), kUnavailable, "classic_queue_not_supported", {}};
  if (type == broker::QueueType::quorum && queue->type != type)
    return explained_word(
        "not_quorum_queue",
        fmt::format("'{}' is a stream; use add_replica, delete_replica or stream_status", text_of(arguments, "queue")));
  if (type && queue->type != type)
    return AdminError{fmt::format("Cannot {} a quorum queue", action), kUnavailable, "quorum_queue_not_supported", {}};
  if (arguments.contains("partition")) return std::vector{queue->ref.id};
  std::vector<QueueId> ids;
  broker::for_each_partition(context.catalog, *queue, [&](const auto& one) { ids.push_back(one.ref.id); });
  return ids;
}

std::optional<AdminError> check_member_change(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                              MemberChange change) {
  if (change.is_member && !catalog.node_running(change.node))
    return explained_word("node_not_running",
                          change.node ? "the node must be running to become a member"
                                      : "the cluster has no node with this name; cluster_status lists its nodes");
  const bool begins_to_leave =
      !change.is_member && is_member(queue, change.node) && !contains(queue.group->leaving, change.node);
  if (begins_to_leave && broker::members_of(queue).size() <= queue.group->leaving.size() + 1)
    return explained_word("last_node", "the last member cannot be removed; add another one first");
  return std::nullopt;
}

RequestStep change_members(std::vector<QueueId> queues, MemberChange change, const AdminContext& context,
                           std::function<RequestStep(MemberChangeResults)> finish) {
  return propose_next_changes(
      std::make_shared<MemberChanges>(MemberChanges{std::move(queues), change, std::move(finish)}), context);
}

}  // namespace warren::manage
