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

// The owner's deduplication rules. The keys themselves are part of the queue's contents, which outlive this object.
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
  // Classifies a publish, and counts it if it is a duplicate. `keys`: null if the queue has never had a key.
  // `awaits_claims`: see DeliveryRule::awaits_reclaims().
  Verdict check(const Enqueue& publish, KeyTable* keys, const UnackedMessages& unacked, Instant now,
                bool awaits_claims = false);
  // Whether doubt_acks() has yet to be called with the last position that a former owner or process has delivered.
  bool is_new() const { return !doubtful_through_; }
  // Records that clients may have acknowledged the messages up to this position, although the queue has not received
  // the acks.
  void doubt_acks(Position last) { doubtful_through_ = std::max(doubtful_through_.value_or(0), last); }
  // Expires the keys that are outside the window, or that belong to another mode or source.
  void trim(KeyTable& keys, const Now& now) const;
  // When trim() should be called again, or kNever.
  Instant deadline(const KeyTable& keys) const;

  // The number of duplicates since this node became the queue's owner.
  std::uint64_t duplicates() const { return duplicates_; }

 private:
  // Returns none if the message has no key, or an empty one.
  std::optional<KeyDigest> digest_of(const Message& message) const;
  // Whether the publish may be a successor, and not a duplicate, of the message with this key, which is gone or about
  // to go.
  bool may_succeed(const DeduplicationKey& original, const Enqueue& publish, const UnackedMessages& unacked,
                   Instant now) const;
  // Keys that were accepted at this time or earlier are outside the window.
  Instant window_start(Instant now) const;

  DeduplicationSettings settings_;
  // Hashed before each key, so that keys from another queue, mode or source never match.
  std::string prefix_;
  Position outdated_end_ = 0;  // keys at lower positions precede the last change of the prefix
  std::optional<Position> doubtful_through_;
  std::uint64_t duplicates_ = 0;
};

}  // namespace warren::broker
