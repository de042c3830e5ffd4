#include "shard/queues/queue_deletions.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <variant>

#include "base/limits.hpp"
#include "base/text/words.hpp"
#include "broker/catalog/assignment/moves.hpp"
#include "broker/catalog/checks.hpp"

namespace warren::shard {
namespace {

void set_deletion_failed(broker::DeleteReply& reply, std::string_view why) {
  reply.status = broker::DeleteReply::DeleteStatus::failed;
  reply.failure = why.substr(0, limits::kShortStringBytesMax);
}

std::string automatic_deletion_text(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                    broker::DeletionCause cause) {
  if (cause == broker::DeletionCause::request || !queue.survives_restart()) return {};
  return fmt::format("{}: deleted because {}", broker::describe_queue(queue.name, catalog.vhost(queue.vhost)->name),
                     cause == broker::DeletionCause::expiry ? "it was unused for longer than x-expires"
                                                            : "it is auto-delete and its last consumer has left");
}

// Returns why the queue cannot know whether the conditions of the request hold; empty: it can.
std::string why_unsure_of_conditions(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                     const broker::DeletionRequest& request) {
  if ((request.if_empty || request.if_unused) && catalog.cluster_state().has_rejoining_peer)
    return "cannot check if-unused or if-empty while a node is rejoining after a network partition; try again";
  if (!request.if_empty) return {};
  // Another replica may have messages that damage has taken from the queue.
  for (const NodeId node : queue.retained->protected_nodes())
    if (broker::may_have_lost_messages(queue, node) && catalog.node(node) != nullptr)
      return fmt::format(
          "cannot check if-empty, because node {} may have messages that are missing from the queue; start that node "
          "first",
          catalog.node(node)->name);
  return {};
}

}  // namespace

void QueueDeletions::start(broker::DeletionRequest request, DeletionEffects effects) {
  // A snapshot may lack a queue that is still here. The command then has no effect, but it has a result.
  const broker::QueueDefinition* queue = catalog_.queue(request.queue.id);
  if (const std::string why = queue == nullptr ? "" : why_unsure_of_conditions(catalog_, *queue, request);
      !why.empty()) {
    set_deletion_failed(std::get<broker::DeleteReply>(request.reply->event), why);
    return effects.events.push_back(*std::move(request.reply));
  }
  const broker::QueueDefinition* first = first_partition(request.queue.id);
  if (first != nullptr && request.cause == broker::DeletionCause::request)
    return agree(std::move(request), *first, effects);
  const auto [deletion, is_new] = running_.insert(request.queue.id, Deletion{request.queue, request.cause});
  if (request.reply && deletion->is_in_doubt) {
    if (auto* reply = std::get_if<broker::DeleteReply>(&request.reply->event))
      set_deletion_failed(*reply, "an earlier deletion of the queue is not committed yet; it may still be applied");
    effects.events.push_back(*std::move(request.reply));
  } else if (request.reply) {
    deletion->replies.push_back(*std::move(request.reply));
  }
  if (!is_new) return;
  if (queue != nullptr) deletion->log_text = automatic_deletion_text(catalog_, *queue, request.cause);
  const broker::NodeDefinition* self = catalog_.node(self_.node);
  const bool has_condition = request.if_empty || request.if_unused;
  effects.proposals.add(
      broker::DeleteOwnedQueue{request.queue, self == nullptr ? 0 : self->incarnation, request.cause, has_condition},
      self_, std::move(request.user));
}

const broker::QueueDefinition* QueueDeletions::first_partition(QueueId queue) const {
  const broker::QueueDefinition* partition = catalog_.queue(queue);
  return partition != nullptr && partition->is_partition() ? catalog_.queue(partition->partitioning->first) : nullptr;
}

// Several clients may be deleting the queue, each with its own conditions.
void QueueDeletions::agree(broker::DeletionRequest request, const broker::QueueDefinition& first,
                           DeletionEffects effects) {
  const Agreement fresh{request.queue, first.partitioning->vetoes};
  Agreement& agreement = *agreements_.insert(request.queue.id, fresh).first;
  if (agreement.vetoes != fresh.vetoes) agreement = fresh;
  agreement.if_unused |= request.if_unused;
  agreement.if_empty |= request.if_empty;
  std::get<broker::DeleteReply>(request.reply->event).status = broker::DeleteReply::DeleteStatus::agreed;
  effects.events.push_back(*std::move(request.reply));
}

bool QueueDeletions::needs_veto(QueueId queue, std::span<const broker::AddressedCommand> commands) {
  const Agreement* agreement = agreements_.find(queue);
  if (agreement == nullptr || contains(queue)) return false;
  const broker::QueueDefinition* first = first_partition(queue);
  if (first == nullptr || first->partitioning->vetoes != agreement->vetoes) {
    agreements_.erase(queue);
    return false;
  }
  return std::ranges::any_of(commands, [agreement](const broker::AddressedCommand& one) {
    return (agreement->if_empty && std::holds_alternative<broker::Enqueue>(one.command)) ||
           (agreement->if_unused && std::holds_alternative<broker::Consume>(one.command));
  });
}

void QueueDeletions::veto(QueueRef queue, DeletionEffects effects) {
  running_.insert(queue.id, Deletion{queue});
  effects.proposals.add(broker::VetoDeletion{queue}, self_);
}

void QueueDeletions::on_result(const broker::DeletionResult& result, DeletionEffects effects) {
  Deletion* deletion = running_.find(result.queue.id);
  if (deletion == nullptr || deletion->queue != result.queue) return;
  deletion->is_in_doubt = !result.is_final;
  const bool is_gone = catalog_.queue(result.queue.id) == nullptr;
  for (broker::AddressedEvent& reply : std::exchange(deletion->replies, {})) {
    if (auto* cancelled = std::get_if<broker::CancelOk>(&reply.event))
      cancelled->has_deleted_queue = is_gone;
    else if (result.error || !is_gone)
      set_deletion_failed(std::get<broker::DeleteReply>(reply.event),
                          result.error ? std::string_view(result.error->text)
                                       : "the queue changed while it was being deleted; try again");
    effects.events.push_back(std::move(reply));
  }
  if (result.is_final) running_.erase(result.queue.id);
}

broker::DeletionCause QueueDeletions::on_deleted(QueueId queue, std::uint64_t messages) {
  agreements_.erase(queue);
  Deletion* deletion = running_.find(queue);
  if (deletion == nullptr) return broker::DeletionCause::request;
  if (!deletion->log_text.empty())
    log_.emplace_back(fmt::format("{}; it had {}", deletion->log_text, counted(messages, "message")), LogLevel::info,
                      LogCategory::queue);
  return deletion->cause;
}

void QueueDeletions::on_drain_abandoned(QueueId id) {
  const broker::QueueDefinition* queue = catalog_.queue(id);
  if (queue == nullptr) return;
  log_.emplace_back(fmt::format("{}: the deletion no longer waits for the dead letter target, which is full, "
                                "unavailable or too slow; it drops the dead letters that are on disk",
                                broker::describe_queue(queue->name, catalog_.vhost(queue->vhost)->name)),
                    LogLevel::warning, LogCategory::queue);
}

void QueueDeletions::forget_cause(QueueId queue) {
  Deletion* deletion = running_.find(queue);
  if (deletion == nullptr) return;
  deletion->cause = broker::DeletionCause::request;
  deletion->log_text.clear();
}

void QueueDeletions::on_epoch(QueueRef queue) {
  if (const Agreement* agreement = agreements_.find(queue.id); agreement != nullptr && agreement->queue != queue)
    agreements_.erase(queue.id);
  Deletion* deletion = running_.find(queue.id);
  if (deletion == nullptr || deletion->queue == queue) return;
  running_.erase(queue.id);
}

void QueueDeletions::on_peer_reset(QueueId queue, NodeId node) {
  Deletion* deletion = running_.find(queue);
  if (deletion == nullptr) return;
  std::erase_if(deletion->replies, [node](const broker::AddressedEvent& one) { return one.to.node == node; });
}

}  // namespace warren::shard
