#include "broker/catalog/codec/definition_records.hpp"

#include <algorithm>
#include <concepts>
#include <type_traits>

#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "broker/catalog/codec/catalog_fields.hpp"
#include "broker/catalog/codec/retained_fields.hpp"

namespace warren::broker {
namespace {

// ---- fields of each definition; their numbers are on disk ----

template <class Self, class Definition>
concept IsOne = std::same_as<std::remove_const_t<Self>, Definition>;

template <class Visitor>
void fields(IsOne<NodeDefinition> auto& node, Visitor& visit) {
  visit.text(1, node.name);
  visit.choice(2, node.kind, NodeKind::witness);
  visit.text(3, node.host);
  visit.number(4, node.cluster_port);
  visit.number(5, node.incarnation);
  visit.flag(6, node.running);
  visit.flag(7, node.draining);
  visit.number(8, node.down_count);
  visit.flag(9, node.may_return);
  visit.level(10, node.feature_level);
  visit.choice(11, node.leaving, NodeExit::shutdown);
  visit.choice(12, node.health, NodeHealth::failed_disk);
  visit.text(13, node.zone);
  visit.flag(14, node.decommissioning);
}

template <class Visitor>
void fields(IsOne<ClusterName> auto& cluster, Visitor& visit) {
  visit.text(1, cluster.name);
}

// Writes the limit plus one; zero means no limit.
void limit_field(FieldNumber field, const std::optional<std::uint32_t>& limit, CatalogFieldWriter& visit) {
  visit.number(field, limit ? std::uint64_t{*limit} + 1 : std::uint64_t{0});
}

void limit_field(FieldNumber field, std::optional<std::uint32_t>& limit, CatalogFieldReader& visit) {
  std::uint64_t plus_one = 0;
  visit.number(field, plus_one);
  if (plus_one != 0) limit = static_cast<std::uint32_t>(plus_one - 1);
}

template <class Visitor>
void fields(IsOne<VhostDefinition> auto& vhost, Visitor& visit) {
  visit.text(1, vhost.name);
  limit_field(2, vhost.limits.connections, visit);
  limit_field(3, vhost.limits.queues, visit);
  visit.text(4, vhost.metadata.description);
  visit.texts(5, vhost.metadata.tags);
  visit.text(6, vhost.metadata.default_queue_type);
  visit.flag(7, vhost.metadata.tracing);
  visit.number(8, vhost.reassign_from.value);
  visit.flag(9, vhost.metadata.is_protected);
  visit.numbers(10, vhost.conditionally_deleted, VhostDefinition::kConditionallyDeletedMax);
}

template <class Visitor>
void fields(IsOne<UserDefinition> auto& user, Visitor& visit) {
  visit.text(1, user.password_hash);
  visit.texts(2, user.tags);
  limit_field(3, user.limits.connections, visit);
  limit_field(4, user.limits.channels, visit);
  visit.numbers(5, user.ended_logins, UserDefinition::kEndedLoginsMax);
}

template <class Visitor>
void fields(IsOne<ParameterDefinition> auto& parameter, Visitor& visit) {
  visit.text(1, parameter.value);
  visit.number(2, parameter.id);
  visit.text(3, parameter.author);
  visit.records(4, parameter.progress, limits::kProgressMarksMax);
}

template <class Visitor>
void fields(IsOne<PermissionDefinition> auto& permission, Visitor& visit) {
  visit.text(1, permission.configure);
  visit.text(2, permission.write);
  visit.text(3, permission.read);
}

// Two's complement: a negative number takes eight bytes.
void signed_field(FieldNumber field, const std::int64_t& value, CatalogFieldWriter& visit) {
  visit.number(field, static_cast<std::uint64_t>(value));
}
void signed_field(FieldNumber field, std::int64_t& value, CatalogFieldReader& visit) {
  auto bits = static_cast<std::uint64_t>(value);
  visit.number(field, bits);
  value = static_cast<std::int64_t>(bits);
}

template <class Visitor>
void fields(IsOne<PolicyDefinition> auto& policy, Visitor& visit) {
  visit.text(1, policy.pattern);
  visit.choice(2, policy.apply_to, ApplyTo::streams);
  signed_field(3, policy.priority, visit);
  visit.table(4, policy.definition);
  visit.text(5, policy.author);
}

template <class Visitor>
void fields(IsOne<TopicPermissionDefinition> auto& permission, Visitor& visit) {
  visit.text(1, permission.write);
  visit.text(2, permission.read);
}

template <class Visitor>
void fields(IsOne<ExchangeDefinition> auto& exchange, Visitor& visit) {
  visit.number(1, exchange.vhost.value);
  visit.text(2, exchange.name);
  visit.text(3, exchange.type);
  visit.flag(4, exchange.durable);
  visit.flag(5, exchange.auto_delete);
  visit.flag(6, exchange.internal);
  visit.table(7, exchange.arguments);
}

// Keeps a value that this version does not know, so that the queue stays what it is.
void type_field(FieldNumber field, const QueueType& type, CatalogFieldWriter& visit) {
  visit.number(field, static_cast<std::uint8_t>(type));
}
void type_field(FieldNumber field, QueueType& type, CatalogFieldReader& visit) {
  std::uint8_t number = 0;
  visit.number(field, number);
  type = QueueType{number};
}

template <class Visitor>
void fields(IsOne<EpochHistory> auto& history, Visitor& visit) {
  visit.number(17, history.last_split_epoch.value);
  visit.numbers(18, history.fork_epochs, kGenerationsMax);
  // Records from version 0.6.0 and older store changes of the epoch in a separate field.
  Revision of_epoch;
  visit.number(19, of_epoch.value);
  visit.number(20, history.changed_revision.value);
  if constexpr (!std::is_const_v<std::remove_reference_t<decltype(history)>>)
    history.changed_revision = std::max(history.changed_revision, of_epoch);
}

template <class Visitor>
void fields(IsOne<MemberGroup> auto& group, Visitor& visit) {
  visit.numbers(28, group.joining, limits::kNodesMax);
  visit.numbers(29, group.leaving, limits::kNodesMax);
  visit.flag(30, group.is_converted);
  visit.number(31, group.wanted_size);
  visit.number(32, group.vacant_seats);
  visit.flag(33, group.has_default_type);
}

template <class Visitor>
void fields(IsOne<RetainedReplicas> auto& replicas, Visitor& visit) {
  retained_fields(46, replicas, visit);
}

template <class Visitor>
void fields(IsOne<QueueControls> auto& controls, Visitor& visit) {
  visit.number(48, controls.paused_at_s);
  visit.table(49, controls.former_arguments);
}

void sparse_fields(const auto& sparse, CatalogFieldWriter& visit) { fields(*sparse, visit); }
void sparse_fields(auto& sparse, CatalogFieldReader& visit) {
  auto read = *sparse;
  fields(read, visit);
  if (read != *sparse) sparse.edit() = std::move(read);
}

template <class Visitor>
void fields(IsOne<Partitioning> auto& partitioning, Visitor& visit) {
  visit.number(21, partitioning.first.value);
  visit.number(22, partitioning.number);
  visit.number(23, partitioning.vetoes);
  visit.number(24, partitioning.count);
  visit.number(25, partitioning.policy_count);
  visit.numbers(26, partitioning.partitions, kPartitionsMax);
}
constexpr FieldNumber kSlotsField = 27;
void partitioning_fields(const Sparse<Partitioning>& partitioning, CatalogFieldWriter& visit) {
  fields(*partitioning, visit);
  if (partitioning->slots != nullptr) visit.record(kSlotsField, *partitioning->slots);
}
void partitioning_fields(Sparse<Partitioning>& partitioning, CatalogFieldReader& visit) {
  Partitioning read;
  SlotMap slots;
  fields(read, visit);
  visit.record(kSlotsField, slots);
  if (read.first && read.number == 0) {
    const std::size_t all = read.partitions.size();
    if (read.count == 0 || read.count > all || !slots.is_valid(all)) return visit.fail();
    read.slots = std::make_shared<const SlotMap>(std::move(slots));
  }
  if (read.first || read.count != 0) partitioning.edit() = std::move(read);
}

template <class Visitor>
void fields(IsOne<QueueDefinition> auto& queue, Visitor& visit) {
  visit.number(1, queue.vhost.value);
  visit.text(2, queue.name);
  visit.number(3, queue.ref.epoch.value);
  visit.flag(4, queue.durable);
  visit.flag(5, queue.auto_delete);
  visit.table(6, queue.arguments);
  visit.number(7, queue.owner.value);
  visit.number(8, queue.declared_on);
  visit.number(9, queue.exclusive_owner.id.value);
  visit.number(10, queue.exclusive_owner.node.value);
  visit.number(11, queue.exclusive_owner.shard);
  visit.numbers(12, queue.mirrors, limits::kNodesMax);
  visit.numbers(13, queue.in_sync, limits::kNodesMax);
  visit.number(14, queue.mirrors_version);
  visit.flag(15, queue.syncing);
  type_field(16, queue.type, visit);
  sparse_fields(queue.history, visit);
  partitioning_fields(queue.partitioning, visit);
  sparse_fields(queue.group, visit);
  visit.flag(40, queue.lacks_arguments);
  visit.number(41, queue.move.to.value);
  visit.number(42, queue.move.from.value);
  visit.flag(43, queue.move.takes_over);
  // Field 44 is reserved.
  visit.number(45, queue.unmirrored_epoch.value);
  sparse_fields(queue.retained, visit);
  sparse_fields(queue.controls, visit);
}

// Writes the type plus one; zero means none.
void optional_type_field(FieldNumber field, const std::optional<QueueType>& type, CatalogFieldWriter& visit) {
  visit.number(field, type ? static_cast<std::uint32_t>(*type) + 1 : 0);
}
void optional_type_field(FieldNumber field, std::optional<QueueType>& type, CatalogFieldReader& visit) {
  std::uint8_t plus_one = 0;
  visit.number(field, plus_one);
  if (plus_one != 0) type = static_cast<QueueType>(plus_one - 1);
}

template <class Visitor>
void fields(IsOne<RebalanceScope> auto& scope, Visitor& visit) {
  optional_type_field(1, scope.type, visit);
  visit.text(2, scope.vhost_pattern);
  visit.text(3, scope.queue_pattern);
  visit.flag(4, scope.keeps_replicas);
}

template <class Visitor>
void fields(IsOne<RebalanceDefinition> auto& rebalance, Visitor& visit) {
  fields(rebalance.scope, visit);
  visit.numbers(10, rebalance.large_queues, RebalanceDefinition::kLargeQueuesMax);
  visit.choice(11, rebalance.state, RebalanceDefinition::State::cancelled);
  visit.number(12, rebalance.begun_at.value);
  visit.numbers(13, rebalance.nodes, limits::kNodesMax);
}

void kind_field(FieldNumber field, const DestinationKind& kind, CatalogFieldWriter& visit) {
  visit.number(field, static_cast<std::uint8_t>(kind));
}

void kind_field(FieldNumber field, DestinationKind& kind, CatalogFieldReader& visit) {
  bool exchange = false;
  visit.flag(field, exchange);
  kind = exchange ? DestinationKind::exchange : DestinationKind::queue;
}

template <class Visitor>
void fields(IsOne<BindingDefinition> auto& binding, Visitor& visit) {
  visit.number(1, binding.source.value);
  kind_field(2, binding.kind, visit);
  visit.number(3, binding.destination);
  visit.text(4, binding.routing_key);
  visit.table(5, binding.arguments);
}

template <class Visitor>
void fields(IsOne<CatalogCounters> auto& counters, Visitor& visit) {
  visit.number(1, counters.vhost.value);
  visit.number(2, counters.exchange.value);
  visit.number(3, counters.queue.value);
  visit.number(4, counters.binding);
  visit.number(5, counters.revision.value);
  visit.number(6, counters.node.value);
  visit.number(7, counters.epoch_offset);
  visit.number(8, counters.epoch_floor.value);
  visit.numbers(9, counters.generations.ids, kGenerationsMax);
  visit.number(10, counters.generations.floor.value);
  visit.number(11, counters.generations.queues.value);
  visit.number(12, counters.feature_level);
  visit.records(13, counters.generations.starts, kGenerationsMax);
  visit.flag(14, counters.generations.suspends_members);
  visit.flag(15, counters.has_had_members);
}

template <class Definition>
std::string encode_fields(const Definition& definition) {
  constexpr std::size_t kUsualBytes = 128;  // avoids a reallocation for most records
  std::string value;
  value.reserve(kUsualBytes);
  CatalogFieldWriter writer(value);
  fields(definition, writer);
  return value;
}

template <class Definition>
bool decode_fields(std::string_view value, Definition& definition) {
  CatalogFieldReader reader(value);
  fields(definition, reader);
  return reader.finish();
}

template <class Number>
std::string key_of(DefinitionTag tag, Number number, std::string_view rest = {}) {
  std::string key(1 + sizeof number, static_cast<char>(tag));
  store_big(key.data() + 1, number);
  return key.append(rest);
}

// Removes a number from the front. Requires: enough bytes.
template <class Number>
Number key_number(std::string_view& bytes) {
  const Number number = load_big<Number>(bytes.data());
  bytes.remove_prefix(sizeof number);
  return number;
}

}  // namespace

std::string node_key(NodeId id) { return key_of(DefinitionTag::node, id.value); }
std::string cluster_name_key() { return std::string(1, static_cast<char>(DefinitionTag::cluster_name)); }
std::string rebalance_key() { return std::string(1, static_cast<char>(DefinitionTag::rebalance)); }
std::string vhost_key(VhostId id) { return key_of(DefinitionTag::vhost, id.value); }
std::string user_key(std::string_view name) {
  return std::string(1, static_cast<char>(DefinitionTag::user)).append(name);
}
std::string permission_key(VhostId vhost, std::string_view user) {
  return key_of(DefinitionTag::permission, vhost.value, user);
}
// The length of the user name marks where the exchange name begins.
std::string topic_permission_key(VhostId vhost, std::string_view user, std::string_view exchange) {
  std::string key = key_of(DefinitionTag::topic_permission, vhost.value);
  key.push_back(static_cast<char>(user.size()));
  return key.append(user).append(exchange);
}
std::string policy_key(VhostId vhost, PolicyKind kind, std::string_view name) {
  std::string key = key_of(DefinitionTag::policy, vhost.value);
  key.push_back(static_cast<char>(kind));
  return key.append(name);
}
// The length of the component marks where the name begins.
std::string parameter_key(VhostId vhost, std::string_view component, std::string_view name) {
  std::string key = key_of(DefinitionTag::parameter, vhost.value);
  key.push_back(static_cast<char>(component.size()));
  return key.append(component).append(name);
}
std::string exchange_key(ExchangeId id) { return key_of(DefinitionTag::exchange, id.value); }
std::string queue_key(QueueId id) { return key_of(DefinitionTag::queue, id.value); }
std::string binding_key(std::uint64_t number) { return key_of(DefinitionTag::binding, number); }
std::string counters_key() { return std::string(1, static_cast<char>(DefinitionTag::counters)); }

std::optional<DefinitionKey> decode_key(std::string_view key) {
  constexpr std::size_t kVhostBytes = sizeof VhostId::value;
  static_assert(kVhostBytes == sizeof NodeId::value);
  if (key.empty()) return {};
  DefinitionKey read{.tag = DefinitionTag{key_number<std::uint8_t>(key)}, .number = 0, .user = {}, .exchange = {}};
  switch (read.tag) {
    case DefinitionTag::vhost:
    case DefinitionTag::node:
      if (key.size() != kVhostBytes) return {};
      read.number = key_number<std::uint32_t>(key);
      break;
    case DefinitionTag::user: read.user = key; return read;
    case DefinitionTag::permission:
      if (key.size() < kVhostBytes) return {};
      read.number = key_number<std::uint32_t>(key);
      read.user = key;
      break;
    case DefinitionTag::topic_permission: {
      if (key.size() < kVhostBytes + 1) return {};
      read.number = key_number<std::uint32_t>(key);
      const std::size_t user_bytes = key_number<std::uint8_t>(key);
      if (key.size() < user_bytes) return {};
      read.user = key.substr(0, user_bytes);
      read.exchange = key.substr(user_bytes);
      break;
    }
    case DefinitionTag::policy: {
      if (key.size() < kVhostBytes + 1) return {};
      read.number = key_number<std::uint32_t>(key);
      const auto kind = key_number<std::uint8_t>(key);
      if (kind > static_cast<std::uint8_t>(PolicyKind::operators)) return {};
      read.kind = PolicyKind{kind};
      read.name = key;
      break;
    }
    case DefinitionTag::parameter: {
      if (key.size() < kVhostBytes + 1) return {};
      read.number = key_number<std::uint32_t>(key);
      const std::size_t component_bytes = key_number<std::uint8_t>(key);
      if (key.size() < component_bytes) return {};
      read.component = key.substr(0, component_bytes);
      read.name = key.substr(component_bytes);
      return read;  // a global parameter has no vhost
    }
    case DefinitionTag::exchange:
    case DefinitionTag::queue:
    case DefinitionTag::binding:
      if (key.size() != sizeof read.number) return {};
      read.number = key_number<std::uint64_t>(key);
      break;
    case DefinitionTag::counters:
    case DefinitionTag::cluster_name:
    case DefinitionTag::rebalance:
      if (!key.empty()) return {};
      return read;
    default: return {};
  }
  if (read.number == 0) return {};  // zero is not an identity
  return read;
}

std::string encode(const NodeDefinition& node) { return encode_fields(node); }
std::string encode(const ClusterName& cluster) { return encode_fields(cluster); }
std::string encode(const RebalanceScope& scope) { return encode_fields(scope); }
std::string encode(const RebalanceDefinition& rebalance) { return encode_fields(rebalance); }
std::string encode(const VhostDefinition& vhost) { return encode_fields(vhost); }
std::string encode(const UserDefinition& user) { return encode_fields(user); }
std::string encode(const PermissionDefinition& permission) { return encode_fields(permission); }
std::string encode(const TopicPermissionDefinition& permission) { return encode_fields(permission); }
std::string encode(const PolicyDefinition& policy) { return encode_fields(policy); }
std::string encode(const ParameterDefinition& parameter) { return encode_fields(parameter); }
std::string encode(const ExchangeDefinition& exchange) { return encode_fields(exchange); }
std::string encode(const QueueDefinition& queue) { return encode_fields(queue); }
std::string encode(const BindingDefinition& binding) { return encode_fields(binding); }
std::string encode(const CatalogCounters& counters) { return encode_fields(counters); }

bool decode(std::string_view value, NodeDefinition& node) {
  node.kind = NodeKind::none;
  return decode_fields(value, node) && node.kind != NodeKind::none && !node.name.empty();
}
bool decode(std::string_view value, ClusterName& cluster) { return decode_fields(value, cluster); }
bool decode(std::string_view value, RebalanceScope& scope) { return decode_fields(value, scope); }
bool decode(std::string_view value, RebalanceDefinition& rebalance) { return decode_fields(value, rebalance); }
bool decode(std::string_view value, VhostDefinition& vhost) { return decode_fields(value, vhost); }
bool decode(std::string_view value, UserDefinition& user) { return decode_fields(value, user); }
bool decode(std::string_view value, PermissionDefinition& permission) { return decode_fields(value, permission); }
bool decode(std::string_view value, TopicPermissionDefinition& permission) { return decode_fields(value, permission); }
bool decode(std::string_view value, PolicyDefinition& policy) { return decode_fields(value, policy); }
bool decode(std::string_view value, ParameterDefinition& parameter) { return decode_fields(value, parameter); }
bool decode(std::string_view value, ExchangeDefinition& exchange) { return decode_fields(value, exchange); }
bool decode(std::string_view value, QueueDefinition& queue) { return decode_fields(value, queue); }
bool decode(std::string_view value, BindingDefinition& binding) { return decode_fields(value, binding); }
bool decode(std::string_view value, CatalogCounters& counters) { return decode_fields(value, counters); }

}  // namespace warren::broker
