// basic.ack, nack, reject and recover.
#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/session/methods/handlers.hpp"
#include "broker/session/quorum/reclaims.hpp"

#include "broker/session/channel/partitioned_consumers.hpp"

namespace warren::broker::session {
namespace {

using amqp::ReplyCode;

MethodError unknown_tag(std::uint64_t tag) {
  return method_error(ReplyCode::precondition_failed, fmt::format("unknown delivery tag {}", tag));
}

// Combines neighbouring positions of one queue into one Ack. With a greater `step_max`, positions between them may be
// missing.
class AckRange {
 public:
  AckRange(MethodContext& ctx, AckOutcome outcome, RequeueCause cause = RequeueCause::nack, Position step_max = 1)
      : ctx_(ctx), outcome_(outcome), cause_(cause), step_max_(step_max) {}
  ~AckRange() {
    flush();
    if (outcome_ == AckOutcome::acked && acked_ != 0) ctx_.count(&MessageCounts::ack, acked_);
    if (outcome_ == AckOutcome::acked || outcome_ == AckOutcome::rejected) ctx_.note_use();
  }
  AckRange(const AckRange&) = delete;
  AckRange& operator=(const AckRange&) = delete;

  void add(const UnackedDelivery& entry) {
    if (ctx_.channel.partitions != nullptr) [[unlikely]]
      on_delivery_ended(ctx_, entry.consumer, outcome_ == AckOutcome::requeued);
    if (outcome_ == AckOutcome::requeued) [[unlikely]]
      ctx_.channel.last_requeue = {entry.queue.id, entry.consumer, ctx_.step.now.instant_ms};
    ++acked_;
    if (open_ && entry.queue == queue_ && entry.position > last_ && entry.position - last_ <= step_max_ &&
        entry.position - first_ < messages_max()) {
      last_ = entry.position;
      return;
    }
    flush();
    queue_ = entry.queue;
    first_ = last_ = entry.position;
    open_ = true;
  }

 private:
  static constexpr std::uint64_t kCommandUnits = 20;

  // Bounds the work that one command causes in a queue, which may have to dead-letter each rejected message.
  Position messages_max() const { return outcome_ == AckOutcome::rejected ? 128 : 4096; }
  std::uint64_t units_each() const { return outcome_ == AckOutcome::rejected ? 200 : 5; }

  void flush() {
    if (!std::exchange(open_, false)) return;
    ctx_.send(queue_, Ack{ctx_.session.self, ctx_.channel.ref, first_, last_, outcome_,
                          outcome_ == AckOutcome::requeued ? cause_ : RequeueCause::nack});
    if (ctx_.channel.recent_acks != nullptr && outcome_ != AckOutcome::requeued) [[unlikely]]
      remember_ack(ctx_, {queue_, first_, last_, outcome_});
    ctx_.step.work.spend(kCommandUnits + (last_ - first_ + 1) * units_each());
  }

  MethodContext& ctx_;
  AckOutcome outcome_;
  RequeueCause cause_;
  Position step_max_;
  std::uint64_t acked_ = 0;
  bool open_ = false;
  QueueRef queue_;
  Position first_ = 0;
  Position last_ = 0;
};

void ack_one(MethodContext& ctx, AckRange& run, UnackedDelivery& entry) {
  if (!entry.queue_gone) {
    run.add(entry);
    if (entry.consumer) --ctx.channel.shared_prefetch.used;
  }
  ctx.mark_acked(entry);
}

// Requeues some deliveries up to the tag, and returns whether none is left. A queue may redeliver between two commands,
// so they are in the order of the positions. After a redelivery that is not the order of the tags.
bool requeue_part(MethodContext& ctx, std::uint64_t tag) {
  constexpr std::size_t kPartMessages = 1024;
  std::vector<UnackedDelivery*> part;
  const bool is_complete = ctx.channel.unacked.for_each_ackable(
      tag, [&](UnackedDelivery& entry) { part.push_back(&entry); }, [&] { return part.size() == kPartMessages; });
  std::ranges::sort(part, {}, [](const UnackedDelivery* entry) { return std::pair(entry->queue, entry->position); });
  AckRange run(ctx, AckOutcome::requeued);
  for (UnackedDelivery* entry : part) ack_one(ctx, run, *entry);
  return is_complete;
}

// Appends the acks to `acks`. The client cannot use their tags again.
void buffer_acks(MethodContext& ctx, Ring<BufferedAck>& acks, std::uint64_t tag, bool multiple, AckOutcome outcome,
                 RequeueCause cause) {
  std::size_t taken = 0;
  const auto take = [&](UnackedDelivery& entry) {
    if (taken++ % BufferedAck::kTagsMax == 0) acks.push_back({{}, outcome, cause});
    entry.buffered = true;
    acks.back().tags.push_back(entry.tag);
  };
  if (multiple)
    ctx.channel.unacked.for_each_ackable(tag, take);
  else
    take(*ctx.channel.unacked.find(tag));
  ctx.step.work.spend(taken);
}

// Tag 0 means all deliveries so far. Later deliveries keep their state, even if this takes several steps.
MethodError ack_up_to(MethodContext& ctx, std::uint64_t tag, AckOutcome outcome) {
  ctx.channel.multiple_ack = {tag == 0 ? ctx.channel.delivery_tag : tag, outcome};
  return continue_ack(ctx);
}

MethodError ack_deliveries(MethodContext& ctx, std::uint64_t tag, bool multiple, AckOutcome outcome,
                           RequeueCause cause = RequeueCause::nack) {
  Channel& channel = ctx.channel;
  const bool everything = tag == 0 && multiple;
  UnackedDelivery* entry = everything ? nullptr : channel.unacked.find(tag);
  if (!everything && entry == nullptr) return unknown_tag(tag);
  if (channel.mode == ChannelMode::transactional) {
    buffer_acks(ctx, channel.transaction->acks, tag, multiple, outcome, cause);
    return {};
  }
  // The client may have published the result of this message, which is in no queue yet.
  if (channel.unplaced != 0 && outcome != AckOutcome::requeued) [[unlikely]] {
    buffer_acks(ctx, channel.parked_acks, tag, multiple, outcome, cause);
    return {};
  }
  if (multiple) return ack_up_to(ctx, tag, outcome);
  {
    AckRange run(ctx, outcome, cause);
    ack_one(ctx, run, *entry);
  }
  channel.unacked.remove_acked();
  update_pauses(ctx);
  return {};
}

// Shovels and links end when they are moved, stopped or reconnected, whatever their messages are.
RequeueCause cause_of_end(const MethodContext& ctx) {
  const bool is_by_broker =
      ctx.session.is_closed_by_broker || ctx.session.client.link != LinkRole::none || ctx.channel.has_failed_commit;
  const bool is_understood = ctx.step.catalog.feature_level() >= kUncountedRequeues.level;
  return is_by_broker && is_understood ? RequeueCause::broker : RequeueCause::channel_end;
}

MethodError recover(MethodContext& ctx, bool requeue) {
  if (!requeue) return method_error(ReplyCode::not_implemented, "requeue=false");
  return ack_up_to(ctx, 0, AckOutcome::requeued);
}

}  // namespace

MethodError continue_ack(MethodContext& ctx) {
  const MultipleAck& pending = ctx.channel.multiple_ack;
  const WorkBudget& work = ctx.step.work;
  bool complete = false;
  if (pending.outcome == AckOutcome::requeued) {
    complete = requeue_part(ctx, pending.last_tag);
  } else {
    AckRange run(ctx, pending.outcome);
    complete = ctx.channel.unacked.for_each_ackable(
        pending.last_tag, [&](UnackedDelivery& entry) { ack_one(ctx, run, entry); }, [&work] { return work.spent(); });
  }
  ctx.channel.unacked.remove_acked();
  if (!complete) ctx.await_turn(ChannelWait::ack_rest);
  update_pauses(ctx);
  return {};
}

void requeue_all(MethodContext& ctx) {
  // The range of a command may include positions of other messages. The queue requeues only those that are unacked on
  // this channel, and all of these are to be requeued.
  constexpr Position kStepMax = 16;
  {
    AckRange run(ctx, AckOutcome::requeued, cause_of_end(ctx), kStepMax);
    ctx.channel.unacked.for_each_ackable(0, [&](UnackedDelivery& entry) { ack_one(ctx, run, entry); });
  }
  ctx.channel.unacked.remove_acked();
  update_pauses(ctx);
}

void ack_buffered(MethodContext& ctx, const BufferedAck& buffered) {
  {
    AckRange run(ctx, buffered.outcome, buffered.cause);
    for (const std::uint64_t tag : buffered.tags)
      if (UnackedDelivery* entry = ctx.channel.unacked.find_buffered(tag)) ack_one(ctx, run, *entry);
  }
  ctx.channel.unacked.remove_acked();
  update_pauses(ctx);
}

void undo_acks(MethodContext& ctx, Ring<BufferedAck>& acks) {
  while (!acks.empty()) {
    const BufferedAck undone = acks.pop_front();
    for (const std::uint64_t tag : undone.tags)
      if (UnackedDelivery* entry = ctx.channel.unacked.find_buffered(tag))
        ctx.channel.unacked.undo_buffered_ack(*entry);
  }
}

MethodError on(MethodContext& ctx, const amqp::BasicAck& method) {
  return ack_deliveries(ctx, method.delivery_tag, method.multiple, AckOutcome::acked);
}

MethodError on(MethodContext& ctx, const amqp::BasicNack& method) {
  return ack_deliveries(ctx, method.delivery_tag, method.multiple,
                        method.requeue ? AckOutcome::requeued : AckOutcome::rejected);
}

MethodError on(MethodContext& ctx, const amqp::BasicReject& method) {
  return ack_deliveries(ctx, method.delivery_tag, false, method.requeue ? AckOutcome::requeued : AckOutcome::rejected,
                        RequeueCause::reject);
}

MethodError on(MethodContext& ctx, const amqp::BasicRecover& method) {
  // The client gets recover-ok before the next delivery, even if requeueing takes several steps.
  if (method.requeue) ctx.reply(amqp::BasicRecoverOk{});
  return recover(ctx, method.requeue);
}

MethodError on(MethodContext& ctx, const amqp::BasicRecoverAsync& method) { return recover(ctx, method.requeue); }

}  // namespace warren::broker::session
