// Stores the bodies that chunks of several queues share: each once, for as long as a chunk refers to it.
//
// The first queue that pages the message out writes the body. It is remembered while another queue has the message, up
// to a size limit. A queue that pages the message out later than that stores the body in its own chunk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// Limit for the remembered bodies; beyond it the oldest are forgotten.
inline constexpr std::size_t kRememberedBodyBytesMax = 16 << 20;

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
  // already, or if it has at least `body_bytes_min` and another queue has the message. New bodies are added to the job.
  // A chunk may replace an erased one with the same key, which the same job erases first.
  void assign_bodies(StoreJob& job, std::size_t first, std::size_t body_bytes_min);
  // Sets the bodies to which the chunk refers.
  void set_bodies(broker::ChunkMeta& meta) const;
  // Releases the references of chunks that the job erases and does not write again. Bodies without references are
  // erased with them.
  void release(StoreJob& job);
  // Forgets messages that no queue has any more, and the oldest ones beyond the limit.
  void evict();

  std::size_t bodies() const { return body_uses_.size(); }
  std::size_t remembered() const { return remembered_.size(); }

 private:
  struct BodyUse {
    std::uint32_t chunks = 0;
    std::uintptr_t message = 0;  // zero: not remembered
  };
  struct Remembered {
    broker::MessageRef message;
    BodyId body;
  };

  BodyId assign_bodies(const broker::StoredMessage& one, StoreJob& job);
  void release(const broker::ChunkKey& key, StoreJob& job);
  void forget(const Remembered& one);

  std::uint64_t last_id_;
  ShardIndex shard_;
  FlatMap<BodyId, BodyUse> body_uses_;                      // by the number of chunks that refer to them
  std::map<broker::ChunkKey, std::vector<BodyId>> chunks_;  // those that refer to any
  FlatMap<std::uintptr_t, BodyId> by_message_;              // of remembered_
  std::vector<Remembered> remembered_;                      // the oldest first
  std::size_t remembered_bytes_ = 0;
};

}  // namespace warren::shard
