// Spreads the partitions of a queue evenly over its consumers, without a coordinator (decision 61). The order of
// messages does not depend on this; each partition keeps that by itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// One consumer's view of the active consumers of all partitions, which announce every change to all their consumers.
// Each consumer follows two rules.
//
// **Even shares.** It claims a partition of the consumer with the most partitions, if that consumer has at least two
// more than itself.
//
// If A has all six partitions and B joins, B claims one at a time: 5:1, 4:2, 3:3. Every successful claim makes the
// shares more even, so the claims end. With a difference of one, a claim would only swap the roles for ever. A claim
// names the active consumer that it expects, so one from an outdated view has no effect.
//
// Among equals it takes a partition of its own node, or else one that is *remote*: whose active consumer is on another
// node than its owner, so that each delivery crosses a link. Then it takes the one that changed last, so that after a
// consumer has left, mostly that consumer's partitions move.
//
// **Few remote partitions.** While the shares are even, it claims a remote partition of its own node, if the active
// consumer has one more than itself. It also claims one if both have the same number and one of its own is remote: the
// first rule then gives the other consumer a partition back, and prefers a remote one. Either way one remote partition
// fewer is left, so these claims end too.
class Shares {
 public:
  // `self` identifies this consumer, and `node` is the node to which it is connected.
  Shares(ConsumerIdentity self, NodeId node) : self_(self), node_(node) {}

  // Adds partitions whose active consumer is unknown, up to `all`. Only the first `in_use` count; the rest are retired.
  void resize(std::size_t all, std::size_t in_use);
  // Forgets the active consumer of the partition, because the subscription begins again. An available partition will
  // announce it; an unavailable one is left out of the shares.
  void reset(std::size_t partition, bool is_available);
  // Records a partition's announcement of its active consumer. `owner`: the node that owns the partition.
  void on_announced(std::size_t partition, NodeId owner, const ActiveConsumer& announced);

  struct Wanted {
    std::size_t partition = 0;
    ConsumerIdentity active = 0;
  };
  // Returns the partition to claim, if any. There is no further claim until that partition has announced its active
  // consumer or was reset, so that each claim is based on the result of the last one.
  std::optional<Wanted> next_claim();

  ConsumerIdentity self() const { return self_; }
  // Whether this consumer is active in none of the partitions in use.
  bool is_standby() const;

 private:
  struct View {
    ConsumerIdentity active = 0;  // zero: unknown, or none yet
    std::uint64_t changed = 0;    // the value of changes_ when `active` last changed
    bool is_available = true;
    bool is_here = false;    // the partition's owner is this consumer's node
    bool is_remote = false;  // the active consumer is not on the partition's node
  };
  using Counts = std::map<ConsumerIdentity, std::size_t>;  // number of partitions per consumer

  // These return the partition that each of the two rules claims, or null. `counts` includes this consumer and the
  // active consumers of all views.
  const View* find_surplus(std::span<const View> views, const Counts& counts) const;
  const View* find_nearer(std::span<const View> views, const Counts& counts) const;

  ConsumerIdentity self_;
  NodeId node_;
  std::vector<View> partitions_;
  std::size_t in_use_ = 0;  // at most partitions_.size()
  std::uint64_t changes_ = 0;
  std::optional<std::size_t> claimed_;  // the partition whose answer is awaited
};

}  // namespace warren::broker
