#include "broker/queue/delivery_rules.hpp"

#include <algorithm>

#include "broker/queue/controls/redeliveries.hpp"
#include "broker/queue/controls/throttle.hpp"
#include "broker/queue/partitioned/partition.hpp"
#include "broker/queue/quorum/quorum_rule.hpp"

namespace warren::broker {
namespace {

struct RuleKind {
  bool (*is_wanted)(const QueueSettings& settings);
  std::unique_ptr<DeliveryRule> (*make)(FifoMessages& messages, HeldBack& held_back, bool follows_owner,
                                        const Now& now);
};

// A queue may have all of them. The quorum rule comes first: while it does not know which messages the
// clients have, it keeps the commands from the partition that depend on this.
constexpr std::array<RuleKind, DeliveryRules::kKinds> kRuleKinds{{
    {[](const QueueSettings& settings) { return settings.is_quorum; },
     [](FifoMessages& messages, HeldBack& held_back, bool follows_owner, const Now&) -> std::unique_ptr<DeliveryRule> {
       return std::make_unique<QuorumRule>(messages, held_back, follows_owner);
     }},
    {[](const QueueSettings& settings) { return settings.counts_deliveries(); },
     [](FifoMessages& messages, HeldBack& held_back, bool, const Now&) -> std::unique_ptr<DeliveryRule> {
       return std::make_unique<Redeliveries>(messages, held_back);
     }},
    {[](const QueueSettings& settings) { return settings.partition != nullptr; },
     [](FifoMessages& messages, HeldBack& held_back, bool, const Now& now) -> std::unique_ptr<DeliveryRule> {
       return std::make_unique<Partition>(messages, held_back, now);
     }},
    {[](const QueueSettings& settings) { return settings.is_paused || settings.delivery_rate; },
     [](FifoMessages& messages, HeldBack&, bool follows_owner, const Now& now) -> std::unique_ptr<DeliveryRule> {
       return std::make_unique<Throttle>(messages, follows_owner, now);
     }},
}};

}  // namespace

bool DeliveryRules::are_needed(const QueueSettings& settings) {
  return std::ranges::any_of(kRuleKinds, [&](const RuleKind& kind) { return kind.is_wanted(settings); });
}

bool DeliveryRules::apply_settings(const QueueSettings& settings, bool follows_owner, const Now& now) {
  bool may_have_released = false;
  count_ = 0;
  for (std::size_t kind = 0; kind < kKinds; ++kind) {
    std::unique_ptr<DeliveryRule>& rule = by_kind_[kind];
    if (!kRuleKinds[kind].is_wanted(settings)) {
      may_have_released |= rule != nullptr;
      if (rule != nullptr) rule->release_all();
      rule.reset();
      continue;
    }
    if (rule == nullptr) rule = kRuleKinds[kind].make(messages_, held_back_, follows_owner, now);
    may_have_released |= rule->apply_settings(settings, now);
    present_[count_++] = rule.get();
  }
  return may_have_released;
}

std::size_t DeliveryRules::footprint_bytes() const {
  std::size_t bytes = sizeof(DeliveryRules);
  for (const DeliveryRule* rule : all()) bytes += rule->footprint_bytes();
  return bytes;
}

}  // namespace warren::broker
