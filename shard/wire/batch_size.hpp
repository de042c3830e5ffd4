// Counts the bytes that large messages and records add to a batch for another node, before the batch is encoded.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/flat_map.hpp"
#include "broker/message.hpp"
#include "broker/queue/storage/wal_records.hpp"

namespace warren::shard {

// The results are estimates that follow the rules of BatchWriter. Requires: what was added outlives this, because it is
// recognised by its address.
class BatchSize {
 public:
  // `shares_bodies`: see ShardBatch. Each function returns the bytes that the item adds.
  std::size_t add(const broker::Message& message, bool shares_bodies);
  std::size_t add(const broker::PeerRecords& records, bool shares_bodies);

  // The bytes of all items but the first one. A large first item must not end its batch: the next ones may share it.
  std::size_t later_bytes() const { return later_bytes_; }

 private:
  std::size_t new_bytes(const broker::Message& message, bool shares_bodies);
  std::size_t count_item(std::size_t bytes);

  FlatMap<std::uintptr_t, bool> seen_;  // the addresses of messages and of large bodies
  bool has_item_ = false;
  std::size_t later_bytes_ = 0;
};

}  // namespace warren::shard
