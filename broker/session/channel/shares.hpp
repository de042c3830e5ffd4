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
// **Even shares.** A consumer claims a partition from the consumer with the most partitions, if that consumer has at
// least two more partitions.
//
// If A has all six partitions and B joins, B claims one at a time: 5:1, 4:2, 3:3. Every successful claim makes the
// shares more even, so the claims end. With a difference of one, a claim would only swap the roles for ever. A claim
// names the active consumer that it expects, so one from an outdated view has no effect.
//
// Among equal candidates it prefers a partition on its own node, and next a *remote* partition: one whose active
// consumer is not on the owner's node, so that each delivery crosses a link. After that it prefers the partition that
// changed last, so that when a consumer has left, mostly that consumer's partitions move.
//
// **Few remote partitions.** While the shares are even, a consumer claims a remote partition on its own node if the
// active consumer has one partition more. It also does so if both have the same number and one of its own partitions is
// remote: the first rule then gives the other consumer a partition back, preferably a remote one. Either way the number
// of remote partitions falls by one, so these claims end too.
class Shares {
 public:
  // `self` identifies this consumer, and `node` is the node to which it is connected.
  Shares(ConsumerIdentity self, NodeId node) : self_(self), node_(node) {}

  // Grows the number of partitions to `all`; the active consumers of new partitions are unknown. Only the first
  // `in_use` partitions are shared out; the rest are retired.
  void resize(std::size_t all, std::size_t in_use);
  // Forgets the partition's active consumer, because the subscription begins again. An available partition will
  // announce its active consumer; an unavailable partition is left out of the shares.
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
    ConsumerIdentity active = 0;  // the partition's active consumer; zero if it is unknown or there is none yet
    std::uint64_t changed = 0;    // the value of changes_ when `active` last changed
    bool is_available = true;
    bool is_here = false;    // the partition's owner is this consumer's node
    bool is_remote = false;  // the active consumer is not on the partition's node
  };
  using Counts = std::map<ConsumerIdentity, std::size_t>;  // number of partitions per consumer

  // Return the partition to claim, or null: find_surplus() to even out the shares, and find_nearer() to bring a
  // partition's consumer to the partition's node. `counts` includes this consumer and the active consumers of all
  // views.
  const View* find_surplus(std::span<const View> views, const Counts& counts) const;
  const View* find_nearer(std::span<const View> views, const Counts& counts) const;

  ConsumerIdentity self_;
  NodeId node_;
  std::vector<View> partitions_;
  std::size_t in_use_ = 0;  // the number of partitions that are not retired; at most partitions_.size()
  std::uint64_t changes_ = 0;
  std::optional<std::size_t> claimed_;  // the claimed partition that has not announced its active consumer yet
};

}  // namespace warren::broker
