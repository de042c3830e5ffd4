// Stores a message body that chunks of several queues share only once, for as long as any chunk refers to it.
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

// The upper bits of a BodyId hold the index of the shard that assigned the id.
inline constexpr unsigned kBodyShardShift = 48;
inline ShardIndex shard_of(BodyId body) { return static_cast<ShardIndex>(body.value >> kBodyShardShift); }

// What recovery found out about the shared message bodies of one shard.
struct RecoveredBodies {
  std::uint64_t last_id = 0;   // the highest body id that this shard has assigned; 0: none remains on disk
  std::vector<BodyId> pinned;  // bodies that queues of several shards refer to, so no shard may erase them
};

class SharedBodies {
 public:
  explicit SharedBodies(ShardIndex shard) : last_id_(std::uint64_t{shard} << kBodyShardShift), shard_(shard) {}

  // Initializes the state from recovery. Requires: no call of assign_bodies() or restore() came before.
  void restore(const RecoveredBodies& recovered);
  // Restores the references of a recovered chunk.
  void restore(const broker::ChunkMeta& meta);

  // Decides where the bodies of job.writes[first...] are stored. A chunk refers to a separate body record if the store
  // already contains that body, or if the body is large and another queue also holds it. New body records are added to
  // the job.
  // A chunk may replace an erased one with the same key, which the same job erases first.
  void assign_bodies(StoreJob& job, std::size_t first);
  // Fills meta.bodies with the ids of the shared bodies that the chunk refers to.
  void set_bodies(broker::ChunkMeta& meta) const;
  // Releases the references of chunks that the job erases and does not write again. Bodies without references are
  // erased with them.
  void release(StoreJob& job);

  std::size_t bodies() const { return body_uses_.size(); }
  std::size_t remembered() const { return remembered_.size(); }

 private:
  struct BodyUse {
    std::uint32_t chunks = 0;
    std::uintptr_t address = 0;  // the body's key in remembered_; zero: it has no entry there
  };
  struct Remembered {
    std::weak_ptr<const SharedBytes> bytes;  // does not keep the body in memory, but prevents reuse of its address
    BodyId body;
  };

  BodyId assign_body(const broker::StoredMessage& one, StoreJob& job);
  void release(const broker::ChunkKey& key, StoreJob& job);
  void forget_freed();

  std::uint64_t last_id_;
  ShardIndex shard_;
  FlatMap<BodyId, BodyUse> body_uses_;                      // the reference count of each body
  std::map<broker::ChunkKey, std::vector<BodyId>> chunks_;  // the shared bodies of each chunk that has any
  // Stored bodies that may still be in memory, by Message::body_address(); all are in body_uses_.
  FlatMap<std::uintptr_t, Remembered> remembered_;
  std::size_t forget_at_ = 0;  // the size of remembered_ at which the entries of freed bodies are purged
};

}  // namespace warren::shard
