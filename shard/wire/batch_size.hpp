// Counts the bytes that large messages and records add to a batch for another node, before the batch is encoded.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/flat_map.hpp"
#include "broker/message.hpp"
#include "broker/queue/storage/wal_records.hpp"

namespace warren::shard {

// Estimates the encoded size of a batch, following the rules of BatchWriter. Requires: the added items outlive this
// object, because duplicates are recognized by their address.
class BatchSize {
 public:
  // Each add() returns the bytes that the item adds to the batch. The encoding contains each large body only once.
  std::size_t add(const broker::Message& message);
  std::size_t add(const broker::PeerRecords& records);

  // The bytes of all items except the first. A large first item alone must not close the batch, because later items may
  // share its body.
  std::size_t later_bytes() const { return later_bytes_; }

 private:
  std::size_t new_bytes(const broker::Message& message);
  std::size_t count_item(std::size_t bytes);

  FlatMap<std::uintptr_t, bool> seen_;  // the addresses of the messages and large bodies already counted
  bool has_item_ = false;
  std::size_t later_bytes_ = 0;
};

}  // namespace warren::shard
