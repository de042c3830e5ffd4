// Stores the bodies that chunks of several queues share: each once, for as long as a chunk refers to it.
//
// The first queue that pages a large body out writes it. The body is remembered for as long as it is in memory, so
// that the other queues find its record. A queue that reads it from the store later, and pages it out again, writes
// another copy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// The upper bits of a body's id hold the shard that gave it.
inline constexpr unsigned kBodyShardShift = 48;
inline ShardIndex shard_of(BodyId body) { return static_cast<ShardIndex>(body.value >> kBodyShardShift); }

// The references that recovery found.
struct RecoveredBodies {
  std::uint64_t last_id = 0;   // the highest id that this shard has given; 0: none is left
  std::vector<BodyId> pinned;  // queues of several shards refer to them, so no shard may erase them
};

class SharedBodies {
 public:
  explicit SharedBodies(ShardIndex shard) : last_id_(std::uint64_t{shard} << kBodyShardShift), shard_(shard) {}

  // Requires: nothing was placed or restored before.
  void restore(const RecoveredBodies& recovered);
  // Restores the references of a recovered chunk.
  void restore(const broker::ChunkMeta& meta);

  // Decides where the bodies of job.writes[first...] are stored. A body gets a record of its own if the store has it
  // already, or if it is large and another queue has it. New bodies are added to the job.
  // A chunk may replace an erased one with the same key, which the same job erases first.
  void assign_bodies(StoreJob& job, std::size_t first);
  // Sets the bodies to which the chunk refers.
  void set_bodies(broker::ChunkMeta& meta) const;
  // Releases the references of chunks that the job erases and does not write again. Bodies without references are
  // erased with them.
  void release(StoreJob& job);

  std::size_t bodies() const { return body_uses_.size(); }
  std::size_t remembered() const { return remembered_.size(); }

 private:
  struct BodyUse {
    std::uint32_t chunks = 0;
    std::uintptr_t address = 0;  // its key in remembered_; zero: it has none
  };
  struct Remembered {
    std::weak_ptr<const SharedBytes> bytes;  // keeps no contents in memory, but the address from being used again
    BodyId body;
  };

  BodyId assign_body(const broker::StoredMessage& one, StoreJob& job);
  void release(const broker::ChunkKey& key, StoreJob& job);
  void forget_freed();

  std::uint64_t last_id_;
  ShardIndex shard_;
  FlatMap<BodyId, BodyUse> body_uses_;                      // by the number of chunks that refer to them
  std::map<broker::ChunkKey, std::vector<BodyId>> chunks_;  // those that refer to any
  FlatMap<std::uintptr_t, Remembered> remembered_;          // by Message::body_address(); all are in body_uses_
  std::size_t forget_at_ = 0;                               // with this many remembered, the freed ones are forgotten
};

}  // namespace warren::shard
