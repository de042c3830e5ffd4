// Formats definitions and values of the store.
#include <fmt/core.h>

#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "broker/catalog/codec/definition_records.hpp"
#include "shard/storage/store_codec.hpp"
#include "tools/logdump/text.hpp"

namespace warren::logdump {
namespace {

using broker::DefinitionKey;

// Longest name that is printed completely.
constexpr std::size_t kNameBytesMax = 255;

std::string name_text(std::string_view name) { return quoted(name, kNameBytesMax); }

constexpr std::string_view kDamaged = ", undecodable value";

std::string vhost_text(const DefinitionKey& key, std::string_view value) {
  broker::VhostDefinition vhost;
  const bool is_intact = decode(value, vhost);
  return fmt::format("vhost {} {}{}", key.number, name_text(vhost.name), is_intact ? "" : kDamaged);
}

std::string user_text(const DefinitionKey& key, std::string_view value) {
  broker::UserDefinition user;
  const bool is_intact = decode(value, user);
  std::string words = fmt::format("user {}", name_text(key.user));
  for (const std::string& tag : user.tags) words += fmt::format(", tag {}", name_text(tag));
  return words.append(is_intact ? "" : kDamaged);
}

std::string permission_text(const DefinitionKey& key, std::string_view value) {
  broker::PermissionDefinition permission;
  const bool is_intact = decode(value, permission);
  return fmt::format("permission of user {} in vhost {}: configure {}, write {}, read {}{}", name_text(key.user),
                     key.number, name_text(permission.configure), name_text(permission.write),
                     name_text(permission.read), is_intact ? "" : kDamaged);
}

std::string topic_permission_text(const DefinitionKey& key, std::string_view value) {
  broker::TopicPermissionDefinition permission;
  const bool is_intact = decode(value, permission);
  return fmt::format("topic permission of user {} on exchange {} in vhost {}: write {}, read {}{}", name_text(key.user),
                     name_text(key.exchange), key.number, name_text(permission.write), name_text(permission.read),
                     is_intact ? "" : kDamaged);
}

std::string policy_name_text(const DefinitionKey& key) {
  return fmt::format("{}policy {} in vhost {}", key.kind == broker::PolicyKind::user ? "" : "operator ",
                     name_text(key.name), key.number);
}

std::string policy_text(const DefinitionKey& key, std::string_view value) {
  broker::PolicyDefinition policy;
  const bool is_intact = decode(value, policy);
  return fmt::format("{}: pattern {}, applies to {}, priority {}, definition {}{}", policy_name_text(key),
                     name_text(policy.pattern), broker::apply_to_name(policy.apply_to), policy.priority,
                     amqp::print(policy.definition), is_intact ? "" : kDamaged);
}

std::string parameter_name_text(const DefinitionKey& key) {
  if (key.number == 0) return fmt::format("global parameter {}", name_text(key.name));
  return fmt::format("parameter {} of component {} in vhost {}", name_text(key.name), name_text(key.component),
                     key.number);
}

// Without the value, which may contain passwords.
std::string parameter_text(const DefinitionKey& key, std::string_view value) {
  broker::ParameterDefinition parameter;
  const bool is_intact = decode(value, parameter);
  return fmt::format("{}: {} bytes{}", parameter_name_text(key), parameter.value.size(), is_intact ? "" : kDamaged);
}

std::string exchange_text(const DefinitionKey& key, std::string_view value) {
  broker::ExchangeDefinition exchange;
  const bool is_intact = decode(value, exchange);
  return fmt::format("exchange {} {} in vhost {}, type {}{}", key.number, name_text(exchange.name),
                     exchange.vhost.value, name_text(exchange.type), is_intact ? "" : kDamaged);
}

std::string queue_text(const DefinitionKey& key, std::string_view value) {
  broker::QueueDefinition queue;
  const bool is_intact = decode(value, queue);
  return fmt::format("queue {} {} in vhost {}{}", key.number, name_text(queue.name), queue.vhost.value,
                     is_intact ? "" : kDamaged);
}

std::string binding_text(const DefinitionKey& key, std::string_view value) {
  broker::BindingDefinition binding;
  const bool is_intact = decode(value, binding);
  return fmt::format("binding {} from exchange {} to {} {}, key {}{}", key.number, binding.source.value,
                     binding.kind == broker::DestinationKind::queue ? "queue" : "exchange", binding.destination,
                     name_text(binding.routing_key), is_intact ? "" : kDamaged);
}

std::string counters_text(std::string_view value) {
  broker::CatalogCounters counters;
  const bool is_intact = decode(value, counters);
  return fmt::format("counters: vhost {}, exchange {}, queue {}, binding {}, revision {}{}", counters.vhost.value,
                     counters.exchange.value, counters.queue.value, counters.binding, counters.revision.value,
                     is_intact ? "" : kDamaged);
}

std::string node_text(const DefinitionKey& key, std::string_view value) {
  broker::NodeDefinition node;
  node.id = NodeId(static_cast<std::uint32_t>(key.number));
  const bool is_intact = decode(value, node);
  return fmt::format("node {}: {}, {}:{}, incarnation {}{}{}{}{}", key.number, name_text(node.name), node.host,
                     node.cluster_port, node.incarnation, node.running ? ", running" : "",
                     node.draining ? ", draining" : "", node.decommissioning ? ", decommissioning" : "",
                     is_intact ? "" : kDamaged);
}

std::string cluster_name_text(std::string_view value) {
  broker::ClusterName name;
  const bool is_intact = decode(value, name);
  return fmt::format("cluster name {}{}", name_text(name.name), is_intact ? "" : kDamaged);
}

std::string rebalance_text(std::string_view value) {
  broker::RebalanceDefinition rebalance;
  const bool is_intact = decode(value, rebalance);
  return fmt::format("rebalance of revision {}, {}{}", rebalance.begun_at.value,
                     rebalance.is_running() ? "running" : "ended", is_intact ? "" : kDamaged);
}

std::string stored_text(const DefinitionKey& key, std::string_view value) {
  switch (key.tag) {
    case DefinitionTag::vhost: return vhost_text(key, value);
    case DefinitionTag::user: return user_text(key, value);
    case DefinitionTag::permission: return permission_text(key, value);
    case DefinitionTag::policy: return policy_text(key, value);
    case DefinitionTag::parameter: return parameter_text(key, value);
    case DefinitionTag::exchange: return exchange_text(key, value);
    case DefinitionTag::queue: return queue_text(key, value);
    case DefinitionTag::binding: return binding_text(key, value);
    case DefinitionTag::counters: return counters_text(value);
    case DefinitionTag::node: return node_text(key, value);
    case DefinitionTag::cluster_name: return cluster_name_text(value);
    case DefinitionTag::rebalance: return rebalance_text(value);
    case DefinitionTag::topic_permission: return topic_permission_text(key, value);
  }
  return {};
}

std::string erased_text(const DefinitionKey& key) {
  if (key.tag == DefinitionTag::policy) return "erased: " + policy_name_text(key);
  if (key.tag == DefinitionTag::parameter) return "erased: " + parameter_name_text(key);
  static constexpr std::string_view kKinds[] = {
      "vhost",   "user",     "permission", "exchange",     "queue",
      "binding", "counters", "node",       "cluster name", "topic permission"};
  const std::string_view kind = kKinds[static_cast<std::size_t>(key.tag) - 1];
  if (key.tag == DefinitionTag::user) return fmt::format("erased: user {}", name_text(key.user));
  if (key.tag == DefinitionTag::permission)
    return fmt::format("erased: permission of user {} in vhost {}", name_text(key.user), key.number);
  if (key.tag == DefinitionTag::topic_permission)
    return fmt::format("erased: topic permission of user {} on exchange {} in vhost {}", name_text(key.user),
                       name_text(key.exchange), key.number);
  return fmt::format("erased: {} {}", kind, key.number);
}

bool print_meta(std::string_view key, std::string_view value, const Print& print) {
  if (const auto progress = shard::decode_progress(key, value)) {
    print(fmt::format("meta: WAL of shard {}: durable up to LSN {}, its backlog stored up to LSN {}{}", progress->shard,
                      progress->synced_lsn, progress->stored_lsn, progress->is_final ? ", clean shutdown" : ""));
    return true;
  }
  if (const auto through = key == shard::kDamageKey ? shard::decode_damage(value) : std::nullopt) {
    print(fmt::format("meta: damage may have erased replicas of the queues up to {}", through->value));
    return true;
  }
  const auto checkpoint = shard::decode_checkpoint(key, value);
  if (!checkpoint) return false;
  print(fmt::format("meta: checkpoint of shard {}: segment {}, LSN {}", checkpoint->shard, checkpoint->segment,
                    checkpoint->position));
  return true;
}

bool print_queue(std::string_view key, std::string_view value, const Print& print) {
  if (const auto stored = shard::decode_replica_state(key, value)) {
    print(fmt::format("queues: queue {} {}", stored->queue.value, replica_state_text(stored->state)));
    return true;
  }
  const auto meta = shard::decode_queue_meta(key, value);
  if (!meta) return false;
  std::string words = fmt::format("queues: queue {}, next position {}", meta->queue.value, meta->next_position);
  for (std::size_t priority = 0; priority < meta->delivered.size(); ++priority)
    if (meta->delivered[priority] != 0)
      words += fmt::format(", delivered up to {} of level {}", meta->delivered[priority], priority);
  print(words);
  return true;
}

std::string chunk_text(const broker::ChunkKey& key) {
  return fmt::format("queue {} level {} position {}", key.queue.value, key.priority, key.first);
}

bool print_chunk(std::string_view key, std::string_view value, const Print& print) {
  const auto meta = shard::decode_chunk_meta(key, value);
  if (!meta) return false;
  std::size_t removed = 0;
  for (const std::uint64_t word : meta->removed) removed += static_cast<std::size_t>(__builtin_popcountll(word));
  std::string words = fmt::format("chunks: {} to {}, {} messages, bodies of {} bytes, {} positions removed",
                                  chunk_text(meta->key), meta->last, meta->messages, meta->body_bytes, removed);
  if (meta->earliest_deadline != kNever) words += ", with deadlines";
  for (const BodyId body : meta->bodies) words += fmt::format(", body {:#x}", body.value);
  print(words);
  return true;
}

bool print_messages(const broker::ChunkKey& key, std::string_view value, std::size_t quote_max, const Print& print) {
  print(fmt::format("bodies: {}, {} bytes", chunk_text(key), value.size()));
  broker::VarintReader reader(value);
  Position position = 0;
  while (!reader.at_end()) {
    shard::ChunkedMessage one;
    if (!shard::read_chunked_message(reader, position, one)) return false;
    print(fmt::format("  position {}{}: {}{}", one.position, one.redelivered ? ", redelivered" : "",
                      message_text(one.message, quote_max),
                      one.deadline == kNever ? std::string() : ", expires " + time_text(one.deadline)));
  }
  return true;
}

}  // namespace

std::string definition_text(std::string_view key, std::string_view value, bool erased) {
  const std::optional<DefinitionKey> read = broker::decode_key(key);
  if (!read) return fmt::format("a definition of unknown kind, key {}", quoted(key, kNameBytesMax));
  return erased ? erased_text(*read) : stored_text(*read, value);
}

bool print_value(persist::StoreTable table, std::string_view key, std::string_view value, std::size_t quote_max,
                 const Print& print) {
  switch (table) {
    case persist::StoreTable::meta: return print_meta(key, value, print);
    case persist::StoreTable::catalog: print("catalog: " + definition_text(key, value, false)); return true;
    case persist::StoreTable::queues: return print_queue(key, value, print);
    case persist::StoreTable::chunks: return print_chunk(key, value, print);
    case persist::StoreTable::bodies: break;
  }
  if (const auto chunk = shard::decode_chunk_key(key)) return print_messages(*chunk, value, quote_max, print);
  if (const auto block = shard::decode_key_block_key(key)) {
    std::vector<broker::DeduplicationKey> keys;
    if (!broker::decode_keys(value, {}, keys)) return false;
    print(
        fmt::format("bodies: queue {}, {} deduplication keys from {}", block->queue.value, keys.size(), block->first));
    return true;
  }
  const auto body = shard::decode_body_key(key);
  if (!body) return false;
  print(fmt::format("bodies: body {:#x}, {} bytes {}", body->value, value.size(), quoted(value, quote_max)));
  return true;
}

}  // namespace warren::logdump
