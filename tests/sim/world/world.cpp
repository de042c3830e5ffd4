#include "tests/sim/world/world.hpp"

#include <utility>
#include <variant>

#include "base/limits.hpp"
#include "base/password.hpp"
#include "tests/sim/world/bounds.hpp"

namespace warren::sim {
namespace {

constexpr std::uint64_t kSessionMask = (std::uint64_t{1} << kShardShift) - 1;
constexpr WallSeconds kWallStart = 1'700'000'000;
constexpr Micros kRestartDelay = 20 * kMilli;
constexpr Micros kDiskCrashDownMax = 100 * kMilli;
constexpr std::uint64_t kWorldShardsMax = 4;
constexpr std::uint64_t kWatermarkBytes = 1 << 30;
// Batches on their way may exceed the credit by the last read of each publisher.
constexpr std::int64_t kRouteSlackBytes = 16 << 20;

std::vector<broker::Command> definitions() {
  static const std::string hash = hash_password("guest", 1);
  return broker::default_definitions(hash);
}

}  // namespace

World::World(SimContext& sim, std::uint64_t seed, ShardIndex shards, const NetworkSettings& network,
             const StoragePlan& storage)
    : sim_(sim),
      rng_(seed),
      seed_(seed),
      network_(network),
      shards_(shards),
      storage_plan_(storage),
      storage_(sim, events_, seed, storage, shards) {
  for (ShardIndex index = 0; index < shards; ++index) shards_[index].index = index;
  routes_.resize(shards_.size() * shards_.size());
  for (std::size_t i = 0; i < routes_.size(); ++i) routes_[i].to = static_cast<std::uint32_t>(i % shards_.size());
  start_node();
}

// After a crash, one start in three uses another number of shards. Session numbers are never reused.
void World::change_shards() {
  Rng dice(seed_ * 31 + crashes_);
  if (crashes_ == 0 || !storage_plan_.enabled || !dice.one_in(3)) return;
  std::uint64_t given = 0;
  for (const SimShard& shard : shards_) given = std::max(given, shard.sessions_given);
  const std::size_t before = shards_.size();
  shards_.resize(1 + dice.below(kWorldShardsMax));
  for (std::size_t index = before; index < shards_.size(); ++index) {
    shards_[index].index = static_cast<ShardIndex>(index);
    shards_[index].sessions_given = given;
    shards_[index].sockets.assign(given, kNoSocket);
  }
  routes_.clear();
  routes_.resize(shards_.size() * shards_.size());
  for (std::size_t i = 0; i < routes_.size(); ++i) routes_[i].to = static_cast<std::uint32_t>(i % shards_.size());
  storage_.set_shards(static_cast<ShardIndex>(shards_.size()));
  sim_.log("the node has {} shards now, and had {}", shards_.size(), before);
  sim_.marks.hit(Mark::shards_changed);
}

// ---- the node ----

void World::start_node() {
  std::optional<shard::RecoveredNode> recovered;
  change_shards();
  if (storage_plan_.enabled) {
    recovered = storage_.start(now());
    if (!recovered) {
      storage_.crash(CrashKind::process);
      return events_.add(sim_.now + kRestartDelay, EventKind::start, 0);
    }
  }
  for (SimShard& shard : shards_) {
    shard::ShardSettings settings;
    settings.shard = shard.index;
    settings.shards = static_cast<ShardIndex>(shards_.size());
    settings.has_shard_affinity = seed_ % 2 == 0;
    settings.seed = (seed_ + crashes_) * 31 + shard.index;
    settings.secrets_key = {settings.seed, 0};
    settings.memory_high_watermark_bytes = kWatermarkBytes;
    // With every third seed, clients take turns after a few frames.
    if (seed_ % 3 == 0) settings.step_units = 20 + static_cast<std::int64_t>(seed_ % 1000);
    settings.initial_commands = definitions();
    settings.identity.incarnation = starts_ + 1;
    settings.ceilings = storage_plan_.ceilings;
    settings.follow_memory(0, 0);
    settings.storage = storage_plan_.node;
    settings.storage.enabled = storage_plan_.enabled;
    if (recovered) {
      settings.catalog_image = recovered->catalog_image;
      if (shard.index == shard::kControllerShard) settings.raft_state = recovered->raft_state;
      settings.queues = std::move(recovered->shards[shard.index].queues);
      settings.wal = std::move(recovered->shards[shard.index].wal);
      settings.bodies = std::move(recovered->shards[shard.index].bodies);
    }
    shard.instance = std::make_unique<shard::Shard>(std::move(settings));
  }
  up_ = true;
  ++starts_;
  set_memory_used(memory_used_bytes_);
}

void World::crash(CrashKind kind, Micros down_for) {
  sim_.log("the node is gone: {}", kind == CrashKind::power ? "power lost" : "killed");
  sim_.marks.hit(kind == CrashKind::power ? Mark::power_lost : Mark::node_killed);
  up_ = false;
  ++crashes_;
  disk_failed_before_crash_ = storage_.failed();
  last_crash_ = kind;
  for (SocketNumber number = 0; number < sockets_.size(); ++number) lose_socket(number);
  for (ShardRoute& route : routes_) {
    route.batches = {};
    route.publish_bytes = 0;
  }
  events_.remove_shard_events();
  for (SimShard& shard : shards_) {
    shard.instance.reset();
    shard.armed_ms = kNever;
  }
  inputs_ = {};
  storage_.crash(kind);
  events_.add(sim_.now + down_for, EventKind::start, 0);
}

// ---- the shards ----

Now World::now() const {
  return {sim_.now / kMilli, kWallStart + sim_.now / kSecond,
          static_cast<std::int32_t>(sim_.now / kMilli % (kSecond / kMilli))};
}

void World::feed(std::uint32_t shard, shard::ShardInput input) {
  step_shard(shard, std::move(input));
  feed_pending(shard);
}

// Feeds the results that storage returned at once.
void World::feed_pending(std::uint32_t shard) {
  while (!inputs_.empty()) step_shard(shard, inputs_.pop_front());
}

void World::step_shard(std::uint32_t shard, shard::ShardInput input) {
  if (!up_ || storage_.disk().crashed()) return;
  effects_.clear();
  shards_[shard].instance->step(std::move(input), now(), effects_);
  shards_[shard].instance->check_invariants();
  check_waiting_bytes(*shards_[shard].instance, sim_);
  apply_effects(shard, effects_);
  // If the node has ended during the WAL write of this step, the store job that the shard asked for was never started.
  if (!storage_.disk().crashed()) check_memory(shard);
}

// Unacked messages over the memory limit must be paged out unless the store is busy.
void World::check_memory(std::uint32_t shard) {
  if (!storage_plan_.enabled || !up_ || storage_.failed() || storage_.has_job(shard)) return;
  // The shard continues its work at once.
  if (!inputs_.empty() || effects_.wake_at_ms <= now().instant_ms) return;
  const shard::QueueHost& host = shards_[shard].instance->queues();
  // Dead letters that were sent stay in memory until they are confirmed.
  bool any_dead = false;
  host.for_each([&](QueueId id) { any_dead |= host.has(id) && host.queue(id).stats().unconfirmed_dead != 0; });
  if (any_dead) return;
  // A queue does not write a chunk for a few bytes.
  if (host.paging().unacked_excess_bytes() > host.size() * storage_plan_.node.chunk_bytes)
    sim_.fail("bounds", "shard {} has {} bytes of unacked messages over the memory limit", shard,
              host.paging().unacked_excess_bytes());
}

// The disk's countdown has run out: the node ends in the middle of a step.
void World::crash_with_disk() {
  if (up_ && storage_.disk().crashed())
    crash(rng_.one_in(2) ? CrashKind::process : CrashKind::power, 1 + below(rng_, kDiskCrashDownMax));
}

void World::apply_effects(std::uint32_t shard, shard::ShardEffects& effects) {
  if (storage_plan_.enabled) {
    storage_.apply_effects(shard, effects, inputs_);
    if (storage_.disk().crashed()) return;
  }
  SocketNumber number = kNoSocket;
  for (shard::SendToShard& message : effects.shard_batches) post(shard, message);
  for (shard::WriteSocket& write : effects.writes) {
    Socket& socket = socket_of(write.session, number);
    if (!socket.server_done) begin_write(socket, number, write);
  }
  for (const shard::SetReading& reading : effects.readings) {
    Socket& socket = socket_of(reading.session, number);
    socket.server_reads = reading.on;
    if (!reading.on) sim_.marks.hit(Mark::reading_switched_off);
    sim_.log("socket {} is {}", number, reading.on ? "read again" : "not read");
    plan_up(number);
  }
  for (const shard::CloseSocket& close_effect : effects.closes) {
    Socket& socket = socket_of(close_effect.session, number);
    socket.closing = true;
    if (!socket.writing) close(number);
  }
  for (shard::MoveSession& move : effects.moves) begin_move(std::move(move));
  for (const LogLine& line : effects.log) {
    sim_.log("shard {} logs: {}", shard, line.text);
    if (line.text.find("missed heartbeats") != std::string::npos) sim_.marks.hit(Mark::missed_heartbeats);
  }
  arm(shard, effects.wake_at_ms);
}

Socket& World::socket_of(SessionId session, SocketNumber& number) {
  number = shards_[session.value >> kShardShift].sockets[(session.value & kSessionMask) - 1];
  return sockets_[number];
}

void World::arm(std::uint32_t shard, Instant at_ms) {
  if (at_ms >= shards_[shard].armed_ms) return;
  shards_[shard].armed_ms = at_ms;
  events_.add(std::max(sim_.now, at_ms * kMilli), EventKind::tick, shard);
}

void World::on_tick(std::uint32_t shard) {
  // An earlier tick has replaced this one.
  if (shards_[shard].armed_ms > sim_.now / kMilli) return;
  shards_[shard].armed_ms = kNever;
  feed(shard, shard::Tick{});
}

void World::set_memory_used(std::uint64_t used_bytes) {
  memory_used_bytes_ = used_bytes;
  if (!up_) return;
  for (std::uint32_t shard = 0; shard < shards_.size(); ++shard)
    feed(shard, shard::ResourceUsage{used_bytes, storage_.disk().free_bytes()});
}

// ---- batches ----

void World::post(std::uint32_t from, shard::SendToShard& post) {
  const std::uint32_t to = post.to;
  const auto number = static_cast<std::uint32_t>(from * shards_.size() + to);
  ShardRoute& route = routes_[number];
  record_marks(post.batch);
  route.publish_bytes += post.batch.publish_bytes;
  routes_[to * shards_.size() + from].publish_bytes -= post.batch.credit_bytes;
  if (route.publish_bytes > limits::kPublishWindowBytes + kRouteSlackBytes)
    sim_.fail("bounds", "{} bytes of publishes are on their way from shard {} to {}", route.publish_bytes, from, to);
  route.last_at = std::max(route.last_at, sim_.now + 1 + below(rng_, network_.batch_delay_max));
  route.batches.push_back(std::move(post.batch));
  events_.add(route.last_at, EventKind::batch, number);
}

void World::record_marks(const shard::ShardBatch& batch) {
  if (batch.credit_bytes != 0) sim_.marks.hit(Mark::publish_credit_returned);
  for (const broker::AddressedCommand& message : batch.queue_commands) {
    if (const auto* ack = std::get_if<broker::Ack>(&message.command)) {
      if (ack->outcome == broker::AckOutcome::undelivered) sim_.marks.hit(Mark::delivery_returned);
    } else if (const auto* pause = std::get_if<broker::Pause>(&message.command)) {
      if (pause->paused) sim_.marks.hit(Mark::consumer_paused_remotely);
    } else if (std::holds_alternative<broker::WindowUpdate>(message.command)) {
      sim_.marks.hit(Mark::window_updated);
    }
  }
}

void World::on_batch(std::uint32_t number) {
  ShardRoute& route = routes_[number];
  shard::ShardBatch batch = route.batches.pop_front();
  const std::uint64_t local_revision =
      shards_[route.to].instance->catalog().revision().value + batch.catalog_commands.size();
  if (batch.catalog_revision.value > local_revision) sim_.marks.hit(Mark::batch_waited_for_catalog);
  sim_.log("batch {} -> {}: {} catalog commands, {} for queues, {} for sessions, {} session messages, {} proposals",
           batch.from, route.to, batch.catalog_commands.size(), batch.queue_commands.size(),
           batch.session_events.size(), batch.session_messages.size(), batch.proposals.size());
  feed(route.to, shard::BatchReceived{std::move(batch)});
}

// ---- time ----

Micros World::next_at() const { return events_.empty() ? -1 : events_.next_at(); }

bool World::step() {
  if (events_.empty()) return false;
  const Event event = events_.take();
  sim_.now = std::max(sim_.now, event.at);
  switch (event.kind) {
    case EventKind::up: on_up(event.subject); break;
    case EventKind::take: on_take(event.subject); break;
    case EventKind::down: on_down(event.subject); break;
    case EventKind::reset:
      feed(sockets_[event.subject].shard, shard::ClientDisconnected{sockets_[event.subject].session});
      break;
    case EventKind::ended: on_ended(event.subject); break;
    case EventKind::batch: on_batch(event.subject); break;
    case EventKind::move: on_move(event.subject); break;
    case EventKind::tick: on_tick(event.subject); break;
    case EventKind::wake: endpoints_[event.subject]->on_wake(); break;
    case EventKind::start: start_node(); break;
    default:
      storage_.on_event(event.kind, event.subject, inputs_);
      feed_pending(event.subject);
      break;
  }
  crash_with_disk();
  return true;
}

}  // namespace warren::sim
