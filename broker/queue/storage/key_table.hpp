// The deduplication keys that one replica of a queue remembers (decision 86).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/storage/deduplication_key.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/wal_records.hpp"

namespace warren::broker {

// Stores a queue's deduplication keys in order of their messages' positions, so the oldest key is at the front. The
// table makes no decisions: the owner's Deduplicator makes them, and a mirror applies the owner's records.
//
// A key must never outlive a message that was lost, because the publisher's retry would then be dropped. Keys leave in
// three ways:
// - They *expire*, oldest first. It is harmless if an expired key returns after a restart.
// - They are *forgotten* when their messages may be lost. Such a key must not return.
// - A key without a window ends with its message. That needs no record, because each replica sees the removal.
class KeyTable {
 public:
  // The typical memory use of one key, including its share of the hash index.
  static constexpr std::size_t kKeyBytes = 60;

  // If `is_durable`, changes to the keys of persistent messages are recorded in the WAL.
  explicit KeyTable(bool is_durable) : is_durable_(is_durable) {}

  bool empty() const { return entries_.empty(); }
  std::size_t size() const { return entries_.size() - gaps_; }
  std::size_t heap_bytes() const { return entries_.size() * kKeyBytes; }
  // oldest() and newest() require that the table is not empty.
  const DeduplicationKey& oldest() const { return entries_.front().key; }
  const DeduplicationKey& newest() const { return entries_.back().key; }
  PositionSet positions() const;
  // Appends the keys in `range` to `keys`, in order, until that list contains `count_max` keys.
  void collect(PositionRange range, std::size_t count_max, std::vector<DeduplicationKey>& keys) const;

  // Returns the newest key with this digest that was accepted after `time`, or null. If `must_be_persistent`, ignores
  // the keys of transient messages. The result is valid until the table changes. The first call builds the hash index,
  // so mirrors, which never search, save its memory.
  const DeduplicationKey* find(const KeyDigest& digest, bool must_be_persistent, Instant time);

  // Adds keys, and replaces those at the same positions. Writes no record. Requires: the positions are strictly
  // ascending.
  void add(std::span<const DeduplicationKey> keys);
  // Expires the oldest key. Requires: the table is not empty.
  void expire_oldest();
  void expire_through(Position last);
  // Expires the `count` oldest keys before their time, to free memory. Requires: count <= size().
  void evict(std::size_t count, const Now& now);
  void forget(PositionRange range);
  // Removes the keys without a window whose messages at first..last have left the queue.
  void on_removed(Position first, Position last) {
    if (without_window_ != 0) end_with_messages(first, last);
  }
  // Removes the keys that have no deduplication window and whose messages are not in `messages`.
  void keep_only_for(const PositionSet& messages);
  // Writes the records of the keys that have expired or were forgotten since the last call. `replication` may be null.
  void flush(QueueId queue, WalRecordWriter& wal, WalRecordWriter* replication);

  struct Evictions {
    std::uint64_t keys = 0;
    WallSeconds last_at_s = 0;   // when the last key was evicted
    std::int64_t window_ms = 0;  // how long the last evicted key had been remembered
  };
  const Evictions& evictions() const { return evictions_; }

  void check_invariants() const;

 private:
  // An entry's sequence number in the hash index. The numbers wrap around, which can only lengthen a search.
  using Number = std::uint32_t;
  struct Entry {
    DeduplicationKey key;
    Number previous = 0;  // the next older entry in the same bucket; invalid unless it precedes this entry
    bool is_gap = false;  // the key was removed, and its entry has not been erased yet
  };
  using Entries = std::deque<Entry>;
  // A bucket of the hash index. Most searches are for new keys, which `filter` usually rules out without the cache miss
  // of reading an entry.
  struct [[gnu::packed]] Bucket {
    Number newest = 0;
    std::uint16_t filter = 0;  // a Bloom filter, with one digest-selected bit set for each key in the bucket
  };

  // Returns the index of the first entry whose position is at least `position`.
  std::size_t lower_bound(Position position) const;
  void append(const DeduplicationKey& key);
  void end_with_messages(Position first, Position last);
  void make_gap(Entry& entry);
  void erase_gaps();
  void build_index();
  // Returns the bucket for a digest. Keys of transient and persistent messages use separate buckets, because a search
  // for a persistent key could otherwise pass any number of transient ones.
  Bucket& bucket_of(const KeyDigest& digest, bool is_persistent);
  // Returns the newest entry with this digest and persistence that was accepted after `time`, or null. Unlinks the
  // entries of removed keys that it passes.
  const Entry* find_among(bool is_persistent, const KeyDigest& digest, Instant time);
  // Makes the entry with this number the newest one of its bucket.
  void link(Entry& entry, Number number);

  Entries entries_;                 // the keys, strictly ascending by position; neither end is a gap (Entry::is_gap)
  std::size_t gaps_ = 0;            // the number of entries whose key was removed
  std::size_t without_window_ = 0;  // the number of keys that last only until their messages leave the queue
  // The hash index; empty until it is built. A bucket's entries form a chain, newest first. A chain ends at a number
  // that is not in the table, so removing the oldest entry needs no update (as in the hash chains of zlib).
  std::vector<Bucket> buckets_;
  std::array<bool, 2> has_linked_ = {};  // whether transient and persistent keys were linked since the index was built
  Number first_number_ = 1;              // the number of the first entry
  std::uint64_t multiplier_ = 1;         // the hash multiplier; odd, and secret so that no client can fill one bucket
  // The next three fields hold the changes that the next flush() records.
  Position expired_through_ = 0;  // keys up to this position have expired since the last flush(); 0 if none has
  std::vector<PositionRange> forgotten_;
  bool has_stored_changes_ = false;  // whether a key that expired or was forgotten may be on disk
  const bool is_durable_;
  Evictions evictions_;
};

}  // namespace warren::broker
