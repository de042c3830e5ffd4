// Merges the batches that arrived from another node in one socket read.
#pragma once

#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "shard/shard_io.hpp"
#include "shard/wire/body_parts.hpp"

namespace warren::shard {

// Merges received batches that go to the same shard, so that the shard handles them all in one step. A busy sender
// produces many small batches, and each step costs a socket write to every client that receives something.
class ReceivedBatches {
 public:
  // Decodes the next batch. Returns false if the bytes are invalid; all batches added so far must then be discarded.
  [[nodiscard]] bool add(ShardIndex to, std::string_view bytes);
  // Adds a part of a message body that is sent ahead of the next batch. Returns false if the part is invalid; all
  // batches added so far must then be discarded.
  [[nodiscard]] bool add_body_part(std::string_view part) { return bodies_.add(part); }

  // Calls receive(ShardIndex to, ShardBatch&) for each merged batch, and then clears them. The batches for one shard
  // keep their order. Requires: `receive` does not call this object.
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
