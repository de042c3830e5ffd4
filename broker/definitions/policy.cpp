#include "broker/definitions/policy.hpp"

#include <algorithm>
#include <array>
#include <span>

#include "broker/definitions/deduplication_names.hpp"
#include "broker/definitions/mirror_keys.hpp"

namespace warren::broker {
namespace {

// Indexed by ApplyTo.
constexpr std::array<std::string_view, 6> kWords{"all",           "queues", "exchanges", "classic_queues",
                                                 "quorum_queues", "streams"};

// The keys for which RabbitMQ 3.13 skips a policy. Only classic queues support the keys of mirrors.
constexpr std::string_view kNotForClassic[] = {
    "dead-letter-strategy", "delivery-limit",  "initial-cluster-size",          "max-age",     "max-in-memory-bytes",
    "max-in-memory-length", kLeaderLocatorKey, "stream-max-segment-size-bytes", kGroupSizeKey,
};
constexpr std::string_view kNotForQuorum[] = {
    "initial-cluster-size", "max-age", kMasterLocatorKey, "queue-mode", "stream-max-segment-size-bytes",
};
constexpr std::string_view kNotForStreams[] = {
    "dead-letter-exchange",
    "dead-letter-routing-key",
    "dead-letter-strategy",
    "delivery-limit",
    "expires",
    "max-in-memory-bytes",
    "max-in-memory-length",
    "max-length",
    "message-ttl",
    "overflow",
    kMasterLocatorKey,
    "queue-mode",
    kGroupSizeKey,
};

}  // namespace

bool is_supported_by(QueueType type, std::string_view key) {
  const auto is_in = [key](std::span<const std::string_view> keys) { return std::ranges::count(keys, key) != 0; };
  switch (type) {
    case QueueType::classic: return !is_in(kNotForClassic) && !is_in(kRetryKeys);
    case QueueType::quorum: return !is_in(kNotForQuorum) && !is_mirror_key(key);
    case QueueType::stream:
      return !is_in(kNotForStreams) && !is_in(kRetryKeys) && !is_in(kDeduplicationNames) && !is_mirror_key(key);
    default: return true;
  }
}

bool is_applicable(const PolicyDefinition& policy, std::optional<QueueType> queue) {
  if (!queue) return applies_to_exchanges(policy.apply_to);
  const auto is_supported = [&](const auto& entry) { return is_supported_by(*queue, entry.first); };
  return applies_to_queues(policy.apply_to, *queue) && std::ranges::all_of(policy.definition.entries, is_supported);
}

std::string_view apply_to_name(ApplyTo apply_to) { return kWords[static_cast<std::size_t>(apply_to)]; }

bool parse_apply_to(std::string_view word, ApplyTo& apply_to) {
  const auto* found = std::ranges::find(kWords, word);
  if (found == kWords.end()) return false;
  apply_to = static_cast<ApplyTo>(found - kWords.begin());
  return true;
}

}  // namespace warren::broker
