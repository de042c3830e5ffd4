// Encodes definitions as store records: the key is the identity, the value consists of numbered fields.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "base/record_tags.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

struct ClusterName {
  std::string name;
};

// These functions build store keys: a tag, then the identity in big-endian order, so that keys of one kind sort by
// identity.
std::string node_key(NodeId id);
std::string cluster_name_key();
std::string rebalance_key();
std::string vhost_key(VhostId id);
std::string user_key(std::string_view name);
std::string permission_key(VhostId vhost, std::string_view user);
// Builds the store key of a topic permission. Requires: a user name of at most 255 bytes.
std::string topic_permission_key(VhostId vhost, std::string_view user, std::string_view exchange);
std::string policy_key(VhostId vhost, PolicyKind kind, std::string_view name);
// Builds the store key of a parameter, which is global if `vhost` is zero. Requires: a component of at most 255 bytes.
std::string parameter_key(VhostId vhost, std::string_view component, std::string_view name);
std::string exchange_key(ExchangeId id);
std::string queue_key(QueueId id);
std::string binding_key(std::uint64_t number);
std::string counters_key();

// A decoded key. Only the fields of its tag are set.
struct DefinitionKey {
  DefinitionTag tag = DefinitionTag::vhost;
  // The id of the node, vhost, exchange, queue or binding; for a permission, policy or parameter, the id of its vhost.
  std::uint64_t number = 0;
  std::string_view user;           // the user of a permission; a view into the key
  std::string_view exchange = {};  // the exchange of a topic permission; a view into the key
  PolicyKind kind = PolicyKind::user;
  std::string_view name = {};       // the name of a policy or parameter; a view into the key
  std::string_view component = {};  // the component of a parameter; a view into the key
};
// Decodes a store key. Returns nullopt for an unknown tag or a wrong length.
std::optional<DefinitionKey> decode_key(std::string_view key);

// These functions encode the record's value, which omits the fields that are in the key.
std::string encode(const NodeDefinition& node);
std::string encode(const ClusterName& cluster);
std::string encode(const RebalanceScope& scope);
std::string encode(const RebalanceDefinition& rebalance);
std::string encode(const VhostDefinition& vhost);
std::string encode(const UserDefinition& user);
std::string encode(const PermissionDefinition& permission);
std::string encode(const TopicPermissionDefinition& permission);
std::string encode(const PolicyDefinition& policy);
std::string encode(const ParameterDefinition& parameter);
std::string encode(const ExchangeDefinition& exchange);
std::string encode(const QueueDefinition& queue);
std::string encode(const BindingDefinition& binding);
std::string encode(const CatalogCounters& counters);

// These functions decode a record's value into a definition of which only the identity is set. They return false for a
// corrupt value; the definition is then unspecified.
bool decode(std::string_view value, NodeDefinition& node);
bool decode(std::string_view value, ClusterName& cluster);
bool decode(std::string_view value, RebalanceScope& scope);
bool decode(std::string_view value, RebalanceDefinition& rebalance);
bool decode(std::string_view value, VhostDefinition& vhost);
bool decode(std::string_view value, UserDefinition& user);
bool decode(std::string_view value, PermissionDefinition& permission);
bool decode(std::string_view value, TopicPermissionDefinition& permission);
bool decode(std::string_view value, PolicyDefinition& policy);
bool decode(std::string_view value, ParameterDefinition& parameter);
bool decode(std::string_view value, ExchangeDefinition& exchange);
bool decode(std::string_view value, QueueDefinition& queue);
bool decode(std::string_view value, BindingDefinition& binding);
bool decode(std::string_view value, CatalogCounters& counters);

}  // namespace warren::broker
