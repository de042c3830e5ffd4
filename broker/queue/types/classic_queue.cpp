#include "broker/queue/types/classic_queue.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/mutants.hpp"

#include "base/check.hpp"

namespace warren::broker {
namespace {

// Returns the first serial number for consumer slots. It differs between runs, so that a command for a consumer of an
// earlier run finds no slot. The highest bit is zero to leave room for counting.
std::uint32_t first_serial(QueueId queue, const Now& now) {
  std::uint64_t mixed = queue.value * 0x9e3779b97f4a7c15ull + static_cast<std::uint64_t>(now.wall_s);
  mixed = (mixed ^ mixed >> 29) * 0xbf58476d1ce4e5b9ull + static_cast<std::uint64_t>(now.instant_ms);
  mixed = (mixed ^ mixed >> 32) * 0x94d049bb133111ebull;
  return static_cast<std::uint32_t>(mixed >> 33);
}

// Arguments of basic.consume that are valid only for streams.
constexpr std::string_view kStreamArguments[] = {
    "x-stream-offset",
    "x-stream-filter",
    "x-stream-match-unfiltered",
};

// Counts only messages that dropping the head can reach. `quorum`: null for a classic queue.
bool is_over_limit(const QueueLimits& limits, const ReadyMessages& ready, const QuorumParts* quorum) {
  if (quorum == nullptr) return limits.is_over_limit(ready.size(), ready.body_bytes());
  const HeldBack& tail = quorum->returned.tail();
  return limits.is_over_limit(ready.size() + tail.size(), ready.body_bytes() + tail.body_bytes());
}

MessageBreakdown breakdown_of(const ClassicMessages& messages) {
  const MessageTotals ready = messages.ready().in_memory();
  MessageBreakdown found{.ready_in_memory = ready.messages,
                         .persistent = ready.persistent + messages.ready().size() - ready.messages};
  messages.unacked().for_each([&](const UnackedMessage& delivery) {
    const Message* const message = delivery.queued.message.get();
    const bool has_client = static_cast<bool>(delivery.channel.session.id);
    (has_client ? found.unacked_in_memory : found.ready_in_memory) += message == nullptr ? 0 : 1;
    if (has_client || delivery.channel == kParkingChannel)
      found.unacked_body_bytes += message == nullptr ? delivery.body_bytes : message->body_bytes();
    found.persistent += message == nullptr || message->traits().persistent ? 1 : 0;
  });
  if (!messages.is_durable()) found.persistent = 0;
  return found;
}

std::unique_ptr<Queue> make_classic_queue(QueueRef ref, const QueueSettings& settings, const Now& now) {
  return std::make_unique<ClassicQueue>(ref, settings, now);
}

}  // namespace

const QueueTypeInfo kClassicQueue{.erlang_name = "rabbit_classic_queue",
                                  .arguments = argument_specs(),
                                  .not_arguments = non_classic_arguments(),
                                  .not_consumer_arguments = kStreamArguments,
                                  .make = make_classic_queue};

const QueueTypeInfo kQuorumQueue{.erlang_name = "rabbit_quorum_queue",
                                 .arguments = quorum_argument_specs(),
                                 .not_arguments = non_quorum_arguments(),
                                 .not_consumer_arguments = kStreamArguments,
                                 .make = make_classic_queue};

ClassicQueue::ClassicQueue(QueueRef ref, const QueueSettings& settings, const Now& now)
    : messages_(ref, settings),
      auto_delete_(settings.auto_delete),
      single_active_(settings.single_active_consumer),
      dead_lettering_(settings),
      limits_(QueueLimits::make(settings, now.instant_ms)),
      first_slot_serial_(first_serial(ref.id, now)) {
  set_partition(settings.partition, now);
  set_quorum(settings);
  track_use(settings);
  if (quorum_ != nullptr && ref.epoch > Epoch(1)) quorum_->takeover = std::make_unique<Takeover>(messages_);
}

void ClassicQueue::set_partition(const std::shared_ptr<const PartitionRole>& role, const Now& now) {
  if (partition_ != nullptr && (role == nullptr || role->slots != partition_->role().slots))
    has_requeued_ |= partition_->return_parked();
  if (role == nullptr) partition_.reset();
  if (role != nullptr && partition_ == nullptr) partition_ = std::make_unique<Partition>(messages_, now);
  if (role != nullptr) partition_->set_role(role, now);
  if (consumers_ != nullptr) consumers_->set_chosen_outside(role != nullptr);
}

void ClassicQueue::step(std::span<AddressedCommand> commands, const Now& now, QueueEffects& effects) {
  on_head_changed(effects);  // contents may have been loaded
  for (AddressedCommand& addressed : commands)
    std::visit([&](auto& command) { on(command, now, effects); }, addressed.command);
}

void ClassicQueue::end_batch(const Now& now, QueueEffects& effects) {
  if (quorum_ != nullptr) end_quorum_batch(now, effects);
  if (partition_ != nullptr) partition_->elect(consumers_.get(), now, takeover() != nullptr);
  if (has_requeued_ || partition_ != nullptr) {
    has_requeued_ = false;
    // Messages that expired while they were unacked must not be delivered again (docs/conformance.md, line 243).
    discard_expired(now.instant_ms, effects);
    deliver_ready(now, effects);
  }
  // After a restart, messages that were unacked are ready and may exceed the limits.
  enforce_length_limit(effects);
  discard_expired(now.instant_ms, effects);
  // These gets wait for a chunk. If messages were requeued or the queue is empty by now, they may need none.
  if (!pending_gets_.empty()) reply_to_pending_gets(now, effects);
  dead_lettering_.send(messages_, now.instant_ms, effects);
  if (partition_ != nullptr) partition_->end_batch(consumers_.get(), now, effects);
  if (use_ != nullptr) end_use_batch(now, effects);
  confirms_.flush(effects);
  messages_.flush(effects);
  messages_.set_consumed(consumers() != 0);
  if (consumers_ != nullptr) consumers_->end_batch(now.instant_ms, messages_.ready().size() > consumers());
}

void ClassicQueue::tick(const Now& now, QueueEffects& effects) {
  discard_expired(now.instant_ms, effects);
  if (use_ != nullptr && use_->check_awaited(effects.away_nodes, now.instant_ms)) touch(now.instant_ms);
}

void ClassicQueue::apply_settings(const QueueSettings& settings, const Now& now, QueueEffects& effects) {
  std::unique_ptr<QueueLimits> limits = QueueLimits::make(settings, now.instant_ms);
  if (limits != nullptr && limits_ != nullptr) limits->continue_from(*limits_);
  limits_ = std::move(limits);
  track_use(settings);
  dead_lettering_ = DeadLettering(settings);
  set_partition(settings.partition, now);
  set_quorum(settings);
  on_head_changed(effects);
  discard_expired(now.instant_ms, effects);
  enforce_length_limit(effects);
}

Instant ClassicQueue::next_deadline() const {
  return std::min(
      {messages_.ready().next_deadline(), use_ == nullptr ? kNever : std::min(use_->next_check(), deletion_due()),
       partition_ == nullptr ? kNever : partition_->deadline(), quorum_ == nullptr ? kNever : quorum_->deadline(),
       messages_.dead() == nullptr ? kNever : messages_.dead()->retry_at()});
}

void ClassicQueue::on_deleted(QueueEffects& effects) {
  partition_.reset();
  quorum_.reset();
  dead_lettering_.release(messages_, effects);
  messages_.clear(effects);
  for (const Get& get : std::exchange(pending_gets_, {})) {
    GetReply reply;
    reply.queue = messages_.ref();
    reply.channel = get.channel;
    reply.gone = true;
    effects.events.push_back({get.session, std::move(reply)});
  }
  if (consumers_ != nullptr) {
    consumers_->for_each([&](const QueueConsumer& consumer) {
      effects.events.push_back({consumer.session, ConsumerCancelled{messages_.ref(), consumer.channel, consumer.id}});
    });
    consumers_.reset();
  }
  confirms_.flush(effects);
}

void ClassicQueue::enforce_length_limit(QueueEffects& effects) {
  if (limits_ == nullptr) return;
  while (messages_.ready().available() && is_over_limit(*limits_, messages_.ready(), quorum_.get())) {
    discard(messages_.ready().pop(), DeathReason::maxlen, effects);
    on_head_changed(effects);
  }
}

void ClassicQueue::discard_expired(Instant now, QueueEffects& effects) {
  if (messages_.ready().next_deadline() > now) return;
  while (std::optional<QueuedMessage> dead = messages_.ready().pop_expired(now)) {
    discard(std::move(*dead), DeathReason::expired, effects);
    on_head_changed(effects);
  }
}

// ---- auto-delete and x-expires ----

void ClassicQueue::track_use(const QueueSettings& settings) {
  if (!auto_delete_ && !settings.expires_ms) return use_.reset();
  if (use_ != nullptr) return;
  use_ = std::make_unique<QueueUse>();
  if (consumers_ != nullptr)
    consumers_->for_each([this](const QueueConsumer& consumer) { use_->add_consumer(consumer.session.node); });
}

Instant ClassicQueue::deletion_due() const {
  if (is_abandoned()) return use_->deletion_due(0);
  return limits_ == nullptr ? kNever : use_->deletion_due(limits_->expiry());
}

// The queue decides this at the end of a batch and not when its timer is due. After a pause of the process, commands
// that use the queue may be waiting, and they come first.
void ClassicQueue::end_use_batch(const Now& now, QueueEffects& effects) {
  // The mirrors of an abandoned queue keep its last nodes. They show the next owner that the queue had consumers.
  if (!is_abandoned()) messages_.record_consumer_nodes(use_->nodes());
  if (deletion_due() > now.instant_ms) return;
  use_->on_deletion_requested(now.instant_ms);
  if (effects.majority == Majority::lost) return touch(now.instant_ms);
  effects.deletions.push_back({messages_.ref(), is_abandoned() ? DeletionCause::auto_delete : DeletionCause::expiry});
}

void ClassicQueue::await_consumers(std::span<const NodeId> nodes, const Now& now) {
  if (use_ == nullptr) return;
  for (const NodeId node : nodes) use_->await(node, now.instant_ms);
}

// ---- nodes and storage ----

bool ClassicQueue::on_node_down(NodeId node, const Now& now, QueueEffects& effects, bool ended) {
  confirms_.drop_node(node);
  std::erase_if(pending_gets_, [&](const Get& get) { return get.session.node == node; });
  // Remove the consumers first, so that they do not receive the requeued messages.
  const bool left = consumers_ != nullptr && consumers_->remove_node(node);
  const std::size_t held_before = messages_.unacked().size();
  if (takeover() != nullptr) takeover()->on_node_down(node);
  // A broken link is not the fault of a message, and must not bring it to its delivery limit.
  messages_.unacked().take_node(node, [&](UnackedMessage&& delivery) {
    if (delivery.queued.redelivered != 0) effects.count(&MessageCounts::requeued_again);
    if (quorum_ != nullptr && ended) return quorum_->returned.add(std::move(delivery));
    finish_delivery(std::move(delivery), AckOutcome::requeued, effects);
  });
  const bool came_back = messages_.unacked().size() != held_before;
  if (came_back) {
    if (quorum_ != nullptr) quorum_->returned.requeue(RequeueCause::channel_end, now.instant_ms);
    on_head_changed(effects);
    if (partition_ != nullptr && !ended) partition_->await_former_consumer(now);
    has_requeued_ = true;
    enforce_length_limit(effects);
  }
  // The end of a process may be a guess from refused connections (decision 33). A wrong one would cost a durable
  // queue its confirmed messages, so such a queue awaits the consumers for some seconds in any case.
  const bool are_consumers_gone = (ended && !messages_.is_durable()) || mutant("delete_as_former_owner");
  const bool was_used = use_ != nullptr && use_->on_node_down(node, are_consumers_gone, now.instant_ms);
  if (was_used) touch(now.instant_ms);
  if (left) on_consumers_removed(now, effects);
  return left || came_back || was_used;
}

bool ClassicQueue::on_node_ended(NodeId node, const Now& now) {
  if (use_ == nullptr || messages_.is_durable() || !use_->on_node_ended(node)) return false;
  touch(now.instant_ms);
  return true;
}

QueueContents ClassicQueue::take_contents() {
  set_partition(nullptr, {});
  quorum_.reset();
  return messages_.take_contents();
}

bool ClassicQueue::take_chunk_requests(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads, bool for_dead) {
  const bool wanted = consumers() > 0 || !pending_gets_.empty() || (takeover() != nullptr && takeover()->is_reading());
  const bool limited = limits_ != nullptr || (quorum_ != nullptr && quorum_->returned.needs_head());
  return messages_.request_chunks({bytes_ahead, wanted, limited, for_dead}, loads);
}

std::uint32_t ClassicQueue::on_chunk_loaded(Level level, Position chunk, const std::vector<StoredMessage>& messages,
                                            const Now& now, QueueEffects& effects) {
  if (messages_.chunks() == nullptr) return 0;
  effects.count_disk_reads(messages.size());
  const std::uint32_t lost = messages_.on_chunk_loaded(level, chunk, messages, now, [&](QueuedMessage rejected) {
    discard(std::move(rejected), DeathReason::rejected, effects);
  });
  on_head_changed(effects);
  enforce_length_limit(effects);
  discard_expired(now.instant_ms, effects);
  reply_to_pending_gets(now, effects);
  deliver_ready(now, effects);
  return lost;
}

bool ClassicQueue::visit_ready(Level level, Position after, ReadyVisitor& visitor) const {
  if (quorum_ != nullptr) return quorum_->returned.visit_ready(after, visitor);
  return messages_.ready().level(level).visit_behind(after, {messages_.chunks(), level}, visitor);
}

std::size_t ClassicQueue::remove_ready(Level level, std::span<const Removal> removals, const Now& now,
                                       QueueEffects& effects) {
  if (quorum_ != nullptr) quorum_->returned.release(removals);
  const std::vector<QueuedMessage> taken = messages_.ready().take(removals, {messages_.chunks(), level});
  for (const QueuedMessage& queued : taken)
    queued.message ? messages_.remove(queued) : messages_.remove_paged(level, queued.position);
  on_head_changed(effects);
  // The next message may have been behind paged-out ones.
  deliver_ready(now, effects);
  return taken.size();
}

MessageBreakdown ClassicQueue::breakdown() const { return breakdown_of(messages_); }

QueueStats ClassicQueue::stats() const {
  QueueStats stats;
  stats.ready = depth().ready;
  stats.unconfirmed_dead = messages_.unconfirmed_dead();
  stats.unacked = depth().unacked;
  stats.consumers = consumers();
  stats.ready_body_bytes = messages_.ready().body_bytes() + (quorum_ == nullptr ? 0 : quorum_->held_back_bytes());
  stats.footprint_bytes = sizeof(ClassicQueue) + messages_.heap_bytes() + confirms_.heap_bytes() +
                          (limits_ == nullptr ? 0 : sizeof(QueueLimits)) +
                          (quorum_ == nullptr ? 0 : sizeof(QuorumParts)) + (use_ == nullptr ? 0 : sizeof(QueueUse));
  if (consumers_ != nullptr) stats.footprint_bytes += sizeof(Consumers) + consumers_->heap_bytes();
  return stats;
}

void ClassicQueue::check_invariants() const {
  std::size_t without_client = 0;
  messages_.unacked().for_each([&](const UnackedMessage& one) { without_client += one.channel.session.id ? 0 : 1; });
  WARREN_CHECK(without_client == parked(), "a message that no client has is ready, parked or held back");
  if (partition_ != nullptr) partition_->check_invariants();
  if (quorum_ != nullptr) quorum_->returned.check_invariants();
  if (takeover() != nullptr) takeover()->check_invariants();
}

}  // namespace warren::broker
