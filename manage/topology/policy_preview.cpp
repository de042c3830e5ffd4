#include "manage/topology/policy_preview.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/text/words.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/queue_types.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/queues/settings_change.hpp"
#include "manage/topology/policy_rows.hpp"

namespace warren::manage {
namespace {

using broker::PolicyList;
using broker::QueueDefinition;
using PolicyPtr = PolicyList::EffectivePolicyPtr;

// What the change does to one object.
struct Effect {
  std::string name;
  std::string type;
  bool is_queue = true;
  PolicyPtr before;
  PolicyPtr after;
  std::string ignored_policy = {};
  std::string ignored_key = {};
  std::size_t replicas_lost = 0;
  std::vector<std::string> harms = {};  // phrases
  SettingsChange settings = {};
};

// ---- replicas ----

std::size_t count_lost_replicas(const QueueDefinition& queue, const broker::MirrorSpec& wanted) {
  using Mode = broker::MirrorSpec::Mode;
  // The replica of a mirror that is down is erased too.
  const std::size_t absent = wanted.mode == Mode::none ? queue.retained->former_mirrors.size() : 0;
  const std::size_t present = 1 + queue.mirrors.size() + absent;
  switch (wanted.mode) {
    case Mode::all: return 0;
    case Mode::nodes: return present - std::clamp<std::size_t>(wanted.nodes.size(), 1, present);
    case Mode::none:
    case Mode::exactly: break;
  }
  return present - std::min(wanted.count, present);
}

// ---- one object ----

// `next`: the queue after the change.
void compare_queues(const QueueDefinition& queue, const QueueDefinition& next, const broker::Catalog& catalog,
                    Effect& effect) {
  const broker::MirrorSpec wanted = broker::mirror_spec(catalog, effect.after.get());
  if (!next.has_members() && (queue.has_members() || broker::is_mirrored(effect.before.get())))
    broker::for_each_partition(
        catalog, queue, [&](const QueueDefinition& one) { effect.replicas_lost += count_lost_replicas(one, wanted); });
  if (effect.replicas_lost != 0) effect.harms.push_back("loses " + counted(effect.replicas_lost, "mirror"));
  effect.settings = settings_change(queue, effect.before, next, effect.after, catalog);
  std::ranges::move(effect.settings.lost_protections(), std::back_inserter(effect.harms));
}

// Requires: the policy's pattern matches the queue.
void note_if_ignored(const broker::PolicyDefinition& policy, const QueueDefinition& queue,
                     const broker::Catalog& catalog, Effect& effect) {
  if (!broker::applies_to_queues(policy.apply_to, queue.type)) return;
  const auto& entries = policy.definition.entries;
  const auto unsupported = std::ranges::find_if(
      entries, [&](const auto& entry) { return !broker::is_supported_by(queue.type, entry.first); });
  if (unsupported == entries.end()) return;
  effect.ignored_policy = policy.name;
  effect.ignored_key = unsupported->first;
  const bool lacks_dead_letters = policy.definition.find("dead-letter-exchange") != nullptr &&
                                  queue.type != broker::QueueType::stream &&
                                  !settings_under(queue, effect.after, catalog).dead_letter;
  if (lacks_dead_letters && !settings_under(queue, effect.before, catalog).dead_letter)
    effect.harms.emplace_back("gets no dead letter exchange, and drops rejected and expired messages");
}

bool is_federated(const PolicyPtr& policy) {
  return policy != nullptr && (policy->settings.find("federation-upstream") != nullptr ||
                               policy->settings.find("federation-upstream-set") != nullptr);
}

bool is_same_policy(const PolicyPtr& one, const PolicyPtr& other) {
  if (one == nullptr || other == nullptr) return one == other;
  return one->user == other->user && one->operators == other->operators && one->settings == other->settings;
}

// ---- the result ----

std::string_view change_of(const Effect& effect, broker::PolicyKind kind) {
  const std::optional<std::string> before = policy_name(effect.before, kind);
  const std::optional<std::string> after = policy_name(effect.after, kind);
  if (before != after) return !before ? "gains" : after ? "switches" : "loses";
  if (!effect.ignored_key.empty()) return "ignores";
  return is_same_policy(effect.before, effect.after) ? "unchanged" : "updated";
}

std::string harm_of(const Effect& effect, broker::PolicyKind kind) {
  if (effect.harms.empty()) return {};
  std::string text =
      fmt::format("{} '{}' {}", effect.is_queue ? "queue" : "exchange", effect.name, fmt::join(effect.harms, ", and "));
  const std::optional<std::string> before = policy_name(effect.before, kind);
  const std::optional<std::string> after = policy_name(effect.after, kind);
  if (!effect.ignored_key.empty())
    text += fmt::format(": a {} queue ignores policy '{}' because of its key {}", effect.type, effect.ignored_policy,
                        effect.ignored_key);
  else if (before && after && before != after && effect.replicas_lost != 0)
    text += fmt::format(": policy '{}' replaces '{}', because only one policy applies", *after, *before);
  return text;
}

JsonMap row_of(const Effect& effect, broker::PolicyKind kind) {
  const auto name_or_null = [kind](const PolicyPtr& policy) {
    const std::optional<std::string> name = policy_name(policy, kind);
    return name ? JsonValue(*name) : JsonValue();
  };
  return {{"kind", effect.is_queue ? "queue" : "exchange"},
          {"name", effect.name},
          {"type", effect.type},
          {"change", change_of(effect, kind)},
          {"policy_before", name_or_null(effect.before)},
          {"policy_after", name_or_null(effect.after)},
          {"ignored_key", effect.ignored_key.empty() ? JsonValue() : JsonValue(effect.ignored_key)},
          {"replicas_lost", effect.replicas_lost},
          {"harm", harm_of(effect, kind)}};
}

// Requires: only this request has the effects, and the rows are those of a listing of queues.
RequestStep finish_with_lengths(std::shared_ptr<std::vector<Effect>> effects, broker::PolicyKind kind, Rows lengths) {
  const bool takes_long = effects->size() + lengths.size() > limits::kShortRowsMax;
  return compute_result(takes_long, [effects, kind, lengths = std::move(lengths)]() -> AdminResult {
    std::map<std::string_view, const JsonMap*> by_name;
    for (const Row& row : lengths) by_name[text_of(row.cells, "name")] = &row.cells;
    std::ranges::sort(*effects, {}, &Effect::name);
    JsonList rows;
    for (Effect& effect : *effects) {
      std::ranges::move(effect.settings.lost_messages(by_name[effect.name]), std::back_inserter(effect.harms));
      rows.emplace_back(row_of(effect, kind));
    }
    return JsonValue(std::move(rows));
  });
}

// Asks the owners for the lengths of their queues only if a limit becomes stricter.
RequestStep finish(std::shared_ptr<std::vector<Effect>> effects, broker::PolicyKind kind, const std::string& vhost) {
  if (std::ranges::none_of(*effects, [](const Effect& effect) { return effect.settings.may_lose_messages(); }))
    return finish_with_lengths(std::move(effects), kind, {});
  return ShardQueryStep{.query = contents_query(vhost),
                        .next_step = [effects, kind](Rows lengths, const JsonMap&, const AdminContext&) {
                          return finish_with_lengths(effects, kind, std::move(lengths));
                        }};
}

// The policies of a vhost after a change.
class ChangedPolicies {
 public:
  ChangedPolicies(const PolicyChange& change, const broker::Catalog& catalog) : policy_(change.policy) {
    catalog.for_each_policy(change.vhost, [this](const broker::PolicyDefinition& policy) { list_.set(policy); });
    if (const broker::PolicyDefinition* former = catalog.find_policy(change.vhost, change.kind, change.name))
      if (auto pattern = Regex::compile(former->pattern)) former_pattern_.emplace(std::move(*pattern));
    list_.clear(change.kind, change.name);
    if (!policy_) return;
    list_.set(*policy_);
    if (auto pattern = Regex::compile(policy_->pattern)) pattern_.emplace(std::move(*pattern));
  }

  // Only the objects that either pattern matches need the search in all policies.
  bool concerns(std::string_view name) const {
    return new_policy_for(name) != nullptr || (former_pattern_ && former_pattern_->matches(name));
  }
  // Null unless its pattern matches.
  const broker::PolicyDefinition* new_policy_for(std::string_view name) const {
    return pattern_ && pattern_->matches(name) ? &*policy_ : nullptr;
  }
  PolicyPtr effective_for(const PolicyList::Target& target) {
    PolicyList::Match match;
    list_.update(match, target);
    return match.policy;
  }

 private:
  std::optional<broker::PolicyDefinition> policy_;
  std::optional<Regex> pattern_;
  std::optional<Regex> former_pattern_;
  PolicyList list_;
};

}  // namespace

const amqp::Value* alternate_under(const broker::ExchangeDefinition& exchange, const PolicyPtr& policy) {
  const amqp::Value* own = exchange.arguments.find(broker::kAlternateExchangeKey);
  return own != nullptr || policy == nullptr ? own : policy->settings.find(broker::kAlternateExchangeKey);
}

RequestStep preview_policy_change(const PolicyChange& change, const AdminContext& context) {
  const std::string vhost = context.catalog.vhost(change.vhost)->name;
  const auto next = std::make_shared<ChangedPolicies>(change, context.catalog);
  const auto effects = std::make_shared<std::vector<Effect>>();
  CatalogScan scan{queues_in(context.catalog, vhost), exchanges_in(context.catalog, vhost)};
  scan.on_queue = [next, effects](CatalogScan&, const QueueDefinition& queue, const AdminContext& now) {
    if (queue.is_hidden() || queue.is_delayed() || !next->concerns(queue.name)) return;
    Effect effect{queue.name, std::string(broker::queue_type_name(queue.type)), true,
                  now.catalog.policy_of(queue.ref.id), next->effective_for(PolicyList::target_of(queue))};
    const bool is_changed = !is_same_policy(effect.before, effect.after);
    if (is_changed) compare_queues(queue, queue, now.catalog, effect);
    if (const broker::PolicyDefinition* policy = next->new_policy_for(queue.name))
      note_if_ignored(*policy, queue, now.catalog, effect);
    if (is_changed || !effect.ignored_key.empty()) effects->push_back(std::move(effect));
  };
  scan.on_exchange = [next, effects](CatalogScan&, const broker::Exchange& exchange, const AdminContext& now) {
    const broker::ExchangeDefinition& definition = exchange.definition;
    if (exchange.is_default() || !next->concerns(definition.name)) return;
    Effect effect{definition.name, definition.type, false, now.catalog.policy_of(exchange),
                  next->effective_for({definition.name})};
    if (alternate_under(definition, effect.before) != nullptr && alternate_under(definition, effect.after) == nullptr)
      effect.harms.emplace_back("loses its alternate exchange, and drops unroutable messages");
    if (is_federated(effect.before) && !is_federated(effect.after))
      effect.harms.emplace_back("loses its federation links, and the messages that wait for them upstream");
    if (!is_same_policy(effect.before, effect.after)) effects->push_back(std::move(effect));
  };
  scan.finish = [effects, kind = change.kind, vhost](Rows&, const AdminContext&) {
    return finish(effects, kind, vhost);
  };
  return run_scan(std::move(scan), context);
}

RequestStep preview_conversion(const QueueDefinition& queue, broker::QueueType type, const AdminContext& context) {
  const broker::Catalog& catalog = context.catalog;
  QueueDefinition converted = queue;
  converted.type = type;
  if (type != queue.type) converted.group.edit() = {.is_converted = true};
  Effect effect{queue.name, std::string(broker::queue_type_name(type)), true, catalog.policy_of(queue.ref.id),
                catalog.policy_for_queue(converted)};
  if (type != queue.type) compare_queues(queue, converted, catalog, effect);
  if (effect.before != nullptr)
    if (const auto* policy = catalog.find_policy(queue.vhost, broker::PolicyKind::user, effect.before->user))
      note_if_ignored(*policy, converted, catalog, effect);
  return finish(std::make_shared<std::vector<Effect>>(1, std::move(effect)), broker::PolicyKind::user,
                catalog.vhost(queue.vhost)->name);
}

}  // namespace warren::manage
