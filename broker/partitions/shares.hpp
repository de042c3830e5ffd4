// Spreads the partitions of a queue evenly over its consumers, without a coordinator (decision 61).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// One consumer's view of the active consumers of all partitions. It claims a partition of a consumer that has at least
// two more than itself. Every successful claim makes the shares more even, so claims end, and a consumer that joins
// takes no more than its share. It takes the partition that changed last, so after a consumer has left only the
// partitions of that one move.
class Shares {
 public:
  explicit Shares(ConsumerIdentity self) : self_(self) {}

  // Adds partitions whose active consumer is unknown, up to `all`. Only the first `in_use` count.
  void resize(std::size_t all, std::size_t in_use);
  // The partition will name its active consumer again, or never if it is unavailable.
  void reset(std::size_t partition, bool is_available);
  void on_announced(std::size_t partition, ConsumerIdentity active);

  struct Wanted {
    std::size_t partition = 0;
    ConsumerIdentity active = 0;
  };
  // Returns the partition to claim. There is no further one until that has announced its active consumer or was reset.
  std::optional<Wanted> next_claim();

  ConsumerIdentity self() const { return self_; }
  // Whether this consumer is active in no partition that counts.
  bool is_standby() const;

 private:
  struct View {
    ConsumerIdentity active = 0;  // zero: unknown, or none yet
    std::uint64_t changed = 0;    // higher is later
    bool is_available = true;
  };

  ConsumerIdentity self_;
  std::vector<View> partitions_;
  std::size_t in_use_ = 0;  // at most partitions_.size()
  std::uint64_t changes_ = 0;
  std::optional<std::size_t> claimed_;
};

}  // namespace warren::broker
