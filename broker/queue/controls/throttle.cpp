#include "broker/queue/controls/throttle.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/check.hpp"

namespace warren::broker {

bool Throttle::apply_settings(const QueueSettings& settings, const Now& now) {
  fill(now.instant_ms);
  rate_ = settings.delivery_rate;
  is_paused_ = settings.is_paused;
  tokens_ = std::min(tokens_, capacity());
  return false;
}

double Throttle::capacity() const { return std::max(rate_.value_or(1), 1.0); }

void Throttle::fill(Instant now) {
  const double elapsed_s = static_cast<double>(std::max<Instant>(now - filled_at_, 0)) / 1000;
  const double taken = std::exchange(taken_, 0);
  filled_at_ = std::max(filled_at_, now);
  if (!rate_) return;
  const double filled = std::min(tokens_ + elapsed_s * *rate_, capacity());
  tokens_ = std::min(filled - taken, capacity());
}

bool Throttle::intercept(const QueueCommand&, Consumers*, const Now& now, QueueEffects&) {
  fill(now.instant_ms);
  return false;
}

bool Throttle::begin_last_deliveries(Consumers*, bool, const Now& now, const QueueEffects&) {
  fill(now.instant_ms);
  return has_token();
}

void Throttle::end_batch(const Consumers* consumers, const Now& now, QueueEffects&) {
  fill(now.instant_ms);
  next_token_at_ = kNever;
  const bool is_wanted = consumers != nullptr && consumers->size() != 0 && !messages_.ready().empty();
  if (!is_wanted || is_paused_ || has_token()) return;
  const double wait_ms = std::ceil((1 - tokens_) / *rate_ * 1000);
  next_token_at_ = now.instant_ms + std::max<Instant>(static_cast<Instant>(wait_ms), 1);
}

// A full bucket shows that the consumers take fewer messages than the rate allows.
void Throttle::describe(QueueDescription& description) const {
  description.is_throttled = is_paused_ || (rate_ && tokens_ < capacity());
}

void Throttle::check_invariants() const {
  WARREN_CHECK(tokens_ >= 0 && tokens_ <= capacity(), "a queue delivers only with a token, and saves up few");
}

}  // namespace warren::broker
