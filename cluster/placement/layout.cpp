#include "cluster/placement/layout.hpp"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/catalog/assignment/moves.hpp"
#include "broker/catalog/assignment/zones.hpp"

namespace warren::cluster {
namespace {

// Reading one queue, in units of WorkBudget.
constexpr std::uint64_t kReadQueueUnits = 60;

// A former owner that was unhealthy can remain as such a mirror. If a rebalance made it the owner again, the policy
// would take the queue back at once.
bool has_mirror_outside_policy(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  if (!broker::has_fixed_nodes(catalog, queue)) return false;
  const broker::MirrorSpec spec = broker::mirror_spec(catalog, catalog.policy_of(queue.ref.id).get());
  return spec.mode == broker::MirrorSpec::Mode::nodes &&
         std::ranges::any_of(queue.mirrors, [&](NodeId node) { return !contains(spec.nodes, node); });
}

std::optional<Regex> compiled_unless_empty(const std::string& pattern) {
  if (pattern.empty()) return std::nullopt;
  Result<Regex, std::string> compiled = Regex::compile(pattern);
  // Operations check their patterns. One that is invalid nevertheless must not select everything.
  if (!compiled) compiled = Regex::compile("(?!)");
  return std::move(*compiled);
}

bool is_queue_available(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  return queue.has_members() ? broker::has_majority(catalog, queue) : catalog.node_reachable(queue.owner);
}

// Returns the ids of all queues, the first to be chosen last.
std::vector<QueueId> queues_in_reverse(const broker::Catalog& catalog, const std::vector<QueueId>& large_queues) {
  const std::set<QueueId> large(large_queues.begin(), large_queues.end());
  std::vector<QueueId> small;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (!large.contains(queue.ref.id)) small.push_back(queue.ref.id);
    });
  });
  std::ranges::sort(small, std::greater{});
  small.insert(small.begin(), large_queues.rbegin(), large_queues.rend());
  return small;
}

}  // namespace

bool is_moving(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  const broker::MemberGroup& group = *queue.group;
  if (!queue.move.to && group.joining.empty() && group.leaving.empty()) return false;
  if (!is_queue_available(catalog, queue)) return false;
  const auto runs = [&](NodeId node) { return catalog.node_reachable(node); };
  if (queue.move.to || std::ranges::any_of(group.joining, runs)) return true;
  // A member leaves when a majority of the rest has everything.
  const auto staying = std::ranges::count_if(broker::members_of(queue),
                                             [&](NodeId node) { return runs(node) && !contains(group.leaving, node); });
  return !group.leaving.empty() && 2 * static_cast<std::size_t>(staying) > broker::seats_of(queue) - 1;
}

NodeId receiving_node(const broker::QueueDefinition& queue) {
  if (!queue.group->joining.empty()) return queue.group->joining.front();
  return contains(queue.in_sync, queue.move.to) || queue.move.to == queue.owner ? NodeId() : queue.move.to;
}

std::size_t target_members(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                           std::size_t target_group_size) {
  const std::size_t wanted = broker::wanted_members(queue);
  if (queue.type != broker::QueueType::quorum) return wanted;
  const broker::PolicyList::EffectivePolicyPtr policy = catalog.policy_of(queue.ref.id);
  const amqp::Value* key = policy == nullptr ? nullptr : policy->settings.find(broker::kGroupSizeKey);
  const std::int64_t of_policy = key == nullptr ? 0 : amqp::as_integer(*key).value_or(0);
  return std::max({wanted, target_group_size, static_cast<std::size_t>(std::max<std::int64_t>(of_policy, 0))});
}

LayoutReader::LayoutReader(const broker::Catalog& catalog, LayoutRequest request)
    : request_(std::move(request)), unread_(queues_in_reverse(catalog, request_.large_queues)) {
  if (request_.rebalance) {
    vhost_pattern_ = compiled_unless_empty(request_.rebalance->vhost_pattern);
    queue_pattern_ = compiled_unless_empty(request_.rebalance->queue_pattern);
    layout_.keeps_replicas = request_.rebalance->keeps_replicas;
  }
  catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.kind != broker::NodeKind::witness) read_node(catalog, node);
  });
}

void LayoutReader::read_node(const broker::Catalog& catalog, const broker::NodeDefinition& node) {
  const auto first_of_zone = std::ranges::find_if(
      layout_.nodes, [&](const LayoutNode& other) { return broker::are_in_one_zone(*catalog.node(other.id), node); });
  LayoutNode read{.id = node.id, .zone = static_cast<NodeIndex>(first_of_zone - layout_.nodes.begin())};
  read.runs = catalog.node_reachable(node.id) && node.leaving == broker::NodeExit::none &&
              !contains(request_.unreachable, node.id);
  read.is_decommissioning = node.decommissioning || node.id == request_.decommissioned;
  read.takes_part =
      read.runs && !node.draining && !read.is_decommissioning && node.health == broker::NodeHealth::healthy;
  read.takes_replicas = read.takes_part && !contains(request_.without_new_replicas, node.id);
  read.takes_owners = read.takes_part && !contains(request_.without_new_owners, node.id);
  read.is_lost = !node.running && contains(request_.lost, node.id);
  if (const auto space = request_.space.find(node.id); space != request_.space.end())
    read.room_bytes = space->second.room_bytes;
  layout_.nodes.push_back(read);
}

bool LayoutReader::read_some(const broker::Catalog& catalog, WorkBudget& work) {
  for (; !unread_.empty() && !work.spent(); unread_.pop_back()) {
    work.spend(kReadQueueUnits);
    const broker::QueueDefinition* queue = catalog.queue(unread_.back());
    if (queue != nullptr && !queue->exclusive()) read_queue(catalog, *queue);
  }
  return unread_.empty();
}

void LayoutReader::read_queue(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  for (LayoutNode& node : layout_.nodes)
    if (node.is_decommissioning) node.is_needed |= broker::needs_node(catalog, queue, node.id);
  LayoutQueue read{.id = queue.ref.id, .mirrors_version = queue.mirrors_version, .type = queue.type};
  if (!read_places(queue, read)) return;
  const bool is_mirrored = catalog.has_mirror_policy(queue.ref.id);
  read.kind = queue.has_members() ? QueueKind::with_members : is_mirrored ? QueueKind::mirrored : QueueKind::single;
  const broker::QueueDefinition* first = queue.is_partition() ? catalog.queue(queue.whole_id()) : nullptr;
  if (first != nullptr && queue.partitioning->number < first->partitioning->count) read.partition_of = first->ref.id;
  read.has_fixed_nodes = is_mirrored && broker::has_fixed_nodes(catalog, queue);
  read.is_temporary = !queue.durable && !is_mirrored;
  read.is_available = is_queue_available(catalog, queue) && !contains(request_.unreachable, queue.owner);
  read.is_moving = is_moving(catalog, queue);
  read.is_blocked = !read.is_moving && (!queue.group->joining.empty() || !queue.group->leaving.empty());
  read.is_selected = !read.is_temporary && is_selected(catalog, queue) && !has_mirror_outside_policy(catalog, queue);
  if (queue.has_members() && (request_.restores_members || (read.is_selected && !layout_.keeps_replicas)))
    read.wanted_replicas = target_members(catalog, queue, request_.target_group_size);
  if (const auto space = request_.space.find(queue.owner); space != request_.space.end())
    read.bytes = space->second.queues.bytes_of(read.id);
  // The part that has arrived already counts twice, which is safe.
  if (const NodeIndex to = index_of(receiving_node(queue)); to != kNoNode)
    layout_.nodes[to].room_bytes -= std::min(layout_.nodes[to].room_bytes, read.bytes);
  by_kind_[static_cast<std::size_t>(read.kind)].push_back(read);
}

bool LayoutReader::read_places(const broker::QueueDefinition& queue, LayoutQueue& read) const {
  const broker::QueueMove& move = queue.move;
  const auto add_unless_leaving = [&](NodeId node) {
    const NodeIndex index = index_of(node);
    if (index != kNoNode && node != move.from && !contains(queue.group->leaving, node)) read.replicas.set(index);
  };
  add_unless_leaving(queue.owner);
  std::ranges::for_each(queue.mirrors, add_unless_leaving);
  if (index_of(queue.owner) == kNoNode || read.replicas.none()) return false;
  read.owner = index_of(move.takes_over || move.from == queue.owner ? move.to : queue.owner);
  // An owner that leaves the members chooses its successor itself, so any of them is a fair guess.
  if (read.owner == kNoNode || !read.replicas[read.owner])
    for (read.owner = 0; !read.replicas[read.owner];) ++read.owner;
  return true;
}

bool LayoutReader::is_selected(const broker::Catalog& catalog, const broker::QueueDefinition& queue) const {
  if (!request_.rebalance) return request_.evens_owners && queue.has_members();
  const std::optional<broker::QueueType> type = request_.rebalance->type;
  return (!type || *type == queue.type) && (!queue_pattern_ || queue_pattern_->matches(queue.name)) &&
         (!vhost_pattern_ || vhost_pattern_->matches(catalog.vhost(queue.vhost)->name));
}

NodeIndex LayoutReader::index_of(NodeId node) const {
  const auto found = std::ranges::find(layout_.nodes, node, &LayoutNode::id);
  return found == layout_.nodes.end() ? kNoNode : static_cast<NodeIndex>(found - layout_.nodes.begin());
}

Layout LayoutReader::take() {
  for (const std::vector<LayoutQueue>& queues : by_kind_)
    layout_.queues.insert(layout_.queues.end(), queues.begin(), queues.end());
  return std::move(layout_);
}

}  // namespace warren::cluster
