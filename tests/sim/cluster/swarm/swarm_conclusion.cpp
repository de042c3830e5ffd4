// The end of a swarm, without faults and without a restart: everything has its answer, every queue works through every
// node, and the messages balance.
#include <algorithm>
#include <set>
#include <utility>

#include "broker/catalog/assignment/members.hpp"
#include "tests/sim/cluster/losses/replica_ledger.hpp"
#include "tests/sim/cluster/swarm/balance.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// A node waits ten seconds for the controller, and a queue as long for its mirrors.
constexpr Micros kSwarmAnswerMax = 25 * kSecond;
// A delayed message that has met a full queue several times waits for up to five minutes.
constexpr Micros kSwarmSettleMax = 320 * kSecond;

bool may_stay_full(const broker::QueueDefinition& queue, const broker::QueueStats& stats, const swarm::Rules& rules) {
  const std::int64_t share_bytes = rules.least_limit_bytes / std::max<std::int64_t>(queue.partitioning->count, 1);
  return (stats.unconfirmed_dead != 0 && rules.has_length_limit) || std::cmp_less(share_bytes, swarm::kBodyBytesMax);
}

// Returns whether every queue with members has a majority of them that have caught up.
bool are_majorities_in_sync(const broker::Catalog& catalog) {
  bool is_any_behind = false;
  catalog.for_each_queue_and_partition(catalog.find_vhost("/")->id, [&](const broker::QueueDefinition& queue) {
    const std::size_t current_replicas = 1 + queue.in_sync.size();
    is_any_behind |= queue.has_members() && current_replicas < broker::majority_of(queue);
  });
  return !is_any_behind;
}

}  // namespace

void SwarmWork::declare_awaited() {
  for (const auto& member : world_.members_) {
    const broker::VhostDefinition* vhost = member->up() ? member->shard->catalog().find_vhost("/") : nullptr;
    if (vhost == nullptr || member->frozen(world_.sim_.now)) continue;
    std::set<std::string> awaited;
    for (const ShardThread& thread : member->threads)
      thread.shard->queues().divergent().for_each([&](const shard::HeldMessages& held) {
        const broker::QueueDefinition& former = held.queue.definition;
        if (held.obstacle == manage::ReplayObstacle::no_queue && former.is_delayed()) awaited.insert(former.name);
      });
    const VhostId vhost_id = vhost->id;
    for (const swarm::ExchangeHistory& exchange : history_.exchanges)
      if (awaited.contains(exchange.name))
        propose(*member, broker::DeclareExchange{{.id = {},
                                                  .vhost = vhost_id,
                                                  .name = exchange.name,
                                                  .type = std::string(exchange.kind.type),
                                                  .durable = true,
                                                  .arguments = exchange.kind.arguments}});
  }
}

void SwarmWork::check_end() {
  if (!wait_for_answers()) return;
  for (swarm::SwarmClient& client : clients_)
    if (client.connected()) world_.disconnect(client);
  if (!check_exclusive_queues_end() || !probe_through_every_node()) return;
  ++shared_.counts[history_.has_forked ? "balances after a fork" : "complete balances"];
  std::optional<Violation> violation;
  const bool has_settled = world_.wait_for(kSwarmSettleMax, [&] {
    violation = unsettled();
    return !violation;
  });
  if (!has_settled && !world_.sim_.failed()) world_.sim_.fail(violation->check, "{}", violation->text);
}

bool SwarmWork::wait_for_answers() {
  std::string what;
  const auto is_answered = [&] {
    return std::ranges::all_of(clients_, [&](const swarm::SwarmClient& client) {
      // A removed node that does not know of its removal has no peers.
      const Member& server = *world_.members_[client.at()];
      what = world_.leader() != nullptr && !world_.is_in_catalog(server) ? "" : client.unanswered();
      return what.empty();
    });
  };
  if (!world_.wait_for(kSwarmAnswerMax + world_.timeouts_.publish_delay(), is_answered) && !world_.sim_.failed())
    world_.sim_.fail("without faults every request and publish has an answer", "{}", what);
  return !world_.sim_.failed();
}

bool SwarmWork::check_exclusive_queues_end() {
  std::string left;
  const auto have_ended = [&] {
    return world_.leader() != nullptr && std::ranges::none_of(history_.queues, [&](const swarm::QueueHistory& queue) {
             left = queue.declaration.name;
             return queue.declaration.exclusive() && swarm::find_queue(world_.leader()->shard->catalog(), left);
           });
  };
  if (!world_.wait_for(kSwarmAnswerMax, have_ended) && !world_.sim_.failed())
    world_.sim_.fail("an exclusive queue ends with its connection", "{} still exists", left);
  return !world_.sim_.failed();
}

// A client of each node consumes every queue, and publishes to it. The consumers stay, and empty the queues.
bool SwarmWork::probe_through_every_node() {
  // The ends of the connections must have reached the owners, which may have had exclusive consumers.
  world_.run_until(world_.sim_.now + kSecond);
  if (!world_.converge_or_recover() || !release_controls()) return false;
  // While most members of a queue are behind, it can confirm nothing, and rightly refuses a publish after the wait
  // limit. With the simulator's small chunks and windows, a catch-up can take longer than its shortest limits. One that
  // does not end is left to the probes, which then fail.
  world_.wait_for(kSwarmAnswerMax, [this] {
    return world_.leader() != nullptr && are_majorities_in_sync(world_.leader()->shard->catalog());
  });
  const auto id_of = [this](std::size_t queue) {
    const Member* leader = world_.leader();
    const auto* found = leader ? swarm::find_queue(leader->shard->catalog(), swarm::queue_name(queue)) : nullptr;
    return found == nullptr ? QueueId{} : found->ref.id;
  };
  std::vector<std::size_t> queues;
  for (std::size_t queue = 0; queue < history_.queues.size(); ++queue)
    if (id_of(queue)) queues.push_back(queue);
  const std::size_t first = clients_.size();
  for (const auto& member : world_.members_) {
    if (!member->up() || !world_.is_in_catalog(*member) || member->identity.kind == broker::NodeKind::witness) continue;
    swarm::SwarmClient& probe = clients_.emplace_back(shared_, "probe of " + member->identity.name, queues);
    probe.stop();
    world_.connections_.push_back(&probe);
    world_.open_session(*member, clients_.size() - 1);
    world_.schedule(0, 0, ClientTurn{clients_.size() - 1});
  }
  if (!wait_for_answers()) return false;
  // A queue may have expired just before the first probe came.
  for (const std::size_t queue : queues)
    for (std::size_t probe = first; probe < clients_.size(); ++probe)
      if (const std::string why = clients_[probe].probe_failure(queue); !why.empty() && id_of(queue)) {
        world_.sim_.fail("every queue works through every node", "{} through n{}: {}", swarm::queue_name(queue),
                         clients_[probe].at() + 1, why);
        return false;
      }
  return true;
}

std::optional<Violation> SwarmWork::unsettled() {
  constexpr std::string_view kEmpties = "consumers can empty every queue";
  if (world_.leader() == nullptr) return Violation{"the cluster stays converged", "there is no leader"};
  const broker::Catalog& catalog = world_.leader()->shard->catalog();
  const VhostId vhost = catalog.find_vhost("/")->id;
  std::optional<Violation> violation;
  std::uint64_t held = 0;
  std::uint64_t delayed = 0;
  for (swarm::QueueHistory& queue : history_.queues) queue.may_stay_full = false;
  catalog.for_each_queue_and_partition(vhost, [&](const broker::QueueDefinition& queue) {
    const Member* owner = world_.running(queue.owner);
    if (owner == nullptr || !owner->host_of(queue).has(queue.ref.id)) {
      violation = Violation{std::string(kEmpties), fmt::format("{} has no owner", queue.name)};
      return;
    }
    const broker::QueueStats stats = owner->host_of(queue).queue(queue.ref.id).stats();
    held += stats.unconfirmed_dead;
    for (swarm::QueueHistory& one : history_.queues)
      one.may_stay_full |= one.declaration.name == queue.name && may_stay_full(queue, stats, history_.rules_of(one));
    if (queue.is_delayed())
      delayed += stats.ready;
    else if (queue.type != broker::QueueType::stream && stats.ready + stats.unacked != stats.unconfirmed_dead)
      violation =
          Violation{std::string(kEmpties), fmt::format("{} (id {}) has {} ready and {} unacked messages", queue.name,
                                                       queue.ref.id.value, stats.ready, stats.unacked)};
  });
  history_.has_waiting_delayed = delayed != 0;
  const bool is_any_full = std::ranges::any_of(history_.queues, &swarm::QueueHistory::may_stay_full);
  for (const auto& member : world_.members_)
    for (const ShardThread& thread : member->threads)
      if (thread.shard->is_replaying() && !is_any_full && world_.is_in_catalog(*member))
        return Violation{"divergent messages are republished", member->identity.name + " still has some"};
  if (delayed != 0 && !is_any_full)
    return Violation{std::string(kEmpties), fmt::format("delayed exchanges keep {} messages", delayed)};
  if (violation) return violation;
  history_.last_generation = swarm::generation_of(catalog);
  for (const swarm::QueueHistory& queue : history_.queues)
    for (const NodeId node : queue.holders)
      if (catalog.node(node) == nullptr || world_.checks_.is_leaving(node) || world_.checks_.is_erased(node))
        history_.removed_nodes.insert(node);
  for (swarm::ExchangeHistory& exchange : history_.exchanges)
    exchange.is_gone |= catalog.find_exchange(vhost, exchange.name) == nullptr;
  broker::RemovalCounts removed = removed_by_ended_;
  history_.still_divergent.clear();
  for (const auto& member : world_.members_)
    for (const ShardThread& thread : member->threads) {
      removed += thread.shard->queues().removals().counts();
      thread.shard->queues().divergent().for_each([&](const shard::HeldMessages& waiting) {
        waiting.messages.for_each_in_memory([&](const broker::QueuedMessage& queued, bool) {
          history_.still_divergent.emplace(waiting.queue.definition.name, number_of(*queued.message));
        });
      });
    }
  return swarm::check_balance(history_, removed, held);
}

}  // namespace warren::sim::multi_node
