// Spreads the partitions of a queue evenly over its consumers, without a coordinator (decision 61). The order of
// messages does not depend on this; each partition keeps that by itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// One consumer's view of the active consumers of all partitions, which announce every change to all their consumers.
// Each consumer follows one rule: it claims a partition of the consumer with the most, if that has at least two more
// than itself.
//
// If A has all six partitions and B joins, B claims one at a time: 5:1, 4:2, 3:3. Every successful claim makes the
// shares more even, so the claims end. With a difference of one, a claim would only swap the roles for ever. A claim
// names the active consumer that it expects, so one from an outdated view has no effect.
//
// Among equals it takes the partition that changed last, so after a consumer has left, only the partitions of that one
// move.
class Shares {
 public:
  explicit Shares(ConsumerIdentity self) : self_(self) {}

  // Adds partitions whose active consumer is unknown, up to `all`. Only the first `in_use` count; the rest is retired.
  void resize(std::size_t all, std::size_t in_use);
  // Forgets the active consumer of the partition, because the subscription begins again. An available partition will
  // announce it; an unavailable one is left out of the shares.
  void reset(std::size_t partition, bool is_available);
  void on_announced(std::size_t partition, ConsumerIdentity active);

  struct Wanted {
    std::size_t partition = 0;
    ConsumerIdentity active = 0;
  };
  // Returns the partition to claim, if any. There is no further claim until that partition has announced its active
  // consumer or was reset, so that each claim is based on the result of the last one.
  std::optional<Wanted> next_claim();

  ConsumerIdentity self() const { return self_; }
  // Whether this consumer is active in no partition that counts.
  bool is_standby() const;

 private:
  struct View {
    ConsumerIdentity active = 0;  // zero: unknown, or none yet
    std::uint64_t changed = 0;    // the value of changes_ when `active` last changed
    bool is_available = true;
  };

  ConsumerIdentity self_;
  std::vector<View> partitions_;
  std::size_t in_use_ = 0;  // at most partitions_.size()
  std::uint64_t changes_ = 0;
  std::optional<std::size_t> claimed_;  // the partition whose answer is awaited
};

}  // namespace warren::broker
