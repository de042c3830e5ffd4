// Operations on partitioned queues (docs/guides/partitioned-queues.md).
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <charconv>
#include <map>
#include <optional>
#include <utility>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/counts/history.hpp"
#include "broker/queue/arguments.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/partitioned/partition_rows.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

using broker::QueueDefinition;
using broker::SlotRange;

std::string phrase(const JsonMap& arguments) {
  return broker::describe_queue(text_of(arguments, "queue"), vhost_in(arguments));
}

Result<const QueueDefinition*, AdminError> find_partitioned(const JsonMap& arguments, const AdminContext& context) {
  Result<const QueueDefinition*, AdminError> queue = named_queue(arguments, context);
  if (!queue || (*queue)->is_partition()) return queue;
  return invalid_argument(phrase(arguments) + " is not partitioned; use set_partitions to partition it");
}

// ---- list_partitions ----

JsonList node_names(const broker::Catalog& catalog, const std::vector<NodeId>& nodes) {
  JsonList names;
  for (const NodeId node : nodes) names.emplace_back(node_name(catalog, node));
  return names;
}

// Per second, in the last complete interval. The cell of a counter has its present value, and then the samples.
JsonValue rate_of(const JsonMap& owners_row, std::string_view counter) {
  const JsonList& values = list_of(map_of(owners_row, "message_stats"), counter);
  if (values.size() < 3) return 0.0;
  return (values[1].to_number<double>() - values[2].to_number<double>()) / broker::kStatsInterval_s;
}

std::string waits_of(const broker::Catalog& catalog, const broker::SlotMap& slots, const QueueDefinition& partition,
                     const JsonMap* owners_row) {
  const broker::Partitioning& state = *partition.partitioning;
  std::vector<std::string> waits;
  if (owners_row == nullptr) waits.push_back(fmt::format("node {}", node_name(catalog, partition.owner)));
  if (partition.move.to)
    waits.push_back(fmt::format("its replica on node {}, to move there", node_name(catalog, partition.move.to)));
  for (const broker::PartitionNumber source : slots.sources()) {
    const std::string arriving = slots_text(
        slots, [&](const SlotRange& range) { return range.is_arriving(state.number) && range.source == source; });
    if (!arriving.empty()) waits.push_back(fmt::format("partition {}, to take over slots {}", source, arriving));
  }
  if (owners_row != nullptr)
    for (const JsonValue& wait : list_of(*owners_row, kPartitionWaits)) waits.emplace_back(wait.get_string());
  return fmt::format("{}", fmt::join(waits, "; "));
}

// `owners_row`: null if the owner has not answered.
JsonMap partition_cells(const broker::Catalog& catalog, const QueueDefinition& first, const QueueDefinition& partition,
                        const JsonMap* owners_row, const Rows& consumers) {
  const broker::SlotMap& slots = *first.partitioning->slots;
  const broker::PartitionNumber number = partition.partitioning->number;
  JsonMap cells{{"partition", number},
                {"slots", slots_text(slots, [&](const SlotRange& range) { return range.partition == number; })},
                {"slot_count", slots.slots_of(number)},
                {"node", node_name(catalog, partition.owner)},
                {"state", owners_row == nullptr                ? "down"
                          : number < first.partitioning->count ? "running"
                                                               : "retired"},
                {"waits_for", waits_of(catalog, slots, partition, owners_row)}};
  cells["mirrors"] = node_names(catalog, partition.mirrors);
  cells["synchronised_mirrors"] = node_names(catalog, mirrors_shown_in_sync(catalog, partition));
  if (owners_row == nullptr) return cells;
  for (const DepthCounter& depth : kDepthCounters) cells[depth.name] = integer_of(*owners_row, depth.name).value_or(0);
  cells["publish_rate"] = rate_of(*owners_row, "publish");
  cells["deliver_rate"] = rate_of(*owners_row, "deliver_get");
  for (const Row& consumer : consumers) {
    const std::string_view identity = text_of(consumer.cells, kConsumerIdentity);
    if (identity.empty() || identity != text_of(*owners_row, kConsumerIdentity)) continue;
    cells["consumer"] = text_of(consumer.cells, "consumer_tag");
    cells["channel"] = text_of(consumer.cells, "channel_name");
  }
  return cells;
}

RequestStep partition_list(const Rows& rows, const Rows& consumers, const JsonMap& arguments,
                           const AdminContext& context) {
  const auto queue = find_partitioned(arguments, context);
  if (!queue) return AdminResult(queue.error());
  std::map<std::int64_t, const JsonMap*> by_number;
  for (const Row& row : rows) by_number[integer_of(row.cells, kPartitionNumber).value_or(0)] = &row.cells;
  JsonList list;
  broker::for_each_partition(context.catalog, **queue, [&](const QueueDefinition& partition) {
    JsonMap all =
        partition_cells(context.catalog, **queue, partition, by_number[partition.partitioning->number], consumers);
    const bool is_idle = integer_of(all, "messages") == 0 && text_of(all, "waits_for").empty();
    if (is_idle && text_of(all, "state") == "retired") return;
    JsonMap& row = list.emplace_back(JsonMap()).get_object();
    for (const std::string& column : columns_in(arguments)) row[column] = std::move(all[column]);
  });
  return AdminResult(JsonValue(std::move(list)));
}

RequestStep query_owners(Rows consumers, const JsonMap& arguments, const AdminContext& context) {
  const auto queue = find_partitioned(arguments, context);
  if (!queue) return AdminResult(queue.error());
  ShardQuery query{QueryKind::queues, {}, {"message_stats"}};
  for (const DepthCounter& depth : kDepthCounters) query.columns.emplace_back(depth.name);
  for (const std::string_view column : {kPartitionedQueue, kConsumerIdentity, kPartitionWaits})
    query.columns.emplace_back(column);
  query.only = {(*queue)->ref.id};
  constexpr auto kStep_s = static_cast<std::uint32_t>(broker::kStatsInterval_s);
  query.samples.msg_rates = {std::uint64_t{broker::interval_at(context.now_s)} * kStep_s, kStep_s, 2};
  const auto list = [consumers = std::move(consumers)](const Rows& rows, const JsonMap& kept, const AdminContext& now) {
    return partition_list(rows, consumers, kept, now);
  };
  return ShardQueryStep{.query = std::move(query), .next_step = list, .arguments = arguments};
}

RequestStep list_partitions(const JsonMap& arguments, const AdminContext& context) {
  const auto queue = find_partitioned(arguments, context);
  if (!queue) return AdminResult(queue.error());
  ShardQuery query{QueryKind::consumers, {}, {"consumer_tag", "channel_name", std::string(kConsumerIdentity)}};
  query.queue = (*queue)->ref.id;
  return ShardQueryStep{.query = std::move(query), .next_step = query_owners, .arguments = arguments};
}

// ---- slots ----

RequestStep key_slot(const JsonMap& arguments, const AdminContext&) {
  return AdminResult(JsonValue(JsonList{JsonMap{{"slot", broker::key_slot(text_of(arguments, "key"))}}}));
}

std::optional<broker::Slot> parse_slot(std::string_view text) {
  broker::Slot slot = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), slot);
  const bool is_valid = error == std::errc() && end == text.data() + text.size() && slot < broker::kSlots;
  return is_valid ? std::optional(slot) : std::nullopt;
}

// A user of the HTTP API needs the permission to declare the queue.
std::optional<AdminError> check_may_configure(const JsonMap& arguments, const AdminContext& context) {
  return check_permission(arguments, context, access::Permission::configure, access::Resource::queue,
                          text_of(arguments, "queue"));
}

RequestStep move_slots(const JsonMap& arguments, const AdminContext& context) {
  const auto queue = find_partitioned(arguments, context);
  if (!queue) return AdminResult(queue.error());
  if (auto refused = check_may_configure(arguments, context)) return AdminResult(*std::move(refused));
  const std::string_view range = text_of(arguments, "slots");
  const std::size_t dash = range.find('-');
  const std::optional<broker::Slot> first = parse_slot(range.substr(0, dash));
  const std::optional<broker::Slot> last = dash == range.npos ? first : parse_slot(range.substr(dash + 1));
  if (!first || !last || *first > *last)
    return AdminResult(
        invalid_argument(fmt::format("'slots' must be a slot or FIRST-LAST, from 0 to {}", broker::kSlots - 1)));
  const std::int64_t to = integer_of(arguments, "partition").value_or(-1);
  const broker::PartitionNumber count = (*queue)->partitioning->count;
  if (to < 0 || to >= count)
    return AdminResult(invalid_argument(fmt::format("{} has only partitions 0 to {}", phrase(arguments), count - 1)));
  return propose(broker::MoveSlots{(*queue)->ref.id, *first, *last, static_cast<broker::PartitionNumber>(to)});
}

RequestStep set_partitions(const JsonMap& arguments, const AdminContext& context) {
  const auto queue = named_queue(arguments, context);
  if (!queue) return AdminResult(queue.error());
  if (auto refused = check_may_configure(arguments, context)) return AdminResult(*std::move(refused));
  const amqp::Value wanted(integer_of(arguments, "count").value_or(0));
  const broker::PartitionNumber count = broker::partition_count(&wanted);
  if (count == 0)
    return AdminResult(
        invalid_argument(fmt::format("the number of partitions must be between 1 and {}", broker::kPartitionsMax)));
  if (auto error = broker::check_partitionable(**queue, vhost_in(arguments), context.catalog.feature_level()))
    return AdminResult(invalid_argument(error->text));
  const auto policy = context.catalog.policy_of((*queue)->ref.id);
  if (broker::settings_of(**queue, policy == nullptr ? nullptr : &policy->settings).deduplication)
    return AdminResult(
        invalid_argument("the queue's policy turns on deduplication, which partitioned queues do not support"));
  return propose(broker::SetPartitions{(*queue)->ref.id, count});
}

const Operation kPartitionOperations[] = {
    {.name = "list_partitions",
     .meaning = "Lists the partitions of a queue with their slots, and what each is waiting for",
     .arguments = {{"queue"}, {"columns", Presence::rest}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing partitions of queue '{queue}' in vhost '{vhost}' ...",
     .columns = {integer_column("partition"), "slots", integer_column("slot_count"), "node", texts_column("mirrors"),
                 texts_column("synchronised_mirrors"), "state", nullable(integer_column("messages")),
                 nullable(integer_column("messages_ready")), nullable(integer_column("messages_unacknowledged")),
                 nullable(number_column("publish_rate")), nullable(number_column("deliver_rate")), nullable("consumer"),
                 nullable("channel"), "waits_for"},
     .shown = {"partition", "slots", "node", "mirrors", "messages", "publish_rate", "consumer", "waits_for"},
     .run = list_partitions,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/queues/{vhost}/{queue}/partitions"}}},
    {.name = "key_slot",
     .meaning = "Shows the hash slot of a key",
     .arguments = {{"key"}},
     .shape = ResultShape::rows,
     .banner = "Computing the slot of key '{key}' ...",
     .columns = {integer_column("slot")},
     .run = key_slot,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/key-slot/{key}", respond_row}}},
    {.name = "move_slots",
     .meaning = "Moves hash slots to another partition of a queue; slots: a single slot, or FIRST-LAST",
     .arguments = {{"queue"},
                   {"slots"},
                   {.name = "partition", .type = ValueType::integer, .accepted = integers_from(0)}},
     .takes_vhost = true,
     .banner = "Moving slots {slots} of queue '{queue}' in vhost '{vhost}' to partition {partition} ...",
     .adds = Adds::definitions,
     .run = move_slots,
     .required_tag = RequiredTag::policymaker,
     .routes =
         {{.method = "POST", .path = "/api/queues/{vhost}/{queue}/slots", .respond = respond_done, .is_strict = true}}},
    {.name = "set_partitions",
     .meaning = "Changes the number of partitions of a queue, or partitions an ordinary queue",
     .arguments = {{"queue"},
                   {.name = "count", .type = ValueType::integer, .accepted = integers_from(1, broker::kPartitionsMax)}},
     .takes_vhost = true,
     .banner = "Setting the number of partitions of queue '{queue}' in vhost '{vhost}' to {count} ...",
     .adds = Adds::definitions,
     .run = set_partitions,
     .required_tag = RequiredTag::policymaker,
     .routes = {{.method = "PUT",
                 .path = "/api/queues/{vhost}/{queue}/partitions",
                 .respond = respond_done,
                 .is_strict = true}}},
};

}  // namespace

std::span<const Operation> partition_operations() { return kPartitionOperations; }

}  // namespace warren::manage
