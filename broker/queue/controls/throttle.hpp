// The delivery rule that pauses a queue, and limits its deliveries per second.
//
// The rule is a token bucket. Every delivery takes one token, whether it goes to a consumer or answers a basic.get. The
// bucket fills at the queue's rate, and holds the tokens of one second, but at least one. A paused queue hands out no
// tokens. All deliveries of a queue start at its owner, so one bucket covers the consumers on all nodes.
//
// The messages stay ready while they wait, so TTLs and length limits apply to them as usual.
#pragma once

#include <cstddef>
#include <optional>

#include "broker/queue/fifo/delivery_rule.hpp"

namespace warren::broker {

class Throttle final : public DeliveryRule {
 public:
  // If `follows_owner`, the token bucket starts empty, because the queue's former owner may just have used up its
  // tokens. Otherwise it starts with one token. Requires: `messages` outlives this.
  Throttle(const FifoMessages& messages, bool follows_owner, const Now& now)
      : messages_(messages), tokens_(follows_owner ? 0 : 1), filled_at_(now.instant_ms) {}

  bool apply_settings(const QueueSettings& settings, const Now& now) override;
  void release_all() override {}

  bool intercept(const QueueCommand& command, Consumers* consumers, const Now& now, QueueEffects& effects) override;

  bool is_paused() const override { return is_paused_; }
  bool may_skip_line(const Consumers&) const override { return has_token(); }
  bool prepare_head() override { return has_token(); }
  void on_delivered(const ConsumerChannel&, ConsumerHandle) override { ++taken_; }
  void on_undelivered() override { --taken_; }

  bool begin_last_deliveries(Consumers* consumers, bool awaits_reclaims, const Now& now,
                             const QueueEffects& effects) override;
  void end_batch(const Consumers* consumers, const Now& now, QueueEffects& effects) override;
  Instant deadline() const override { return next_token_at_; }

  void describe(QueueDescription& description) const override;
  std::size_t footprint_bytes() const override { return sizeof(Throttle); }
  void check_invariants() const override;

 private:
  double capacity() const;
  bool has_token() const { return !is_paused_ && (!rate_ || tokens_ - taken_ >= 1); }
  // Refills the token bucket for the time since the last call, and subtracts the tokens that deliveries have taken.
  void fill(Instant now);

  const FifoMessages& messages_;
  std::optional<double> rate_;  // tokens added per second; nullopt if the delivery rate is unlimited
  bool is_paused_ = false;
  double tokens_;  // the number of tokens in the bucket at time filled_at_
  // The tokens that deliveries have taken since the last fill(). on_delivered() does not know the time, so fill()
  // subtracts them at the end of the batch.
  double taken_ = 0;
  Instant filled_at_;
  Instant next_token_at_ = kNever;  // when the next token is available; kNever unless a consumer waits for it
};

}  // namespace warren::broker
