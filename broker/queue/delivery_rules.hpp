// Selects and owns the delivery rules of one FIFO queue, according to its settings.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <span>

#include "broker/queue/fifo/delivery_rule.hpp"
#include "broker/queue/fifo/held_back.hpp"

namespace warren::broker {

// Owns the delivery rules of a FIFO queue, which make it behave as a quorum queue or a partition, count its
// redeliveries, or limit its rate. Most queues have no rule, and do not allocate this object.
class DeliveryRules {
 public:
  // The number of kinds of delivery rules. A queue uses at most one rule of each kind.
  static constexpr std::size_t kKinds = 4;

  // Whether a queue with these settings needs any delivery rule.
  static bool are_needed(const QueueSettings& settings);

  // Requires: the messages outlive this.
  explicit DeliveryRules(FifoMessages& messages) : messages_(messages), held_back_(messages) {}

  // Adds and removes rules to match the settings, and passes the settings to the remaining rules. `follows_owner`: this
  // queue object was just created to take over from another owner or an earlier process. Returns whether messages that
  // were held back may be ready now.
  bool apply_settings(const QueueSettings& settings, bool follows_owner, const Now& now);

  // The active rules, in the order in which the queue must call them.
  std::span<DeliveryRule* const> all() const { return {present_.data(), count_}; }
  const HeldBack& held_back() const { return held_back_; }
  std::size_t footprint_bytes() const;

 private:
  FifoMessages& messages_;
  HeldBack held_back_;  // the messages that the rules hold back; must outlive the rules, which refer to it
  std::array<std::unique_ptr<DeliveryRule>, kKinds> by_kind_;  // the rule of each kind, or null if unused
  std::array<DeliveryRule*, kKinds> present_{};  // the non-null entries of by_kind_; the first count_ are valid
  std::size_t count_ = 0;
};

}  // namespace warren::broker
