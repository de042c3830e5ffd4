#include "broker/catalog/policies/policy_list.hpp"

#include <algorithm>
#include <tuple>

#include "base/work_budget.hpp"
#include "broker/definitions/definitions.hpp"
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

// Changes the settings of a quorum queue so that it keeps every message that a classic queue would keep under the
// policy `classic`. It takes no limit from that policy, so it also keeps everything that it would keep in RabbitMQ.
// `is_shadowed`: the classic queue would have `own` too if it had not `classic`, which therefore exempts it from
// limits.
void keep_like_classic(amqp::Table& own, const amqp::Table& classic, bool is_shadowed) {
  const auto copy = [&](std::string_view key) {
    if (const Value* value = classic.find(key)) own.set(key, *value);
  };
  if (own.find("dead-letter-exchange") == nullptr && classic.find("dead-letter-exchange") != nullptr) {
    copy("dead-letter-exchange");
    copy("dead-letter-routing-key");
  }
  if (const Value* overflow = own.find("overflow"); overflow == nullptr || *overflow == Value("drop-head"))
    copy("overflow");
  if (!is_shadowed) return;
  for (const std::string_view key : {"message-ttl", "expires", "max-length", "max-length-bytes"}) {
    const Value* limit = classic.find(key);
    if (limit == nullptr)
      own.erase(key);
    else if (own.find(key) != nullptr && amqp::as_integer(*limit) > amqp::as_integer(*own.find(key)))
      copy(key);
  }
}

bool same(const PolicyDefinition& a, const PolicyDefinition& b) {
  return a.pattern == b.pattern && a.apply_to == b.apply_to && a.priority == b.priority &&
         a.definition == b.definition && a.author == b.author;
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
  std::erase_if(effective_, [&](const auto& one) { return one.first.first.has(held) || one.first.second.has(held); });
  with_mirrors_ -= count_of(kMirrorModeKey, held.definition);
  with_partitions_ -= count_of(kPartitionsKey, held.definition);
  with_alternate_ -= count_of(kAlternateExchangeKey, held.definition);
  ++version_;
}

PolicyList::Target PolicyList::target_of(const QueueDefinition& queue) {
  // A delayed queue has the policy of its exchange.
  return {queue.name, queue.is_delayed() ? std::nullopt : std::optional(queue.type), queue.group->has_default_type};
}

void PolicyList::update(Match& match, const Target& target, bool has_former_limit) {
  if (match.version == version_ && match.has_former_limit == has_former_limit) return;
  const std::int64_t began = WorkBudget::spent_by_thread();
  match = {.version = version_, .has_former_limit = has_former_limit};
  match.policy = find_effective(target, match);
  match.units = static_cast<std::uint32_t>(WorkBudget::spent_by_thread() - began);
}

const PolicyList::StoredPolicy* PolicyList::find_match(PolicyKind kind, const Target& target, Match& match) const {
  const std::int64_t end =
      WorkBudget::spent_by_thread() + (match.has_former_limit ? kFormerNameUnitsMax : kNameUnitsMax);
  for (const StoredPolicy* held : by_priority_[static_cast<std::size_t>(kind)]) {
    if (!held->pattern || !is_applicable(held->definition, target.queue)) continue;
    const std::int64_t units = std::min(end - WorkBudget::spent_by_thread(), Regex::kSearchUnitsMax);
    const std::optional<bool> matches = units <= 0 ? std::nullopt : held->pattern->try_match(target.name, units);
    if (matches.value_or(false)) return held;
    match.is_incomplete |= !matches;
  }
  return nullptr;
}

PolicyList::Selection PolicyList::select(PolicyKind kind, const Target& target, Match& match) const {
  const StoredPolicy* own = find_match(kind, target, match);
  if (!target.has_default_type) return {own};
  const StoredPolicy* of_classic = find_match(kind, {target.name, QueueType::classic}, match);
  return {own, of_classic == own ? nullptr : of_classic};
}

amqp::Table PolicyList::Selection::settings() const {
  amqp::Table settings = own == nullptr ? amqp::Table() : own->definition.definition;
  if (of_classic != nullptr)
    keep_like_classic(settings, of_classic->definition.definition,
                      own != nullptr && is_applicable(own->definition, QueueType::classic));
  return settings;
}

PolicyList::EffectivePolicyPtr PolicyList::find_effective(const Target& target, Match& match) {
  const Selection user = select(PolicyKind::user, target, match);
  const Selection operators = select(PolicyKind::operators, target, match);
  if (user == Selection() && operators == Selection()) return {};
  const auto [found, is_new] = effective_.try_emplace({user, operators});
  if (!is_new) return found->second;
  const auto name_of = [](const Selection& one) { return one.own == nullptr ? "" : one.own->definition.name; };
  EffectivePolicy policy{name_of(user), name_of(operators), merge_policies(user.settings(), operators.settings())};
  if (user.own != nullptr || operators.own != nullptr || !policy.settings.empty())
    found->second = std::make_shared<const EffectivePolicy>(std::move(policy));
  return found->second;
}

}  // namespace warren::broker
