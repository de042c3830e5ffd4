#include "broker/queue/delayed/delayed_queue.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/queue/confirms.hpp"
#include "broker/queue/delayed/delay_headers.hpp"
#include "broker/queue/delayed/delayed_messages.hpp"

namespace warren::broker {
namespace {

// The owner and a mirror each cut the time to whole milliseconds.
constexpr Instant kDueRounding_ms = 2;
constexpr std::size_t kDuePerTickMax = 128;
constexpr Instant kDuePause_ms = 100;
// The due times of a former owner were earlier by the time that its batches took.
constexpr Instant kFormerOwnerLead_ms = 1000;
// With this many chunks, new messages count as a backlog.
constexpr std::size_t kDelayedBacklogChunks = 16;

class DelayedQueue final : public Queue {
 public:
  DelayedQueue(QueueRef ref, const QueueSettings& settings, const Now& now)
      : messages_(ref, now), limit_(settings.max_length), created_(now.instant_ms), is_durable_(settings.durable) {}

  // Clients cannot name the queue, so it gets no other commands.
  void step(std::span<AddressedCommand> commands, const Now& now, QueueEffects& effects) override {
    for (AddressedCommand& addressed : commands)
      if (auto* enqueue = std::get_if<Enqueue>(&addressed.command))
        on(*enqueue, now, effects);
      else if (const auto* barrier = std::get_if<Barrier>(&addressed.command))
        effects.events.push_back({barrier->session, BarrierPassed{messages_.ref()}});
  }
  void end_batch(const Now& now, QueueEffects& effects) override {
    messages_.set_time(now);
    if (messages_.due() != nullptr) messages_.end_due_batch(is_durable_, effects);
    confirms_.flush(effects);
    messages_.storage().flush(messages_.ref().id, effects.wal, effects.replication);
    messages_.storage().chunks().take_erased(messages_.ref().id, effects.erased_chunks);
  }
  // Only this function makes messages due, which bounds the work of a step.
  void tick(const Now& now, QueueEffects& effects) override;
  Instant next_deadline() const override { return std::min(next_delivery(), messages_.next_check()); }
  void apply_settings(const QueueSettings& settings, const Now&, QueueEffects&) override {
    limit_ = settings.max_length;
  }
  void on_deleted(QueueEffects& effects) override {
    confirms_.flush(effects);
    const QueueContents contents = messages_.take_contents();
    contents.storage->chunks().clear();
    contents.storage->chunks().take_erased(messages_.ref().id, effects.erased_chunks);
  }
  bool on_node_down(NodeId node, const Now&, QueueEffects&, bool) override {
    confirms_.drop_node(node);
    return false;
  }

  DeadMessages* dead_messages() const override { return messages_.due(); }

  QueueMessages& messages() override { return messages_; }
  const QueueMessages& messages() const override { return messages_; }
  void set_mirrored(bool on) override { messages_.storage().set_mirrored(on); }
  QueueContents take_contents() override { return messages_.take_contents(); }
  bool take_chunk_requests(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads, bool for_dead) override {
    if (for_dead) messages_.request_chunks(bytes_ahead, loads);
    return !for_dead || (messages_.due() != nullptr && messages_.due()->needs_chunks());
  }
  std::uint32_t on_chunk_loaded(Priority, Position chunk, const std::vector<StoredMessage>& messages, const Now&,
                                QueueEffects&) override {
    const std::vector<Position> lost = messages_.on_chunk_loaded(chunk, messages);
    for (const Position position : lost) messages_.remove(position, is_durable_);
    return static_cast<std::uint32_t>(lost.size());
  }
  bool visit_ready(Priority, Position after, ReadyVisitor& visitor) const override {
    return messages_.visit_behind(after, visitor);
  }
  std::size_t remove_ready(Priority, std::span<const Removal> removals, const Now&, QueueEffects&) override {
    std::size_t removed = 0;
    for (const Removal& removal : removals)
      if (messages_.remove(removal.position, is_durable_)) ++removed;
    return removed;
  }

  // The totals of vhosts and nodes do not count held messages.
  QueueDepth depth() const override { return {}; }
  QueueStats stats() const override {
    return {
        .ready = messages_.size(), .ready_body_bytes = messages_.body_bytes(), .overdue_ms = messages_.overdue_ms()};
  }
  MessageBreakdown breakdown() const override { return {}; }

 private:
  void on(Enqueue& enqueue, const Now& now, QueueEffects& effects);
  bool has_room_for(const Delay& delay) const;
  void record(const QueuedMessage& queued, WalBypass bypass, const Now& now, QueueEffects& effects);
  Instant next_delivery() const { return std::max(messages_.next_due(), paused_until_); }

  DelayedMessages messages_;
  BatchConfirms confirms_;
  std::optional<std::int64_t> limit_;  // of messages_.size()
  Instant created_;
  Instant paused_until_ = 0;
  Position first_own_ = ~Position{0};  // earlier messages come from a former owner or process
  bool is_durable_;
};

// A retry comes from a divergent replica or a backup, and was accepted within the limit.
bool DelayedQueue::has_room_for(const Delay& delay) const {
  if (messages_.ref().epoch > kLastEpochWithPositions) return false;
  return delay.is_retry || !limit_ || std::cmp_less(messages_.size(), *limit_);
}

void DelayedQueue::on(Enqueue& enqueue, const Now& now, QueueEffects& effects) {
  const QueueRef ref = messages_.ref();
  const bool is_recorded = is_durable_ || effects.replication != nullptr;
  SenderTable* const senders = enqueue.is_numbered() ? &messages_.storage().senders(ref.epoch) : nullptr;
  if (senders != nullptr && !confirms_.admit(enqueue, *senders, ref, is_durable_, effects)) return;
  const Delay delay = delay_of(*enqueue.message);
  if (!has_room_for(delay)) {
    if (senders != nullptr) senders->on_rejected(enqueue);
    return confirms_.reject(enqueue);
  }
  confirms_.accept(enqueue, is_recorded);
  const Instant due = now.instant_ms + delay.duration_ms + kDueRounding_ms;
  const QueuedMessage& queued = messages_.add(std::move(enqueue.message), enqueue.redelivered, due);
  first_own_ = std::min<Position>(first_own_, queued.position);
  effects.count(&MessageCounts::publish);
  record(queued, wal_bypass_for(enqueue), now, effects);
}

void DelayedQueue::record(const QueuedMessage& queued, WalBypass bypass, const Now& now, QueueEffects& effects) {
  const QueueId id = messages_.ref().id;
  if (effects.replication != nullptr)
    effects.replication->enqueue(id, queued.position, queued.message, to_wall(queued.deadline, time_left_at(now)));
  if (!is_durable_) return;
  effects.count_disk_write();
  const WallMs due = to_wall(queued.deadline, messages_.stored_time(now));
  if (messages_.chunks()->size() >= kDelayedBacklogChunks)
    effects.wal.enqueue_backlog(id, queued.position, queued.message, due, bypass);
  else
    effects.wal.enqueue_new(id, queued.position, queued.message, due, bypass);
}

void DelayedQueue::tick(const Now& now, QueueEffects& effects) {
  if (effects.majority == Majority::lost) paused_until_ = now.instant_ms + kDuePause_ms;
  for (std::size_t left = kDuePerTickMax; left > 0 && next_delivery() <= now.instant_ms; --left)
    messages_.make_next_due(first_own_, created_ + kFormerOwnerLead_ms);
}

std::unique_ptr<Queue> make_delayed_queue(QueueRef ref, const QueueSettings& settings, const Now& now) {
  return std::make_unique<DelayedQueue>(ref, settings, now);
}

}  // namespace

const QueueTypeInfo kDelayedQueue{.erlang_name = "delayed",
                                  .arguments = {},
                                  .not_arguments = {},
                                  .not_consumer_arguments = {},
                                  .make = make_delayed_queue};

std::optional<std::int64_t> delayed_limit(const amqp::Table& arguments, const amqp::Table* policy) {
  std::optional<std::int64_t> limit;
  for (const amqp::Value* value :
       {arguments.find(kMaxDelayedArgument), policy ? policy->find(kMaxDelayedKey) : nullptr})
    if (const auto number = value == nullptr ? std::nullopt : amqp::as_integer(*value))
      limit = std::min(*number, limit.value_or(*number));
  return limit;
}

}  // namespace warren::broker
