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

// What a queue does when a new message would exceed its length limit (x-overflow).
enum class Overflow : std::uint8_t { drop_head, reject_publish, reject_publish_dlx };

// The destination of dead letters.
struct DeadLetterTarget {
  std::string exchange;                         // the dead-letter exchange; "" is the default exchange
  std::optional<std::string> routing_key = {};  // replaces the message's routing keys, if set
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
  std::optional<std::string> header = {};     // the header that contains the key; if unset, message_id is the key
  std::optional<std::int64_t> ttl_ms = {};    // how long a key is remembered; at least 1
  std::optional<std::int64_t> keys_max = {};  // the maximum number of keys remembered; at least 1
  // A number derived from the queue's name that keeps the keys of different queues apart. The queue's id would not do,
  // because it may pass to another queue after a split brain.
  std::uint64_t scope = 0;

  // Whether keys are remembered up to a time or count limit. Otherwise a key lasts while its message is in the queue.
  bool has_window() const { return ttl_ms || keys_max; }
  friend bool operator==(const DeduplicationSettings&, const DeduplicationSettings&) = default;
};

// A partition's place in its partitioned queue.
struct PartitionRole {
  std::string queue_name;
  PartitionNumber number = 0;
  std::shared_ptr<const SlotMap> slots;  // the queue's assignment of slots to partitions; never null
  std::uint64_t incarnation = 0;         // identifies the current run of the owner's process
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
  std::optional<std::uint8_t> max_priority = {};  // the highest message priority, at least 1; unset without priorities
  std::optional<DeadLetterTarget> dead_letter = {};
  bool dead_letters_at_most_once = false;  // publish dead letters once, without waiting for confirms
  Overflow overflow = Overflow::drop_head;
  bool single_active_consumer = false;
  bool auto_delete = false;  // the auto-delete flag of queue.declare
  bool durable = false;      // durable and not exclusive: persistent messages survive a restart
  // Whether the queue replicates to fixed members and confirms by majority; see QueueDefinition.
  bool has_members = false;
  // The queue's role as a partition, or null if the queue is not partitioned.
  std::shared_ptr<const PartitionRole> partition = {};
  bool is_quorum = false;
  std::int64_t delivery_limit = -1;  // how often a message may be requeued; negative: unlimited
  DelayedRetry retry = {};
  bool is_paused = false;
  // The limit in deliveries per second, or nullopt if unlimited. For a partition, this is its share of the queue's
  // limit.
  std::optional<double> delivery_rate = {};
  // How the queue detects duplicate publishes, or nullopt if deduplication is off.
  std::optional<DeduplicationSettings> deduplication = {};

  // The number of priorities, including priority 0.
  std::size_t levels() const { return max_priority ? std::size_t{*max_priority} + 1 : 1; }
  // Whether the queue counts how often each message was requeued.
  bool counts_deliveries() const {
    return is_quorum || delivery_limit >= 0 || retry.after_failure || retry.after_return;
  }
  friend bool operator==(const QueueSettings&, const QueueSettings&) = default;
};

}  // namespace warren::broker
