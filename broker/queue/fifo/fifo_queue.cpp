#include "broker/queue/fifo/fifo_queue.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/check.hpp"

namespace warren::broker {
namespace {

// Returns the first serial number for consumer handles. It differs between runs, so that a command for a consumer of an
// earlier run finds no handle. The highest bit is zero to leave room for counting.
std::uint32_t first_serial(QueueId queue, const Now& now) {
  std::uint64_t mixed = queue.value * 0x9e3779b97f4a7c15ull + static_cast<std::uint64_t>(now.wall_s);
  mixed = (mixed ^ mixed >> 29) * 0xbf58476d1ce4e5b9ull + static_cast<std::uint64_t>(now.instant_ms);
  mixed = (mixed ^ mixed >> 32) * 0x94d049bb133111ebull;
  return static_cast<std::uint32_t>(mixed >> 33);
}

}  // namespace

FifoQueue::FifoQueue(QueueRef ref, const QueueSettings& settings, const Now& now)
    : messages_(ref, settings),
      auto_delete_(settings.auto_delete),
      single_active_(settings.single_active_consumer),
      dead_lettering_(settings),
      limits_(QueueLimits::make(settings, now.instant_ms)),
      first_handle_serial_(first_serial(ref.id, now)) {
  update_rules(settings, ref.epoch > Epoch(1), now);
  track_use(settings);
  update_deduplicator(settings);
}

void FifoQueue::update_rules(const QueueSettings& settings, bool follows_owner, const Now& now) {
  const bool has_rules = DeliveryRules::are_needed(settings);
  if (has_rules && rules_ == nullptr) rules_ = std::make_unique<DeliveryRules>(messages_);
  if (rules_ != nullptr && rules_->apply_settings(settings, follows_owner, now))
    blocked_by_ = Blocker::requeue_in_batch;
  if (!has_rules) rules_.reset();
  if (consumers_ != nullptr) consumers_->set_chosen_outside(any_rule(&DeliveryRule::chooses_active_consumer));
}

void FifoQueue::step(std::span<AddressedCommand> commands, const Now& now, QueueEffects& effects) {
  on_head_changed(effects);  // the host may have loaded contents
  if (deduplicator_ != nullptr && deduplicator_->is_new()) [[unlikely]]
    deduplicator_->doubt_acks(messages_.last_delivered());
  for (AddressedCommand& addressed : commands)
    if (!any_rule(&DeliveryRule::intercept, addressed.command, consumers_.get(), now, effects))
      std::visit([&](auto& command) { on(command, now, effects); }, addressed.command);
}

bool FifoQueue::begin_last_deliveries(const Now& now, QueueEffects& effects) {
  bool must_deliver = false;
  for (DeliveryRule* rule : rules()) {
    std::vector<AddressedCommand> deferred = rule->take_deferred(now, effects);
    step(deferred, now, effects);
    must_deliver |=
        rule->begin_last_deliveries(consumers_.get(), any_rule(&DeliveryRule::awaits_reclaims), now, effects);
    on_head_changed(effects);
  }
  return must_deliver;
}

void FifoQueue::end_batch(const Now& now, QueueEffects& effects) {
  if (begin_last_deliveries(now, effects) || blocked_by_ != Blocker::none) {
    blocked_by_ = Blocker::none;
    // Messages that expired while they were unacked must not be delivered again.
    discard_expired_if_room(now.instant_ms, effects);
    deliver_ready(now, effects);
  }
  // After a restart, messages that were unacked are ready and may exceed the limits.
  enforce_length_limit(effects);
  discard_expired_if_room(now.instant_ms, effects);
  // These gets wait for a chunk. If messages were requeued or the queue is empty by now, they may need none.
  if (!pending_gets_.empty()) reply_to_pending_gets(now, effects);
  if (messages_.dead() != nullptr) messages_.end_dead_batch(effects);
  for (DeliveryRule* rule : rules()) rule->end_batch(consumers_.get(), now, effects);
  if (use_ != nullptr) end_use_batch(now, effects);
  if (messages_.keys() != nullptr) [[unlikely]]
    trim_keys(now, effects);
  confirms_.flush(effects);
  messages_.flush(now, effects);
  messages_.set_consumed(consumers() != 0);
  messages_.set_demand(demand());
  if (consumers_ != nullptr) consumers_->end_batch(now.instant_ms, messages_.ready().size() > consumers());
}

void FifoQueue::tick(const Now& now, QueueEffects& effects) {
  discard_expired_if_room(now.instant_ms, effects);
  if (use_ != nullptr && use_->check_awaited(effects.away_nodes, now.instant_ms)) touch(now.instant_ms);
}

void FifoQueue::apply_settings(const QueueSettings& settings, const Now& now, QueueEffects& effects) {
  std::unique_ptr<QueueLimits> limits = QueueLimits::make(settings, now.instant_ms);
  if (limits != nullptr && limits_ != nullptr) limits->continue_from(*limits_);
  limits_ = std::move(limits);
  track_use(settings);
  update_deduplicator(settings);
  dead_lettering_ = DeadLettering(settings);
  update_rules(settings, false, now);
  messages_.end_evictions();
  on_head_changed(effects);
  discard_expired_if_room(now.instant_ms, effects);
  enforce_length_limit(effects);
}

Instant FifoQueue::next_deadline() const {
  Instant next = messages_.has_too_many_dead() ? kNever : messages_.ready().next_deadline();
  if (use_ != nullptr) next = std::min({next, use_->next_check(), deletion_due()});
  if (deduplicator_ != nullptr && messages_.keys() != nullptr)
    next = std::min(next, deduplicator_->deadline(*messages_.keys()));
  for (const DeliveryRule* rule : rules()) next = std::min(next, rule->deadline());
  return next;
}

void FifoQueue::on_deleted(QueueEffects& effects) {
  rules_.reset();
  messages_.clear(effects);
  for (const Get& get : std::exchange(pending_gets_, {})) {
    GetReply reply;
    reply.queue = messages_.ref();
    reply.channel = get.channel;
    reply.status = RequestStatus::undeliverable;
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

// ---- limits ----

// Dropping the head reaches the messages behind the tail too, because they join the line as it gets shorter. Messages
// that are held back for other reasons do not count: the queue would drop all ready ones and still be over its limit.
bool FifoQueue::is_over_limit() const {
  const ReadyMessages& ready = messages_.ready();
  if (rules_ == nullptr) return limits_->is_over_limit(ready.size(), ready.body_bytes());
  const HeldGroup& tail = rules_->held_back().group(HoldReason::behind_tail);
  return limits_->is_over_limit(ready.size() + tail.size(), ready.body_bytes() + tail.body_bytes());
}

void FifoQueue::enforce_length_limit(QueueEffects& effects) {
  if (limits_ == nullptr || is_at_rest(effects.phase)) return;
  while (messages_.ready().available() && is_over_limit()) {
    discard(messages_.ready().pop(), DeathReason::maxlen, effects);
    on_head_changed(effects);
  }
}

void FifoQueue::discard_expired(Instant now, QueueEffects& effects) {
  if (messages_.ready().next_deadline() > now || is_at_rest(effects.phase)) return;
  while (std::optional<QueuedMessage> dead = messages_.ready().pop_expired(now)) {
    discard(std::move(*dead), DeathReason::expired, effects);
    on_head_changed(effects);
  }
}

// A dead message can need a record in memory, but a ready one can be paged out completely. So while the
// dead messages are too many, expired ones stay ready. No client receives them.
void FifoQueue::discard_expired_if_room(Instant now, QueueEffects& effects) {
  if (messages_.ready().next_deadline() > now || is_at_rest(effects.phase)) return;
  while (!messages_.has_too_many_dead()) {
    std::optional<QueuedMessage> dead = messages_.ready().pop_expired(now);
    if (!dead) return;
    discard(std::move(*dead), DeathReason::expired, effects);
    on_head_changed(effects);
  }
}

// ---- auto-delete and x-expires ----

void FifoQueue::track_use(const QueueSettings& settings) {
  if (auto_delete_ || settings.expires_ms)
    start_tracking_use();
  else if (use_ != nullptr && use_->next_check() == kNever)
    use_.reset();
}

void FifoQueue::start_tracking_use() {
  if (use_ != nullptr) return;
  use_ = std::make_unique<QueueUse>();
  if (consumers_ != nullptr)
    consumers_->for_each([this](const QueueConsumer& consumer) { use_->add_consumer(consumer.session.node); });
}

Instant FifoQueue::deletion_due() const {
  if (is_abandoned()) return use_->deletion_due(0);
  return limits_ == nullptr ? kNever : use_->deletion_due(limits_->expiry());
}

bool FifoQueue::must_be_kept(const Now& now, const QueueEffects& effects) const {
  const bool has_dead_letters = dead_lettering_.has_target() && messages_.dead() != nullptr;
  return now.instant_ms < effects.is_kept_until || has_dead_letters || would_lose_dead_letters();
}

bool FifoQueue::would_lose_dead_letters() const {
  if (const DeadMessages* dead = messages_.dead(); dead != nullptr && dead->has_paged_out()) return true;
  if (!dead_lettering_.has_target() || messages_.ready().empty()) return false;
  return messages_.may_hide_expired() || (limits_ != nullptr && is_over_limit());
}

// The queue decides this at the end of a batch and not when its timer is due. After a pause of the process, commands
// that use the queue may be waiting, and they come first.
void FifoQueue::end_use_batch(const Now& now, QueueEffects& effects) {
  // The mirrors of an abandoned queue keep its last nodes. They show the next owner that the queue had consumers.
  if (!is_abandoned()) messages_.record_consumer_nodes(use_->nodes());
  // Without a majority the gate answers a basic.get, so the queue does not see that it is used.
  if (effects.majority == Majority::lost) touch(now.instant_ms);
  const auto must_wait = [&] { return effects.majority == Majority::lost || must_be_kept(now, effects); };
  if (use_->is_put_off() && !must_wait()) use_->on_wait_ended();
  if (deletion_due() > now.instant_ms) return;
  if (must_wait()) return use_->on_deletion_put_off(now.instant_ms);
  use_->on_deletion_requested(now.instant_ms);
  effects.deletions.push_back({messages_.ref(), is_abandoned() ? DeletionCause::auto_delete : DeletionCause::expiry});
}

void FifoQueue::await_consumers(std::span<const NodeId> nodes, const Now& now) {
  if (use_ == nullptr) return;
  for (const NodeId node : nodes) use_->await(node, now.instant_ms);
}

void FifoQueue::count_unacked(std::map<SessionRef, std::uint64_t>& counts) const {
  if (consumers_ == nullptr) return;
  consumers_->for_each([&](const QueueConsumer& consumer) {
    if (consumer.unacked != 0) counts[consumer.session] += consumer.unacked;
  });
}

// ---- nodes and storage ----

bool FifoQueue::on_node_down(NodeId node, const Now& now, QueueEffects& effects, bool ended) {
  confirms_.drop_node(node);
  std::erase_if(pending_gets_, [&](const Get& get) { return get.session.node == node; });
  // Consumers that may return must also prevent a deletion with if-unused.
  if (!ended && consumers() != 0) start_tracking_use();
  // Remove the consumers first, so that they do not receive the requeued messages.
  const bool left = consumers_ != nullptr && consumers_->remove_node(node);
  const std::size_t held_before = messages_.unacked().size();
  for (DeliveryRule* rule : rules()) rule->on_node_down(node);
  messages_.unacked().take_node(node, [&](UnackedMessage&& delivery) {
    if (delivery.queued.redelivered != 0) effects.count(&MessageCounts::requeued_again);
    if (deduplicator_ != nullptr) deduplicator_->doubt_acks(delivery.queued.position);
    // The loss of a node is not the fault of a message, so the rules do not see it, and it keeps its delivery count.
    finish_delivery(std::move(delivery), AckOutcome::requeued, effects);
  });
  const bool came_back = messages_.unacked().size() != held_before;
  if (came_back) end_requeue(RequeueCause::broker, !ended, now, effects);
  // The clients of a node that has restarted reconnect, so a durable queue awaits them for some seconds in any case.
  const bool are_consumers_gone = ended && !messages_.is_durable();
  const bool was_used = use_ != nullptr && use_->on_node_down(node, are_consumers_gone, now.instant_ms);
  if (was_used) touch(now.instant_ms);
  if (left) on_consumers_removed(now, effects);
  return left || came_back || was_used;
}

bool FifoQueue::on_node_ended(NodeId node, const Now& now) {
  if (use_ == nullptr || messages_.is_durable() || !use_->on_node_ended(node)) return false;
  touch(now.instant_ms);
  return true;
}

QueueContents FifoQueue::take_contents() {
  // Otherwise these messages would count as delivered.
  for (DeliveryRule* rule : rules()) rule->release_all();
  rules_.reset();
  return messages_.take_contents();
}

FifoMessages::Demand FifoQueue::demand() const {
  using enum FifoMessages::Demand;
  if (messages_.ready().empty()) return none;
  if (any_rule(&DeliveryRule::waits_for_chunks)) return all_levels;
  // If anything had been waiting for this message, the batch would have taken it.
  if (messages_.ready().available()) return none;
  const bool is_client_waiting = !pending_gets_.empty() || (consumers_ != nullptr && consumers_->can_receive());
  return is_client_waiting || (limits_ != nullptr && is_over_limit()) ? next_message : none;
}

bool FifoQueue::take_chunk_requests(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads, bool for_dead) {
  const bool wanted = consumers() > 0 || !pending_gets_.empty() || any_rule(&DeliveryRule::waits_for_chunks);
  const bool limited = limits_ != nullptr || any_rule(&DeliveryRule::needs_head);
  return messages_.request_chunks({bytes_ahead, wanted, limited, for_dead}, loads);
}

std::uint32_t FifoQueue::on_chunk_loaded(Priority priority, Position chunk, const std::vector<StoredMessage>& messages,
                                         const Now& now, QueueEffects& effects) {
  if (messages_.chunks() == nullptr) return 0;
  effects.count_disk_reads(messages.size());
  const std::uint32_t lost = messages_.on_chunk_loaded(priority, chunk, messages, now);
  on_head_changed(effects);
  enforce_length_limit(effects);
  discard_expired_if_room(now.instant_ms, effects);
  reply_to_pending_gets(now, effects);
  deliver_ready(now, effects);
  return lost;
}

bool FifoQueue::visit_ready(Priority priority, Position after, ReadyVisitor& visitor) const {
  for (const DeliveryRule* rule : rules())
    if (const std::optional<bool> is_complete = rule->visit_ready(priority, after, visitor)) return *is_complete;
  return messages_.ready().priority(priority).visit_behind(after, {messages_.chunks(), priority}, visitor);
}

std::size_t FifoQueue::remove_ready(Priority priority, std::span<const Removal> removals, const Now& now,
                                    QueueEffects& effects) {
  for (DeliveryRule* rule : rules()) rule->release(removals);
  const std::vector<QueuedMessage> taken = messages_.ready().take(removals, {messages_.chunks(), priority});
  for (const QueuedMessage& queued : taken) {
    if (queued.message)
      messages_.remove(queued);
    else
      messages_.remove_paged(priority, queued.position);
  }
  on_head_changed(effects);
  // The next message may have been behind paged-out ones.
  deliver_ready(now, effects);
  return taken.size();
}

// ---- for operators ----

QueueDepth FifoQueue::depth() const {
  return {ready_count(), messages_.unacked().size() - held_back() + messages_.dead_count()};
}

QueueStats FifoQueue::stats() const {
  QueueStats stats;
  stats.ready = depth().ready;
  stats.unconfirmed_dead = messages_.dead_count();
  stats.unacked = depth().unacked;
  stats.consumers = consumers();
  stats.ready_body_bytes = ready_body_bytes();
  stats.footprint_bytes = sizeof(FifoQueue) + messages_.heap_bytes() + confirms_.heap_bytes();
  if (limits_ != nullptr) stats.footprint_bytes += sizeof(QueueLimits);
  if (rules_ != nullptr) stats.footprint_bytes += rules_->footprint_bytes();
  if (use_ != nullptr) stats.footprint_bytes += sizeof(QueueUse);
  if (consumers_ != nullptr) stats.footprint_bytes += sizeof(Consumers) + consumers_->heap_bytes();
  if (const KeyTable* keys = messages_.keys(); deduplicator_ != nullptr)
    stats.deduplication = {deduplicator_->duplicates(), keys == nullptr ? 0 : keys->size(),
                           keys == nullptr ? KeyTable::Evictions() : keys->evictions()};
  return stats;
}

MessageBreakdown FifoQueue::breakdown() const {
  const MessageTotals ready = messages_.ready().in_memory();
  MessageBreakdown found{.ready_in_memory = ready.messages,
                         .persistent = ready.persistent + messages_.ready().size() - ready.messages};
  messages_.unacked().for_each([&](const UnackedMessage& delivery) {
    const Message* const message = delivery.queued.message.get();
    const bool has_client = !hold_reason(delivery);
    if (message != nullptr) ++(has_client ? found.unacked_in_memory : found.ready_in_memory);
    if (has_client) found.unacked_body_bytes += message == nullptr ? delivery.body_bytes : message->body_bytes();
    if (message == nullptr || message->traits().persistent) ++found.persistent;
  });
  if (const DeadMessages* dead = messages_.dead()) {
    found.unacked_in_memory += dead->bodies().count();
    found.unacked_body_bytes += dead->body_bytes();
    found.persistent += dead->size();
    dead->bodies().for_each(
        [&](const QueuedMessage& one) { found.persistent -= one.message->traits().persistent ? 0 : 1; });
  }
  if (!messages_.is_durable()) found.persistent = 0;
  return found;
}

QueueDescription FifoQueue::describe() const {
  QueueDescription description;
  if (messages_.ready().available()) description.next_message = messages_.ready().head().message.get();
  if (consumers_ != nullptr) {
    description.can_deliver = consumers_->can_receive();
    description.active_consumer = consumers_->active();
  }
  description.delivery_counts = messages_.delivery_counts();
  if (repeated_message_id_ != nullptr) description.repeated_message_id = *repeated_message_id_;
  for (const DeliveryRule* rule : rules()) rule->describe(description);
  return description;
}

WaitingMessages FifoQueue::waiting(const Now& now) const {
  WaitingMessages found{.has_dead_letter_target = dead_lettering_.has_target(),
                        .are_held_back = messages_.ready().empty() && held_back() != 0};
  Position oldest = messages_.first_ready();
  if (held_back() != 0)
    oldest = messages_.unacked().first_position(oldest, [](const auto& one) { return hold_reason(one).has_value(); });
  if (oldest < messages_.next_position())
    found.oldest_age_s =
        std::max<std::int64_t>(now.wall_s - messages_.arrivals().time_of(oldest).value_or(now.wall_s), 0);
  if (const Instant deadline = messages_.ready().next_deadline(); deadline != kNever)
    found.expires_in_s = (deadline - now.instant_ms) / 1000;
  if (limits_ == nullptr) return found;
  // The first message may be paged out.
  if (!found.expires_in_s && limits_->message_ttl_ms() != kUnlimited)
    found.expires_in_s = limits_->message_ttl_ms() / 1000 - found.oldest_age_s;
  found.room = limits_->room(limited_length());
  found.drops_when_full = limits_->drops_head();
  return found;
}

void FifoQueue::check_invariants() const {
  std::size_t without_client = 0;
  messages_.unacked().for_each([&](const UnackedMessage& one) { without_client += hold_reason(one) ? 1 : 0; });
  WARREN_CHECK(without_client == held_back(), "a message that no client has is ready or held back");
  if (rules_ != nullptr) rules_->held_back().check_invariants();
  if (messages_.keys() != nullptr) messages_.keys()->check_invariants();
  for (const DeliveryRule* rule : rules()) rule->check_invariants();
}

}  // namespace warren::broker
