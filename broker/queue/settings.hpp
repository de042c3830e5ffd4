// The settings of a queue, from its declaration and policy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "broker/definitions/slot_map.hpp"

namespace warren::broker {

inline constexpr std::string_view kDeadLetterExchangeArgument = "x-dead-letter-exchange";
inline constexpr std::string_view kPartitionsArgument = "x-partitions";
inline constexpr std::string_view kMasterLocatorArgument = "x-queue-master-locator";

// The reaction to a message that exceeds the queue's length limit.
enum class Overflow : std::uint8_t { drop_head, reject_publish, reject_publish_dlx };

// The destination of dead letters.
struct DeadLetterTarget {
  std::string exchange;                         // "": the default exchange
  std::optional<std::string> routing_key = {};  // none: the message keeps its routing keys
  bool is_mandatory = false;                    // if a dead letter reaches no queue, the message stays and is retried
  friend bool operator==(const DeadLetterTarget&, const DeadLetterTarget&) = default;
};

// The delay before a requeued message is redelivered: min_ms times its delivery count, at most max_ms.
struct DelayedRetry {
  bool after_failure = false;  // delay after basic.reject, or when the channel closes
  bool after_return = false;   // delay after basic.nack or basic.recover
  std::int64_t min_ms = 0;
  std::int64_t max_ms = 0;  // if less than min_ms, the delay is always min_ms
  friend bool operator==(const DelayedRetry&, const DelayedRetry&) = default;
};

// How a queue recognises publishes that it has already accepted.
struct DeduplicationSettings {
  std::optional<std::string> header = {};     // the header that contains the key; none: the message_id property does
  std::optional<std::int64_t> ttl_ms = {};    // the length of the window; at least 1
  std::optional<std::int64_t> keys_max = {};  // the number of keys in the window; at least 1
  // Identifies the queue by its name. After a split brain, the id of a queue may pass to another one.
  std::uint64_t scope = 0;

  // Whether a key is remembered for a window. Otherwise it is remembered while its message is in the queue.
  bool has_window() const { return ttl_ms || keys_max; }
  friend bool operator==(const DeduplicationSettings&, const DeduplicationSettings&) = default;
};

// What a partition knows about its place in the partitioned queue.
struct PartitionRole {
  std::string queue_name;
  PartitionNumber number = 0;
  std::shared_ptr<const SlotMap> slots;  // never null
  std::uint64_t incarnation = 0;         // the incarnation of the owner's process
  std::vector<NodeId> nodes = {};        // the nodes that may have publishers
  PartitionNumber count = 1;             // the number of partitions in use
  NodeId owner = {};
};

struct QueueSettings {
  std::optional<std::int64_t> message_ttl_ms = {};
  std::optional<std::int64_t> expires_ms = {};
  std::optional<std::int64_t> max_length = {};        // limits the number of ready messages
  std::optional<std::int64_t> max_length_bytes = {};  // limits the total body size of ready messages
  std::optional<std::int64_t> max_age_ms = {};        // how long a stream retains its messages
  std::optional<std::int64_t> segment_bytes = {};     // limits the size of the chunks of a stream
  std::optional<std::uint8_t> max_priority = {};      // none: no priorities; otherwise at least 1
  std::optional<DeadLetterTarget> dead_letter = {};
  bool dead_letters_at_most_once = false;  // publish dead letters once, without waiting for confirms
  Overflow overflow = Overflow::drop_head;
  bool single_active_consumer = false;
  bool auto_delete = false;  // from the declaration, not from arguments
  bool durable = false;      // durable and not exclusive: persistent messages survive a restart
  bool has_members = false;  // replicated to a fixed set of members, by majority; see QueueDefinition
  std::shared_ptr<const PartitionRole> partition = {};  // null: the queue is not partitioned
  bool is_quorum = false;
  std::int64_t delivery_limit = -1;  // how often a message may be requeued; negative: unlimited
  DelayedRetry retry = {};
  bool is_paused = false;
  std::optional<double> delivery_rate = {};  // deliveries per second; for a partition, its share. None: unlimited
  std::optional<DeduplicationSettings> deduplication = {};  // none: every publish is enqueued

  // The number of priorities, including priority 0.
  std::size_t levels() const { return max_priority ? std::size_t{*max_priority} + 1 : 1; }
  // Whether the queue counts how often each message was requeued.
  bool counts_deliveries() const {
    return is_quorum || delivery_limit >= 0 || retry.after_failure || retry.after_return;
  }
  friend bool operator==(const QueueSettings&, const QueueSettings&) = default;
};

}  // namespace warren::broker
