// Decides which publishes a queue drops as duplicates, and how long it remembers their keys (decision 86).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "base/time.hpp"
#include "broker/queue/fifo/unacked_messages.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/settings.hpp"
#include "broker/queue/storage/key_table.hpp"

namespace warren::broker {

// Decides on a queue's owner which publishes are duplicates. The deduplication keys themselves belong to the queue's
// contents, which outlive this object.
class Deduplicator {
 public:
  explicit Deduplicator(const DeduplicationSettings& settings) { apply_settings(settings, 0); }

  // Applies new settings. Existing keys stay valid if only the limits of the window change. `next_position` is the
  // position of the queue's next message.
  void apply_settings(const DeduplicationSettings& settings, Position next_position);

  struct Verdict {
    bool is_duplicate = false;
    // The key to remember if the queue accepts the message. Its position is not set yet.
    std::optional<DeduplicationKey> key = {};
  };
  // Checks whether a publish is a duplicate, and counts it if so. `keys`: the queue's deduplication keys, or null if it
  // has never had any. `awaits_claims`: channels may still reclaim unacked messages after a failover
  // (DeliveryRule::awaits_reclaims()).
  Verdict check(const Enqueue& publish, KeyTable* keys, const UnackedMessages& unacked, Instant now,
                bool awaits_claims = false);
  // Whether doubt_acks() has yet to be called with the last position that a former owner or process has delivered.
  bool is_new() const { return !doubtful_through_; }
  // Records that clients may have acknowledged the messages up to this position, although the queue has not received
  // the acks.
  void doubt_acks(Position last) { doubtful_through_ = std::max(doubtful_through_.value_or(0), last); }
  // Expires the keys that are outside the deduplication window, or that predate a change of the mode or the key header.
  void trim(KeyTable& keys, const Now& now) const;
  // When trim() should be called again, or kNever.
  Instant deadline(const KeyTable& keys) const;

  // The number of duplicates since this node became the queue's owner.
  std::uint64_t duplicates() const { return duplicates_; }

 private:
  // Returns the digest of the message's deduplication key, or nullopt if the key is missing or empty.
  std::optional<KeyDigest> digest_of(const Message& message) const;
  // Whether the message with the key `original` may have expired or been acked, or is about to be acked. A publish with
  // the same key may then be a new message rather than a duplicate.
  bool may_succeed(const DeduplicationKey& original, const Enqueue& publish, const UnackedMessages& unacked,
                   Instant now) const;
  // Returns the start of the deduplication window. Keys accepted at this time or earlier are outside it.
  Instant window_start(Instant now) const;

  DeduplicationSettings settings_;
  // Bytes that are hashed before each key, so that keys from another queue, mode or header never match.
  std::string prefix_;
  Position outdated_end_ = 0;  // keys below this position were hashed with an earlier prefix_
  std::optional<Position> doubtful_through_;
  std::uint64_t duplicates_ = 0;
};

}  // namespace warren::broker
