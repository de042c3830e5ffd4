#include "tests/sim/cluster/pauses/pause_work.hpp"

#include <algorithm>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// Longer than every time limit except the wait limit.
constexpr Micros kLongPauseMax = 25 * kSecond;
constexpr Micros kUsualPauseMax = 4 * kSecond;
constexpr Micros kPausedWorkEndsWithin = 30 * kSecond;

}  // namespace

PauseWork::PauseWork(World& world, std::uint64_t seed) : world_(world), rng_(seed), checks_(world.sim_) {
  world.timeouts_.publish_ms = broker::timeouts::kDefaultWaitLimit_ms;
  world.checks_.set_timeouts(world.timeouts_);
  world.trigger_each_ = 0;
  world.network_.set_delays(1 + world.random(20 * kMilli), 0);
  if (rng_.one_in(4)) world.group_.partition.mode = cluster::NetsplitMode::pause_minority;
}

void PauseWork::run() {
  world_.form_by_operator();
  world_.schedule(0, 0, CheckTimeouts{});
  // A cluster also counts as converged while the request to add its last node is on its way.
  const auto has_joined = [](const auto& member) { return member->up(); };
  if (!world_.wait_for(kPausedWorkEndsWithin, [&] { return std::ranges::all_of(world_.members_, has_joined); }))
    return world_.sim_.fail("without faults every request gets a reply", "a node has not joined");
  if (!settle()) return;
  const std::size_t clients = 2 + rng_.below(2);
  for (std::size_t number = 0, count = 2 + rng_.below(3); number < count; ++number) declare_queue(number, clients);
  const broker::Catalog& catalog = world_.members_.front()->shard->catalog();
  if (!world_.wait_for(kPausedWorkEndsWithin, [&] { return catalog.queue_count() == checks_.queues.size(); }))
    return world_.sim_.fail("without faults every request gets a reply", "a queue is not declared");
  if (!settle()) return;
  connect_clients(clients);
  for (std::uint64_t left = 1 + rng_.below(2); left > 0; --left) {
    disturb();
    if (!settle()) return;
  }
  turn_max_ = 40 * kMilli;
  for (PauseClient& client : clients_) client.stop_publishing();
  const auto is_done = [this] {
    return checks_.missing().empty() && std::ranges::none_of(clients_, &PauseClient::is_waiting);
  };
  if (!world_.wait_for(kPausedWorkEndsWithin, is_done) && !world_.sim_.failed())
    world_.sim_.fail("a pause loses nothing", "{}",
                     checks_.missing().empty() ? "a client lacks a reply" : checks_.missing());
  // A second copy would come now.
  world_.run_until(world_.sim_.now + 300 * kMilli);
  world_.checks_.counts["messages"] += static_cast<long>(checks_.published());
}

bool PauseWork::settle() {
  std::string why;
  if (!world_.converge(&why) && !world_.sim_.failed()) world_.sim_.fail("the cluster converges", "{}", why);
  return !world_.sim_.failed();
}

Member& PauseWork::any_serving_node() {
  while (true)
    if (Member& member = world_.any(); member.up() && member.identity.kind != broker::NodeKind::witness) return member;
}

void PauseWork::propose(broker::Command command) {
  world_.feed(*world_.members_.front(), shard::AdminProposal{++world_.requests_, "operator", std::move(command)});
  world_.run_until(world_.sim_.now + 150 * kMilli);
}

void PauseWork::declare_queue(std::size_t number, std::size_t clients) {
  using enum PausedQueue::Reading;
  constexpr std::string_view kKinds[] = {"plain", "transient", "mirrored", "quorum", "stream"};
  const std::string_view kind = kKinds[rng_.below(std::size(kKinds))];
  broker::QueueDefinition queue;
  queue.vhost = world_.members_.front()->shard->catalog().find_vhost("/")->id;
  queue.name = fmt::format("{}-{}", kind, number);
  queue.durable = kind != "transient";
  queue.owner = any_serving_node().identity.self;
  queue.declared_on = static_cast<ShardIndex>(rng_.below(3));
  if (kind == "quorum") queue.type = broker::QueueType::quorum;
  if (kind == "stream") queue.type = broker::QueueType::stream;
  if (kind == "mirrored") {
    broker::PolicyDefinition policy;
    policy.name = policy.pattern = queue.name;
    policy.definition.set("ha-mode", "exactly");
    policy.definition.set("ha-params", static_cast<std::int64_t>(2 + rng_.below(2)));
    policy.definition.set("ha-sync-mode", "automatic");
    propose(broker::SetPolicy{"/", std::move(policy)});
  }
  PausedQueue paused{queue.name, kind != "plain" && kind != "transient", with_acks, rng_.below(clients)};
  if (rng_.one_in(3)) paused.reading = without_acks;
  if (rng_.one_in(5)) paused.reading = paused.needs_acks() ? by_get : by_get_without_acks;
  if (kind == "stream") paused.reading = stream;
  world_.sim_.log("{} is on node {}, and p{} reads it", queue.name, queue.owner.value, paused.reader);
  checks_.queues.push_back(std::move(paused));
  propose(broker::DeclareQueue{std::move(queue)});
}

void PauseWork::connect_clients(std::size_t count) {
  turn_max_ = 30 * kMilli;
  for (std::size_t number = 0; number < count; ++number) {
    world_.connections_.push_back(&clients_.emplace_back(world_.sim_, checks_, number, rng_.next()));
    world_.open_session(any_serving_node(), number);
    take_turn(clients_.back());
  }
}

void PauseWork::take_turn(PauseClient& client) {
  world_.schedule(1 + world_.random(turn_max_), 0, Timer{[this, &client] { take_turn(client); }});
  const Member& server = *world_.members_[client.at()];
  if (!client.connected() || server.frozen(world_.sim_.now)) return;
  client.act(server);
  world_.send_client_output(client);
}

// Clients are busiest when a fault begins, so that it finds publishes on their way.
void PauseWork::disturb() {
  SimContext& sim = world_.sim_;
  turn_max_ = 40 * kMilli;
  world_.run_until(sim.now + 100 * kMilli + world_.random(200 * kMilli));
  const Micros duration = 300 * kMilli + world_.random(rng_.one_in(12) ? kLongPauseMax : kUsualPauseMax);
  const Micros end = sim.now + duration;
  do {
    if (rng_.one_in(3)) move_queue();
    inject_fault(std::max<Micros>(end - sim.now, 1));
    turn_max_ = duration / 10;
    world_.run_until(sim.now + world_.random(std::max<Micros>(end - sim.now, 1)));
  } while (rng_.one_in(3) && !sim.failed());
  world_.run_until(end);
  sim.log("the network heals");
  world_.network_.heal();
  turn_max_ = 150 * kMilli;
  world_.run_until(sim.now + 300 * kMilli);
}

void PauseWork::inject_fault(Micros duration) {
  Member& member = world_.any();
  const std::uint64_t choice = rng_.below(8);
  if (choice < 4) return world_.cut_random_links();
  if (!member.up()) return;
  if (choice < 7) return world_.freeze(member, duration);
  DiskSettings busy = world_.storage_plan_.disk;
  busy.hangs_until = world_.sim_.now + duration;
  member.storage->disk().set(busy);
  ++world_.checks_.counts["disks whose syncs hang"];
  world_.sim_.log("the syncs of {} hang for {} ms", member.identity.name, duration / kMilli);
}

void PauseWork::move_queue() {
  const broker::Catalog& catalog = world_.members_.front()->shard->catalog();
  const std::string& name = checks_.queues[rng_.below(checks_.queues.size())].name;
  const broker::QueueDefinition* queue = catalog.find_queue(catalog.find_vhost("/")->id, name);
  Member* owner = queue == nullptr || queue->in_sync.empty() ? nullptr : world_.running(queue->owner);
  if (owner == nullptr || owner->frozen(world_.sim_.now)) return;
  world_.sim_.log("{} is asked to move {}", owner->identity.name, name);
  world_.transfer_by_owner(*owner, queue->ref.id, queue->in_sync[rng_.below(queue->in_sync.size())]);
  world_.run_until(world_.sim_.now + world_.random(100 * kMilli));
}

}  // namespace warren::sim::multi_node
