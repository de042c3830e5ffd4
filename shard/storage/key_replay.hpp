// Rebuilds the deduplication keys of one queue from the store and the WAL.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/queue/storage/types.hpp"
#include "broker/queue/storage/wal_records.hpp"

namespace warren::shard {

// The store may be ahead of the WAL's checkpoint, and a mirror writes keys out of order. So the records are only
// collected, and sorted once at the end.
class KeyReplay {
 public:
  // Adds a block from the store, which counts as older than all WAL records. `encoded`: empty if the block is damaged.
  // Returns false if it cannot be decoded.
  bool add_block(Position block, std::string_view encoded);
  // Replays a keys, keys_forgotten or keys_expired record. Returns false if it cannot be decoded.
  bool apply(const broker::WalRecord& record);
  // Returns the keys that are left, except those of the `lost` messages. Sets `has_dropped` if there were such keys.
  broker::RecoveredKeys finish(const broker::PositionSet& lost, bool& has_dropped);

 private:
  // Changes are numbered in the order of the WAL, from 1. A block has the number 0.
  struct AddedKey {
    broker::DeduplicationKey key;
    std::uint64_t change = 0;
  };
  struct Forgotten {
    broker::PositionRange range;
    std::uint64_t change = 0;
  };

  bool add(std::string_view encoded, std::uint64_t change);

  std::vector<AddedKey> added_;
  std::vector<Forgotten> forgotten_;
  std::uint64_t last_change_ = 0;
  Forgotten last_expiry_;
  std::vector<broker::DeduplicationKey> decoded_;  // the keys of the last block or record
  broker::RecoveredKeys result_;                   // finish() adds the keys
};

}  // namespace warren::shard
