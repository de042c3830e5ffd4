#include "tests/sim/cluster/retries/retry_ledger.hpp"

#include <algorithm>

namespace warren::sim::multi_node {

// A key with several attempts is not reused, because a late one may still arrive and begin a new window.
std::size_t RetryLedger::add_message() {
  const auto has_free_key = [this](const Message& old) {
    return promises_.reuse_after && old.is_confirmed && old.attempts == 1 && !old.is_key_reused &&
           old.confirmed_at + *promises_.reuse_after < sim_.now;
  };
  const auto old = std::ranges::find_if(messages_, has_free_key);
  if (old != messages_.end()) old->is_key_reused = true;
  messages_.push_back({.key = old == messages_.end() ? messages_.size() : old->key});
  return messages_.size() - 1;
}

std::size_t RetryLedger::add_attempt(std::size_t message, bool is_persistent) {
  ++messages_[message].attempts;
  attempts_.push_back(
      {message, messages_[message].key, is_persistent, messages_[message].is_confirmed, have_faults_ended_});
  sim_.log("{}: attempt {} sends the {} message {} with key {}", queue_, attempts_.size() - 1,
           is_persistent ? "persistent" : "transient", message, messages_[message].key);
  return attempts_.size() - 1;
}

void RetryLedger::on_confirmed(std::size_t number) {
  sim_.log("{}: attempt {} is confirmed", queue_, number);
  Message& message = messages_[attempts_[number].message];
  message.is_confirmed |= attempts_[number].is_persistent;
  message.confirmed_at = sim_.now;
}

void RetryLedger::on_received(std::size_t number, bool is_redelivered) {
  const Attempt& attempt = attempts_[number];
  Message& message = messages_[attempt.message];
  sim_.log("{}: attempt {} of message {} is received", queue_, number, attempt.message);
  message.is_received = true;
  if (message.may_have_lost_key) return;
  message.may_have_lost_key = is_redelivered && !promises_.has_window;
  if (promises_.may_await_claims && !promises_.has_window && !attempt.follows_faults) return;
  if (promises_.remembers_confirmed && attempt.follows_confirm)
    sim_.fail("the key of a confirmed message is remembered", "{} has enqueued attempt {} of message {}", queue_,
              number, attempt.message);
  if (!attempt.is_persistent) return;
  if (promises_.is_exactly_once && message.persistent_receipt.value_or(number) != number)
    sim_.fail("a key is enqueued at most once", "{} has enqueued attempts {} and {} of message {}", queue_,
              *message.persistent_receipt, number, attempt.message);
  if (!message.persistent_receipt) message.persistent_receipt = number;
}

std::optional<std::size_t> RetryLedger::find_missing() const {
  const auto missing = std::ranges::find(messages_, false, &Message::is_received);
  return missing == messages_.end() ? std::nullopt : std::optional<std::size_t>(missing - messages_.begin());
}

}  // namespace warren::sim::multi_node
