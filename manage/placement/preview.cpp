#include "manage/placement/preview.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/limits.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "manage/core/columns.hpp"
#include "manage/protocol/limits.hpp"

namespace warren::manage {
namespace {

using cluster::Layout;
using cluster::LayoutQueue;
using cluster::NodeIndex;

// Queues below this size move within a moment, so their order does not matter.
constexpr std::uint64_t kLargeQueueBytes = 1 << 20;
// An estimate of what the disk needs for a message beside its body.
constexpr std::uint64_t kStoredBytesPerMessage = 128;
constexpr std::uint64_t kBytesPerMiB = 1 << 20;
// One step looks up the queues of this many rows.
constexpr std::size_t kSizeRowsPerStep = 2000;

std::vector<Share> shares_of(const Layout& layout) {
  std::vector<Share> shares(layout.nodes.size());
  for (const LayoutQueue& queue : layout.queues) {
    for (NodeIndex node = 0; node < shares.size(); ++node) shares[node].replicas += queue.replicas[node];
    Share& owner = shares[queue.owner];
    ++owner.owned;
    owner.quorum_queues += queue.type == broker::QueueType::quorum;
    owner.mirrored_queues += queue.kind == cluster::QueueKind::mirrored;
    owner.streams += queue.type == broker::QueueType::stream;
  }
  return shares;
}

bool is_stuck_on(const Layout& layout, const LayoutQueue& queue, NodeIndex node) {
  if (!layout.nodes[node].is_decommissioning || !queue.replicas[node]) return false;
  if (queue.kind == cluster::QueueKind::with_members) return true;
  return queue.owner == node && (!queue.is_temporary || layout.nodes[node].runs);
}

PlanPreview preview_of(Layout layout) {
  PlanPreview preview;
  preview.nodes = layout.nodes;
  preview.shares_before = shares_of(layout);
  for (const LayoutQueue& queue : layout.queues)
    if (queue.is_moving) preview.moving.push_back(queue.id);
  preview.moves = cluster::plan_to_the_end(layout);
  preview.shares_after = shares_of(layout);
  for (const LayoutQueue& queue : layout.queues) {
    bool is_stuck = false;
    for (NodeIndex node = 0; node < layout.nodes.size(); ++node) is_stuck |= is_stuck_on(layout, queue, node);
    if (is_stuck) preview.stuck.push_back(queue);
  }
  return preview;
}

RequestStep continue_reading_layout(const std::shared_ptr<cluster::LayoutReader>& reader, const AdminContext& context,
                                    const PreviewHandler& then) {
  WorkBudget work;
  work.refill(limits::kStepUnits);
  if (!reader->read_some(context.catalog, work))
    return LaterStep{[reader, then](const AdminContext& now) { return continue_reading_layout(reader, now, then); }};
  const auto preview = std::make_shared<PlanPreview>();
  return compute_then(
      context.catalog.queue_count() > limits::kShortRowsMax || !context.catalog.partitioned_queues().empty(),
      [reader, preview] { *preview = preview_of(reader->take()); }, context,
      [preview, then](const AdminContext& now) { return then(*preview, now); });
}

std::uint64_t count_in(const JsonMap& cells, std::string_view name) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(integer_of(cells, name).value_or(0), 0));
}

// A row has the sum of a partitioned queue. Its partitions are assumed to be of equal size.
void add_queue_size(const broker::Catalog& catalog, const JsonMap& cells, DiskUse& use) {
  const std::uint64_t bytes = count_in(cells, "message_bytes") + kStoredBytesPerMessage * count_in(cells, "messages");
  const broker::VhostDefinition* vhost = bytes == 0 ? nullptr : catalog.find_vhost(text_of(cells, "vhost"));
  const broker::QueueDefinition* queue = vhost ? catalog.find_queue(vhost->id, text_of(cells, "name")) : nullptr;
  if (queue == nullptr) return;
  const std::size_t partitions = std::max<std::size_t>(queue->partitioning->partitions.size(), 1);
  broker::for_each_partition(
      catalog, *queue, [&](const broker::QueueDefinition& one) { use.queue_bytes[one.ref.id] = bytes / partitions; });
}

// A row has the counters of an exchange on one shard.
void add_delayed_size(const broker::Catalog& catalog, const JsonMap& cells, DiskUse& use) {
  const std::uint64_t bytes =
      count_in(cells, "message_bytes_delayed") + kStoredBytesPerMessage * count_in(cells, "messages_delayed");
  const broker::VhostDefinition* vhost = bytes == 0 ? nullptr : catalog.find_vhost(text_of(cells, "vhost"));
  const broker::Exchange* exchange = vhost ? catalog.find_exchange(vhost->id, text_of(cells, "name")) : nullptr;
  if (exchange != nullptr && exchange->delayed_queue != nullptr)
    use.queue_bytes[exchange->delayed_queue->definition.ref.id] = bytes;
}

using AddSize = decltype(&add_queue_size);

RequestStep add_sizes(const std::shared_ptr<Rows>& rows, AddSize add, const std::shared_ptr<DiskUse>& use,
                      const AdminContext& context, const DiskUseHandler& then) {
  for (std::size_t done = 0; done < kSizeRowsPerStep && !rows->empty(); ++done, rows->pop_back())
    add(context.catalog, rows->back().cells, *use);
  if (rows->empty()) return then(use, context);
  return LaterStep{[=](const AdminContext& now) { return add_sizes(rows, add, use, now, then); }};
}

ShardQueryStep query_sizes(ShardQuery query, AddSize add, const std::shared_ptr<DiskUse>& use, DiskUseHandler then) {
  ShardQueryStep step{.query = std::move(query)};
  step.next_step = [add, use, then = std::move(then)](Rows rows, const JsonMap&, const AdminContext& context) {
    return add_sizes(std::make_shared<Rows>(std::move(rows)), add, use, context, then);
  };
  return step;
}

}  // namespace

cluster::LayoutRequest layout_request(const AdminContext& context) {
  const ClusterStatus status = context.cluster_status();
  cluster::LayoutRequest request{.unreachable = context.condition.unreachable,
                                 .target_group_size = status.target_group_size};
  for (const MemberStatus& member : status.members) {
    const broker::NodeDefinition* node = context.catalog.find_node(member.name);
    const auto blocks = [](const std::string& alarm) { return alarm == "memory" || alarm == "disk"; };
    if (node != nullptr && std::ranges::any_of(member.alarms, blocks)) request.without_new_replicas.push_back(node->id);
  }
  request.without_new_owners = request.without_new_replicas;
  return request;
}

RequestStep preview_plan(cluster::LayoutRequest request, const AdminContext& context, PreviewHandler then) {
  return continue_reading_layout(std::make_shared<cluster::LayoutReader>(context.catalog, std::move(request)), context,
                                 then);
}

// ---- sizes ----

std::vector<QueueId> DiskUse::large_queues() const {
  std::vector<QueueId> queues;
  for (const auto& [queue, bytes] : queue_bytes)
    if (bytes >= kLargeQueueBytes) queues.push_back(queue);
  std::ranges::stable_sort(queues, {}, [this](QueueId queue) { return bytes_of(queue); });
  const std::size_t kept = std::min(queues.size(), broker::RebalanceDefinition::kLargeQueuesMax);
  queues.erase(queues.begin(), queues.end() - static_cast<std::ptrdiff_t>(kept));
  return queues;
}

std::uint64_t DiskUse::bytes_of(QueueId queue) const {
  const auto found = queue_bytes.find(queue);
  return found == queue_bytes.end() ? 0 : found->second;
}

std::optional<AdminError> DiskUse::check_room(const broker::Catalog& catalog, const PlanPreview& preview) const {
  std::map<NodeId, std::uint64_t> arriving;
  for (const cluster::PlannedMove& planned : preview.moves)
    if (planned.adds_replica) arriving[planned.move.to] += bytes_of(planned.queue);
  for (const auto& [node, room] : room_bytes)
    if (arriving[node] > room)
      return AdminError{
          fmt::format(
              "node {} would receive about {} MiB, but has only {} MiB left before its disk alarm; nothing was moved",
              node_name(catalog, node), arriving[node] / kBytesPerMiB + 1, room / kBytesPerMiB),
          kUnavailable,
          "no_disk_space",
          {}};
  return std::nullopt;
}

RequestStep query_disk_use(DiskUseHandler then) {
  const auto use = std::make_shared<DiskUse>();
  const ShardQueryStep exchanges =
      query_sizes({QueryKind::exchange_counts, {}, {}}, add_delayed_size, use, std::move(then));
  const ShardQueryStep queues =
      query_sizes({QueryKind::queues, {}, {"name", "vhost", "messages", "message_bytes"}}, add_queue_size, use,
                  [exchanges](const auto&, const AdminContext&) -> RequestStep { return exchanges; });
  ShardQueryStep nodes{.query = {QueryKind::process, {}, {}}};
  nodes.next_step = [use, queues](const Rows& rows, const JsonMap&, const AdminContext& context) -> RequestStep {
    for (const Row& row : rows) {
      const std::uint64_t free = count_in(row.cells, "disk_free");
      if (const broker::NodeDefinition* node = context.catalog.find_node(row.sort_key))
        use->room_bytes[node->id] = free - std::min(free, count_in(row.cells, "disk_free_limit"));
    }
    return queues;
  };
  return nodes;
}

}  // namespace warren::manage
