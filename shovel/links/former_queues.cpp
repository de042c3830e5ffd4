#include "shovel/links/former_queues.hpp"

#include <fmt/core.h>

#include <utility>

#include "shovel/close_cause.hpp"

namespace warren::shovel {
namespace {

constexpr Instant kForwardedCheck_ms = 100;
// The source counts a message as delivered before it has sent it, for example while it reads it from the disk.
constexpr Instant kFirstDeliveryWait_ms = 5000;
// A former queue holds up the present one for at most this time without progress. It may be a stream, which is never
// empty, or have a message that the destination always refuses.
constexpr Instant kForwardedIdleMax_ms = 30'000;
// Also the time in which a publish that was routed before the unbinding can still reach its queue.
constexpr Instant kEmptiedCheck_ms = 5000;
constexpr int kDeletionAttemptsMax = 2;  // for each former queue

}  // namespace

FormerQueues::FormerQueues(const Plan& plan, Environment& environment, std::function<void()> reconnect)
    : plan_(plan), environment_(environment), reconnect_(std::move(reconnect)) {
  for (const FormerQueue& former : plan.former_queues) entries_.push_back({former});
}

void FormerQueues::start(Client& source, const Relay& relay) {
  source_ = &source;
  relay_ = &relay;
  forwarded_ = nullptr;
  has_delivered_ = false;
  deleting_ = nullptr;
  emptied_.clear();
  check_at_ = kNever;
}

// ---- unbinding ----

void FormerQueues::unbind(OnUnbound then) {
  on_unbound_ = std::move(then);
  unbind_from(0, 0);
}

void FormerQueues::unbind_from(std::size_t index, std::uint64_t ready) {
  while (index < entries_.size() && (entries_[index].is_done || entries_[index].is_stuck)) ++index;
  if (index == entries_.size()) return on_all_unbound(ready);
  Entry& entry = entries_[index];
  const auto skip = [this, &entry, index, ready](const amqp::ChannelClose& error) {
    on_unavailable(entry, error);
    unbind_from(index + 1, ready);
  };
  const auto on_counted = [this, &entry, index, ready](const Received& reply) {
    const std::uint32_t messages = reply.as<amqp::QueueDeclareOk>()->message_count;
    if (messages == 0) emptied_.push_back(&entry);
    if (messages != 0 && forwarded_ == nullptr) forwarded_ = &entry;
    unbind_from(index + 1, ready + messages);
  };
  const FormerQueue& former = entry.former;
  const auto count = [this, &former, on_counted, skip](const Received&) {
    source_->call(kControlChannel, amqp::QueueDeclare{.queue = former.name, .passive = true}, on_counted, skip);
  };
  source_->call(kControlChannel,
                amqp::QueueUnbind{.queue = former.name, .exchange = former.exchange, .routing_key = former.key}, count,
                skip);
}

void FormerQueues::on_all_unbound(std::uint64_t ready) {
  active_at_ = now();
  if (forwarded_ != nullptr) {
    check_at_ = now() + kForwardedCheck_ms;
  } else {
    if (!emptied_.empty()) check_at_ = now() + kEmptiedCheck_ms;
    for (Entry& entry : entries_) entry.is_stuck = false;
  }
  std::exchange(on_unbound_, {})(ready);
}

// The next connection tries a queue again if it still exists, for example on a node that is down.
void FormerQueues::on_unavailable(Entry& entry, const amqp::ChannelClose& error) {
  entry.is_done = close_cause(error.reply_text) == CloseCause::absent;
  if (!entry.is_done) report_kept(entry, error.reply_text);
}

// ---- forwarding ----

void FormerQueues::on_delivery() {
  active_at_ = now();
  has_delivered_ = true;
}

// With another mode than on-confirm, the relay may have the only copy of its messages.
bool FormerQueues::may_reconnect() const {
  return plan_.settings()->ack_mode == AckMode::on_confirm || relay_->empty();
}

Instant FormerQueues::poll() {
  if (now() < check_at_) return check_at_;
  // One call at a time: an error closes the channel, and the calls behind it would get no answer.
  if (source_->has_calls()) return kNever;
  check_at_ = kNever;
  if (forwarded_ == nullptr) {
    check_next_emptied();
  } else {
    source_->call(
        kControlChannel, amqp::QueueDeclare{.queue = forwarded_->former.name, .passive = true},
        [this](const Received& reply) { on_forwarded_counted(reply.as<amqp::QueueDeclareOk>()->message_count); });
  }
  return check_at_;
}

void FormerQueues::on_forwarded_counted(std::uint32_t ready) {
  const bool awaits_destination = !relay_->empty() && (relay_->refusal().empty() || relay_->is_nacked());
  if (awaits_destination || source_->partial_body_bytes() != 0) active_at_ = now();
  const Instant idle_ms = now() - active_at_;
  const bool is_quiet = idle_ms >= (has_delivered_ ? kForwardedCheck_ms : kFirstDeliveryWait_ms);
  if (ready == 0 && relay_->empty() && is_quiet) return reconnect_();
  if (idle_ms < kForwardedIdleMax_ms || !may_reconnect()) {
    check_at_ = now() + kForwardedCheck_ms;
    return;
  }
  forwarded_->is_stuck = true;
  report_kept(*forwarded_, "some of its messages cannot currently be forwarded");
  reconnect_();
}

// ---- deletion ----

void FormerQueues::check_next_emptied() {
  std::erase_if(emptied_, [](const Entry* entry) { return entry->is_done; });
  if (emptied_.empty()) return;
  Entry& entry = *emptied_.front();
  emptied_.pop_front();
  check_at_ = now() + kEmptiedCheck_ms;
  source_->call(
      kControlChannel, amqp::QueueDeclare{.queue = entry.former.name, .passive = true},
      [this, &entry](const Received& reply) { on_emptied_counted(entry, *reply.as<amqp::QueueDeclareOk>()); },
      [this, &entry](const amqp::ChannelClose& error) { on_unavailable(entry, error); });
}

void FormerQueues::on_emptied_counted(Entry& entry, const amqp::QueueDeclareOk& counts) {
  emptied_.push_back(&entry);
  // The messages of an earlier connection have returned. The next connection forwards them.
  if (counts.message_count != 0 && may_reconnect()) return reconnect_();
  if (counts.message_count != 0 || counts.consumer_count != 0) return;
  deleting_ = &entry;
  const auto on_deleted = [this](const Received&) {
    std::exchange(deleting_, nullptr)->is_done = true;
    check_at_ = now();
  };
  const auto on_refused = [this, &entry](const amqp::ChannelClose& error) {
    deleting_ = nullptr;
    entry.is_done = ++entry.deletions == kDeletionAttemptsMax;
    if (entry.is_done) report_kept(entry, error.reply_text);
  };
  source_->call(kControlChannel, amqp::QueueDelete{.queue = entry.former.name, .if_unused = true, .if_empty = true},
                on_deleted, on_refused);
}

// RabbitMQ refuses the conditions of a deletion for a quorum queue, and closes the connection.
bool FormerQueues::learn_from(const Failure& failure) {
  Entry* entry = std::exchange(deleting_, nullptr);
  if (entry == nullptr || failure.code != static_cast<std::uint16_t>(amqp::ReplyCode::not_implemented)) return false;
  entry->is_done = true;
  report_kept(*entry, failure.text);
  return true;
}

void FormerQueues::report_kept(const Entry& entry, std::string_view reason) {
  environment_.effects.emplace_back(
      LogLine(fmt::format("{}: its former queue '{}' remains on {}: {}. Move its messages, then delete it",
                          subject_of(plan_.key), entry.former.name, source_->uri().shown, reason),
              LogLevel::warning, LogCategory::federation));
}

}  // namespace warren::shovel
