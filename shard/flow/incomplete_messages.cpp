#include "shard/flow/incomplete_messages.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace warren::shard {

bool IncompleteMessages::set_bytes(SessionId session, VhostId vhost, std::uint64_t bytes) {
  Holder& holder = holders_[session];
  const std::uint64_t before = std::exchange(holder.bytes, bytes);
  if (before == 0) holder.vhost = vhost;
  shares_.add(holder.vhost, bytes);
  shares_.remove(holder.vhost, before);
  has_changed_ = true;
  if (turn_ && turn_->session == session) {
    if (bytes > before) turn_->taken_bytes += bytes - before;
    if (bytes < before && bytes <= kSmallBytes) turn_.reset();
  }
  if (bytes != 0 || !holders_.take(session).is_held) return false;
  --held_count_;
  return true;
}

std::vector<IncompleteMessages::Decision> IncompleteMessages::decide(const Conditions& conditions, Instant now) {
  std::vector<Decision> decisions;
  if (!has_changed_ && conditions == conditions_ && now < deadline()) return decisions;
  conditions_ = conditions;
  if (turn_ && is_over_limit()) check_turn(now, decisions);
  if (!is_over_limit()) {
    turn_.reset();
  } else if (!turn_) {
    const SessionId next = next_for_turn();
    last_turn_ = holders_[next].vhost;
    turn_ = Turn{.session = next, .taken_bytes = holders_[next].bytes};
  }
  if (turn_ || conditions.has_alarm || held_count_ != 0) update_holds(decisions);
  if (turn_ && held_count_ == 0 && !conditions.has_alarm) {
    turn_->deadline = kNever;
  } else if (turn_ && turn_->deadline == kNever) {
    turn_->deadline = now + kProgressTime_ms;
    turn_->checked_bytes = turn_->taken_bytes;
  }
  has_changed_ = false;
  return decisions;
}

// The vhosts follow each other in descending order of their ids.
SessionId IncompleteMessages::next_for_turn() const {
  std::tuple<bool, VhostId, std::uint64_t, SessionId> best;
  holders_.for_each([&](SessionId session, const Holder& holder) {
    if (is_over_share(holder)) best = std::max(best, {holder.vhost < last_turn_, holder.vhost, holder.bytes, session});
  });
  return std::get<SessionId>(best);
}

void IncompleteMessages::check_turn(Instant now, std::vector<Decision>& decisions) {
  // The step that completes a message may begin the next one.
  const std::uint64_t bytes_max =
      std::max(2 * conditions_.limit_bytes, conditions_.message_bytes_max + 2 * kSmallBytes);
  if (turn_->taken_bytes > bytes_max) return close(turn_->session, Decision::Kind::close_too_large, decisions);
  if (now < turn_->deadline) return;
  turn_->deadline = kNever;
  if (turn_->taken_bytes - turn_->checked_bytes >= kProgressBytesMin) return;
  close(turn_->session, Decision::Kind::close_too_slow, decisions);
  if (!conditions_.has_alarm) return;
  // All publishers wait, and a turn for each of many idle sessions would take too long.
  std::vector<std::pair<std::uint64_t, SessionId>> by_size;
  holders_.for_each([&](SessionId session, const Holder& holder) { by_size.emplace_back(holder.bytes, session); });
  for (std::ranges::sort(by_size); is_over_limit(); by_size.pop_back())
    close(by_size.back().second, Decision::Kind::close_too_slow, decisions);
}

void IncompleteMessages::close(SessionId session, Decision::Kind kind, std::vector<Decision>& decisions) {
  decisions.push_back({session, kind});
  set_bytes(session, {}, 0);
}

void IncompleteMessages::update_holds(std::vector<Decision>& decisions) {
  held_count_ = 0;
  holders_.for_each([&](SessionId session, Holder& holder) {
    const bool is_short = conditions_.has_alarm || (turn_ && is_over_share(holder));
    const bool must_wait = is_short && holder.bytes > kSmallBytes && !(turn_ && turn_->session == session);
    held_count_ += must_wait ? 1 : 0;
    if (std::exchange(holder.is_held, must_wait) != must_wait)
      decisions.push_back({session, must_wait ? Decision::Kind::hold : Decision::Kind::resume});
  });
}

}  // namespace warren::shard
