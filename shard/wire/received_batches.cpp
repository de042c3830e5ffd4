#include "shard/wire/received_batches.hpp"

#include <algorithm>

#include "shard/wire/batch_codec.hpp"

namespace warren::shard {

bool ReceivedBatches::add(ShardIndex to, std::string_view bytes) {
  const std::optional<std::vector<SharedBytesRef>> detached = bodies_.take();
  if (!detached) return false;
  const auto last = std::ranges::find(batches_.rbegin(), batches_.rend(), to, &SendToShard::to);
  if (last != batches_.rend() && continues(bytes, last->batch)) return decode(bytes, last->batch, *detached);
  SendToShard& added = batches_.emplace_back();
  added.to = to;
  return decode(bytes, added.batch, *detached);
}

}  // namespace warren::shard
