#include "manage/listings/queue_rows.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <ranges>

#include "amqp/properties.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/queue/state/consumers.hpp"
#include "manage/listings/count_cells.hpp"
#include "manage/listings/policy_rows.hpp"
#include "manage/listings/session_rows.hpp"

namespace warren::manage {
namespace {

using Facts = QueueListing;

// Null if the queue's node is down.
template <auto Member>
JsonValue count(const Facts& facts) {
  return facts.stats == nullptr ? JsonValue() : JsonValue(facts.stats->*Member);
}

template <std::uint64_t (*Get)(const broker::QueueDepth&)>
JsonValue depth(const Facts& facts) {
  if (facts.stats == nullptr) return {};
  const broker::QueueDepth now{facts.stats->ready, facts.stats->unacked};
  if (facts.traffic == nullptr) return Get(now);
  std::vector<broker::QueueDepth> values = values_at(&facts.traffic->depth, facts.samples.lengths);
  values.front() = now;
  return counter_cell(values, Get);
}

// Null while the first message is paged out, too.
JsonValue head_timestamp(const Facts& facts) {
  const broker::Message* const message = facts.queue == nullptr ? nullptr : facts.queue->next_message();
  amqp::PropertiesView properties;
  if (message == nullptr || !amqp::scan_properties(message->properties(), properties) ||
      !properties.has(amqp::Property::timestamp))
    return {};
  return properties.timestamp;
}

// The columns that need facts.breakdown.
template <std::uint64_t broker::MessageBreakdown::*member>
JsonValue breakdown(const Facts& facts) {
  return facts.queue == nullptr ? JsonValue() : JsonValue(facts.breakdown.*member);
}

JsonValue message_bytes(const Facts& facts) {
  if (facts.queue == nullptr || facts.stats == nullptr) return {};
  return facts.stats->ready_body_bytes + facts.breakdown.unacked_body_bytes;
}

JsonValue messages_in_memory(const Facts& facts) {
  if (facts.queue == nullptr) return {};
  return facts.breakdown.ready_in_memory + facts.breakdown.unacked_in_memory;
}

constexpr std::string_view kOfBreakdown[] = {"message_bytes",      "message_bytes_unacknowledged",
                                             "messages_ready_ram", "messages_unacknowledged_ram",
                                             "messages_ram",       "messages_persistent"};

// RabbitMQ shows the share of time in which the queue can deliver at once. This is its value at this moment.
JsonValue consumer_capacity(const Facts& facts) {
  return facts.queue == nullptr ? JsonValue() : JsonValue(facts.queue->can_deliver() ? 1.0 : 0.0);
}

JsonValue active_consumer(const Facts& facts) {
  const broker::QueueConsumer* const active = facts.queue == nullptr ? nullptr : facts.queue->active_consumer();
  return active == nullptr ? JsonValue() : JsonValue(consumer_key(active->session, active->channel.number, active->id));
}

template <broker::MessageCounter counter>
JsonValue counter_of(const Facts& facts) {
  if (facts.stats == nullptr) return {};
  return facts.traffic == nullptr ? 0 : facts.traffic->counts.now.*counter;
}

JsonValue message_stats(const Facts& facts) {
  using Counts = std::vector<broker::MessageCounts>;
  return queue_counts(facts.traffic == nullptr ? Counts(1)
                                               : values_at(&facts.traffic->counts, facts.samples.msg_rates));
}

JsonValue pid_on(const Facts& facts, NodeId node) {
  return JsonValue(opaque_pid(node_name(facts.catalog, node), facts.definition.ref.id.value, 0));
}

JsonValue pid(const Facts& facts) { return pid_on(facts, facts.definition.owner); }

// The mirrors, the oldest first; an empty string if the queue is not mirrored.
JsonValue mirrors(const Facts& facts) {
  if (!facts.catalog.has_mirror_policy(facts.definition.ref.id)) return "";
  JsonList pids;
  for (const NodeId node : facts.definition.mirrors) pids.push_back(pid_on(facts, node));
  return pids;
}

// The in-sync mirrors, the newest first (clustering.md 4.12).
JsonValue in_sync_mirrors(const Facts& facts) {
  if (!facts.catalog.has_mirror_policy(facts.definition.ref.id)) return "";
  JsonList pids;
  for (const NodeId node : std::views::reverse(facts.definition.in_sync)) pids.push_back(pid_on(facts, node));
  return pids;
}

// Null if the queue is not mirrored.
template <std::vector<NodeId> broker::QueueDefinition::*nodes>
JsonValue node_names(const Facts& facts) {
  if (!facts.catalog.has_mirror_policy(facts.definition.ref.id)) return {};
  JsonList names;
  for (const NodeId node : facts.definition.*nodes) names.emplace_back(node_name(facts.catalog, node));
  return names;
}

// The connection of an exclusive queue, with the same opaque pid as in list_connections.
JsonValue owner_pid(const Facts& facts) {
  const SessionRef& owner = facts.definition.exclusive_owner;
  if (!facts.definition.exclusive()) return {};
  return JsonValue(session_pid(node_name(facts.catalog, owner.node), owner.id));
}

JsonValue state(const Facts& facts) {
  if (facts.stats == nullptr) return facts.unreachable ? "unreachable" : "down";
  return facts.synced_messages ? JsonValue(fmt::format("{{syncing, {}}}", *facts.synced_messages))
                               : JsonValue("running");
}

broker::PolicyList::EffectivePolicyPtr effective_policy(const Facts& facts) {
  return facts.catalog.policy_of(facts.definition.ref.id);
}
JsonValue nothing(const Facts&) { return ""; }

const Column<Facts> kColumns[] = {
    {"name", [](const Facts& facts) { return facts.definition.name; }},
    {"durable", [](const Facts& facts) { return facts.definition.durable; }},
    {"auto_delete", [](const Facts& facts) { return facts.definition.auto_delete; }},
    {"arguments", [](const Facts& facts) { return value_of(facts.definition.arguments); }},
    {"policy", [](const Facts& facts) { return policy_name(effective_policy(facts), broker::PolicyKind::user); }},
    {"operator_policy",
     [](const Facts& facts) { return policy_name(effective_policy(facts), broker::PolicyKind::operators); }},
    {"effective_policy_definition", [](const Facts& facts) { return policy_settings(effective_policy(facts)); }},
    {"pid", pid},
    {"owner_pid", owner_pid},
    {"exclusive", [](const Facts& facts) { return facts.definition.exclusive(); }},
    {"messages_ready", depth<ready_of>},
    {"messages_unacknowledged", depth<unacked_of>},
    {"messages", depth<messages_of>},
    {"message_bytes", message_bytes},
    {"message_bytes_unacknowledged", breakdown<&broker::MessageBreakdown::unacked_body_bytes>},
    {"messages_ready_ram", breakdown<&broker::MessageBreakdown::ready_in_memory>},
    {"messages_unacknowledged_ram", breakdown<&broker::MessageBreakdown::unacked_in_memory>},
    {"messages_ram", messages_in_memory},
    {"messages_persistent", breakdown<&broker::MessageBreakdown::persistent>},
    {"message_bytes_ready", count<&broker::QueueStats::ready_body_bytes>},
    {"head_message_timestamp", head_timestamp},
    {"disk_reads", counter_of<&broker::MessageCounts::disk_reads>},
    {"disk_writes", counter_of<&broker::MessageCounts::disk_writes>},
    {"message_stats", message_stats},
    {"consumers", count<&broker::QueueStats::consumers>},
    {"consumer_capacity", consumer_capacity},
    {"consumer_utilisation", consumer_capacity},
    {kActiveConsumer, active_consumer},
    {"memory", count<&broker::QueueStats::footprint_bytes>},
    {"state", state},
    {"type", [](const Facts& facts) { return JsonValue(broker::queue_type_of(facts.definition.arguments).name); }},
    // Only quorum queues have these.
    {"leader", nothing},
    {"members", nothing},
    {"online", nothing},
    {"slave_pids", mirrors},
    {"synchronised_slave_pids", in_sync_mirrors},
    {"slave_nodes", node_names<&broker::QueueDefinition::mirrors>},
    {"synchronised_slave_nodes", node_names<&broker::QueueDefinition::in_sync>},
    {"vhost", [](const Facts& facts) { return vhost_name(facts.catalog, facts.definition.vhost); }},
    {"node", [](const Facts& facts) { return node_name(facts.catalog, facts.definition.owner); }},
};

}  // namespace

std::span<const Column<QueueListing>> queue_columns() { return kColumns; }

bool needs_stats(std::string_view column) {
  static constexpr std::string_view kOfCatalog[] = {"name",
                                                    "vhost",
                                                    "type",
                                                    "durable",
                                                    "auto_delete",
                                                    "exclusive",
                                                    "arguments",
                                                    "node",
                                                    "policy",
                                                    "operator_policy",
                                                    "effective_policy_definition",
                                                    "pid",
                                                    "owner_pid",
                                                    "slave_pids",
                                                    "synchronised_slave_pids",
                                                    "slave_nodes",
                                                    "synchronised_slave_nodes"};
  return std::ranges::find(kOfCatalog, column) == std::end(kOfCatalog);
}

bool needs_breakdown(const std::vector<std::string>& columns) {
  return std::ranges::any_of(columns, [](const std::string& column) {
    return std::ranges::find(kOfBreakdown, column) != std::end(kOfBreakdown);
  });
}

bool matches_query(const ShardQuery& query, const QueueListing& listing) {
  return (query.name.empty() || listing.definition.name == query.name) &&
         (query.vhost.empty() || vhost_name(listing.catalog, listing.definition.vhost) == query.vhost);
}

Row queue_row(const ShardQuery& query, const QueueListing& listing) {
  return {query.only.empty()
              ? fmt::format("{} {}", vhost_name(listing.catalog, listing.definition.vhost), listing.definition.name)
              : std::to_string(listing.definition.ref.id.value),
          select_columns(queue_columns(), query.columns, listing)};
}

}  // namespace warren::manage
