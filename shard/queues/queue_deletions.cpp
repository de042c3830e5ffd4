#include "shard/queues/queue_deletions.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <variant>

#include "base/limits.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/queue/undeliverable.hpp"

namespace warren::shard {
namespace {

// Acks, cancellations and flow control only continue what the queue's consumers have begun before. All other commands
// would use the queue, or report that it exists.
bool must_await_deletion(const broker::QueueCommand& command) {
  using namespace broker;
  return std::holds_alternative<Enqueue>(command) || std::holds_alternative<Consume>(command) ||
         std::holds_alternative<Get>(command) || std::holds_alternative<Inspect>(command) ||
         std::holds_alternative<Purge>(command) || std::holds_alternative<Delete>(command) ||
         std::holds_alternative<Barrier>(command);
}

// These commands say something about earlier ones, so they must not overtake a publish or a consumer that is held.
bool must_follow_held(const broker::QueueCommand& command) {
  using namespace broker;
  const auto* cancel = std::get_if<Cancel>(&command);
  return (cancel != nullptr && !cancel->handle) || std::holds_alternative<PartitionClaim>(command) ||
         std::holds_alternative<RoutesFlushed>(command);
}

NodeId sending_node(const broker::QueueCommand& command) {
  return std::visit(
      [](const auto& any) {
        if constexpr (requires { any.publisher; })
          return any.publisher.node;
        else if constexpr (requires { any.session; })
          return any.session.node;
        else
          return NodeId();
      },
      command);
}

void set_deletion_failed(broker::DeleteReply& reply, std::string_view why) {
  reply.status = broker::DeleteReply::DeleteStatus::failed;
  reply.failure = why.substr(0, limits::kShortStringBytesMax);
}

// Returns whether the command is answered. A numbered publish is only marked: the queue must count it as rejected.
bool refuse_during_deletion(broker::AddressedCommand& addressed, std::vector<broker::AddressedEvent>& events) {
  if (auto* publish = std::get_if<broker::Enqueue>(&addressed.command); publish != nullptr && publish->is_numbered()) {
    publish->is_refused = true;
    return false;
  }
  if (const auto* request = std::get_if<broker::Delete>(&addressed.command)) {
    broker::DeleteReply reply{addressed.to, request->channel};
    set_deletion_failed(reply, "an earlier deletion of the queue is not committed yet; it may still be applied");
    events.push_back({request->session, std::move(reply)});
  } else {
    broker::reply_unreachable(addressed.to, addressed.command, events);
  }
  return true;
}

std::string automatic_deletion_text(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                                    broker::DeletionCause cause) {
  if (cause == broker::DeletionCause::request || !queue.survives_restart()) return {};
  return fmt::format("{}: deleted because {}", broker::describe_queue(queue.name, catalog.vhost(queue.vhost)->name),
                     cause == broker::DeletionCause::expiry ? "it was unused for the time in x-expires"
                                                            : "it is auto-delete and its last consumer has left");
}

}  // namespace

void QueueDeletions::start(broker::DeletionRequest request, DeletionEffects effects) {
  const broker::QueueDefinition* first = first_partition(request.queue.id);
  if (first != nullptr && request.cause == broker::DeletionCause::request)
    return agree(std::move(request), *first, effects);
  const auto [deletion, is_new] = running_.insert(request.queue.id, Deletion{request.queue, request.cause});
  // The result of a running deletion may be far away if it holds nothing any more. Only a CancelOk can come then.
  if (request.reply) (deletion->is_holding ? deletion->replies : effects.events).push_back(*std::move(request.reply));
  if (!is_new) return;
  // A snapshot may lack a queue that is still here. The command then has no effect, but it has a result.
  const broker::QueueDefinition* queue = catalog_.queue(request.queue.id);
  if (queue != nullptr) deletion->log_text = automatic_deletion_text(catalog_, *queue, request.cause);
  const broker::NodeDefinition* self = catalog_.node(self_.node);
  effects.proposals.add(broker::DeleteOwnedQueue{request.queue, self == nullptr ? 0 : self->incarnation, request.cause},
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

std::span<broker::AddressedCommand> QueueDeletions::admit(QueueId queue, std::span<broker::AddressedCommand> commands,
                                                          DeletionEffects effects) {
  Deletion& deletion = *running_.find(queue);
  std::size_t admitted = 0;
  for (broker::AddressedCommand& addressed : commands) {
    const bool must_wait = must_await_deletion(addressed.command);
    if (must_wait ? deletion.is_holding : !deletion.held.empty() && must_follow_held(addressed.command)) {
      if (const auto* publish = std::get_if<broker::Enqueue>(&addressed.command))
        deletion.held_bytes += broker::delivery_window_bytes(*publish->message);
      deletion.held.push_back(std::move(addressed));
    } else if (!must_wait || !refuse_during_deletion(addressed, effects.events)) {
      if (&addressed != &commands[admitted]) commands[admitted] = std::move(addressed);
      ++admitted;
    }
  }
  return commands.first(admitted);
}

// The held commands are delivered again, and then refused. Refusing only later ones would leave a gap in the numbers of
// publishes.
void QueueDeletions::end_batch(QueueId queue, DeletionEffects effects) {
  Deletion* deletion = running_.find(queue);
  if (deletion != nullptr && deletion->held_bytes > kHeldBytesMax) stop_holding(*deletion, effects);
}

void QueueDeletions::stop_holding(Deletion& deletion, DeletionEffects effects) {
  deletion.is_holding = false;
  std::vector<broker::AddressedCommand> held = std::exchange(deletion.held, {});
  effects.requeued_commands.insert(effects.requeued_commands.begin(), std::make_move_iterator(held.begin()),
                                   std::make_move_iterator(held.end()));
}

void QueueDeletions::on_result(const broker::DeletionResult& result, DeletionEffects effects) {
  Deletion* deletion = running_.find(result.queue.id);
  if (deletion == nullptr || deletion->queue != result.queue) return;
  stop_holding(*deletion, effects);
  const bool is_gone = catalog_.queue(result.queue.id) == nullptr;
  for (broker::AddressedEvent& reply : std::exchange(deletion->replies, {})) {
    if (auto* cancelled = std::get_if<broker::CancelOk>(&reply.event))
      cancelled->gone = is_gone;
    else if (result.error || !is_gone)
      set_deletion_failed(
          std::get<broker::DeleteReply>(reply.event),
          result.error ? std::string_view(result.error->text) : "the queue has changed during its deletion; try again");
    effects.events.push_back(std::move(reply));
  }
  if (result.is_final) running_.erase(result.queue.id);
}

broker::DeletionCause QueueDeletions::on_deleted(QueueId queue, std::uint64_t messages, DeletionEffects effects) {
  agreements_.erase(queue);
  Deletion* deletion = running_.find(queue);
  if (deletion == nullptr) return broker::DeletionCause::request;
  stop_holding(*deletion, effects);
  if (!deletion->log_text.empty())
    log_.emplace_back(fmt::format("{}; it had {} messages", deletion->log_text, messages), LogLevel::info,
                      LogCategory::queue);
  return deletion->cause;
}

void QueueDeletions::forget_cause(QueueId queue) {
  Deletion* deletion = running_.find(queue);
  if (deletion == nullptr) return;
  deletion->cause = broker::DeletionCause::request;
  deletion->log_text.clear();
}

void QueueDeletions::on_epoch(QueueRef queue, DeletionEffects effects) {
  if (const Agreement* agreement = agreements_.find(queue.id); agreement != nullptr && agreement->queue != queue)
    agreements_.erase(queue.id);
  Deletion* deletion = running_.find(queue.id);
  if (deletion == nullptr || deletion->queue == queue) return;
  stop_holding(*deletion, effects);
  running_.erase(queue.id);
}

void QueueDeletions::on_peer_reset(QueueId queue, NodeId node) {
  Deletion* deletion = running_.find(queue);
  if (deletion == nullptr) return;
  std::erase_if(deletion->held,
                [node](const broker::AddressedCommand& one) { return sending_node(one.command) == node; });
  std::erase_if(deletion->replies, [node](const broker::AddressedEvent& one) { return one.to.node == node; });
}

}  // namespace warren::shard
