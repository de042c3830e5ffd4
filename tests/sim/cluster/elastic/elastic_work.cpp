#include "tests/sim/cluster/elastic/elastic_work.hpp"

#include <algorithm>
#include <utility>

#include "broker/catalog/assignment/members.hpp"
#include "broker/catalog/assignment/moves.hpp"
#include "broker/queue/move_timeouts.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// Several waves of moves on a slow network, some of whose transfers need a second attempt.
constexpr Micros kMovesEndWithin = 120 * kSecond;
// Longer than every timer of the planner in this mix.
constexpr Micros kStaysFor = 4 * kSecond;
// Clients may still declare queues, queues may expire, and a disk may still count as slow.
constexpr int kRebalanceAttempts = 3;

template <class Visit>
void for_each_placed_queue(const broker::Catalog& catalog, const Visit& visit) {
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (!queue.exclusive()) visit(queue);
    });
  });
}

bool do_all_nodes_run(const broker::Catalog& catalog) {
  bool all = true;
  catalog.for_each_node([&](const broker::NodeDefinition& node) { all &= node.running; });
  return all;
}

// Names the queues that keep the node in the cluster.
std::string needs_text(const broker::Catalog& catalog, NodeId node) {
  std::string text;
  for_each_placed_queue(catalog, [&](const broker::QueueDefinition& queue) {
    if (!broker::needs_node(catalog, queue, node)) return;
    text += fmt::format(" (needed by {}: owner {}, {} mirrors, {} in sync, {} joining, {} leaving, moves to {})",
                        queue.name, queue.owner.value, queue.mirrors.size(), queue.in_sync.size(),
                        queue.group->joining.size(), queue.group->leaving.size(), queue.move.to.value);
  });
  return text;
}

template <class Places>
bool have_same_queues(const Places& one, const Places& other) {
  return std::ranges::equal(one, other, {}, &Places::value_type::first, &Places::value_type::first);
}

}  // namespace

broker::MoveQueue move_owner(const broker::QueueDefinition& queue, NodeId to) {
  return {queue.ref.id, {to, queue.has_replica_on(to) ? NodeId() : queue.owner, true}};
}

ElasticWork::ElasticWork(World& world, std::uint64_t seed) : world_(world), rng_(seed) {
  cluster::PlacementSettings& settings = world.group_.placement;
  settings.is_automatic = !rng_.one_in(5);
  settings.rebalances = settings.is_automatic && rng_.one_in(3);
  settings.trigger_interval_ms = static_cast<Instant>(rng_.below(400));
  settings.interval_ms = 1000;
  settings.replace_after_ms = 500 + static_cast<Instant>(rng_.below(2500));
}

void ElasticWork::choose_zones() {
  has_zones_ = rng_.one_in(5);
  if (!has_zones_) return;
  for (const auto& member : world_.members_) member->identity.zone = fmt::format("z{}", rng_.below(3));
}

// ---- operators ----

void ElasticWork::propose(Member& at, broker::Command command) {
  world_.feed(at, shard::AdminProposal{++world_.requests_, "operator", std::move(command)});
}

bool ElasticWork::operate(Member& at) {
  const std::uint64_t choice = rng_.below(60);
  const Member& other = *world_.members_[rng_.below(world_.members_.size())];
  if (choice < 4) {
    world_.sim_.log("{} is asked to rebalance", at.identity.name);
    propose(at, broker::StartRebalance{{.keeps_replicas = choice == 0}});
  } else if (choice == 4) {
    world_.sim_.log("{} is asked to cancel the rebalance", at.identity.name);
    propose(at, broker::EndRebalance{});
  } else if (choice == 5 && other.member && !is_last_known_peer(other)) {
    decommission(at, other);
  } else if (choice == 6 && other.member) {
    world_.sim_.log("{} is asked to keep {}", at.identity.name, other.identity.name);
    propose(at, broker::SetDecommissioning{other.identity.self, false});
  } else if (choice < 14 && other.member) {
    std::vector<const broker::QueueDefinition*> queues;
    for_each_placed_queue(at.shard->catalog(), [&](const broker::QueueDefinition& queue) { queues.push_back(&queue); });
    if (queues.empty()) return false;
    std::ranges::sort(queues, {}, [](const broker::QueueDefinition* queue) { return queue->ref.id; });
    const broker::QueueDefinition& queue = *queues[rng_.below(queues.size())];
    world_.sim_.log("{} is asked to move {} (id {}) to {}", at.identity.name, queue.name, queue.ref.id.value,
                    other.identity.name);
    propose(at, move_owner(queue, other.identity.self));
  } else if (choice < 17) {
    world_.add_node(at);
  } else {
    return false;
  }
  return true;
}

// Real nodes connect by name, but simulated ones by id. A member that has missed the replacement of all its peers would
// reach nobody.
bool ElasticWork::is_last_known_peer(const Member& node) const {
  return std::ranges::any_of(world_.members_, [&](const auto& member) {
    if (!member->member || member.get() == &node) return false;
    std::size_t known = 0;
    std::size_t unknown = 0;
    for (const auto& third : world_.members_) {
      if (!third->member || third == member || third.get() == &node) continue;
      if (!world_.knows(*member, *third))
        ++unknown;
      else if (!decommissioned_.contains(third->identity.self))
        ++known;
    }
    return known == 0 && unknown != 0;
  });
}

void ElasticWork::decommission(Member& at, const Member& node) {
  world_.sim_.log("{} is asked to decommission {}", at.identity.name, node.identity.name);
  decommissioned_.insert(node.identity.self);
  propose(at, broker::SetDecommissioning{node.identity.self, true});
}

// A node that has joined the losing side of a partition has an id that the cluster has not given out, or has given to
// another node. The cluster never knew it, and so cannot remove it.
bool ElasticWork::is_removed(const Member& member) const {
  const NodeId id = member.identity.self;
  return member.member && decommissioned_.contains(id) && id <= catalog().counters().node &&
         catalog().node(id) == nullptr;
}

void ElasticWork::shut_down_removed() {
  const Member* leader = world_.leader();
  if (leader == nullptr || !leader->controller()->view().has_definitions()) return;
  const raft::Configuration group = leader->controller()->applied_configuration();
  std::vector<Member*> removed;
  for (const auto& member : world_.members_) {
    if (is_removed(*member) && group.find(member->identity.self) == nullptr) removed.push_back(member.get());
  }
  for (Member* member : removed) {
    const NodeId id = member->identity.self;
    decommissioned_.erase(id);
    ++world_.checks_.counts["nodes decommissioned"];
    world_.sim_.log("{} is decommissioned, and shut down", member->identity.name);
    world_.crash(*member, CrashKind::process, 0);
    world_.checks_.on_data_erased(id);
    member->member = member->retiring = member->leaving = false;
    member->identity.self = {};
  }
}

// ---- the end ----

const broker::Catalog& ElasticWork::catalog() const { return world_.leader()->shard->catalog(); }

ElasticWork::Places ElasticWork::places() const {
  Places found;
  for_each_placed_queue(catalog(), [&](const broker::QueueDefinition& queue) {
    std::vector<NodeId>& nodes = found[queue.ref.id] = queue.mirrors;
    std::ranges::sort(nodes);
    nodes.insert(nodes.begin(), queue.owner);
  });
  return found;
}

// A node that was added and never started, or a policy, may leave no place for a queue.
bool ElasticWork::may_stay(const broker::NodeDefinition& node) const {
  bool has_reason = !do_all_nodes_run(catalog()) || broker::check_dispensable(catalog(), node).has_value();
  for_each_placed_queue(catalog(), [&](const broker::QueueDefinition& queue) {
    has_reason |= queue.owner == node.id && broker::has_fixed_nodes(catalog(), queue) &&
                  std::ranges::all_of(queue.mirrors, [&](NodeId one) { return catalog().node(one)->decommissioning; });
  });
  // Divergent messages may wait for a full queue.
  return has_reason || has_divergent_messages(node.id);
}

bool ElasticWork::has_divergent_messages(NodeId node) const {
  const Member* member = world_.running(node);
  const auto is_replaying = [](const ShardThread& thread) { return thread.shard->is_replaying(); };
  return member != nullptr && std::ranges::any_of(member->threads, is_replaying);
}

// Whether a queue moves to a node that cannot catch up, because that queue is too full for the node's divergent
// messages.
bool ElasticWork::awaits_consumers() const {
  bool is_waiting = false;
  for (const auto& member : world_.members_)
    for (const ShardThread& thread : member->threads)
      thread.shard->queues().divergent().for_each([&](const shard::HeldMessages& held) {
        const broker::QueueDefinition* queue = thread.shard->catalog().queue(held.queue.definition.ref.id);
        is_waiting |= queue != nullptr && queue->mirrored_by(member->identity.self) &&
                      held.obstacle == manage::ReplayObstacle::rejected;
      });
  return is_waiting;
}

void ElasticWork::finish_decommissions() {
  std::string left;
  const auto have_ended = [&] {
    if (world_.leader() == nullptr) return false;
    std::vector<broker::Command> cancellations;
    left.clear();
    catalog().for_each_node([&](const broker::NodeDefinition& node) {
      if (node.decommissioning) left = node.name + needs_text(catalog(), node.id);
      if (node.decommissioning && may_stay(node)) cancellations.push_back(broker::SetDecommissioning{node.id, false});
    });
    Member& at = *world_.members_[world_.leader()->index];
    for (broker::Command& command : cancellations) propose(at, std::move(command));
    return left.empty() && world_.leader() != nullptr &&
           std::ranges::all_of(world_.members_, [&](const auto& member) { return !is_removed(*member); });
  };
  if (!world_.wait_for(kMovesEndWithin, have_ended) && !world_.sim_.failed() && !awaits_consumers())
    world_.sim_.fail("a decommission ends", "{} is still there", left);
}

bool ElasticWork::rebalance() {
  const auto is_ready = [&] {
    if (world_.leader() == nullptr) return false;
    bool are_healthy = true;
    catalog().for_each_node([&](const broker::NodeDefinition& node) {
      are_healthy &= !node.running || node.health == broker::NodeHealth::healthy;
    });
    was_disturbed_ |= !are_healthy;
    return are_healthy && !catalog().rebalance().is_running();
  };
  if (world_.wait_for(kMovesEndWithin, is_ready)) {
    was_disturbed_ = false;
    const Revision former = catalog().rebalance().begun_at;
    propose(*world_.members_[world_.leader()->index], broker::StartRebalance{});
    if (world_.wait_for(kMovesEndWithin, [&] { return is_ready() && catalog().rebalance().begun_at != former; }))
      return true;
  }
  if (!world_.sim_.failed() && !awaits_consumers()) world_.sim_.fail("a rebalance ends", "it is still running");
  return false;
}

void ElasticWork::check_end() {
  // A transfer that an owner has begun is not in the catalog, and continues if its move or drain is cancelled. The
  // check below is about the planner, so it begins when the transfers of the workload have reached their time limit.
  world_.run_until(world_.sim_.now + broker::timeouts::kTransfer_ms * kMilli);
  if (!world_.converge_or_recover()) return;
  for (int attempt = 0; attempt < kRebalanceAttempts; ++attempt) {
    const Places before = places();
    if (!rebalance()) return;
    const Places after = places();
    world_.run_until(world_.sim_.now + kStaysFor);
    if (world_.sim_.failed() || !world_.converge_or_recover()) return;
    const Places later = places();
    // A node with a slow disk hands over its queues, whatever the planner wants.
    catalog().for_each_node(
        [this](const broker::NodeDefinition& node) { was_disturbed_ |= node.health != broker::NodeHealth::healthy; });
    if (was_disturbed_ || !have_same_queues(before, after) || !have_same_queues(after, later)) continue;
    for (const auto& [queue, nodes] : after)
      if (later.at(queue) != nodes)
        return world_.sim_.fail("nothing moves after a rebalance", "{} (id {}) has moved", catalog().queue(queue)->name,
                                queue.value);
    return check_shares();
  }
}

void ElasticWork::check_shares() {
  if (!do_all_nodes_run(catalog())) return;
  std::map<NodeId, std::size_t> replicas;
  catalog().for_each_node([&](const broker::NodeDefinition& node) {
    if (broker::takes_new_queues(node)) replicas[node.id] = 0;
  });
  const std::size_t nodes = replicas.size();
  bool are_all_free = !has_zones_;
  for_each_placed_queue(catalog(), [&](const broker::QueueDefinition& queue) {
    if (catalog().node(queue.owner) == nullptr) return;
    // A node cannot catch up until it has republished its divergent messages, which a full queue rejects.
    const auto is_replaying = [this](NodeId node) { return has_divergent_messages(node); };
    const std::size_t members = broker::members_of(queue).size() +
                                static_cast<std::size_t>(std::ranges::count_if(queue.group->joining, is_replaying));
    if (queue.has_members() && members < std::min(broker::wanted_members(queue), nodes))
      world_.sim_.fail("queues have their members after a rebalance", "{} has {}", queue.name, members);
    if (!queue.durable && !catalog().has_mirror_policy(queue.ref.id)) return;
    are_all_free &= !broker::has_fixed_nodes(catalog(), queue) || queue.mirrors.size() + 1 == nodes;
    ++replicas[queue.owner];
    for (const NodeId mirror : queue.mirrors) ++replicas[mirror];
  });
  if (!are_all_free || replicas.empty() || world_.sim_.failed()) return;
  ++world_.checks_.counts["shares compared"];
  const auto [least, most] = std::ranges::minmax_element(replicas, {}, [](const auto& node) { return node.second; });
  if (most->second > least->second + 2)
    world_.sim_.fail("shares are even after a rebalance", "node {} has {} copies, and node {} has {}",
                     most->first.value, most->second, least->first.value, least->second);
}

}  // namespace warren::sim::multi_node
