// Helpers for tests of the stored catalog: the expected records, and the whole content as text.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/codec/definition_records.hpp"
#include "tests/broker/catalog/world.hpp"

namespace warren::broker {

using StoredRecords = std::map<std::string, std::string>;

// Returns the records that the store should contain, built from the catalog, without the counters.
inline StoredRecords expected_records(const Catalog& catalog) {
  StoredRecords records;
  if (catalog.rebalance().begun_at) records[rebalance_key()] = encode(catalog.rebalance());
  if (!catalog.cluster_name().empty()) records[cluster_name_key()] = encode(ClusterName{catalog.cluster_name()});
  catalog.for_each_node([&](const NodeDefinition& node) { records[node_key(node.id)] = encode(node); });
  catalog.for_each_user([&](const UserDefinition& user) { records[user_key(user.name)] = encode(user); });
  const auto add_parameters = [&](VhostId vhost) {
    for (const auto& [key, parameter] : catalog.parameters(vhost))
      records[parameter_key(vhost, parameter.component, parameter.name)] = encode(parameter);
  };
  add_parameters(VhostId());
  catalog.for_each_vhost([&](const VhostDefinition& vhost) {
    records[vhost_key(vhost.id)] = encode(vhost);
    add_parameters(vhost.id);
    catalog.for_each_permission(vhost.id, [&](const PermissionDefinition& permission) {
      records[permission_key(vhost.id, permission.user)] = encode(permission);
    });
    catalog.for_each_policy(vhost.id, [&](const PolicyDefinition& policy) {
      records[policy_key(vhost.id, policy.kind, policy.name)] = encode(policy);
    });
    catalog.for_each_exchange(vhost.id, [&](const Exchange& exchange) {
      records[exchange_key(exchange.definition.id)] = encode(exchange.definition);
    });
    catalog.for_each_topic_permission(vhost.id, [&](const TopicPermissionDefinition& permission) {
      records[topic_permission_key(vhost.id, permission.user, permission.exchange)] = encode(permission);
    });
    catalog.for_each_queue(vhost.id,
                           [&](const QueueDefinition& queue) { records[queue_key(queue.ref.id)] = encode(queue); });
    catalog.for_each_binding(
        vhost.id, [&](const Binding& binding) { records[binding_key(binding.number)] = encode(binding.definition); });
  });
  return records;
}

class CatalogText {
 public:
  explicit CatalogText(const Catalog& catalog) {
    add_line({"cluster", catalog.cluster_name()});
    catalog.for_each_node([&](const NodeDefinition& node) {
      add_line({"node", number(node.id), node.name, std::to_string(static_cast<int>(node.kind)), node.host,
                std::to_string(node.cluster_port), std::to_string(node.incarnation), flag_text(node.running),
                flag_text(node.draining)});
    });
    catalog.for_each_user([&](const UserDefinition& user) {
      add_line({"user", user.name, user.password_hash, limit(user.limits.connections), limit(user.limits.channels)});
      for (const std::string& tag : user.tags) add_line({"tag", user.name, tag});
    });
    add_parameters(catalog, VhostId());
    catalog.for_each_vhost([&](const VhostDefinition& vhost) { add(catalog, vhost); });
    std::ranges::sort(lines_);
  }

  std::string text() const {
    std::string all;
    for (const std::string& one : lines_) all += one + "\n";
    return all;
  }

 private:
  static std::string flag_text(bool set) { return set ? "yes" : "no"; }
  static std::string limit(std::optional<std::uint32_t> most) { return most ? std::to_string(*most) : "none"; }
  template <class Id>
  static std::string number(Id id) {
    return std::to_string(id.value);
  }
  void add_line(const std::vector<std::string>& words) {
    std::string text;
    for (const std::string& word : words) text += word + " | ";
    lines_.push_back(text);
  }

  void add_parameters(const Catalog& catalog, VhostId vhost) {
    for (const auto& [key, parameter] : catalog.parameters(vhost))
      add_line({"parameter", number(parameter.vhost), parameter.component, parameter.name, parameter.value});
  }

  void add(const Catalog& catalog, const VhostDefinition& vhost) {
    const std::string at = number(vhost.id);
    add_line({"vhost", at, vhost.name, limit(vhost.limits.connections), limit(vhost.limits.queues),
              vhost.metadata.description, vhost.metadata.default_queue_type, number(vhost.reassign_from)});
    for (const std::string& tag : vhost.metadata.tags) add_line({"vhost tag", at, tag});
    add_parameters(catalog, vhost.id);
    catalog.for_each_topic_permission(vhost.id, [&](const TopicPermissionDefinition& permission) {
      add_line({"topic permission", number(permission.vhost), permission.user, permission.exchange, permission.write,
                permission.read});
    });
    catalog.for_each_permission(vhost.id, [&](const PermissionDefinition& permission) {
      add_line({"permission", number(permission.vhost), permission.user, permission.configure, permission.write,
                permission.read});
    });
    catalog.for_each_policy(vhost.id, [&](const PolicyDefinition& policy) {
      add_line({"policy", number(policy.vhost), std::to_string(static_cast<int>(policy.kind)), policy.name,
                policy.pattern, std::string(apply_to_name(policy.apply_to)), std::to_string(policy.priority),
                amqp::print(policy.definition)});
    });
    catalog.for_each_exchange(vhost.id,
                              [&](const Exchange& exchange) { add(exchange, catalog.alternate_of(exchange)); });
    catalog.for_each_queue(vhost.id, [&](const QueueDefinition& queue) {
      add_line({"queue", number(queue.ref.id), number(queue.ref.epoch), number(queue.vhost), queue.name,
                flag_text(queue.durable), flag_text(queue.auto_delete), amqp::print(queue.arguments),
                number(queue.owner), std::to_string(queue.declared_on), number(queue.exclusive_owner.id),
                number(queue.exclusive_owner.node), std::to_string(queue.exclusive_owner.shard)});
      if (const auto policy = catalog.policy_of(queue.ref.id))
        add_line({"in force for queue", number(queue.ref.id), policy->user, policy->operators,
                  amqp::print(policy->settings)});
      std::string incoming = "into queue " + number(queue.ref.id);
      for (const Binding& binding : catalog.bindings_of(queue.ref.id)) incoming += " " + std::to_string(binding.number);
      add_line({incoming});
    });
  }

  // Adds the exchange and its bindings in their order.
  void add(const Exchange& exchange, const std::string* alternate) {
    const ExchangeDefinition& fields = exchange.definition;
    add_line({"exchange", number(fields.id), number(fields.vhost), fields.name, fields.type, flag_text(fields.durable),
              flag_text(fields.auto_delete), flag_text(fields.internal), amqp::print(fields.arguments),
              alternate == nullptr ? "" : *alternate});
    std::string outgoing = "out of exchange " + number(fields.id);
    for (const Binding& binding : exchange.outgoing) {
      outgoing += " " + std::to_string(binding.number);
      add_line({"binding", std::to_string(binding.number), number(binding.definition.source),
                flag_text(binding.definition.kind == DestinationKind::queue),
                std::to_string(binding.definition.destination), binding.definition.routing_key,
                amqp::print(binding.definition.arguments)});
    }
    add_line({outgoing});
  }

  std::vector<std::string> lines_;
};

// Returns every stored field as text, sorted by line.
inline std::string catalog_text(const Catalog& catalog) { return CatalogText(catalog).text(); }

}  // namespace warren::broker
