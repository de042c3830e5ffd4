#include "manage/queues/queue_rows.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <ranges>

#include "amqp/properties.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/queue/state/consumers.hpp"
#include "manage/clients/session_rows.hpp"
#include "manage/core/count_cells.hpp"
#include "manage/core/erlang_cells.hpp"
#include "manage/partitioned/partition_rows.hpp"
#include "manage/replication/member_rows.hpp"
#include "manage/topology/policy_rows.hpp"

namespace warren::manage {
namespace {

// Null if the queue's node is down.
template <auto Member>
JsonValue count(const QueueListing& listing) {
  return listing.stats == nullptr ? JsonValue() : JsonValue(listing.stats->*Member);
}

template <std::uint64_t (*Get)(const broker::QueueDepth&)>
JsonValue depth(const QueueListing& listing) {
  if (listing.stats == nullptr) return {};
  const broker::QueueDepth now{listing.stats->ready, listing.stats->unacked};
  if (listing.traffic == nullptr) return Get(now);
  std::vector<broker::QueueDepth> values = values_at(&listing.traffic->depth, listing.samples.lengths);
  values.front() = now;
  return counter_cell(values, Get);
}

// Null while the first message is paged out, too.
JsonValue head_timestamp(const QueueListing& listing) {
  const broker::Message* const message = listing.queue == nullptr ? nullptr : listing.queue->next_message();
  amqp::PropertiesView properties;
  if (message == nullptr || !amqp::scan_properties(message->properties(), properties) ||
      !properties.has(amqp::Property::timestamp))
    return {};
  return properties.timestamp;
}

// The columns that need listing.breakdown.
template <std::uint64_t broker::MessageBreakdown::*member>
JsonValue breakdown(const QueueListing& listing) {
  return listing.queue == nullptr ? JsonValue() : JsonValue(listing.breakdown.*member);
}

JsonValue message_bytes(const QueueListing& listing) {
  if (listing.queue == nullptr || listing.stats == nullptr) return {};
  return listing.stats->ready_body_bytes + listing.breakdown.unacked_body_bytes;
}

JsonValue messages_in_memory(const QueueListing& listing) {
  if (listing.queue == nullptr) return {};
  return listing.breakdown.ready_in_memory + listing.breakdown.unacked_in_memory;
}

JsonValue messages_paged_out(const QueueListing& listing) {
  if (listing.queue == nullptr || listing.stats == nullptr) return {};
  const std::uint64_t all = listing.stats->ready + listing.stats->unacked - listing.stats->unconfirmed_dead;
  return all - std::min(all, listing.breakdown.ready_in_memory + listing.breakdown.unacked_in_memory);
}

// An estimate from the average size, because counting these bytes would cost time for every message. It is exact if
// all messages or none count.
template <JsonValue (*kMessages)(const QueueListing&)>
JsonValue bytes_of_messages(const QueueListing& listing) {
  if (listing.queue == nullptr || listing.stats == nullptr) return {};
  const std::uint64_t all = listing.stats->ready + listing.stats->unacked - listing.stats->unconfirmed_dead;
  const double share = all == 0 ? 0 : kMessages(listing).to_number<double>() / static_cast<double>(all);
  return static_cast<std::uint64_t>(share * message_bytes(listing).to_number<double>());
}

constexpr std::string_view kOfBreakdown[] = {
    "messages_paged_out", "message_bytes_paged_out",      "message_bytes_ram",  "message_bytes_persistent",
    "message_bytes",      "message_bytes_unacknowledged", "messages_ready_ram", "messages_unacknowledged_ram",
    "messages_ram",       "messages_persistent"};

// RabbitMQ shows the share of time in which the queue can deliver at once. This is its value at this moment.
JsonValue consumer_capacity(const QueueListing& listing) {
  return listing.queue == nullptr ? JsonValue() : JsonValue(listing.queue->can_deliver() ? 1.0 : 0.0);
}

JsonValue active_consumer(const QueueListing& listing) {
  const broker::QueueConsumer* const active = listing.queue == nullptr ? nullptr : listing.queue->active_consumer();
  return active == nullptr ? JsonValue() : JsonValue(consumer_key(active->session, active->channel.number, active->id));
}

template <broker::MessageCounter counter>
JsonValue counter_of(const QueueListing& listing) {
  if (listing.stats == nullptr) return {};
  return listing.traffic == nullptr ? 0 : listing.traffic->counts.now.*counter;
}

JsonValue message_stats(const QueueListing& listing) {
  using Counts = std::vector<broker::MessageCounts>;
  return queue_counts(listing.traffic == nullptr ? Counts(1)
                                                 : values_at(&listing.traffic->counts, listing.samples.msg_rates));
}

JsonValue pid_on(const QueueListing& listing, NodeId node) {
  return JsonValue(opaque_pid(node_name(listing.catalog, node), listing.definition.ref.id.value, 0));
}

JsonValue pid(const QueueListing& listing) { return pid_on(listing, listing.definition.owner); }

bool is_mirrored_classic(const QueueListing& listing) {
  return !listing.definition.has_members() && listing.catalog.has_mirror_policy(listing.definition.ref.id);
}

// The mirrors, the oldest first; an empty string if the queue is not mirrored.
JsonValue mirrors(const QueueListing& listing) {
  if (!is_mirrored_classic(listing)) return "";
  JsonList pids;
  for (const NodeId node : listing.definition.mirrors) pids.push_back(pid_on(listing, node));
  return pids;
}

// The in-sync mirrors, the newest first.
JsonValue in_sync_mirrors(const QueueListing& listing) {
  if (!is_mirrored_classic(listing)) return "";
  JsonList pids;
  for (const NodeId node : std::views::reverse(listing.definition.in_sync)) pids.push_back(pid_on(listing, node));
  return pids;
}

// Null if the queue is not mirrored.
template <std::vector<NodeId> broker::QueueDefinition::*nodes>
JsonValue node_names(const QueueListing& listing) {
  if (!is_mirrored_classic(listing)) return {};
  JsonList names;
  for (const NodeId node : listing.definition.*nodes) names.emplace_back(node_name(listing.catalog, node));
  return names;
}

// The connection of an exclusive queue, with the same opaque pid as in list_connections.
JsonValue owner_pid(const QueueListing& listing) {
  const SessionRef& owner = listing.definition.exclusive_owner;
  if (!listing.definition.exclusive()) return {};
  return JsonValue(session_pid(node_name(listing.catalog, owner.node), owner.id));
}

JsonValue state(const QueueListing& listing) {
  if (is_in_minority(listing)) return "minority";
  if (listing.stats == nullptr) return listing.unreachable ? "unreachable" : "down";
  if (!broker::is_supported(listing.definition.type)) return "unavailable";
  if (listing.definition.ref.epoch > broker::kLastEpochWithPositions) return "exhausted";
  return listing.synced_messages && !listing.definition.has_members()
             ? JsonValue(fmt::format("{{syncing, {}}}", *listing.synced_messages))
             : JsonValue("running");
}

broker::PolicyList::EffectivePolicyPtr effective_policy(const QueueListing& listing) {
  return listing.catalog.policy_of(listing.definition.ref.id);
}
// Null if the queue is not partitioned.
JsonValue partitions(const QueueListing& listing) {
  const broker::QueueDefinition* first = listing.catalog.queue(listing.definition.partitioning->first);
  return first == nullptr ? JsonValue() : JsonValue(first->partitioning->count);
}

// Only quorum queues have it.
JsonValue unconfirmed_dead(const QueueListing& listing) {
  if (listing.definition.type != broker::QueueType::quorum) return {};
  return count<&broker::QueueStats::unconfirmed_dead>(listing);
}

// The limit that argument and policies give; null: there is none.
JsonValue delivery_limit(const QueueListing& listing) {
  if (listing.definition.type != broker::QueueType::quorum) return {};
  const auto policy = effective_policy(listing);
  const auto quorum = broker::settings_of(listing.definition, policy ? &policy->settings : nullptr).quorum;
  return quorum && quorum->delivery_limit >= 0 ? JsonValue(quorum->delivery_limit) : JsonValue();
}

const Column<QueueListing> kColumns[] = {
    {"name", [](const QueueListing& listing) { return listing.definition.name; }},
    {"durable", [](const QueueListing& listing) { return listing.definition.durable; }},
    {"auto_delete", [](const QueueListing& listing) { return listing.definition.auto_delete; }},
    {"arguments", [](const QueueListing& listing) { return value_of(listing.definition.arguments); }},
    {"policy",
     [](const QueueListing& listing) { return policy_name(effective_policy(listing), broker::PolicyKind::user); }},
    {"operator_policy",
     [](const QueueListing& listing) { return policy_name(effective_policy(listing), broker::PolicyKind::operators); }},
    {"effective_policy_definition",
     [](const QueueListing& listing) { return policy_settings(effective_policy(listing)); }},
    {"pid", pid},
    {"owner_pid", owner_pid},
    {"exclusive", [](const QueueListing& listing) { return listing.definition.exclusive(); }},
    {"messages_ready", depth<ready_of>},
    {"messages_unacknowledged", depth<unacked_of>},
    {"messages", depth<messages_of>},
    {"message_bytes", message_bytes},
    {"message_bytes_unacknowledged", breakdown<&broker::MessageBreakdown::unacked_body_bytes>},
    {"messages_ready_ram", breakdown<&broker::MessageBreakdown::ready_in_memory>},
    {"messages_unacknowledged_ram", breakdown<&broker::MessageBreakdown::unacked_in_memory>},
    {"messages_ram", messages_in_memory},
    {"messages_persistent", breakdown<&broker::MessageBreakdown::persistent>},
    {"messages_paged_out", messages_paged_out},
    {"message_bytes_paged_out", bytes_of_messages<messages_paged_out>},
    {"message_bytes_ram", bytes_of_messages<messages_in_memory>},
    {"message_bytes_persistent", bytes_of_messages<breakdown<&broker::MessageBreakdown::persistent>>},
    {"message_bytes_ready", count<&broker::QueueStats::ready_body_bytes>},
    {"head_message_timestamp", head_timestamp},
    {"disk_reads", counter_of<&broker::MessageCounts::disk_reads>},
    {"disk_writes", counter_of<&broker::MessageCounts::disk_writes>},
    {"message_stats", message_stats},
    {"consumers", count<&broker::QueueStats::consumers>},
    {"consumer_capacity", consumer_capacity},
    {"consumer_utilisation", consumer_capacity},
    {kActiveConsumer, active_consumer},
    {kConsumerIdentity, active_identity},
    {kPartitionWaits, partition_waits},
    {"partitions", partitions},
    {"memory", count<&broker::QueueStats::footprint_bytes>},
    {"state", state},
    {"idle_since", [](const QueueListing& listing) { return idle_since(listing.use); }},
    {"type", [](const QueueListing& listing) { return JsonValue(broker::queue_type_name(listing.definition.type)); }},
    {"reductions", [](const QueueListing&) { return 0; }},
    {"garbage_collection", [](const QueueListing&) { return garbage_collection_cell(); }},
    {"recoverable_slaves", [](const QueueListing&) { return JsonValue(); }},
    {"storage_version", [](const QueueListing&) { return 1; }},
    {"leader", leader_cell},
    {"members", members_cell},
    {"online", online_cell},
    {"first_offset", first_offset_cell},
    {"committed_offset", committed_offset_cell},
    {"segments", segments_cell},
    {"readers", readers_cell},
    {kMemberProgress, member_progress},
    {"delivery_limit", delivery_limit},
    {"messages_dlx", unconfirmed_dead},
    {"slave_pids", mirrors},
    {"synchronised_slave_pids", in_sync_mirrors},
    {"slave_nodes", node_names<&broker::QueueDefinition::mirrors>},
    {"synchronised_slave_nodes", node_names<&broker::QueueDefinition::in_sync>},
    {"vhost", [](const QueueListing& listing) { return vhost_name(listing.catalog, listing.definition.vhost); }},
    {"node", [](const QueueListing& listing) { return node_name(listing.catalog, listing.definition.owner); }},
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
                                                    "leader",
                                                    "members",
                                                    "online",
                                                    "partitions",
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
  const broker::QueueDefinition& queue = listing.definition;
  Row row{query.only.empty() ? fmt::format("{} {}", vhost_name(listing.catalog, queue.vhost), queue.name)
                             : std::to_string(queue.whole_id().value),
          select_columns(queue_columns(), query.columns, listing)};
  if (listing.stats == nullptr || !queue.is_partition()) return row;
  row.cells[kPartitionedQueue] = queue.whole_id().value;
  row.cells[kPartitionNumber] = queue.partitioning->number;
  return row;
}

}  // namespace warren::manage
