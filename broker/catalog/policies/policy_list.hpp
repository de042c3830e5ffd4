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

struct QueueDefinition;

// The policies of one vhost. All names with the same effective policy share one EffectivePolicy object until that
// policy changes, so comparing pointers shows whether a change affects a queue.
class PolicyList {
 public:
  using EffectivePolicyPtr = std::shared_ptr<const EffectivePolicy>;

  // The work limit for matching one name against all policies of one kind, in units of WorkBudget. With ordinary
  // patterns, even the maximum number of policies needs a small part of it. check_policy_search() refuses a name that
  // needs more.
  static constexpr std::int64_t kNameUnitsMax = 100 * Regex::kSearchUnitsMax;
  // The lower work limit that replaces kNameUnitsMax while the cluster lacks the feature kFullPolicySearch.
  static constexpr std::int64_t kFormerNameUnitsMax = 2 * Regex::kSearchUnitsMax;

  // An object that policies may match.
  struct Target {
    std::string_view name;
    std::optional<QueueType> queue = {};  // the type of the queue; nullopt for an exchange
    bool has_default_type = false;        // the queue is a quorum queue only because of default_queue_type
  };
  static Target target_of(const QueueDefinition& queue);

  // The cached effective policy of one object. It depends only on the name and the policies, so it is computed on
  // demand, and changing a policy visits no object.
  struct Match {
    EffectivePolicyPtr policy = {};  // the effective policy; null if no policy applies
    std::uint64_t version = 0;       // the PolicyList version that was searched; 0 before the first search
    std::uint32_t units = 0;         // the work that the search took, in WorkBudget units
    bool is_incomplete = false;      // a limit has ended the search in a pattern that might have matched
    bool has_former_limit = false;
  };

  // Returns the policy, or null if it does not exist. The pointer is valid until that policy changes.
  const PolicyDefinition* find(PolicyKind kind, std::string_view name) const;
  // Adds or replaces a policy. Returns false if an equal policy already exists.
  bool set(PolicyDefinition policy);
  bool clear(PolicyKind kind, std::string_view name);

  // Brings `match` up to date with the target's effective policy. Not const, because it caches merged policies.
  void update(Match& match, const Target& target, bool has_former_limit = false);

  // Whether any policy sets mirrors, partitions or an alternate exchange, respectively.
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
    std::optional<Regex> pattern;  // the compiled pattern; nullopt if it is invalid, which matches nothing
  };
  using Key = std::pair<PolicyKind, std::string>;

  // The policies of one kind from which a target takes its settings.
  struct Selection {
    const StoredPolicy* own = nullptr;
    // For Target::has_default_type, the policy that a classic queue would get instead.
    const StoredPolicy* of_classic = nullptr;
    friend auto operator<=>(const Selection&, const Selection&) = default;

    bool has(const StoredPolicy& held) const { return own == &held || of_classic == &held; }
    amqp::Table settings() const;
  };

  EffectivePolicyPtr find_effective(const Target& target, Match& match);
  Selection select(PolicyKind kind, const Target& target, Match& match) const;
  const StoredPolicy* find_match(PolicyKind kind, const Target& target, Match& match) const;
  void drop_cached(const StoredPolicy& held);

  std::map<Key, std::unique_ptr<StoredPolicy>> policies_;
  std::vector<const StoredPolicy*> by_priority_[2];  // the policies of each kind, sorted so that the first match wins
  // The cached merged policies, by their selected user and operator policies.
  std::map<std::pair<Selection, Selection>, EffectivePolicyPtr> effective_;
  std::uint64_t version_ = 1;        // grows with every change
  std::size_t with_mirrors_ = 0;     // the number of policies that set mirrors
  std::size_t with_partitions_ = 0;  // the number of policies that set partitions
  std::size_t with_alternate_ = 0;   // the number of policies that set an alternate exchange
};

}  // namespace warren::broker
