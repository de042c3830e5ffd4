#include "manage/queues/queue_columns.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "amqp/properties.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/consumers/consumers.hpp"
#include "broker/queue/control_arguments.hpp"
#include "broker/queue/queue_types.hpp"
#include "manage/clients/session_rows.hpp"
#include "manage/core/count_cells.hpp"
#include "manage/core/erlang_cells.hpp"
#include "manage/partitioned/partition_rows.hpp"
#include "manage/placement/move_progress.hpp"
#include "manage/queues/settings_change.hpp"
#include "manage/replication/member_rows.hpp"
#include "manage/replication/member_state.hpp"
#include "manage/topology/policy_rows.hpp"

namespace warren::manage {
namespace {

// Null if the queue's node is down.
template <auto Member>
std::optional<std::uint64_t> count(const QueueListing& listing) {
  if (listing.stats == nullptr) return {};
  return listing.stats->*Member;
}

template <std::uint64_t (*Get)(const broker::QueueDepth&)>
JsonValue depth(const QueueListing& listing) {
  if (listing.stats == nullptr) return {};
  const broker::QueueDepth now{listing.stats->ready, listing.stats->unacked};
  if (listing.traffic == nullptr || listing.samples.lengths.count == 0) return Get(now);
  std::vector<broker::QueueDepth> values = values_at(&listing.traffic->depth, listing.samples.lengths);
  values.front() = now;
  return counter_cell(values, Get);
}

// Null while the first message is paged out, too.
std::optional<std::uint64_t> head_timestamp(const QueueListing& listing) {
  const broker::Message* const message = listing.queue == nullptr ? nullptr : listing.queue->describe().next_message;
  amqp::PropertiesView properties;
  if (message == nullptr || !amqp::scan_properties(message->properties(), properties) ||
      !properties.has(amqp::Property::timestamp))
    return {};
  return properties.timestamp;
}

std::optional<std::int64_t> oldest_age(const QueueListing& listing) {
  if (listing.stats == nullptr) return {};
  return listing.backlog.oldest_age_s;
}

template <std::optional<std::int64_t> Backlog::*kMember>
std::optional<std::int64_t> forecast(const QueueListing& listing) {
  return listing.backlog.*kMember;
}

// A row with this value needs CellSource::breakdown, and so do rows with the next four.
template <std::uint64_t broker::MessageBreakdown::*member>
std::optional<std::uint64_t> breakdown(const QueueListing& listing) {
  if (listing.queue == nullptr) return {};
  return listing.breakdown.*member;
}

std::optional<std::uint64_t> message_bytes(const QueueListing& listing) {
  if (listing.queue == nullptr || listing.stats == nullptr) return {};
  return listing.stats->ready_body_bytes + listing.breakdown.unacked_body_bytes;
}

std::optional<std::uint64_t> messages_in_memory(const QueueListing& listing) {
  if (listing.queue == nullptr) return {};
  return listing.breakdown.ready_in_memory + listing.breakdown.unacked_in_memory;
}

std::optional<std::uint64_t> messages_paged_out(const QueueListing& listing) {
  if (listing.queue == nullptr || listing.stats == nullptr) return {};
  const std::uint64_t all = listing.stats->ready + listing.stats->unacked;
  return all - std::min(all, listing.breakdown.ready_in_memory + listing.breakdown.unacked_in_memory);
}

// An estimate from the average size, because counting these bytes would cost time for every message. It is exact if
// all messages or none count.
template <std::optional<std::uint64_t> (*kMessages)(const QueueListing&)>
std::optional<std::uint64_t> bytes_of_messages(const QueueListing& listing) {
  if (listing.queue == nullptr || listing.stats == nullptr) return {};
  const std::uint64_t all = listing.stats->ready + listing.stats->unacked;
  const double share = all == 0 ? 0 : static_cast<double>(*kMessages(listing)) / static_cast<double>(all);
  return static_cast<std::uint64_t>(share * static_cast<double>(*message_bytes(listing)));
}

// RabbitMQ shows the share of time in which the queue can deliver at once. This is its value at this moment.
std::optional<double> consumer_capacity(const QueueListing& listing) {
  if (listing.queue == nullptr) return {};
  return listing.queue->describe().can_deliver ? 1.0 : 0.0;
}

JsonValue active_consumer(const QueueListing& listing) {
  const broker::QueueConsumer* const active =
      listing.queue == nullptr ? nullptr : listing.queue->describe().active_consumer;
  return active == nullptr ? JsonValue() : JsonValue(consumer_key(active->session, active->channel.number, active->id));
}

template <broker::MessageCounter counter>
std::optional<std::uint64_t> counter_of(const QueueListing& listing) {
  if (listing.stats == nullptr) return {};
  return listing.traffic == nullptr ? 0 : listing.traffic->counts.now.*counter;
}

JsonMap message_stats(const QueueListing& listing) {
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
  const std::vector<NodeId> in_sync = mirrors_shown_in_sync(listing.catalog, listing.definition);
  for (const NodeId node : std::views::reverse(in_sync)) pids.push_back(pid_on(listing, node));
  return pids;
}

// Null if the queue is not mirrored.
std::optional<TextList> names_of_mirrors(const QueueListing& listing, const std::vector<NodeId>& nodes) {
  if (!is_mirrored_classic(listing)) return {};
  TextList names;
  for (const NodeId node : nodes) names.emplace_back(node_name(listing.catalog, node));
  return names;
}

std::optional<TextList> mirror_nodes(const QueueListing& listing) {
  return names_of_mirrors(listing, listing.definition.mirrors);
}

std::optional<TextList> in_sync_nodes(const QueueListing& listing) {
  return names_of_mirrors(listing, mirrors_shown_in_sync(listing.catalog, listing.definition));
}

// Null if the queue has no retained replicas.
std::optional<TextList> retained_nodes(const QueueListing& listing) {
  if (listing.definition.retained->empty()) return {};
  TextList names;
  listing.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (listing.definition.retained->has(node.id)) names.emplace_back(node.name);
  });
  return names;
}

// A mirror leaves its queue when its node goes down, so only the policy knows how many there should be.
std::size_t replicas_by_policy(const QueueListing& listing) {
  using Mode = broker::MirrorSpec::Mode;
  const broker::MirrorSpec spec =
      broker::mirror_spec(listing.catalog, listing.catalog.policy_of(listing.definition.ref.id).get());
  std::size_t nodes = 0;
  listing.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    const bool keeps_replicas = node.kind != broker::NodeKind::witness && !node.decommissioning;
    nodes += keeps_replicas && (spec.mode != Mode::nodes || contains(spec.nodes, node.id));
  });
  return std::max<std::size_t>(spec.mode == Mode::exactly ? std::min(spec.count, nodes) : nodes, 1);
}

// Null if the queue is not replicated.
std::optional<std::uint64_t> replicas_wanted(const QueueListing& listing) {
  const broker::QueueDefinition& queue = listing.definition;
  if (queue.has_members()) return planned_members(queue) + queue.group->vacant_seats;
  if (!is_mirrored_classic(listing)) return {};
  return replicas_by_policy(listing);
}

// Counts the desired replicas that do not exist, are not in sync, or are on a node that is down. Null if the queue is
// not replicated, unless its only replica is missing.
std::optional<std::int64_t> replicas_missing(const QueueListing& listing) {
  const broker::QueueDefinition& queue = listing.definition;
  const auto is_online = [&](NodeId node) { return listing.catalog.node_reachable(node); };
  const std::optional<std::uint64_t> wanted = replicas_wanted(listing);
  if (!wanted) return is_online(queue.owner) ? std::nullopt : std::optional<std::int64_t>(1);
  const std::int64_t present = std::ranges::count_if(queue.in_sync, is_online) + (is_online(queue.owner) ? 1 : 0);
  return std::max<std::int64_t>(static_cast<std::int64_t>(*wanted) - present, 0);
}

// The connection of an exclusive queue, with the same opaque pid as in list_connections.
JsonValue owner_pid(const QueueListing& listing) {
  const SessionRef& owner = listing.definition.exclusive_owner;
  if (!listing.definition.exclusive()) return {};
  return JsonValue(session_pid(node_name(listing.catalog, owner.node), owner.id));
}

std::string state(const QueueListing& listing) {
  if (is_in_minority(listing)) return "minority";
  if (listing.stats == nullptr) return listing.unreachable ? "unreachable" : "down";
  if (!broker::is_supported(listing.definition.type)) return "unavailable";
  if (!irreplaceable_replicas(listing.catalog, listing.definition).empty()) return "unavailable";
  if (listing.definition.ref.epoch > broker::kLastEpochWithPositions) return "exhausted";
  if (listing.phase == broker::QueuePhase::candidate) return "electing";
  if (listing.phase == broker::QueuePhase::suspended) return "suspended";
  if (listing.phase == broker::QueuePhase::deleting) return "deleting";
  if (listing.phase == broker::QueuePhase::transferring) return "transferring";
  if (listing.definition.is_paused()) return "paused";
  return listing.synced_messages && !listing.definition.has_members()
             ? fmt::format("{{syncing, {}}}", *listing.synced_messages)
             : "running";
}

// As in RabbitMQ, only the command has the tuple with the number of messages.
JsonValue state_word(const JsonValue& cell) {
  return cell.is_string() && cell.get_string().starts_with("{syncing") ? JsonValue("syncing") : cell;
}

broker::PolicyList::EffectivePolicyPtr effective_policy(const QueueListing& listing) {
  return listing.catalog.policy_of(listing.definition.ref.id);
}

// Null if the queue is not partitioned.
std::optional<std::uint64_t> partitions(const QueueListing& listing) {
  const broker::QueueDefinition* first = listing.catalog.queue(listing.definition.partitioning->first);
  if (first == nullptr) return {};
  return first->partitioning->count;
}

// RabbitMQ reports it only for quorum queues. Streams have no dead letters.
std::optional<std::uint64_t> unconfirmed_dead(const QueueListing& listing) {
  if (listing.definition.type == broker::QueueType::stream) return {};
  return count<&broker::QueueStats::unconfirmed_dead>(listing);
}

// The limit that argument and policies give; null: there is none.
std::optional<std::int64_t> delivery_limit(const QueueListing& listing) {
  const auto policy = effective_policy(listing);
  const std::int64_t limit =
      broker::settings_of(listing.definition, policy ? &policy->settings : nullptr).delivery_limit;
  return limit < 0 ? std::nullopt : std::optional(limit);
}

// In seconds since 1970. Null if the queue is not paused.
std::optional<std::uint64_t> paused_since(const QueueListing& listing) {
  if (!listing.definition.is_paused()) return {};
  return listing.definition.controls->paused_at_s;
}

// Null if the queue does not deduplicate.
template <std::uint64_t (*kGet)(const broker::DeduplicationStats&)>
std::optional<std::uint64_t> deduplication(const QueueListing& listing) {
  if (listing.stats == nullptr || !listing.stats->deduplication) return {};
  return kGet(*listing.stats->deduplication);
}

// The field is left out if the cell is an empty text.
constexpr ColumnSpec unless_empty(const char* name) {
  return unless_null({name, name, [](const JsonValue& cell) { return cell == JsonValue("") ? JsonValue() : cell; }});
}

// ---- the table ----

constexpr QueueColumn kQueueColumns[] = {
    {.spec = "name",
     .value = [](const QueueListing& listing) { return listing.definition.name; },
     .source = CellSource::catalog},
    {.spec = "durable",
     .value = [](const QueueListing& listing) { return listing.definition.durable; },
     .source = CellSource::catalog},
    {.spec = "auto_delete",
     .value = [](const QueueListing& listing) { return listing.definition.auto_delete; },
     .source = CellSource::catalog},
    {.spec = "arguments",
     .value = [](const QueueListing& listing) { return value_of(listing.definition.arguments); },
     .source = CellSource::catalog},
    {.spec = "policy",
     .value =
         [](const QueueListing& listing) { return policy_name(effective_policy(listing), broker::PolicyKind::user); },
     .source = CellSource::catalog},
    {.spec = "operator_policy",
     .value =
         [](const QueueListing& listing) {
           return policy_name(effective_policy(listing), broker::PolicyKind::operators);
         },
     .source = CellSource::catalog},
    {.spec = "effective_policy_definition",
     .value = [](const QueueListing& listing) { return policy_settings(effective_policy(listing)); },
     .source = CellSource::catalog},
    {.spec = command_only("pid"), .value = pid, .source = CellSource::catalog},
    {.spec = command_only("owner_pid"), .value = owner_pid, .source = CellSource::catalog},
    {.spec = "exclusive",
     .value = [](const QueueListing& listing) { return listing.definition.exclusive(); },
     .source = CellSource::catalog},
    {.spec = nullable(integer_column("messages_ready")),
     .value = depth<ready_of>,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_coarse_metrics",
                .name = "queue_messages_ready",
                .help = "Messages that are ready for delivery",
                .rank = 1}},
    {.spec = nullable(integer_column("messages_unacknowledged")),
     .value = depth<unacked_of>,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_coarse_metrics",
                .name = "queue_messages_unacked",
                .help = "Messages delivered but not yet acknowledged",
                .rank = 2}},
    {.spec = nullable(integer_column("messages")),
     .value = depth<messages_of>,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_coarse_metrics",
                .name = "queue_messages",
                .help = "Ready and unacknowledged messages",
                .rank = 3}},
    {.spec = "messages_ready_ram",
     .value = breakdown<&broker::MessageBreakdown::ready_in_memory>,
     .source = CellSource::breakdown,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics", .name = "queue_messages_ready_ram", .help = "Ready messages in memory"}},
    {.spec = "messages_unacknowledged_ram",
     .value = breakdown<&broker::MessageBreakdown::unacked_in_memory>,
     .source = CellSource::breakdown,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_messages_unacked_ram",
                .help = "Unacknowledged messages in memory"}},
    {.spec = "messages_ram",
     .value = messages_in_memory,
     .source = CellSource::breakdown,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics", .name = "queue_messages_ram", .help = "Messages in memory"}},
    {.spec = "messages_persistent",
     .value = breakdown<&broker::MessageBreakdown::persistent>,
     .source = CellSource::breakdown,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics", .name = "queue_messages_persistent", .help = "Persistent messages"}},
    {.spec = "message_bytes",
     .value = message_bytes,
     .source = CellSource::breakdown,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_messages_bytes",
                .help = "Total body size of the ready and unacknowledged messages"}},
    {.spec = "message_bytes_ready",
     .value = count<&broker::QueueStats::ready_body_bytes>,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_messages_ready_bytes",
                .help = "Total body size of the messages ready for delivery"}},
    {.spec = "message_bytes_unacknowledged",
     .value = breakdown<&broker::MessageBreakdown::unacked_body_bytes>,
     .source = CellSource::breakdown,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_messages_unacked_bytes",
                .help = "Total body size of the unacknowledged messages"}},
    {.spec = "head_message_timestamp",
     .value = head_timestamp,
     .merge = PartitionMerge::minimum,
     .metric = {.family = "queue_metrics",
                .name = "queue_head_message_timestamp",
                .help = "The timestamp property of the first ready message, if it has one",
                .labels = MetricLabels::minimum}},
    {.spec = "oldest_message_age_s", .value = oldest_age, .merge = PartitionMerge::maximum},
    {.spec = "time_to_empty_s", .value = forecast<&Backlog::time_to_empty_s>, .merge = PartitionMerge::slowest},
    {.spec = "time_to_full_s", .value = forecast<&Backlog::time_to_full_s>, .merge = PartitionMerge::minimum},
    {.spec = command_only("disk_reads"),
     .value = counter_of<&broker::MessageCounts::disk_reads>,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_disk_reads_total",
                .help = "Messages that the queue has read from disk",
                .type = MetricType::counter,
                .total = queue_host_counter<&broker::QueueHostCounts::disk_reads>}},
    {.spec = command_only("disk_writes"),
     .value = counter_of<&broker::MessageCounts::disk_writes>,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_disk_writes_total",
                .help = "Messages that the queue has written to disk",
                .type = MetricType::counter,
                .total = queue_host_counter<&broker::QueueHostCounts::disk_writes>}},
    {.spec = "message_stats", .value = message_stats, .merge = PartitionMerge::sum},
    {.spec = "consumers",
     .value = count<&broker::QueueStats::consumers>,
     .merge = PartitionMerge::maximum,
     .metric = {.family = "queue_consumer_count",
                .name = "queue_consumers",
                .help = "Consumers of the queue",
                .second_family = "queue_metrics",
                .rank = 4}},
    {.spec = "consumer_utilisation", .value = consumer_capacity, .merge = PartitionMerge::maximum},
    {.spec = "consumer_capacity", .value = consumer_capacity, .merge = PartitionMerge::maximum},
    {.spec = "memory",
     .value = count<&broker::QueueStats::footprint_bytes>,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_process_memory_bytes",
                .help = "Memory used by the queue and its messages",
                .rank = 5}},
    {.spec = {"state", "state", state_word}, .value = state, .merge = PartitionMerge::state},
    {.spec = "type",
     .value = [](const QueueListing& listing) { return broker::queue_type_name(listing.definition.type); },
     .source = CellSource::catalog},
    {.spec = api_only(unless_null("idle_since")),
     .value = [](const QueueListing& listing) { return idle_since(listing.use); },
     .merge = PartitionMerge::idle_since},
    {.spec = api_only("reductions"), .value = [](const QueueListing&) { return 0; }},
    {.spec = api_only("garbage_collection"),
     .value = [](const QueueListing&) { return garbage_collection_cell(); },
     .is_detail = true},
    {.spec = api_only("recoverable_slaves"),
     .value = [](const QueueListing&) { return std::optional<TextList>(); },
     .is_detail = true},
    {.spec = api_only("storage_version"), .value = [](const QueueListing&) { return 1; }},
    {.spec = "messages_paged_out",
     .value = messages_paged_out,
     .source = CellSource::breakdown,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_messages_paged_out",
                .help = "Messages that are only on disk"}},
    {.spec = "message_bytes_paged_out",
     .value = bytes_of_messages<messages_paged_out>,
     .source = CellSource::breakdown,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_messages_paged_out_bytes",
                .help = "Estimated body size of the messages that are only on disk"}},
    {.spec = "message_bytes_ram",
     .value = bytes_of_messages<messages_in_memory>,
     .source = CellSource::breakdown,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_messages_ram_bytes",
                .help = "Estimated body size of the messages in memory"}},
    {.spec = "message_bytes_persistent",
     .value = bytes_of_messages<breakdown<&broker::MessageBreakdown::persistent>>,
     .source = CellSource::breakdown,
     .merge = PartitionMerge::sum,
     .metric = {.family = "queue_metrics",
                .name = "queue_messages_persistent_bytes",
                .help = "Estimated body size of the persistent messages"}},
    {.spec = unless_empty("leader"), .value = leader_cell, .source = CellSource::catalog},
    {.spec = texts_column(unless_empty("members")), .value = members_cell, .source = CellSource::catalog},
    {.spec = texts_column(unless_empty("online")), .value = online_cell, .source = CellSource::catalog},
    {.spec = unless_null("messages_dlx"), .value = unconfirmed_dead, .merge = PartitionMerge::sum},
    {.spec = unless_null("delivery_limit"), .value = delivery_limit},
    {.spec = unless_null("delivery_rate"),
     .value = [](const QueueListing& listing) { return broker::delivery_rate_of(listing.definition); },
     .source = CellSource::catalog},
    {.spec = unless_null("paused_since"), .value = paused_since, .source = CellSource::catalog},
    {.spec = unless_null("duplicates_dropped"), .value = deduplication<duplicates_of>},
    {.spec = unless_null("deduplication_keys"), .value = deduplication<keys_of>},
    {.spec = unless_null("deduplication_keys_evicted"), .value = deduplication<evicted_keys_of>},
    {.spec = unless_null("first_offset"), .value = first_offset_cell},
    {.spec = unless_null("committed_offset"), .value = committed_offset_cell},
    {.spec = unless_null("segments"), .value = segments_cell},
    {.spec = unless_null("readers"), .value = readers_cell},
    {.spec = command_only("slave_pids"), .value = mirrors, .source = CellSource::catalog},
    {.spec = command_only("synchronised_slave_pids"), .value = in_sync_mirrors, .source = CellSource::catalog},
    {.spec = command_only("mirror_pids"), .value = mirrors, .source = CellSource::catalog},
    {.spec = command_only("synchronised_mirror_pids"), .value = in_sync_mirrors, .source = CellSource::catalog},
    {.spec = unless_null("partitions"), .value = partitions, .source = CellSource::catalog},
    {.spec = unless_null("slave_nodes"), .value = mirror_nodes, .source = CellSource::catalog},
    {.spec = unless_null("synchronised_slave_nodes"), .value = in_sync_nodes, .source = CellSource::catalog},
    {.spec = unless_null("retained_nodes"), .value = retained_nodes, .source = CellSource::catalog},
    {.spec = unless_null("copies_wanted"),
     .value = replicas_wanted,
     .source = CellSource::catalog,
     .merge = PartitionMerge::maximum},
    {.spec = unless_null("copies_missing"),
     .value = replicas_missing,
     .source = CellSource::catalog,
     .merge = PartitionMerge::maximum},
    {.spec = "vhost",
     .value = [](const QueueListing& listing) { return vhost_name(listing.catalog, listing.definition.vhost); },
     .source = CellSource::catalog},
    {.spec = "node",
     .value = [](const QueueListing& listing) { return node_name(listing.catalog, listing.definition.owner); },
     .source = CellSource::catalog},
    // These join consumers, partitions and members with their queues.
    {.spec = internal_column(kActiveConsumer), .value = active_consumer},
    {.spec = internal_column(kConsumerIdentity), .value = active_identity},
    {.spec = internal_column(kPartitionWaits), .value = partition_waits},
    {.spec = internal_column(kMemberProgress), .value = member_progress},
    {.spec = internal_column(kCatchUps), .value = catch_ups_cell},
    {.spec = internal_column(kDeliveryCounts), .value = delivery_counts_cell, .merge = PartitionMerge::sum},
};
static_assert(std::size(kQueueColumns) <= limits::kColumnsMax, "a query must be able to name all columns");

// ---- metrics from the table ----

template <std::size_t kRow>
double cell_as_metric(const QueueListing& listing) {
  const JsonValue cell = kQueueColumns[kRow].value(listing);
  if (cell.is_number()) return cell.template to_number<double>();
  return kQueueColumns[kRow].metric.labels == MetricLabels::object ? 0 : kNoSample;
}

// The value of a metric is a plain function, so each row needs one of its own.
template <std::size_t... kRow>
constexpr std::array<MetricValue<QueueListing>, sizeof...(kRow)> cells_as_metrics(std::index_sequence<kRow...>) {
  return {cell_as_metric<kRow>...};
}

std::vector<Metric> metrics_of_columns() {
  constexpr auto kValues = cells_as_metrics(std::make_index_sequence<std::size(kQueueColumns)>());
  std::multimap<int, std::size_t> rows_by_rank;
  for (std::size_t row = 0; row < std::size(kQueueColumns); ++row)
    if (!kQueueColumns[row].metric.name.empty()) rows_by_rank.emplace(kQueueColumns[row].metric.rank, row);
  std::vector<Metric> all;
  for (const auto& [rank, row] : rows_by_rank) {
    const ColumnMetric& described = kQueueColumns[row].metric;
    Metric metric{.family = described.family,
                  .name = described.name,
                  .type = described.type,
                  .help = described.help,
                  .labels = described.labels,
                  .source = kValues[row],
                  .total = described.total};
    all.push_back(metric);
    if (described.second_family.empty()) continue;
    metric.family = described.second_family;
    all.push_back(metric);
  }
  return all;
}

}  // namespace

std::span<const QueueColumn> queue_columns() { return kQueueColumns; }

ColumnSpecs queue_column_specs() { return column_specs<kQueueColumns>(); }

std::span<const Metric> queue_column_metrics() {
  static const std::vector<Metric> kAll = metrics_of_columns();
  return kAll;
}

}  // namespace warren::manage
