// A simulated node: its shards, the batches between them, client sockets and the clock, in one thread from one seed.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "base/ring.hpp"
#include "base/rng.hpp"
#include "shard/shard.hpp"
#include "tests/sim/sim_context.hpp"
#include "tests/sim/world/disk/disk_settings.hpp"
#include "tests/sim/world/event_queue.hpp"
#include "tests/sim/world/network.hpp"
#include "tests/sim/world/socket.hpp"
#include "tests/sim/world/storage.hpp"

namespace warren::sim {

// The upper bits of a session's number are the shard that accepted it.
inline constexpr int kShardShift = 48;

using SocketNumber = std::uint32_t;
inline constexpr SocketNumber kNoSocket = ~SocketNumber{0};

// Drives the shards as the server does: feeds them socket data, batches and ticks, and applies their effects. All
// events run in step(). Endpoints may call back into World, but not into a shard.
class World {
 public:
  World(SimContext& sim, std::uint64_t seed, ShardIndex shards, const NetworkSettings& network,
        const StoragePlan& storage);

  // ---- for the simulation ----

  // Runs the next event. Returns false if there is none.
  bool step();
  Micros next_at() const;
  bool traffic() const { return events_.traffic(); }
  void set_network(const NetworkSettings& network) { network_ = network; }
  // Resets a random open socket. Returns false if there is none.
  bool cut_one();
  void set_memory_used(std::uint64_t used_bytes);
  // Ends the node at once, with its shards, batches and server sockets. It restarts after `down_for`. Requires: up().
  void crash(CrashKind kind, Micros down_for);
  bool up() const { return up_; }
  // Number of crashes so far, and the kind of the last one.
  std::uint64_t crashes() const { return crashes_; }
  CrashKind last_crash() const { return last_crash_; }
  // Number of starts so far.
  std::uint64_t starts() const { return starts_; }
  // Whether a disk operation had failed in the incarnation that ended.
  bool disk_failed_before_crash() const { return disk_failed_before_crash_; }
  Storage& storage() { return storage_; }
  const shard::Shard& shard(std::uint32_t index) const { return *shards_[index].instance; }
  std::uint32_t shards() const { return static_cast<std::uint32_t>(shards_.size()); }

  // ---- for clients ----

  std::uint32_t join(Endpoint& endpoint);
  SocketNumber connect(std::uint32_t endpoint, std::uint32_t shard);
  void send(SocketNumber socket, std::string_view bytes);
  // The client drops the connection without connection.close.
  void drop(SocketNumber socket) { reset(socket, false); }
  // Excludes the socket from random resets.
  void protect(SocketNumber socket) { sockets_[socket].is_protected = true; }
  void set_reading(SocketNumber socket, bool on);
  void wake(std::uint32_t endpoint, Micros after) { events_.add(sim_.now + after, EventKind::wake, endpoint); }
  const StoragePlan& storage_plan() const { return storage_plan_; }

 private:
  struct SimShard {
    std::unique_ptr<shard::Shard> instance;  // null while the node is down
    ShardIndex index = 0;
    Instant armed_ms = kNever;
    std::uint64_t sessions_given = 0;
    std::vector<SocketNumber> sockets;  // by session number
  };
  struct ShardRoute {
    std::uint32_t to = 0;
    Micros last_at = 0;
    Ring<shard::ShardBatch> batches;
    std::int64_t publish_bytes = 0;  // not yet returned as credit
  };

  void start_node();
  void change_shards();
  void lose_socket(SocketNumber number);
  void feed(std::uint32_t shard, shard::ShardInput input);
  void feed_pending(std::uint32_t shard);
  void step_shard(std::uint32_t shard, shard::ShardInput input);
  void check_memory(std::uint32_t shard);
  void crash_with_disk();
  Now now() const;
  void apply_effects(std::uint32_t shard, shard::ShardEffects& effects);
  void post(std::uint32_t from, shard::SendToShard& post);
  void record_marks(const shard::ShardBatch& batch);
  void begin_write(Socket& socket, SocketNumber number, shard::WriteSocket& write);
  void begin_move(shard::MoveSession move);
  void on_move(SocketNumber number);
  void close(SocketNumber number);
  void reset(SocketNumber number, bool notify_client);
  void arm(std::uint32_t shard, Instant at_ms);
  void on_up(SocketNumber number);
  void on_take(SocketNumber number);
  void on_down(SocketNumber number);
  void on_ended(SocketNumber number);
  void on_batch(std::uint32_t route);
  void on_tick(std::uint32_t shard);
  void plan_up(SocketNumber number);
  void plan_take(SocketNumber number);
  void plan_down(SocketNumber number);
  Micros byte_delay();
  Socket& socket_of(SessionId session, SocketNumber& number);

  SimContext& sim_;
  Rng rng_;
  std::uint64_t seed_;
  NetworkSettings network_;
  EventQueue events_;
  std::vector<SimShard> shards_;
  std::vector<ShardRoute> routes_;  // index: from * shards + to
  std::deque<Socket> sockets_;
  std::vector<Endpoint*> endpoints_;
  shard::ShardEffects effects_;
  StoragePlan storage_plan_;
  Storage storage_;
  Storage::Inputs inputs_;
  std::uint64_t memory_used_bytes_ = 0;
  std::uint64_t crashes_ = 0;
  std::uint64_t starts_ = 0;
  CrashKind last_crash_ = CrashKind::process;
  bool disk_failed_before_crash_ = false;
  bool up_ = false;
};

}  // namespace warren::sim
