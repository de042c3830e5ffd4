// Policies: settings for queues and exchanges whose names match a pattern.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/table.hpp"
#include "base/ids.hpp"

namespace warren::broker {

// Whether a policy is a user policy or an operator policy. A queue has at most one effective policy of each kind, so
// that users cannot override the operator's limits. The values are stored on disk.
enum class PolicyKind : std::uint8_t { user, operators };

// The objects to which a policy applies. The values are stored on disk.
enum class ApplyTo : std::uint8_t { all, queues, exchanges, classic_queues, quorum_queues, streams };

// The type of a queue. The values are stored on disk. A stored value may be missing from this list, or have no
// implementation (queue/queue_types.hpp).
enum class QueueType : std::uint8_t { classic, quorum, stream, delayed, unknown = 255 };

struct PolicyDefinition {
  VhostId vhost;
  PolicyKind kind = PolicyKind::user;
  std::string name;
  std::string pattern;  // regular expression, matched anywhere in the name (base/regex)
  ApplyTo apply_to = ApplyTo::all;
  std::int64_t priority = 0;  // the highest matching priority wins; ties go to the first by name
  amqp::Table definition;     // the policy's keys and values; integers are 64-bit, and strings are long strings
  // The user who set the policy. Recorded only for a federation policy from a user without the `administrator` tag
  // (shovel::restrict_sources()).
  std::string author = {};
};

// The merged policies of one queue or exchange.
struct EffectivePolicy {
  std::string user;       // name of the user policy; empty: none
  std::string operators;  // name of the operator policy; empty: none
  amqp::Table settings;   // the merged settings of both policies
};

// Convert between ApplyTo and its name, such as "queues". parse_apply_to() returns false for an unknown name.
std::string_view apply_to_name(ApplyTo apply_to);
bool parse_apply_to(std::string_view word, ApplyTo& apply_to);

// Returns whether queues of this type support the policy key. As in RabbitMQ 3.13, one key that they do not support
// makes them skip the whole policy, and they take the next one that matches. So a catch-all policy with ha-mode and a
// TTL leaves quorum queues alone.
bool is_supported_by(QueueType type, std::string_view key);

// Return whether `apply_to` includes queues of this type, or exchanges.
constexpr bool applies_to_queues(ApplyTo apply_to, QueueType type) {
  switch (apply_to) {
    case ApplyTo::classic_queues: return type == QueueType::classic;
    case ApplyTo::quorum_queues: return type == QueueType::quorum;
    case ApplyTo::streams: return type == QueueType::stream;
    default: return apply_to != ApplyTo::exchanges;
  }
}
constexpr bool applies_to_exchanges(ApplyTo apply_to) {
  return apply_to == ApplyTo::all || apply_to == ApplyTo::exchanges;
}

// Returns whether the policy applies to queues of this type, ignoring its pattern. If `queue` is nullopt, checks for
// exchanges.
bool is_applicable(const PolicyDefinition& policy, std::optional<QueueType> queue);

// ---- policy keys that the broker uses ----

inline constexpr std::string_view kAlternateExchangeKey = "alternate-exchange";
inline constexpr std::string_view kMasterLocatorKey = "queue-master-locator";
inline constexpr std::string_view kLeaderLocatorKey = "queue-leader-locator";
inline constexpr std::string_view kGroupSizeKey = "target-group-size";
inline constexpr std::string_view kPartitionsKey = "partitions";
inline constexpr std::string_view kConsumerTimeoutKey = "consumer-timeout";
inline constexpr std::string_view kRetryTypeKey = "delayed-retry-type";
inline constexpr std::string_view kRetryMinKey = "delayed-retry-min";
inline constexpr std::string_view kRetryMaxKey = "delayed-retry-max";
inline constexpr std::string_view kRetryKeys[] = {kRetryTypeKey, kRetryMinKey, kRetryMaxKey};

}  // namespace warren::broker
