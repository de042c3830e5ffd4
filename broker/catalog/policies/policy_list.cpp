#include "broker/catalog/policies/policy_list.hpp"

#include <algorithm>
#include <tuple>

#include "base/work_budget.hpp"
#include "broker/definitions/mirror_keys.hpp"

namespace warren::broker {
namespace {

using amqp::Value;

// A negative value means no limit, so the larger value is the stricter one.
constexpr std::string_view kDeliveryLimit = "delivery-limit";

Value merged(std::string_view key, const Value& user, const Value& operators) {
  if (is_mirror_key(key)) return merged_mirror_value(key, user, operators);
  const std::optional<std::int64_t> ours = amqp::as_integer(user);
  const std::optional<std::int64_t> theirs = amqp::as_integer(operators);
  if (!ours || !theirs || key == "queue-version") return operators;
  if (key == kDeliveryLimit && (*ours < 0 || *theirs < 0)) return Value(std::max(*ours, *theirs));
  if (key == kGroupSizeKey) return Value(std::max(*ours, *theirs));
  return Value(std::min(*ours, *theirs));
}

// A key that only one definition has keeps its value. If both have it, the smaller limit and the larger number of
// mirrors win; for other keys the operator policy wins. The result is sorted by key.
amqp::Table merge_policies(const amqp::Table& user, const amqp::Table& operators) {
  amqp::Table all = user;
  for (const auto& [key, value] : operators.entries) {
    const Value* ours = user.find(key);
    all.set(key, ours == nullptr ? value : merged(key, *ours, value));
  }
  all.sort_and_dedupe();
  return all;
}

bool same(const PolicyDefinition& a, const PolicyDefinition& b) {
  return a.pattern == b.pattern && a.apply_to == b.apply_to && a.priority == b.priority && a.definition == b.definition;
}

std::size_t count_of(std::string_view key, const PolicyDefinition& policy) {
  return policy.definition.find(key) == nullptr ? 0 : 1;
}

bool before(const PolicyDefinition& a, const PolicyDefinition& b) {
  return std::tie(b.priority, a.name) < std::tie(a.priority, b.name);
}

}  // namespace

const PolicyDefinition* PolicyList::find(PolicyKind kind, std::string_view name) const {
  const auto found = policies_.find(Key{kind, name});
  return found == policies_.end() ? nullptr : &found->second->definition;
}

bool PolicyList::set(PolicyDefinition policy) {
  const PolicyKind kind = policy.kind;
  std::unique_ptr<StoredPolicy>& slot = policies_[Key{kind, policy.name}];
  if (slot != nullptr && same(slot->definition, policy)) return false;
  if (slot != nullptr) drop_cached(*slot);
  slot = std::make_unique<StoredPolicy>();
  if (Result<Regex, std::string> pattern = Regex::compile(policy.pattern)) slot->pattern = std::move(*pattern);
  slot->definition = std::move(policy);
  std::vector<const StoredPolicy*>& order = by_priority_[static_cast<std::size_t>(kind)];
  const auto behind = std::ranges::find_if(
      order, [&](const StoredPolicy* other) { return before(slot->definition, other->definition); });
  order.insert(behind, slot.get());
  with_mirrors_ += count_of(kMirrorModeKey, slot->definition);
  with_partitions_ += count_of(kPartitionsKey, slot->definition);
  with_alternate_ += count_of(kAlternateExchangeKey, slot->definition);
  ++version_;
  return true;
}

bool PolicyList::clear(PolicyKind kind, std::string_view name) {
  const auto found = policies_.find(Key{kind, name});
  if (found == policies_.end()) return false;
  drop_cached(*found->second);
  policies_.erase(found);
  return true;
}

void PolicyList::drop_cached(const StoredPolicy& held) {
  std::erase(by_priority_[static_cast<std::size_t>(held.definition.kind)], &held);
  std::erase_if(effective_, [&](const auto& one) { return one.first.first == &held || one.first.second == &held; });
  with_mirrors_ -= count_of(kMirrorModeKey, held.definition);
  with_partitions_ -= count_of(kPartitionsKey, held.definition);
  with_alternate_ -= count_of(kAlternateExchangeKey, held.definition);
  ++version_;
}

void PolicyList::update(Match& match, std::string_view name, std::optional<QueueType> queue) {
  if (match.version == version_) return;
  const std::int64_t began = WorkBudget::spent_by_thread();
  match.policy = find_effective(name, queue);
  match.version = version_;
  match.units = WorkBudget::spent_by_thread() - began;
}

const PolicyList::StoredPolicy* PolicyList::find_match(PolicyKind kind, std::string_view name,
                                                       std::optional<QueueType> queue) const {
  const std::int64_t end = WorkBudget::spent_by_thread() + kNameUnitsMax;
  for (const StoredPolicy* held : by_priority_[static_cast<std::size_t>(kind)]) {
    const std::int64_t units = std::min(end - WorkBudget::spent_by_thread(), Regex::kSearchUnitsMax);
    if (units <= 0) break;
    if (held->pattern && is_applicable(held->definition, queue) && held->pattern->matches(name, units)) return held;
  }
  return nullptr;
}

PolicyList::EffectivePolicyPtr PolicyList::find_effective(std::string_view name, std::optional<QueueType> queue) {
  const StoredPolicy* user = find_match(PolicyKind::user, name, queue);
  const StoredPolicy* operators = find_match(PolicyKind::operators, name, queue);
  if (user == nullptr && operators == nullptr) return {};
  EffectivePolicyPtr& made = effective_[{user, operators}];
  if (made == nullptr) {
    static const PolicyDefinition kNone;
    const PolicyDefinition& of_user = user == nullptr ? kNone : user->definition;
    const PolicyDefinition& of_operators = operators == nullptr ? kNone : operators->definition;
    made = std::make_shared<const EffectivePolicy>(
        EffectivePolicy{of_user.name, of_operators.name, merge_policies(of_user.definition, of_operators.definition)});
  }
  return made;
}

}  // namespace warren::broker
