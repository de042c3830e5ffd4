#include "tests/sim/workloads/simulation.hpp"

#include <algorithm>
#include <utility>

#include "tests/sim/world/shrink.hpp"

namespace warren::sim {
namespace {

constexpr ShardIndex kShardsMax = 4;
// A catalog change reaches all shards within this time.
constexpr Micros kCatalogDelay = 200 * kMilli;
constexpr Micros kFaultsMin = 200 * kMilli;
constexpr Micros kFaultsMax = 1500 * kMilli;
// Without faults every phase ends within this time.
constexpr Micros kHealedMax = 60 * kSecond;
constexpr Micros kCheckEach = 20 * kMilli;
constexpr Micros kDownMax = 100 * kMilli;
constexpr std::uint64_t kMemoryOverLimit = std::uint64_t{1} << 40;

}  // namespace

Simulation::Simulation(SimContext& sim, std::uint64_t seed, const Mix& mix)
    : sim_(sim),
      mix_(mix),
      rng_(seed),
      topology_(plan_topology(mix, rng_)),
      checks_(sim, topology_),
      world_(sim, rng_.next(), static_cast<ShardIndex>(1 + rng_.below(kShardsMax)), plan_network(mix, rng_),
             plan_storage(mix, rng_)),
      admin_(sim, world_) {}

NetworkSettings Simulation::plan_network(const Mix& mix, Rng& rng) {
  NetworkSettings network;
  network.batch_delay_max = 1 + below(rng, rng.one_in(3) ? 40 * kMilli : 3 * kMilli);
  network.byte_delay_max = 1 + below(rng, rng.one_in(3) ? 20 * kMilli : 2 * kMilli);
  network.tiny_pieces_each = 2 + rng.below(30);
  network.stall_each = mix.stalls && rng.one_in(2) ? 20 + rng.below(200) : 0;
  network.kernel_bytes_max = std::size_t{1} << (10 + rng.below(8));
  return network;
}

// All sizes are small, so that segments, chunks and store jobs change often.
StoragePlan Simulation::plan_storage(const Mix& mix, Rng& rng) {
  StoragePlan plan;
  plan.enabled = mix.durable;
  if (rng.one_in(3)) shrink(plan.ceilings, rng);
  if (!plan.enabled) return plan;
  plan.ceilings.ready_bytes = 1000 + rng.below(8000);
  plan.ceilings.unacked_bytes = rng.below(8000);
  plan.node.chunk_bytes = 200 + rng.below(2000);
  plan.node.job_bytes = 500 + rng.below(8000);
  plan.node.read_ahead_bytes = 200 + rng.below(4000);
  plan.ceilings.unsynced_bytes = 2000 + rng.below(20000);
  plan.node.direct_bytes = rng.below(2) * rng.below(4000);
  if (plan.node.direct_bytes > 2000) plan.node.direct_body_bytes = plan.node.direct_bytes;
  plan.node.segments_kept = static_cast<std::uint32_t>(1 + rng.below(3));
  plan.segment_bytes = 8192 + 4096 * rng.below(3);
  plan.interrupt_each = 2;
  plan.disk.latency_max = 1 + below(rng, rng.one_in(3) ? 30 * kMilli : 3 * kMilli);
  if (plan.node.direct_bytes != 0) plan.job_delay = below(rng, 4 * plan.disk.latency_max);
  return plan;
}

DiskSettings Simulation::plan_disk_errors(DiskSettings disk, Rng& rng) {
  const auto rate = [&rng] { return rng.one_in(2) ? 0 : 10 + rng.below(200); };
  disk.write_error_each = rate();
  disk.sync_error_each = rate();
  disk.commit_error_each = rate();
  disk.read_error_each = rate();
  return disk;
}

ClientPlan Simulation::plan_client(std::uint32_t number) {
  ClientPlan plan;
  plan.number = number;
  plan.shard = static_cast<std::uint32_t>(rng_.below(world_.shards()));
  plan.weights = mix_.weights;
  plan.seed = rng_.next();
  plan.think_max = 2 * kMilli + below(rng_, 15 * kMilli);
  plan.body_bytes_max = 1 + rng_.below(mix_.body_bytes_max);
  plan.big_body_each = mix_.big_body_each;
  plan.big_body_bytes_max = mix_.big_body_bytes_max;
  plan.channels_max = 1 + rng_.below(3);
  plan.no_ack_each = mix_.no_ack_each;
  plan.lazy = mix_.lazy_each != 0 && rng_.one_in(mix_.lazy_each);
  plan.patient = rng_.one_in(3);
  if (mix_.heartbeats && rng_.one_in(3)) plan.heartbeat_s = static_cast<std::uint16_t>(1 + rng_.below(3));
  // Some clients only publish, some only consume.
  const std::uint64_t leaning = rng_.below(4);
  if (leaning == 0) plan.weights.consume = plan.weights.get = 0;
  if (leaning == 1) plan.weights.publish = 0;
  return plan;
}

bool Simulation::run_until(Micros end) {
  while (!sim_.failed() && world_.next_at() >= 0 && world_.next_at() <= end) {
    world_.step();
    ++events_;
    restore_after_crash();
  }
  sim_.now = std::max(sim_.now, end);
  return !sim_.failed();
}

template <class Condition>
bool Simulation::run_while_not(Condition&& condition, std::string_view what) {
  const Micros end = sim_.now + kHealedMax;
  while (sim_.now < end) {
    if (!run_until(sim_.now + kCheckEach)) return false;
    if (condition()) return true;
  }
  std::string detail;
  for (const auto& client : clients_)
    if (!client->at_rest()) detail += " [" + client->describe_state() + "]";
  for (const std::uint32_t count : admin_.counts()) detail += fmt::format(" {} left", count);
  sim_.fail("without faults every phase ends", "waited in vain for {};{}", what, detail);
  return false;
}

void Simulation::run() {
  declare_topology();
  if (!sim_.failed()) run_with_faults();
  if (!sim_.failed()) heal();
  if (!sim_.failed()) drain();
  if (!sim_.failed() && mix_.durable) check_acks_survive_restart();
  if (!sim_.failed()) checks_.check_end();
  if (!sim_.failed()) tear_down();
}

void Simulation::declare_topology() {
  for (const QueuePlan& queue : topology_.queues)
    sim_.log("{}{}{}{}{}{} {}", queue.name, queue.durable ? " durable" : "", queue.exclusive ? " exclusive" : "",
             queue.auto_delete ? " auto-delete" : "", queue.churns ? " churns" : "", queue.purged ? " purged" : "",
             amqp::print(queue.arguments(topology_.queues)));
  admin_.connect(static_cast<std::uint32_t>(rng_.below(world_.shards())));
  admin_.send_all(declarations(false));
  if (run_while_not([this] { return admin_.done(); }, "the declarations")) run_until(sim_.now + kCatalogDelay);
}

// `again`: after a crash, while clients work. Clients themselves declare and delete the queues that are not stable.
std::vector<amqp::Method> Simulation::declarations(bool again) const {
  std::vector<amqp::Method> methods;
  for (const QueuePlan& queue : topology_.queues)
    if (again ? queue.stable() : !queue.exclusive)
      methods.emplace_back(amqp::QueueDeclare{.queue = queue.name,
                                              .durable = queue.durable,
                                              .auto_delete = queue.auto_delete,
                                              .arguments = queue.arguments(topology_.queues)});
  for (const ExchangePlan& exchange : topology_.exchanges)
    methods.emplace_back(
        amqp::ExchangeDeclare{.exchange = exchange.name, .type = exchange.type, .durable = exchange.durable});
  for (const BindingPlan& binding : topology_.bindings)
    methods.emplace_back(amqp::QueueBind{.queue = topology_.queues[binding.queue].name,
                                         .exchange = topology_.exchanges[binding.exchange].name,
                                         .routing_key = binding.key});
  return methods;
}

// After a crash the admin declares everything again: durable entities must match, transient ones are created.
void Simulation::restore_after_crash() {
  if (crashes_seen_ != world_.crashes()) {
    crashes_seen_ = world_.crashes();
    checks_.node_crashed(world_.last_crash(), world_.disk_failed_before_crash());
    admin_.on_connection_lost();
    restoring_ = true;
  }
  if (!restoring_ || !world_.up()) return;
  if (starts_seen_ != world_.starts()) {
    starts_seen_ = world_.starts();
    check_definitions();
  }
  if (admin_.gone()) {
    admin_.connect(static_cast<std::uint32_t>(rng_.below(world_.shards())));
    admin_.send_all(declarations(true));
  } else if (admin_.done()) {
    restoring_ = false;
    checks_.topology_restored();
  }
}

// Right after a start all durable entities exist, and no others.
void Simulation::check_definitions() {
  const broker::Catalog& catalog = world_.shard(0).catalog();
  const VhostId vhost = catalog.find_vhost("/")->id;
  for (const QueuePlan& queue : topology_.queues) {
    const bool there = catalog.find_queue(vhost, queue.name) != nullptr;
    if (there && (!queue.durable || queue.exclusive))
      sim_.fail("transient data ends with the node", "{} is still there", queue.name);
    if (!there && queue.durable && queue.stable()) sim_.fail("durable definitions are kept", "{} is gone", queue.name);
  }
  for (const ExchangePlan& exchange : topology_.exchanges) {
    const bool there = catalog.find_exchange(vhost, exchange.name) != nullptr;
    if (there && !exchange.durable) sim_.fail("transient data ends with the node", "{} is still there", exchange.name);
    if (!there && exchange.durable) sim_.fail("durable definitions are kept", "{} is gone", exchange.name);
  }
}

void Simulation::run_with_faults() {
  const auto clients = static_cast<std::uint32_t>(2 + rng_.below(mix_.clients_max - 1));
  for (std::uint32_t number = 0; number < clients; ++number) {
    clients_.push_back(std::make_unique<Client>(sim_, world_, checks_, topology_, plan_client(number)));
    clients_.back()->start(1 + below(rng_, 50 * kMilli));
  }
  const Micros end = sim_.now + kFaultsMin + below(rng_, kFaultsMax);
  const Micros cut_each = static_cast<Micros>(mix_.cut_each_ms) * kMilli;
  if (mix_.durable) checks_.allow_paging();
  if (world_.storage_plan().ceilings.window_bytes < StoragePlan().ceilings.window_bytes) checks_.allow_small_windows();
  if (mix_.disk_faults) {
    checks_.allow_disk_errors();
    world_.storage().disk().set(plan_disk_errors(world_.storage().disk().settings(), rng_));
  }
  const bool alarms = mix_.alarms && rng_.one_in(4);
  while (sim_.now < end) {
    const std::uint64_t each_ms = mix_.cut_each_ms != 0 ? mix_.cut_each_ms : mix_.crash_each_ms;
    const Micros pause = each_ms != 0 ? below(rng_, 2 * static_cast<Micros>(each_ms) * kMilli) : kFaultsMax;
    if (!run_until(std::min(end, sim_.now + 1 + pause))) return;
    if (cut_each != 0 && rng_.one_in(2)) world_.cut_one();
    if (mix_.crash_each_ms != 0 && world_.up() && rng_.one_in(2)) crash_node();
    if (mix_.disk_faults && rng_.one_in(3)) fill_disk();
    if (alarms) world_.set_memory_used(rng_.one_in(2) ? kMemoryOverLimit : 0);
  }
}

// Crashes the node now, or at a later disk operation.
void Simulation::crash_node() {
  if (mix_.durable && rng_.one_in(2)) return world_.storage().disk().crash_after_operations(rng_.below(60));
  world_.crash(rng_.one_in(2) ? CrashKind::process : CrashKind::power, 1 + below(rng_, kDownMax));
  restore_after_crash();
}

// Leaves little free space on the disk, or removes the limit.
void Simulation::fill_disk() {
  Disk& disk = world_.storage().disk();
  DiskSettings settings = disk.settings();
  settings.capacity_bytes = kUnlimitedBytes;
  if (rng_.one_in(2)) {
    settings.capacity_bytes = disk.used_bytes() + rng_.below(4000);
    sim_.marks.hit(Mark::disk_full);
  }
  disk.set(settings);
}

void Simulation::heal() {
  sim_.log("no more faults");
  world_.set_memory_used(0);
  world_.set_network({});
  world_.storage().disk().set({});
  world_.storage().disk().cancel_countdown();
  if (!run_while_not([this] { return world_.up() && !restoring_; }, "the return of the node")) return;
  const bool stay = rng_.one_in(2);
  for (const auto& client : clients_) client->heal(stay);
  // Wait for the cleanup after the last faults. Then every queue gets a consumer.
  run_until(sim_.now + kCleanupMax);
  if (sim_.failed()) return;
  ClientPlan plan;
  plan.number = static_cast<std::uint32_t>(clients_.size());
  plan.shard = static_cast<std::uint32_t>(rng_.below(world_.shards()));
  plan.seed = rng_.next();
  plan.channels_max = 1;
  clients_.push_back(std::make_unique<Client>(sim_, world_, checks_, topology_, std::move(plan)));
  clients_.back()->drain(unconsumed_queues());
}

// Returns the stable queues without a consumer.
std::vector<QueueIndex> Simulation::unconsumed_queues() const {
  std::vector<QueueIndex> queues;
  for (QueueIndex queue = 0; queue < topology_.queues.size(); ++queue) {
    if (!topology_.queues[queue].stable()) continue;
    if (std::none_of(clients_.begin(), clients_.end(), [&](const auto& client) { return client->reads(queue); }))
      queues.push_back(queue);
  }
  return queues;
}

void Simulation::drain() {
  admin_.send_all({});  // clears the old counts
  run_while_not([this] { return drained(); }, "the drain of every queue");
}

// All clients are idle, no data is on its way, and the broker reports that all stable queues are empty.
bool Simulation::drained() {
  if (!std::all_of(clients_.begin(), clients_.end(), [](const auto& client) { return client->at_rest(); }))
    return false;
  if (const std::vector<QueueIndex> queues = unconsumed_queues(); !queues.empty()) {
    clients_.back()->drain(queues);
    return false;
  }
  if (!admin_.done() || world_.traffic()) return false;
  const std::vector<std::uint32_t>& counts = admin_.counts();
  const auto stable = static_cast<std::size_t>(std::count_if(topology_.queues.begin(), topology_.queues.end(),
                                                             [](const QueuePlan& plan) { return plan.stable(); }));
  if (counts.size() == stable &&
      std::all_of(counts.begin(), counts.end(), [](std::uint32_t count) { return count == 0; }))
    return true;
  std::vector<amqp::Method> methods;
  for (const QueuePlan& queue : topology_.queues)
    if (queue.stable()) methods.emplace_back(amqp::QueueDeclare{.queue = queue.name, .passive = true});
  admin_.send_all(std::move(methods));
  return false;
}

// Acked messages stay removed after a crash.
void Simulation::check_acks_survive_restart() {
  run_until(sim_.now + kCleanupMax);
  if (sim_.failed()) return;
  sim_.log("everything is acked: the node crashes once more");
  world_.crash(rng_.one_in(2) ? CrashKind::process : CrashKind::power, 1);
  restore_after_crash();
  if (!run_while_not([this] { return world_.up() && !restoring_; }, "the return of the node")) return;
  std::vector<amqp::Method> methods;
  for (const QueuePlan& queue : topology_.queues)
    if (queue.stable() && queue.durable)
      methods.emplace_back(amqp::QueueDeclare{.queue = queue.name, .passive = true, .durable = true});
  admin_.send_all(std::move(methods));
  if (!run_while_not([this] { return admin_.done(); }, "the counts")) return;
  for (const std::uint32_t count : admin_.counts())
    if (count != 0) sim_.fail("acked messages are not delivered again", "{} are back after a restart", count);
}

void Simulation::tear_down() {
  for (const auto& client : clients_) client->leave();
  const auto gone = [this] {
    return std::all_of(clients_.begin(), clients_.end(), [](const auto& client) { return client->gone(); });
  };
  if (!run_while_not(gone, "the end of every connection")) return;
  std::vector<amqp::Method> methods;
  for (const QueuePlan& queue : topology_.queues) methods.emplace_back(amqp::QueueDelete{.queue = queue.name});
  for (const ExchangePlan& exchange : topology_.exchanges)
    methods.emplace_back(amqp::ExchangeDelete{.exchange = exchange.name});
  admin_.send_all(std::move(methods));
  if (!run_while_not([this] { return admin_.done(); }, "the end of every queue")) return;
  admin_.leave();
  if (!run_while_not([this] { return admin_.gone() && !world_.traffic(); }, "silence")) return;
  check_empty();
  if (!sim_.failed() && mix_.durable) check_disk();
}

// The store has no messages left, and the WAL does not grow with the number of messages that it has seen.
void Simulation::check_disk() {
  const auto empty = [this] {
    const SimValues& values = world_.storage().disk().values();
    return std::none_of(values.begin(), values.end(), [](const auto& one) {
      return one.first.first == persist::StoreTable::chunks || one.first.first == persist::StoreTable::bodies;
    });
  };
  if (!run_while_not(empty, "an empty store")) return;
  // Disk errors start additional segments.
  if (mix_.disk_faults) return;
  // A shard recycles all segments from before its start together, after it has started a new one.
  const std::uint64_t most = 2 * world_.storage().segments_kept() + 3;
  for (std::uint32_t shard = 0; shard < world_.shards(); ++shard)
    if (world_.storage().live_segments(shard) > most)
      sim_.fail("the WAL is bounded", "shard {} keeps {} segments", shard, world_.storage().live_segments(shard));
}

void Simulation::check_empty() {
  for (std::uint32_t shard = 0; shard < world_.shards(); ++shard) {
    const shard::Shard& instance = world_.shard(shard);
    if (instance.sessions().size() != 0 || instance.queue_count() != 0)
      sim_.fail("nothing is left behind", "shard {} keeps {} sessions and {} queues", shard, instance.sessions().size(),
                instance.queue_count());
    if (instance.catalog().revision() != world_.shard(0).catalog().revision())
      sim_.fail("catalogs agree", "shard {} is at revision {}, shard 0 at {}", shard,
                instance.catalog().revision().value, world_.shard(0).catalog().revision().value);
  }
}

}  // namespace warren::sim
