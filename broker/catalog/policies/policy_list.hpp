// The policies of one vhost, and the effective policy for a name.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/regex.hpp"
#include "broker/catalog/policies/policy.hpp"

namespace warren::broker {

// All names with the same effective policy share one object, which stays the same until that policy changes. A
// comparison of pointers therefore shows whether a queue is affected.
class PolicyList {
 public:
  using EffectivePolicyPtr = std::shared_ptr<const EffectivePolicy>;

  // Returns null for an unknown policy. Valid until that policy changes.
  const PolicyDefinition* find(PolicyKind kind, std::string_view name) const;
  // Returns false if an equal policy exists.
  bool set(PolicyDefinition policy);
  bool clear(PolicyKind kind, std::string_view name);

  // Return null if no policy matches. Not const: they cache the result.
  EffectivePolicyPtr for_queue(std::string_view name, QueueType type = QueueType::classic) {
    return find_effective(name, type);
  }
  EffectivePolicyPtr for_exchange(std::string_view name) { return find_effective(name, std::nullopt); }

  bool empty() const { return policies_.empty(); }
  std::size_t size() const { return policies_.size(); }
  // Calls visit(const PolicyDefinition&): user policies first, each kind by name.
  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [key, held] : policies_) visit(std::as_const(held->definition));
  }

 private:
  struct StoredPolicy {
    PolicyDefinition definition;
    std::optional<Regex> pattern;  // none: a stored pattern that is invalid; matches nothing
  };
  using Key = std::pair<PolicyKind, std::string>;

  // `queue`: the type of the queue that has the name; none: an exchange has it.
  EffectivePolicyPtr find_effective(std::string_view name, std::optional<QueueType> queue);
  const StoredPolicy* find_match(PolicyKind kind, std::string_view name, std::optional<QueueType> queue) const;
  void drop_cached(const StoredPolicy& held);

  std::map<Key, std::unique_ptr<StoredPolicy>> policies_;
  std::vector<const StoredPolicy*> by_priority_[2];  // by kind; the first match is effective
  std::map<std::pair<const StoredPolicy*, const StoredPolicy*>, EffectivePolicyPtr> effective_;
};

}  // namespace warren::broker
