#include "cluster/controller/proposals/definition_limits.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "base/features.hpp"
#include "base/regex.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/codec/command_codec.hpp"
#include "broker/catalog/footprints.hpp"
#include "broker/catalog/topic_permission_names.hpp"
#include "broker/queue/settings.hpp"

namespace warren::cluster {
namespace {

std::optional<broker::ClientError> limit_error(std::string text) {
  return broker::ClientError{amqp::ReplyCode::precondition_failed, std::move(text)};
}

// The memory that a command adds to a vhost.
struct Growth {
  const broker::VhostDefinition* vhost = nullptr;  // null: it adds none
  std::size_t bytes = 0;
  // The memory of the present policies and parameters. Summing it takes long, so only a command that adds one does.
  std::size_t other_bytes = 0;
};

std::size_t rule_bytes(const broker::Catalog& catalog, VhostId vhost) {
  std::size_t bytes = 0;
  catalog.for_each_policy(vhost, [&](const broker::PolicyDefinition& policy) { bytes += footprint_bytes(policy); });
  for (const auto& [key, parameter] : catalog.parameters(vhost))
    bytes += broker::parameter_footprint_bytes(parameter.value);
  return bytes;
}

Growth growth_of_rule(const broker::Catalog& catalog, const broker::VhostDefinition& vhost, std::size_t former_bytes,
                      std::size_t bytes) {
  return bytes <= former_bytes ? Growth() : Growth{&vhost, bytes - former_bytes, rule_bytes(catalog, vhost.id)};
}

std::size_t added_partition_bytes(const broker::QueueDefinition& queue, std::size_t count) {
  const std::size_t present = std::max<std::size_t>(queue.partitioning->partitions.size(), 1);
  return (count - std::min(count, present)) * footprint_bytes(queue);
}

// An estimate: another policy may have a higher priority for some of the queues, and the search has one step only.
// with_limits() stops what this overlooks.
std::size_t added_partition_bytes(const broker::Catalog& catalog, VhostId vhost,
                                  const broker::PolicyDefinition& policy) {
  const std::size_t count = broker::partition_count(policy.definition.find(broker::kPartitionsKey));
  if (count <= 1) return 0;
  const Result<Regex, std::string> pattern = Regex::compile(policy.pattern);
  std::size_t bytes = 0;
  WorkBudget work;
  work.refill();
  catalog.for_each_queue(vhost, [&](const broker::QueueDefinition& queue) {
    if (pattern && !work.spent() && pattern->matches(queue.name)) bytes += added_partition_bytes(queue, count);
  });
  return bytes;
}

std::size_t partitions_of_new(const broker::QueueDefinition& queue, const broker::Catalog& catalog) {
  std::size_t count = queue.partitioning->count;
  if (count == 0) count = broker::partition_count(queue.arguments.find(broker::kPartitionsArgument));
  if (const auto policy = count == 0 ? catalog.policy_for_queue(queue) : nullptr)
    count = broker::partition_count(policy->settings.find(broker::kPartitionsKey));
  return std::max<std::size_t>(count, 1);
}

// A declaration of what exists adds nothing, so clients of a full vhost can still start.
Growth growth_of(const broker::Command& command, const broker::Catalog& catalog) {
  if (const auto* declare = std::get_if<broker::DeclareQueue>(&command)) {
    const broker::QueueDefinition& queue = declare->queue;
    if (catalog.find_queue(queue.vhost, queue.name) != nullptr) return {};
    return {catalog.vhost(queue.vhost), partitions_of_new(queue, catalog) * footprint_bytes(queue)};
  }
  if (const auto* set = std::get_if<broker::SetPartitions>(&command)) {
    const broker::QueueDefinition* queue = catalog.queue(set->queue);
    const std::size_t bytes = queue == nullptr ? 0 : added_partition_bytes(*queue, set->count);
    return bytes == 0 ? Growth() : Growth{catalog.vhost(queue->vhost), bytes};
  }
  if (const auto* declare = std::get_if<broker::DeclareExchange>(&command)) {
    const broker::ExchangeDefinition& exchange = declare->exchange;
    if (catalog.find_exchange(exchange.vhost, exchange.name) != nullptr) return {};
    return {catalog.vhost(exchange.vhost), footprint_bytes(exchange)};
  }
  if (const auto* bind = std::get_if<broker::Bind>(&command); bind != nullptr && catalog.find_binding(*bind) == nullptr)
    return {catalog.vhost(bind->vhost), broker::binding_footprint_bytes(bind->routing_key, bind->arguments)};
  if (const auto* set = std::get_if<broker::SetPolicy>(&command)) {
    const broker::VhostDefinition* vhost = catalog.find_vhost(set->vhost);
    // An operator must be able to restrict a vhost that is full.
    if (vhost == nullptr || set->policy.kind != broker::PolicyKind::user) return {};
    const broker::PolicyDefinition* former = catalog.find_policy(vhost->id, set->policy.kind, set->policy.name);
    return growth_of_rule(catalog, *vhost, former == nullptr ? 0 : footprint_bytes(*former),
                          footprint_bytes(set->policy) + added_partition_bytes(catalog, vhost->id, set->policy));
  }
  const auto* set = std::get_if<broker::SetParameter>(&command);
  const broker::VhostDefinition* vhost = set == nullptr ? nullptr : catalog.find_vhost(set->vhost);
  if (vhost == nullptr) return {};
  const auto* former = broker::find_parameter(catalog.parameters(vhost->id), set->component, set->name);
  return growth_of_rule(catalog, *vhost, former == nullptr ? 0 : broker::parameter_footprint_bytes(former->value),
                        broker::parameter_footprint_bytes(set->value));
}

std::optional<broker::ClientError> check_vhost_bytes(std::uint64_t limit, const broker::Command& command,
                                                     const broker::Catalog& catalog) {
  const Growth growth = growth_of(command, catalog);
  if (growth.vhost == nullptr || catalog.topology_bytes(growth.vhost->id) + growth.other_bytes + growth.bytes <= limit)
    return std::nullopt;
  return limit_error(
      fmt::format("the definitions of vhost '{}' would exceed their limit of {} bytes (vhost_definitions_max)",
                  growth.vhost->name, limit));
}

// Any policymaker may set global parameters, which belong to no vhost.
std::optional<broker::ClientError> check_global_bytes(std::uint64_t limit, const broker::Command& command,
                                                      const broker::Catalog& catalog) {
  const auto* set = std::get_if<broker::SetParameter>(&command);
  if (set == nullptr || !set->vhost.empty()) return std::nullopt;
  const auto* former = broker::find_parameter(catalog.parameters({}), set->component, set->name);
  const std::size_t former_bytes = former == nullptr ? 0 : broker::parameter_footprint_bytes(former->value);
  const std::size_t bytes = broker::parameter_footprint_bytes(set->value);
  if (bytes <= former_bytes || rule_bytes(catalog, {}) - former_bytes + bytes <= limit) return std::nullopt;
  return limit_error(fmt::format(
      "the global parameters would exceed their limit of {} bytes, a quarter of vhost_definitions_max", limit));
}

}  // namespace

std::uint64_t default_vhost_bytes(std::uint64_t watermark_bytes, std::size_t shards) {
  // An operator may set a very low watermark to block publishers. Consumers must still be able to declare.
  constexpr std::uint64_t kBytesMin = 8 << 20;
  return std::max(watermark_bytes / 2 / (shards + 1), kBytesMin);
}

broker::Command with_limits(const DefinitionLimits& limits, broker::Command part, const broker::Catalog& catalog) {
  auto* reassign = std::get_if<broker::ReassignMirrors>(&part);
  if (reassign != nullptr && limits.vhost_bytes)
    reassign->is_vhost_full = catalog.topology_bytes(reassign->vhost) >= *limits.vhost_bytes;
  return part;
}

std::optional<broker::ClientError> check_limits(const DefinitionLimits& limits, const broker::Command& command,
                                                const broker::Catalog& catalog) {
  if (const std::optional<std::string> reason = broker::check_decodable(command))
    return limit_error("cannot store the definition: " + *reason);
  // The catalog checks this too, but a node of version 0.5.0 would abort when it stores the permission.
  if (const auto* permission = std::get_if<broker::SetTopicPermission>(&command))
    return broker::check_name_lengths(*permission);
  if (limits.vhost_bytes) {
    if (auto error = check_vhost_bytes(*limits.vhost_bytes, command, catalog)) return error;
    // A tenant can fill its vhost too, and both must leave room for messages.
    if (auto error = check_global_bytes(*limits.vhost_bytes / 4, command, catalog)) return error;
  }
  if (const auto* add = std::get_if<broker::AddVhost>(&command); add != nullptr && limits.vhosts) {
    if (catalog.find_vhost(add->name) != nullptr || catalog.vhost_count() < *limits.vhosts) return std::nullopt;
    return limit_error(
        fmt::format("cannot create vhost '{}': vhost limit of {} is reached", add->name, *limits.vhosts));
  }
  if (const auto* declare = std::get_if<broker::DeclareQueue>(&command); declare != nullptr && limits.queues) {
    const broker::QueueDefinition& queue = declare->queue;
    if (catalog.find_queue(queue.vhost, queue.name) != nullptr || catalog.queue_count() < *limits.queues)
      return std::nullopt;
    return limit_error(
        fmt::format("cannot declare queue '{}': queue limit in cluster ({}) is reached", queue.name, *limits.queues));
  }
  if (const auto* declare = std::get_if<broker::DeclareExchange>(&command); declare != nullptr && limits.exchanges) {
    const broker::ExchangeDefinition& exchange = declare->exchange;
    if (catalog.find_exchange(exchange.vhost, exchange.name) != nullptr || catalog.exchange_count() < *limits.exchanges)
      return std::nullopt;
    const broker::VhostDefinition* vhost = catalog.vhost(exchange.vhost);
    return limit_error(fmt::format("cannot declare {}: exchange limit of {} is reached",
                                   broker::describe_exchange(exchange.name, vhost == nullptr ? "" : vhost->name),
                                   *limits.exchanges));
  }
  return std::nullopt;
}

}  // namespace warren::cluster
