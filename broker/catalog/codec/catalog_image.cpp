#include "broker/catalog/codec/catalog_image.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "broker/catalog/codec/definition_records.hpp"
#include "broker/catalog/codec/warnings.hpp"
#include "broker/exchange/types.hpp"

namespace warren::broker {
namespace {

// Without the counters it is unknown which identities were used and deleted. Identities this far ahead are unused.
constexpr std::uint32_t kLeapAfterLoss = 1u << 20;

// Decodes records into Definitions. Keys arrive in order, so each list is in order of identity.
class DefinitionReader {
 public:
  explicit DefinitionReader(std::vector<std::string>& warnings) : warnings_(warnings) {}

  void read(std::string_view key, std::string_view value) {
    const std::optional<DefinitionKey> known = decode_key(key);
    if (!known) return add_warning(warnings_, "recovery: skipped a stored definition with an unknown key");
    // The identity was used even if the record is corrupt.
    reach(*known);
    if (!read(*known, value))
      add_warning(warnings_, "recovery: stored record of " + describe(*known) + " skipped: corrupt");
  }

  // Describes the record if this version does not understand it.
  std::optional<std::string> check(std::string_view key, std::string_view value) {
    const std::optional<DefinitionKey> known = decode_key(key);
    if (!known) return "a definition of an unknown kind";
    definitions_ = {};
    const bool is_valid = read(*known, value) && std::ranges::all_of(definitions_.exchanges, [](const auto& exchange) {
                            return find_exchange_type(exchange.type) != nullptr;
                          });
    return is_valid ? std::nullopt : std::optional("the record of " + describe(*known));
  }

  Definitions finish(bool empty) {
    CatalogCounters& counters = definitions_.counters;
    if (!empty && !has_counters_) {
      add_warning(warnings_, "recovery: counters of the stored definitions are missing; skipping a range of ids");
      highest_.vhost.value += kLeapAfterLoss;
      highest_.exchange.value += kLeapAfterLoss;
      highest_.queue.value += kLeapAfterLoss;
      highest_.binding += kLeapAfterLoss;
      // If no node was ever stored, the next one must get the first id: definitions from before there were nodes refer
      // to it.
      if (highest_.node) highest_.node.value += kLeapAfterLoss;
    }
    counters.vhost = std::max(counters.vhost, highest_.vhost);
    counters.exchange = std::max(counters.exchange, highest_.exchange);
    counters.queue = std::max(counters.queue, highest_.queue);
    counters.binding = std::max(counters.binding, highest_.binding);
    counters.node = std::max(counters.node, highest_.node);
    return std::move(definitions_);
  }

  void reach(QueueId queue) { highest_.queue = std::max(highest_.queue, queue); }

 private:
  void reach(const DefinitionKey& key) {
    switch (key.tag) {
      case DefinitionTag::vhost:
      case DefinitionTag::permission:
      case DefinitionTag::topic_permission:
      case DefinitionTag::policy:
      case DefinitionTag::parameter:
        highest_.vhost = std::max(highest_.vhost, VhostId(static_cast<std::uint32_t>(key.number)));
        break;
      case DefinitionTag::exchange: highest_.exchange = std::max(highest_.exchange, ExchangeId(key.number)); break;
      case DefinitionTag::queue: reach(QueueId(key.number)); break;
      case DefinitionTag::binding: highest_.binding = std::max(highest_.binding, key.number); break;
      case DefinitionTag::node:
        highest_.node = std::max(highest_.node, NodeId(static_cast<std::uint32_t>(key.number)));
        break;
      default: break;
    }
  }

  template <class Definition>
  static bool add(std::string_view value, std::vector<Definition>& to, Definition definition) {
    if (!decode(value, definition)) return false;
    to.push_back(std::move(definition));
    return true;
  }

  bool add_binding(std::string_view value, std::uint64_t number) {
    NumberedBinding binding{number, {}};
    if (!decode(value, binding.binding)) return false;
    // A missing end may have had a higher id than all existing objects.
    const BindingDefinition& fields = binding.binding;
    highest_.exchange = std::max(highest_.exchange, fields.source);
    if (fields.kind == DestinationKind::queue)
      reach(QueueId(fields.destination));
    else
      highest_.exchange = std::max(highest_.exchange, ExchangeId(fields.destination));
    definitions_.bindings.push_back(std::move(binding));
    return true;
  }

  bool read_counters(std::string_view value) {
    CatalogCounters counters;
    if (!decode(value, counters)) return false;
    definitions_.counters = counters;
    return has_counters_ = true;
  }

  bool read_cluster_name(std::string_view value) {
    ClusterName cluster;
    if (!decode(value, cluster)) return false;
    definitions_.cluster_name = std::move(cluster.name);
    return true;
  }

  bool read_rebalance(std::string_view value) {
    RebalanceDefinition rebalance;
    if (!decode(value, rebalance)) return false;
    definitions_.rebalance = std::move(rebalance);
    return true;
  }

  bool read(const DefinitionKey& key, std::string_view value) {
    const VhostId vhost(static_cast<std::uint32_t>(key.number));
    switch (key.tag) {
      case DefinitionTag::vhost: return add(value, definitions_.vhosts, {vhost, {}});
      case DefinitionTag::user: return add(value, definitions_.users, {std::string(key.user), {}, {}});
      case DefinitionTag::permission:
        return add(value, definitions_.permissions, {vhost, std::string(key.user), {}, {}, {}});
      case DefinitionTag::topic_permission:
        return add(value, definitions_.topic_permissions,
                   {vhost, std::string(key.user), std::string(key.exchange), {}, {}});
      case DefinitionTag::policy: {
        PolicyDefinition policy;
        policy.vhost = vhost;
        policy.kind = key.kind;
        policy.name = key.name;
        return add(value, definitions_.policies, std::move(policy));
      }
      case DefinitionTag::parameter:
        return add(value, definitions_.parameters, {vhost, std::string(key.component), std::string(key.name), {}});
      case DefinitionTag::exchange: {
        ExchangeDefinition exchange;
        exchange.id = ExchangeId(key.number);
        return add(value, definitions_.exchanges, std::move(exchange));
      }
      case DefinitionTag::queue: {
        QueueDefinition queue;
        queue.ref.id = QueueId(key.number);
        return add(value, definitions_.queues, std::move(queue));
      }
      case DefinitionTag::binding: return add_binding(value, key.number);
      case DefinitionTag::counters: return read_counters(value);
      case DefinitionTag::node: {
        NodeDefinition node;
        node.id = NodeId(static_cast<std::uint32_t>(key.number));
        return add(value, definitions_.nodes, std::move(node));
      }
      case DefinitionTag::cluster_name: return read_cluster_name(value);
      case DefinitionTag::rebalance: return read_rebalance(value);
    }
    return false;
  }

  static std::string describe(const DefinitionKey& key) {
    const std::string number = std::to_string(key.number);
    switch (key.tag) {
      case DefinitionTag::vhost: return "vhost " + number;
      case DefinitionTag::user: return "user '" + std::string(key.user) + "'";
      case DefinitionTag::permission: return "a permission of user '" + std::string(key.user) + "' in vhost " + number;
      case DefinitionTag::topic_permission:
        return "a topic permission of user '" + std::string(key.user) + "' in vhost " + number;
      case DefinitionTag::policy: return "policy '" + std::string(key.name) + "' in vhost " + number;
      case DefinitionTag::parameter: return "parameter '" + std::string(key.name) + "' in vhost " + number;
      case DefinitionTag::exchange: return "exchange " + number;
      case DefinitionTag::queue: return "queue " + number;
      case DefinitionTag::binding: return "binding " + number;
      case DefinitionTag::node: return "node " + number;
      case DefinitionTag::cluster_name: return "the cluster's name";
      case DefinitionTag::rebalance: return "the last rebalance";
      case DefinitionTag::counters: break;
    }
    return "the counters";
  }

  std::vector<std::string>& warnings_;
  Definitions definitions_;
  CatalogCounters highest_;  // the highest identities seen
  bool has_counters_ = false;
};

}  // namespace

void CatalogImage::set(std::string_view key, std::string_view value) {
  const auto found = records_.lower_bound(key);
  if (found != records_.end() && found->first == key)
    found->second = value;
  else
    records_.emplace_hint(found, key, value);
}

void CatalogImage::erase(std::string_view key) {
  if (const auto found = records_.find(key); found != records_.end()) records_.erase(found);
}

void CatalogImage::apply(const DefinitionWrite& write) {
  if (write.erased)
    erase(write.key);
  else
    set(write.key, write.value);
}

void CatalogImage::reserve(QueueId queue) { reserved_ = std::max(reserved_, queue); }

std::vector<DefinitionWrite> CatalogImage::writes() const {
  std::vector<DefinitionWrite> writes;
  writes.reserve(records_.size());
  for (const auto& [key, value] : records_) writes.push_back({key, value, false});
  return writes;
}

GenerationHistory CatalogImage::generations() const {
  CatalogCounters counters;
  const auto found = records_.find(counters_key());
  return found != records_.end() && decode(found->second, counters) ? counters.generations : GenerationHistory{};
}

std::optional<std::string> CatalogImage::find_undecodable() const {
  std::vector<std::string> warnings;
  DefinitionReader reader(warnings);
  for (const auto& [key, value] : records_)
    if (std::optional<std::string> record = reader.check(key, value)) return record;
  return std::nullopt;
}

RestoreReport CatalogImage::restore(Catalog& catalog) const {
  RestoreReport report;
  DefinitionReader reader(report.warnings);
  reader.reach(reserved_);
  for (const auto& [key, value] : records_) reader.read(key, value);
  const CatalogChanges repaired = catalog.restore(reader.finish(records_.empty()), report.warnings);
  definition_writes(catalog, repaired, report.writes);
  if (report.warnings.empty()) return report;
  // A skipped record would come back to life at a later start, once a peer has supplied what it depends on. The
  // counters keep its identity from being used again.
  std::set<std::string> handled;
  for (const DefinitionWrite& write : report.writes) handled.insert(write.key);
  if (!handled.contains(counters_key())) report.writes.push_back(counters_write(catalog));
  for (DefinitionWrite& write : all_definition_writes(catalog)) handled.insert(std::move(write.key));
  for (const auto& [key, value] : records_)
    if (!handled.contains(key)) report.writes.push_back({key, {}, true});
  return report;
}

}  // namespace warren::broker
