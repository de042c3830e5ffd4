// Restores a catalog from its definitions.
#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "broker/catalog/codec/warnings.hpp"
#include "broker/catalog/replicated_catalog.hpp"
#include "broker/catalog/topology_commands.hpp"
#include "broker/exchange/types.hpp"

namespace warren::broker {
namespace {

std::string in_quotes(std::string_view name) { return "'" + std::string(name) + "'"; }

std::string describe(std::uint64_t number, const BindingDefinition& fields) {
  return "recovery: binding " + std::to_string(number) + " of exchange " + std::to_string(fields.source.value) +
         " to " + (fields.kind == DestinationKind::queue ? "queue " : "exchange ") + std::to_string(fields.destination);
}

}  // namespace

// Restores the definitions one by one. Callers restore an object after those it refers to.
class ReplicatedCatalog::Restorer {
 public:
  Restorer(ReplicatedCatalog& catalog, std::vector<std::string>& warnings) : catalog_(catalog), warnings_(warnings) {}

  void restore(NodeDefinition& node) {
    if (catalog_.find_node(node.name) != nullptr)
      return add_warning(warnings_,
                         "recovery: node " + in_quotes(node.name) + " is stored twice; skipped the later one");
    catalog_.nodes_.push_back(std::make_unique<NodeDefinition>(std::move(node)));
  }

  void restore(VhostDefinition& vhost) {
    if (catalog_.tenants_.vhost(vhost.name) != nullptr)
      return add_warning(warnings_,
                         "recovery: vhost " + in_quotes(vhost.name) + " is stored twice; skipped the later one");
    catalog_.tenants_.insert(std::move(vhost));
  }

  void restore(UserDefinition& user) { catalog_.tenants_.insert(std::move(user)); }

  void restore(PermissionDefinition& permission) {
    VhostRecord* vhost = catalog_.tenants_.vhost(permission.vhost);
    if (vhost == nullptr)
      return add_warning(warnings_, "recovery: permission of user " + in_quotes(permission.user) +
                                        missing_vhost_text(permission.vhost));
    if (catalog_.find_user(permission.user) == nullptr) {
      add_warning(warnings_, "recovery: permission of user " + in_quotes(permission.user) + " in vhost " +
                                 in_quotes(vhost->definition.name) + " deleted: no such user");
      changes_.push_back(PermissionCleared{permission.vhost, std::move(permission.user)});
      return;
    }
    std::string user = permission.user;
    vhost->permissions.emplace(std::move(user), std::move(permission));
  }

  void restore(TopicPermissionDefinition& permission) {
    VhostRecord* vhost = catalog_.tenants_.vhost(permission.vhost);
    if (vhost == nullptr)
      return add_warning(warnings_, "recovery: topic permission of user " + in_quotes(permission.user) +
                                        missing_vhost_text(permission.vhost));
    if (catalog_.find_user(permission.user) == nullptr) {
      add_warning(warnings_, "recovery: topic permission of user " + in_quotes(permission.user) + " in vhost " +
                                 in_quotes(vhost->definition.name) + " deleted: no such user");
      changes_.push_back(
          TopicPermissionCleared{permission.vhost, std::move(permission.user), std::move(permission.exchange)});
      return;
    }
    auto& by_exchange = vhost->topic_permissions[permission.user];
    std::string exchange = permission.exchange;
    by_exchange.emplace(std::move(exchange), std::move(permission));
  }

  void restore(PolicyDefinition& policy) {
    VhostRecord* vhost = catalog_.tenants_.vhost(policy.vhost);
    if (vhost == nullptr)
      return add_warning(warnings_, "recovery: policy " + in_quotes(policy.name) + missing_vhost_text(policy.vhost));
    if (!Regex::compile(policy.pattern))
      add_warning(warnings_, "recovery: policy " + in_quotes(policy.name) + " has no effect: invalid pattern");
    vhost->policies.set(std::move(policy));
  }

  void restore(ParameterDefinition& parameter) {
    if (parameter.vhost && catalog_.vhost(parameter.vhost) == nullptr)
      return add_warning(warnings_,
                         "recovery: parameter " + in_quotes(parameter.name) + missing_vhost_text(parameter.vhost));
    catalog_.tenants_.insert(std::move(parameter));
  }

  void restore(ExchangeDefinition& exchange) {
    const std::string name = "recovery: exchange " + in_quotes(exchange.name);
    VhostRecord* vhost = catalog_.tenants_.vhost(exchange.vhost);
    if (vhost == nullptr) return add_warning(warnings_, name + missing_vhost_text(exchange.vhost));
    const ExchangeTypeInfo* type = find_exchange_type(exchange.type);
    if (type == nullptr)
      return add_warning(warnings_, name + " skipped: unknown exchange type " + in_quotes(exchange.type));
    if (catalog_.topology_.exchange(exchange.vhost, exchange.name) != nullptr)
      return add_warning(warnings_, name + " is stored twice; skipped the later one");
    if (!exchange.arguments.empty() && type->check_arguments(exchange.arguments))
      add_warning(warnings_, name + " has arguments that are ignored because they are invalid for its type");
    catalog_.topology_.insert(std::move(exchange));
  }

  void restore(QueueDefinition& queue) {
    VhostRecord* vhost = catalog_.tenants_.vhost(queue.vhost);
    if (vhost == nullptr)
      return add_warning(warnings_, "recovery: queue " + in_quotes(queue.name) + missing_vhost_text(queue.vhost));
    if (!queue.is_hidden() && catalog_.topology_.queue(queue.vhost, queue.name) != nullptr)
      return add_warning(warnings_,
                         "recovery: queue " + in_quotes(queue.name) + " is stored twice; skipped the later one");
    restore_mirrors(queue);
    catalog_.topology_.insert(std::move(queue));
  }

  void restore(NumberedBinding& binding) {
    BindingDefinition& fields = binding.binding;
    const Topology::Endpoints ends = catalog_.topology_.endpoints_of(fields);
    const std::uint64_t number = binding.number;
    if (!ends.complete())
      return add_warning(warnings_, describe(number, fields) + " skipped: its source or destination is missing");
    if (catalog_.topology_.binding(fields) != nullptr)
      return add_warning(warnings_, describe(number, fields) + " is stored twice; skipped the later one");
    const Binding& placed = catalog_.topology_.insert(ends, std::move(fields), number);
    if (!placed.has_effect)
      add_warning(warnings_, describe(number, placed.definition) + " routes nothing: the exchange type rejects it");
  }

  void add_missing_exchanges() {
    const std::size_t before = changes_.size();
    catalog_.tenants_.for_each_vhost(
        [&](VhostRecord& vhost) { TopologyCommands(catalog_, changes_).add_predeclared_exchanges(vhost); });
    for (std::size_t i = before; i < changes_.size(); ++i)
      add_warning(warnings_,
                  "recovery: exchange " +
                      in_quotes(catalog_.exchange(std::get<ExchangeCreated>(changes_[i]).exchange)->definition.name) +
                      " was missing and has been created");
  }

  Changes take_changes() { return std::move(changes_); }

 private:
  // Removes duplicate members, and keeps only mirrors in the in-sync set.
  void restore_mirrors(QueueDefinition& queue) {
    std::vector<NodeId> mirrors;
    std::vector<NodeId> in_sync;
    for (const NodeId node : queue.mirrors)
      if (node != queue.owner && catalog_.node_record(node) != nullptr && !contains(mirrors, node))
        mirrors.push_back(node);
    for (const NodeId node : queue.in_sync)
      if (contains(mirrors, node) && !contains(in_sync, node)) in_sync.push_back(node);
    if (!queue.group->joining.empty())
      std::erase_if(queue.group.edit().joining, [&](NodeId node) { return !contains(mirrors, node); });
    if (mirrors == queue.mirrors && in_sync == queue.in_sync) return;
    add_warning(warnings_, "recovery: queue " + in_quotes(queue.name) + " had invalid mirrors, which were removed");
    if (!queue.group->leaving.empty()) queue.group.edit().leaving.clear();
    if (queue.group->vacant_seats != 0 && mirrors.empty()) queue.group.edit().vacant_seats = 0;
    queue.move = {};
    queue.mirrors = std::move(mirrors);
    queue.in_sync = std::move(in_sync);
    changes_.push_back(MirrorsChanged{queue.ref.id});
  }

  static std::string missing_vhost_text(VhostId vhost) {
    return " skipped: its vhost, number " + std::to_string(vhost.value) + ", is missing";
  }

  ReplicatedCatalog& catalog_;
  std::vector<std::string>& warnings_;
  Changes changes_;
};

CatalogChanges ReplicatedCatalog::restore(Definitions definitions, std::vector<std::string>& warnings) {
  WARREN_CHECK(revision() == Revision() && tenants_.empty(), "restore() needs an empty catalog");
  counters_ = std::move(definitions.counters);
  cluster_name_ = std::move(definitions.cluster_name);
  rebalance_ = std::move(definitions.rebalance);
  Restorer restoring(*this, warnings);
  const auto all = [&](auto& kind) {
    for (auto& definition : kind) restoring.restore(definition);
  };
  all(definitions.nodes);
  all(definitions.vhosts);
  all(definitions.users);
  all(definitions.permissions);
  all(definitions.topic_permissions);
  all(definitions.policies);
  all(definitions.parameters);
  all(definitions.exchanges);
  restoring.add_missing_exchanges();
  all(definitions.queues);
  all(definitions.bindings);
  // Revision 0 is that of an empty catalog.
  if (!tenants_.empty() || !nodes_.empty()) counters_.revision = std::max(revision(), Revision(1));
  routes_revision_ = revision();
  return {restoring.take_changes()};
}

}  // namespace warren::broker
