// Methods of the class tx.
#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/queue/arguments.hpp"
#include "broker/session/methods/handlers.hpp"

namespace warren::broker::session {
namespace {

using amqp::ReplyCode;

// More publishes than this are released in later steps.
constexpr std::size_t kDiscardedAtOnceMax = 1000;

// Whether the queue may nack a publish that is resent after a failover (decision 58).
bool may_nack_duplicate(const Catalog& catalog, const QueueRef& ref) {
  const QueueDefinition* queue = catalog.queue(ref.id);
  if (queue == nullptr || !catalog.has_numbered_publishes(*queue)) return false;
  const auto policy = catalog.policy_of(ref.id);
  const QueueSettings settings = settings_of(*queue, policy == nullptr ? nullptr : &policy->settings);
  return queue->type == QueueType::stream || settings.max_length || settings.max_length_bytes;
}

MethodError check_transactional(const MethodContext& ctx) {
  if (ctx.channel.mode == ChannelMode::transactional) return {};
  return method_error(ReplyCode::precondition_failed, "channel is not transactional");
}

// The commit succeeds without a missing queue only if that was deleted after the publish.
void reject_missing_queues(const Catalog& catalog, const BufferedPublish& publish, RouteTargets& targets) {
  if (catalog.explain_absence(publish.route) == Absence::deleted_since) return;
  const auto is_missing = [&](const QueueRef& ref) { return catalog.queue(ref.id) == nullptr; };
  std::ranges::copy_if(targets.queues, std::back_inserter(targets.unavailable), is_missing);
  std::erase_if(targets.queues, is_missing);
}

void publish_buffered(MethodContext& ctx, BufferedPublish publish) {
  ctx.step.work.spend(publish.commit_units());
  // Nodes may be down by now.
  RouteTargets& targets = ctx.step.route_targets;
  resolve_buffered(ctx.step.catalog, ctx.session.self.node, *publish.message, publish.queues, targets);
  reject_missing_queues(ctx.step.catalog, publish, targets);
  ChannelTransaction& transaction = *ctx.channel.transaction;
  if (targets.has_numbered && !transaction.defers_acks && !transaction.acks.empty())
    transaction.defers_acks = std::ranges::any_of(
        targets.queues, [&](const QueueRef& ref) { return may_nack_duplicate(ctx.step.catalog, ref); });
  if (publish.is_returnable && targets.is_unroutable()) {
    return_unroutable(ctx, publish.message);
    targets.queues.clear();
  }
  for (const ExchangeId exchange : publish.history_exchanges)
    ctx.step.history.push_back({exchange, publish.message, ctx.session.self});
  const bool is_withheld = publish.provisional && (publish.provisional->reached.empty() ||
                                                   withholds_confirms(ctx.step.catalog.cluster_state()));
  const std::uint64_t sequence = expect_confirms(ctx, transaction.unconfirmed, targets, is_withheld);
  enqueue(ctx, std::move(publish.message), targets.queues, sequence, publish.route);
  if (!publish.provisional) return;
  publish.provisional->sequence = is_withheld ? sequence : 0;
  keep_provisional(ctx, std::move(*publish.provisional));
}

// Queues may take messages with long properties more slowly than a commit sends them, and the commands of other clients
// would wait behind those.
bool must_wait_for_queues(const MethodContext& ctx, const BufferedPublish& next) {
  constexpr std::size_t kWaitingCommandsMax = 32;
  return ctx.step.queue_commands.size() > kWaitingCommandsMax && property_units(*next.message) != 0;
}

// Returns false if some are left for the next turn.
bool send_buffered_acks(MethodContext& ctx) {
  Ring<BufferedAck>& acks = ctx.channel.transaction->acks;
  while (!acks.empty() && !ctx.step.work.spent()) ack_buffered(ctx, acks.pop_front());
  return acks.empty();
}

}  // namespace

MethodError on(MethodContext& ctx, const amqp::TxSelect&) {
  Channel& channel = ctx.channel;
  if (channel.mode == ChannelMode::confirming)
    return method_error(ReplyCode::precondition_failed, "cannot switch from confirm to tx mode");
  channel.mode = ChannelMode::transactional;
  if (!channel.transaction) channel.transaction = std::make_unique<ChannelTransaction>();
  ctx.reply(amqp::TxSelectOk{});
  return {};
}

MethodError on(MethodContext& ctx, const amqp::TxCommit&) {
  if (MethodError failure = check_transactional(ctx)) return failure;
  ctx.channel.transaction->open_bytes = 0;
  // These were published before the channel selected transactions.
  ctx.channel.transaction->defers_acks |= ctx.channel.unplaced != 0;
  return resume_commit(ctx);
}

MethodError resume_commit(MethodContext& ctx) {
  ChannelTransaction& transaction = *ctx.channel.transaction;
  const WorkBudget& work = ctx.step.work;
  const bool waits = !transaction.publishes.empty() && must_wait_for_queues(ctx, transaction.publishes.front());
  while (!waits && !transaction.publishes.empty() && !work.spent())
    publish_buffered(ctx, transaction.publishes.pop_front());
  if (!transaction.publishes.empty() || (!transaction.defers_acks && !send_buffered_acks(ctx))) {
    ctx.await_turn(ChannelWait::commit_rest);
    return {};
  }
  ctx.channel.awaiting = ChannelWait::commit;
  ctx.mark_unflushed();
  return {};
}

void detach_commit(MethodContext& ctx) {
  ChannelTransaction& transaction = *ctx.channel.transaction;
  while (!transaction.defers_acks && !transaction.acks.empty()) ack_buffered(ctx, transaction.acks.pop_front());
  if (transaction.publishes.empty()) return;
  ctx.step.unfinished_commits.push_back({ctx.session.self, ctx.channel.ref, std::move(transaction.publishes)});
}

void discard_transaction(MethodContext& ctx) {
  ChannelTransaction& transaction = *ctx.channel.transaction;
  undo_acks(ctx, transaction.acks);
  if (transaction.publishes.size() > kDiscardedAtOnceMax)
    ctx.step.unfinished_commits.push_back({ctx.session.self, ctx.channel.ref, std::move(transaction.publishes), true});
  transaction = ChannelTransaction();
}

MethodError on(MethodContext& ctx, const amqp::TxRollback&) {
  if (MethodError failure = check_transactional(ctx)) return failure;
  discard_transaction(ctx);
  ctx.reply(amqp::TxRollbackOk{});
  return {};
}

MethodError finish_commit(MethodContext& ctx) {
  ChannelTransaction& transaction = *ctx.channel.transaction;
  if (transaction.unconfirmed.open() != 0 || ctx.channel.unplaced != 0) return {};
  const bool rejected = transaction.unconfirmed.has_rejected();
  transaction.unconfirmed = UnconfirmedPublishes();
  ctx.channel.awaiting = ChannelWait::none;
  ctx.channel.has_failed_commit = rejected && transaction.defers_acks;
  if (rejected) return method_error(ReplyCode::precondition_failed, "partial tx completion");
  transaction.defers_acks = false;
  if (!send_buffered_acks(ctx)) {
    ctx.await_turn(ChannelWait::commit_rest);
    return {};
  }
  ctx.reply(amqp::TxCommitOk{});
  return {};
}

}  // namespace warren::broker::session
