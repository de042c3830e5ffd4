// Joins the batches that one read from another node has brought.
#pragma once

#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "shard/shard_io.hpp"
#include "shard/wire/body_parts.hpp"

namespace warren::shard {

// Each batch costs its receiver a step, and each step a write to every client that gets something. A busy sender makes
// many small batches, so the receiver joins those for the same shard, and does one step for them all.
class ReceivedBatches {
 public:
  // Decodes the next batch. False: the bytes are invalid, and nothing that was added may be used any more.
  [[nodiscard]] bool add(ShardIndex to, std::string_view bytes);
  // Takes a part of a body of the next batch. False: as for add().
  [[nodiscard]] bool add_body_part(std::string_view part) { return bodies_.add(part); }

  // Calls receive(ShardIndex to, ShardBatch&) for the joined batches, and forgets them. Those for one shard keep their
  // order. Requires: `receive` does not call this object.
  template <class Receive>
  void take(const Receive& receive) {
    for (SendToShard& joined : batches_) receive(joined.to, joined.batch);
    batches_.clear();
  }

 private:
  BodyAssembler bodies_;
  std::vector<SendToShard> batches_;
};

}  // namespace warren::shard
