#include "shard/queues/queue_gate.hpp"

#include <algorithm>
#include <iterator>
#include <variant>

#include "base/check.hpp"
#include "broker/queue/undeliverable.hpp"

namespace warren::shard {

using broker::QueuePhase;

namespace {

enum class GateInput : std::uint8_t {
  message,  // a publish or basic.get
  consume,
  inspect,   // a declaration
  removal,   // relies on the present messages or consumers: a purge, a job, or a deletion with a condition
  deletion,  // without a condition
  marker,    // says something about earlier commands
  feedback,  // acks, cancellations and flow control, which continue what consumers have begun before
};

enum class GateRule : std::uint8_t {
  run,
  follow,  // runs, but does not overtake a command that is held
  delay,   // is held, and runs when the wait is over
  wait,    // is held, and refused when the wait is over
  refuse,
};

// A queue that cannot serve can still be deleted. Without a majority a removal is refused at once: if it waited, it
// could take effect long after its client has given up, and remove messages that are published meanwhile elsewhere.
GateRule rule_for(QueuePhase phase, GateInput input) {
  using enum GateRule;
  // clang-format off
  constexpr GateRule kRules[6][7] = {
      // message consume inspect removal deletion marker  feedback
      {  wait,   delay,  delay,  wait,   run,     delay,  delay},  // candidate
      {  refuse, refuse, run,    refuse, run,     run,    run},    // suspended
      {  wait,   wait,   wait,   wait,   delay,   follow, run},    // deleting
      {  delay,  delay,  delay,  delay,  delay,   delay,  delay},  // transferring
      {  wait,   run,    follow, refuse, run,     follow, run},    // no_majority
      {  run,    run,    run,    run,    run,     run,    run},    // serving
  };
  // clang-format on
  return kRules[static_cast<std::size_t>(phase)][static_cast<std::size_t>(input)];
}

struct GateInputOf {
  GateInput operator()(const broker::Enqueue&) const { return GateInput::message; }
  GateInput operator()(const broker::Get&) const { return GateInput::message; }
  GateInput operator()(const broker::Consume&) const { return GateInput::consume; }
  GateInput operator()(const broker::Inspect&) const { return GateInput::inspect; }
  GateInput operator()(const broker::Purge&) const { return GateInput::removal; }
  GateInput operator()(const broker::Delete& request) const {
    return request.if_empty || request.if_unused ? GateInput::removal : GateInput::deletion;
  }
  // Without a handle, its Consume may be held.
  GateInput operator()(const broker::Cancel& cancel) const {
    return cancel.handle ? GateInput::feedback : GateInput::marker;
  }
  GateInput operator()(const broker::PartitionClaim&) const { return GateInput::marker; }
  GateInput operator()(const broker::RoutesFlushed&) const { return GateInput::marker; }
  GateInput operator()(const broker::Barrier&) const { return GateInput::marker; }
  GateInput operator()(const broker::Ack&) const { return GateInput::feedback; }
  GateInput operator()(const broker::WindowUpdate&) const { return GateInput::feedback; }
  GateInput operator()(const broker::Pause&) const { return GateInput::feedback; }
  GateInput operator()(const broker::Reclaim&) const { return GateInput::feedback; }
  GateInput operator()(const broker::ReclaimsSent&) const { return GateInput::feedback; }
};

QueueGate::Verdict verdict_of(GateRule rule, bool is_wait_over, bool holds_commands) {
  using Verdict = QueueGate::Verdict;
  switch (rule) {
    case GateRule::run: return Verdict::run;
    case GateRule::follow: return holds_commands ? Verdict::hold : Verdict::run;
    case GateRule::delay: return is_wait_over ? Verdict::run : Verdict::hold;
    case GateRule::wait: return is_wait_over ? Verdict::refuse : Verdict::hold;
    case GateRule::refuse: break;
  }
  return Verdict::refuse;
}

std::int64_t unnumbered_bytes(const broker::QueueCommand& command) {
  const auto* publish = std::get_if<broker::Enqueue>(&command);
  return publish == nullptr || publish->is_numbered() ? 0 : broker::waiting_publish_bytes(*publish->message);
}

// None: the command names no session.
NodeId requesting_node(const broker::QueueCommand& command) {
  return std::visit(
      [](const auto& any) {
        if constexpr (requires { any.session; })
          return any.session.node;
        else
          return NodeId();
      },
      command);
}

}  // namespace

// ---- inputs ----

QueueGate::Wait& QueueGate::wait_of(QueueId queue, QueuePhase phase, Instant now) {
  Wait& wait = *waits_.insert(queue, Wait{phase, now + wait_limit_ms_}).first;
  // A transfer has a shorter limit of its own, after which the queue serves.
  if (phase == QueuePhase::transferring) wait.ends_at = now + wait_limit_ms_;
  if (wait.commands.empty() && wait.chunks.empty()) wait.phase = phase;
  return wait;
}

QueueGate::Verdict QueueGate::verdict_for(const broker::QueueCommand& command, QueuePhase phase,
                                          const Wait& wait) const {
  // The commands of the former phase come first, and only update() can release them.
  if (wait.phase != phase) return Verdict::hold;
  const GateRule rule = rule_for(phase, std::visit(GateInputOf{}, command));
  if (rule == GateRule::wait && held_bytes_ > thresholds_.gate_bytes() && unnumbered_bytes(command) != 0)
    return Verdict::refuse;
  return verdict_of(rule, wait.ends_at == kNever, !wait.commands.empty());
}

std::span<broker::AddressedCommand> QueueGate::admit(QueueId queue, QueuePhase phase,
                                                     std::span<broker::AddressedCommand> commands, Instant now,
                                                     GateEffects effects) {
  Wait& wait = wait_of(queue, phase, now);
  std::size_t admitted = 0;
  for (broker::AddressedCommand& addressed : commands) {
    const Verdict verdict = verdict_for(addressed.command, phase, wait);
    if (verdict == Verdict::hold) {
      held_bytes_ += unnumbered_bytes(addressed.command);
      wait.commands.push_back(std::move(addressed));
    } else if (verdict == Verdict::run || !refuse(addressed, phase, effects)) {
      if (&addressed != &commands[admitted]) commands[admitted] = std::move(addressed);
      ++admitted;
    }
  }
  return commands.first(admitted);
}

bool QueueGate::refuse(broker::AddressedCommand& addressed, QueuePhase phase, GateEffects effects) {
  if (auto* publish = std::get_if<broker::Enqueue>(&addressed.command))
    return broker::refuse_publish(addressed.to.id, *publish, effects.events, removals_);
  const bool is_deleting = phase == QueuePhase::deleting;
  if (const auto* request = std::get_if<broker::Delete>(&addressed.command)) {
    broker::DeleteReply reply{addressed.to, request->channel, broker::DeleteReply::DeleteStatus::failed};
    reply.failure = is_deleting ? "an earlier deletion of the queue is not committed yet; it may still be applied"
                    : phase == QueuePhase::suspended
                        ? "the queue is suspended, and can only be deleted without if-unused or if-empty"
                        : "cannot check if-unused or if-empty while a majority of the queue's replicas is unavailable";
    effects.events.push_back({request->session, std::move(reply)});
  } else {
    broker::reply_undeliverable(addressed.to, addressed.command, effects.events);
  }
  return true;
}

// The queue would deliver or expire messages of the chunk.
bool QueueGate::admit(QueuePhase phase, const ChunkReply& chunk, Instant now) {
  if (is_at_rest(phase)) wait_of(chunk.load.queue.id, phase, now).chunks.push_back(chunk);
  return !is_at_rest(phase);
}

QueueGate::Verdict QueueGate::admit_job(QueueId queue, QueuePhase phase) const {
  return verdict_of(rule_for(phase, GateInput::removal), refuses(queue), false);
}

// ---- the end of a wait ----

// Commands that are to be refused are released too, and come back. So a queue sees the numbers of publishes in order.
void QueueGate::update(QueueId queue, QueuePhase phase, bool must_refuse, Instant now, GateEffects effects) {
  if (phase == QueuePhase::serving) return end(queue, effects);
  Wait& wait = wait_of(queue, phase, now);
  const bool ends = wait.ends_at != kNever && (must_refuse || now >= wait.ends_at);
  if (ends) wait.ends_at = kNever;
  if (std::exchange(wait.phase, phase) != phase || ends) release(wait, effects);
}

void QueueGate::end(QueueId queue, GateEffects effects) {
  if (Wait* wait = waits_.find(queue)) release(*wait, effects);
  waits_.erase(queue);
}

void QueueGate::release(Wait& wait, GateEffects effects) {
  std::vector<broker::AddressedCommand> held = std::exchange(wait.commands, {});
  for (const broker::AddressedCommand& one : held) held_bytes_ -= unnumbered_bytes(one.command);
  effects.requeued_commands.insert(effects.requeued_commands.begin(), std::make_move_iterator(held.begin()),
                                   std::make_move_iterator(held.end()));
  std::ranges::move(wait.chunks, std::back_inserter(released_chunks_));
  wait.chunks.clear();
}

// Publishes that no resender has any more stay, and so do acks: their clients may not know that they are open.
void QueueGate::on_peer_reset(QueueId queue, NodeId node, bool has_ended) {
  Wait* wait = waits_.find(queue);
  if (wait == nullptr) return;
  std::erase_if(wait->commands, [&](const broker::AddressedCommand& one) {
    if (const auto* publish = std::get_if<broker::Enqueue>(&one.command))
      return publish->publisher.node == node && publish->is_numbered() && !has_ended;
    return requesting_node(one.command) == node && !std::holds_alternative<broker::Ack>(one.command);
  });
}

bool QueueGate::refuses(QueueId queue) const {
  const Wait* wait = waits_.find(queue);
  return wait != nullptr && wait->ends_at == kNever;
}

Instant QueueGate::deadline(QueueId queue) const {
  const Wait* wait = waits_.find(queue);
  return wait == nullptr ? kNever : wait->ends_at;
}

void QueueGate::check_invariants() const {
  std::int64_t bytes = 0;
  waits_.for_each([&](QueueId, const Wait& wait) {
    for (const broker::AddressedCommand& one : wait.commands) bytes += unnumbered_bytes(one.command);
  });
  WARREN_CHECK(bytes == held_bytes_, "the publishes at the gate are counted");
}

}  // namespace warren::shard
