#include "shovel/planner.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/hash.hpp"
#include "base/regex.hpp"
#include "shovel/links/links.hpp"

namespace warren::shovel {
namespace {

using broker::ParameterDefinition;

constexpr std::uint64_t kObjectUnits = 10;
constexpr std::uint64_t kPlanUnits = 500;
constexpr std::int64_t kUpstreamSearchUnitsMax = 1000;
constexpr std::uint64_t kMigrationParts = 8;
constexpr std::size_t kMigrationPartsMax = 64;

// Why a parameter without an id does not run.
std::string unchecked_reason(const ParameterDefinition& parameter) {
  if (parameter.author.empty())
    return "it was stored by a version of Warren that did not run it; set the parameter again";
  return fmt::format("its author, user '{}', was deleted; set the parameter again", parameter.author);
}

JsonValue value_of(const ParameterDefinition& parameter) {
  WorkBudget::spend_from_all(parameter.value.size());
  Result<JsonValue, std::string> value = read_trusted_json(parameter.value);
  return value ? std::move(*value) : JsonValue();
}

template <class Definition>
void define(Plan& plan, const ParameterDefinition& parameter, Result<Definition, std::string> definition,
            const broker::Catalog& catalog) {
  plan.parameter_id = parameter.id;
  plan.version = broker::hash_text(parameter.value, plan.version ^ parameter.id);
  // The author may have been an administrator when the parameter was set.
  if (definition && has_restricted_author(parameter, catalog)) {
    ++plan.version;
    if (std::string error = withhold_privileges(*definition); !error.empty()) definition = std::move(error);
  }
  if (parameter.id != 0 && definition)
    plan.definition = std::move(*definition);
  else
    plan.definition = parameter.id == 0 ? unchecked_reason(parameter) : definition.error();
}

// Unset if the queue is missing, or has replicas or partitions on other nodes.
NodeId only_node_of(const broker::QueueDefinition* queue) {
  const bool has_one = queue != nullptr && !queue->has_members() && !queue->is_partition() && queue->mirrors.empty();
  return has_one ? queue->owner : NodeId();
}

// The name stays while the shovel wants the same messages, whatever else changes in its definition. Shovels of several
// clusters may read one broker, so there it also depends on the cluster.
std::string shovel_queue_name(const LinkKey& key, const ShovelDefinition& shovel, std::uint64_t cluster_id) {
  constexpr std::size_t kNameBytesMax = 200;
  const Uri& source = shovel.sources.front();
  std::uint64_t hash = source.is_local() ? 0 : cluster_id;
  for (const std::string& part :
       {key.vhost, key.name, source.vhost, *shovel.source.exchange, shovel.source.key.value_or("")})
    hash = broker::hash_text(part, hash);
  return fmt::format("shovel: {} {:016x}", key.name.size() > kNameBytesMax ? "" : key.name, hash);
}

// The name is RabbitMQ's, so that Warren can take over its links.
std::string upstream_queue_name(const LinkKey& key, const Uri& source, std::string_view cluster_name) {
  std::string name = fmt::format("federation: {} -> {}", key.source, cluster_name);
  if (source.vhost != key.vhost) name += ':' + key.vhost;
  if (source.vhost != key.vhost || key.source != key.name) name += ':' + key.name;
  return name;
}

template <class Item>
Item take_last(std::vector<Item>& items) {
  Item last = std::move(items.back());
  items.pop_back();
  return last;
}

}  // namespace

Planner::Planner(const broker::Catalog& catalog, std::uint64_t cluster_id, std::vector<NodeId> nodes,
                 std::function<void(Plan)> on_plan)
    : catalog_(catalog), cluster_id_(cluster_id), nodes_(std::move(nodes)), on_plan_(std::move(on_plan)) {
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    WorkBudget::spend_from_all(kObjectUnits);
    if (!catalog.parameters(vhost.id).empty()) vhosts_.push_back(vhost.id);
  });
}

bool Planner::step(const WorkBudget& work) {
  for (; !work.spent(); WorkBudget::spend_from_all(kObjectUnits)) {
    if (!shovels_.empty())
      plan_shovel(take_last(shovels_));
    else if (!exchanges_.empty())
      plan_exchange(take_last(exchanges_));
    else if (!queues_.empty())
      plan_queue(take_last(queues_));
    else if (!migrations_.empty())
      plan_migration(take_last(migrations_));
    else if (!vhosts_.empty())
      enter_vhost(take_last(vhosts_));
    else
      return true;
  }
  return false;
}

const ParameterDefinition* Planner::parameter(std::string_view component, std::string_view name) const {
  return broker::find_parameter(catalog_.parameters(vhost_), component, name);
}

std::vector<std::string> Planner::names_of(std::string_view component) const {
  const broker::Parameters& all = catalog_.parameters(vhost_);
  std::vector<std::string> names;
  for (auto at = all.lower_bound({std::string(component), {}}); at != all.end() && at->second.component == component;
       ++at)
    names.push_back(at->second.name);
  WorkBudget::spend_from_all(kObjectUnits * names.size());
  return names;
}

void Planner::enter_vhost(VhostId id) {
  if (catalog_.vhost(id) == nullptr) return;
  vhost_ = id;
  vhost_name_ = catalog_.vhost(id)->name;
  links_ = upstream_bytes_ = 0;
  shovels_ = names_of(kShovelComponent);
  for (std::string& name : names_of(kMigrationComponent)) {
    const auto migration = read_migration(value_of(*parameter(kMigrationComponent, name)), vhost_name_);
    if (migration && migration->direction != MigrationDefinition::Direction::finished)
      migrations_.push_back(
          {std::move(name), std::move(*Regex::compile(migration->queue_pattern)), migration->has_one_connection});
  }
  const bool has_upstreams = !names_of(kUpstreamComponent).empty();
  if (!has_upstreams && migrations_.empty()) return;
  catalog_.for_each_exchange(id, [this](const broker::Exchange& one) { exchanges_.push_back(one.definition.id); });
  catalog_.for_each_queue(id, [this](const broker::QueueDefinition& one) { queues_.push_back(one.ref.id); });
  std::ranges::sort(queues_, std::greater());
}

// Rendezvous hashing (Thaler and Ravishankar, 1996): the end of a node moves only its own links.
void Planner::place(Plan plan) {
  WorkBudget::spend_from_all(kPlanUnits);
  const bool is_federation = plan.key.kind == LinkKind::exchange || plan.key.kind == LinkKind::queue;
  if (is_federation && ++links_ > kLinksPerVhostMax)
    plan.definition =
        fmt::format("a vhost can have at most {} federation links; additional links are not listed", kLinksPerVhostMax);
  if (std::ranges::count(nodes_, plan.node) == 0) {
    const auto weight = [hash = hash_of(plan.key)](NodeId node) { return broker::hash_number(hash ^ node.value); };
    plan.node = nodes_.empty() ? NodeId() : *std::ranges::max_element(nodes_, {}, weight);
  }
  on_plan_(std::move(plan));
}

void Planner::plan_shovel(const std::string& name) {
  const ParameterDefinition* found = parameter(kShovelComponent, name);
  if (found == nullptr) return;
  Plan plan{.key = {.kind = LinkKind::shovel, .vhost = vhost_name_, .name = name}};
  define(plan, *found, read_shovel(value_of(*found), found->author), catalog_);
  const auto* shovel = std::get_if<ShovelDefinition>(&plan.definition);
  if (shovel == nullptr) return place(std::move(plan));
  if (!shovel->source.queue) plan.own_queue = shovel_queue_name(plan.key, *shovel, cluster_id_);
  const broker::QueueDefinition* source =
      local_queue(shovel->sources.front(), shovel->source.queue.value_or(plan.own_queue));
  const broker::QueueDefinition* destination =
      local_queue(shovel->destinations.front(), shovel->destination.queue.value_or(""));
  plan.bound_to = only_node_of(source);
  // A transient destination ends with its node, and a successor then declares it again.
  if (!plan.bound_to && destination != nullptr && destination->durable) plan.bound_to = only_node_of(destination);
  plan.node = source != nullptr ? source->owner : plan.bound_to;
  place(std::move(plan));
}

const broker::QueueDefinition* Planner::local_queue(const Uri& end, std::string_view name) const {
  const broker::VhostDefinition* vhost = end.is_local() ? catalog_.find_vhost(end.vhost) : nullptr;
  return vhost == nullptr ? nullptr : catalog_.find_queue(vhost->id, name);
}

void Planner::plan_exchange(ExchangeId id) {
  const broker::Exchange* exchange = catalog_.exchange(id);
  if (exchange == nullptr || exchange->is_default() || exchange->definition.internal) return;
  // Another generation numbers its bindings differently.
  const std::vector<std::uint64_t>& generations = catalog_.counters().generations.ids;
  const std::uint64_t version =
      broker::hash_text(catalog_.cluster_name(), id.value ^ (generations.empty() ? 0 : generations.back()));
  plan_federation({.key = {.kind = LinkKind::exchange, .vhost = vhost_name_, .name = exchange->definition.name},
                   .version = version},
                  catalog_.policy_of(*exchange).get());
}

void Planner::plan_queue(QueueId id) {
  const broker::QueueDefinition* queue = catalog_.queue(id);
  if (queue == nullptr || queue->exclusive() || queue->name.starts_with("amq.")) return;
  for (Migration& migration : migrations_) add_to_migration(*queue, migration);
  if (queue->type != broker::QueueType::stream && queue->arguments.find("x-internal-purpose") == nullptr)
    plan_federation({.key = {.kind = LinkKind::queue, .vhost = vhost_name_, .name = queue->name},
                     .node = queue->owner,
                     .bound_to = only_node_of(queue)},
                    catalog_.policy_of(id).get());
}

void Planner::add_to_migration(const broker::QueueDefinition& queue, Migration& migration) const {
  if (!migration.queue_pattern.matches(queue.name)) return;
  const QueueId id = queue.ref.id;
  // The messages of a full quorum queue are not requeued, so it would hold up the other queues of its part.
  const bool is_alone = !migration.has_one_part && queue.has_members() && migration.parts.size() < kMigrationPartsMax &&
                        has_length_limit(catalog_, queue);
  const std::uint64_t number = migration.has_one_part ? 0 : id.value % kMigrationParts;
  migration.parts[is_alone ? "queue " + queue.name : std::to_string(number)].push_back(id);
}

void Planner::plan_migration(const Migration& planned) {
  const ParameterDefinition* found = parameter(kMigrationComponent, planned.name);
  if (found == nullptr) return;
  Plan plan{.key = {.kind = LinkKind::migration, .vhost = vhost_name_, .name = planned.name}};
  define(plan, *found, read_migration(value_of(*found), vhost_name_), catalog_);
  const auto* migration = std::get_if<MigrationDefinition>(&plan.definition);
  if (migration == nullptr || migration->direction == MigrationDefinition::Direction::finished) return;
  if (const broker::NodeDefinition* node = catalog_.find_node(migration->node)) plan.node = node->id;
  for (const auto& [part, queues] : planned.parts) {
    plan.key.source = part;
    plan.queues = queues;
    place(plan);
  }
}

void Planner::plan_federation(const Plan& object, const broker::EffectivePolicy* policy) {
  const auto text_of = [policy](std::string_view key) {
    const amqp::Value* value = policy == nullptr ? nullptr : policy->settings.find(key);
    return value == nullptr ? nullptr : value->text();
  };
  const std::string* set_name = text_of("federation-upstream-set");
  const std::string* pattern = text_of("federation-upstream-pattern");
  const ParameterDefinition* set = nullptr;
  JsonValue entries;
  if (const std::string* name = text_of("federation-upstream")) {
    entries.emplace_array().emplace_back(JsonMap{{"upstream", *name}});
  } else if (pattern != nullptr || (set_name != nullptr && *set_name == "all")) {
    const Result<Regex, std::string> wanted = Regex::compile(pattern == nullptr ? "" : *pattern);
    JsonList& list = entries.emplace_array();
    for (const std::string& one : names_of(kUpstreamComponent))
      if (wanted && wanted->matches(one, kUpstreamSearchUnitsMax)) list.emplace_back(JsonMap{{"upstream", one}});
  } else if (set_name != nullptr && (set = parameter(kUpstreamSetComponent, *set_name)) != nullptr) {
    entries = value_of(*set);
  }
  if (!entries.is_array() || links_ > kLinksPerVhostMax) return;
  const broker::PolicyDefinition* defined = catalog_.find_policy(vhost_, broker::PolicyKind::user, policy->user);
  std::string_view chooser = defined == nullptr ? std::string_view() : defined->author;
  if (chooser.empty() && set != nullptr) chooser = set->author;
  for (std::size_t count = 0; const JsonValue& entry : entries.get_array()) {
    if (++count > kUpstreamsPerObjectMax)
      return place({.key = object.key,
                    .definition = fmt::format("only the first {} upstreams are used", kUpstreamsPerObjectMax)});
    if (entry.is_object()) plan_upstream(object, entry.get_object(), set, chooser);
  }
}

void Planner::plan_upstream(Plan plan, const JsonMap& entry, const ParameterDefinition* set, std::string_view chooser) {
  plan.key.upstream = text_of(entry, "upstream");
  const ParameterDefinition* found = parameter(kUpstreamComponent, plan.key.upstream);
  if (found == nullptr) return;
  if (upstream_bytes_ > kUpstreamBytesPerVhostMax) {
    plan.definition = fmt::format("the upstream definitions of all links in a vhost can total at most {} MiB",
                                  kUpstreamBytesPerVhostMax >> 20);
    return place(std::move(plan));
  }
  JsonValue value = value_of(*found);
  // Each user who has a part in the definition must be allowed to read the source.
  const bool is_set_restricted = entry.size() > 1 && has_restricted_author(*set, catalog_);
  const ParameterDefinition& decisive = is_set_restricted || (entry.size() > 1 && set->id == 0) ? *set : *found;
  if (value.is_object()) value = with_overrides(std::move(value.get_object()), entry);
  const std::string text = to_json(value);
  upstream_bytes_ += text.size();
  plan.version = broker::hash_text(text, plan.version);
  define(plan, decisive, read_upstream(value, vhost_name_, decisive.author), catalog_);
  if (found->id == 0) plan.definition = unchecked_reason(*found);
  if (is_set_restricted && has_restricted_author(*found, catalog_) && set->author != found->author)
    plan.definition =
        "an upstream and the upstream set that overrides its keys must have the same author, unless one was set by an "
        "administrator";
  auto* upstream = std::get_if<Upstream>(&plan.definition);
  if (upstream != nullptr) {
    restrict_sources(*upstream, chooser, catalog_);
    if (upstream->sources.front().is_relayed) plan.version = broker::hash_text(chooser, plan.version);
  }
  if (upstream != nullptr) plan.key.source = plan.key.kind == LinkKind::queue ? upstream->queue : upstream->exchange;
  if (plan.key.source.empty()) plan.key.source = plan.key.name;
  if (upstream != nullptr && plan.key.kind == LinkKind::exchange && !catalog_.cluster_name().empty())
    plan.own_queue = upstream_queue_name(plan.key, upstream->sources.front(), catalog_.cluster_name());
  place(std::move(plan));
}

}  // namespace warren::shovel
