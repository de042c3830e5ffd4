// Rebuilds the deduplication keys of one queue from the store and the WAL.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/queue/storage/types.hpp"
#include "broker/queue/storage/wal_records.hpp"

namespace warren::shard {

// Rebuilds one queue's deduplication keys during recovery. Records are collected, and sorted only at the end, because
// the store may be ahead of the WAL's checkpoint and a mirror writes keys out of order.
class KeyReplay {
 public:
  // Adds a block from the store, which counts as older than all WAL records. `encoded`: empty if the block is damaged.
  // Returns false if it cannot be decoded.
  bool add_block(Position block, std::string_view encoded);
  // Replays a keys, keys_forgotten or keys_expired record. Returns false if it cannot be decoded.
  bool apply(const broker::WalRecord& record);
  // Returns the remaining deduplication keys, except those of the `lost` messages. Sets `has_dropped` if any key was
  // omitted for that reason.
  broker::RecoveredKeys finish(const broker::PositionSet& lost, bool& has_dropped);

 private:
  // A recovered key. `change` numbers its WAL record, from 1; it is 0 for a key from the store.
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
  broker::RecoveredKeys result_;                   // the result of finish(), which adds the keys to it
};

}  // namespace warren::shard
