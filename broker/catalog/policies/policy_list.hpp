// The policies of one vhost, and the effective policy for a name.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/regex.hpp"
#include "broker/definitions/policy.hpp"

namespace warren::broker {

// All names with the same effective policy share one object, which stays the same until that policy changes. A
// comparison of pointers therefore shows whether a queue is affected.
class PolicyList {
 public:
  using EffectivePolicyPtr = std::shared_ptr<const EffectivePolicy>;

  // The searches for one name in the policies of one kind, in units of WorkBudget. Policies that come after this much
  // work do not match.
  static constexpr std::int64_t kNameUnitsMax = 2 * Regex::kSearchUnitsMax;

  // The effective policy that was last found for one object. It depends only on the name and the policies, so it is
  // found when it is needed, and a change of the policies visits no object.
  struct Match {
    EffectivePolicyPtr policy = {};  // null: none
    std::uint64_t version = 0;       // of the list; 0: not searched yet
    std::int64_t units = 0;          // the work of the search
  };

  // Returns null for an unknown policy. Valid until that policy changes.
  const PolicyDefinition* find(PolicyKind kind, std::string_view name) const;
  // Returns false if an equal policy exists.
  bool set(PolicyDefinition policy);
  bool clear(PolicyKind kind, std::string_view name);

  // Makes `match` current for the name. `queue`: the type of the queue that has it; none: an exchange has it. Not
  // const: it caches merged policies.
  void update(Match& match, std::string_view name, std::optional<QueueType> queue);

  // Whether any policy has the key for mirrors, for partitions, or for an alternate exchange.
  bool sets_mirrors() const { return with_mirrors_ != 0; }
  bool sets_partitions() const { return with_partitions_ != 0; }
  bool sets_alternates() const { return with_alternate_ != 0; }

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

  EffectivePolicyPtr find_effective(std::string_view name, std::optional<QueueType> queue);
  const StoredPolicy* find_match(PolicyKind kind, std::string_view name, std::optional<QueueType> queue) const;
  void drop_cached(const StoredPolicy& held);

  std::map<Key, std::unique_ptr<StoredPolicy>> policies_;
  std::vector<const StoredPolicy*> by_priority_[2];  // by kind; the first match is effective
  std::map<std::pair<const StoredPolicy*, const StoredPolicy*>, EffectivePolicyPtr> effective_;
  std::uint64_t version_ = 1;        // grows with every change
  std::size_t with_mirrors_ = 0;     // number of policies with that key
  std::size_t with_partitions_ = 0;  // likewise
  std::size_t with_alternate_ = 0;   // likewise
};

}  // namespace warren::broker
