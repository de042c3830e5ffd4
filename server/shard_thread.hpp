// Runs one shard: its thread, sockets and timers.
#pragma once

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <thread>
#include <unordered_map>
#include <vector>

#include "server/client_connection.hpp"
#include "server/client_handshakes.hpp"
#include "server/disk/shard_disk.hpp"
#include "server/shard_inbox.hpp"
#include "shard/shard.hpp"

namespace warren::server {

class LoginBackends;
class PeerDriver;
class StallWatch;

// The thread and event loop of one shard. Unless noted otherwise, functions run on the shard's own thread.
class ShardThread final : public SessionThread {
 public:
  ShardThread(shard::ShardSettings settings, std::vector<std::unique_ptr<ShardThread>>& all, NodeDisk& disk,
              persist::WalWriter wal, StallWatch& stalls);

  // Starts the shard's thread, which calls `ended` after its event loop has ended. The functions from here down to
  // disk_calls() are callable from any thread.
  void start(std::chrono::microseconds poll_time, std::function<void()> ended);
  // Sets the peer driver and the authentication backends that the shard uses. Must be called before start().
  void connect(PeerDriver& peer_driver, LoginBackends& logins) {
    peer_driver_ = &peer_driver;
    logins_ = &logins;
  }
  void join() { thread_.join(); }
  // Accepts a connection from this process, over one end of a socket pair.
  void accept_internal(int descriptor, broker::session::ClientAddress peer);
  void accept_client(AcceptedClient client);
  void post_input(shard::ShardInput input);
  void post_batch(shard::ShardBatch batch);
  // Begins a graceful shutdown. The event loop ends when the shard has no more clients, or the shutdown times out.
  void shut_down();
  // Tells this shard that the controller's shard has ended, so that it may end too. The controller's shard ends first,
  // after waiting until the mirrored queues have new owners.
  void on_controller_shard_ended();
  void abort() { context_.stop(); }
  std::size_t client_count() const { return client_count_.load(std::memory_order_relaxed); }
  bool has_had_clients() const { return has_had_clients_; }

  boost::asio::io_context& context() { return context_; }
  DiskCalls& disk_calls() { return disk_calls_; }
  const shard::Shard& shard() const { return shard_; }
  const persist::WalWriter& wal() const { return disk_.wal(); }

  // Passes an input to the shard. An exception from the shard ends the process, even inside a connection's exception
  // guard, because the shard's state may be half changed.
  void run_input(shard::ShardInput input) noexcept override;
  void on_closed(SessionId session) override;
  std::span<char> body_space(SessionId session) const override;
  bool has_login(SessionId session) const override;
  // Fulfils the promise with the response to shard::TakeSnapshot. Requires: this is the controller's shard.
  void take_snapshot(std::promise<raft::SnapshotBytes> promise);

 private:
  void apply_effects(shard::ShardEffects& effects);
  void ask_backend(broker::session::SessionRequest asked);
  void step(shard::ShardInput&& input, const Now& now);
  // Tells the Bystanders whether this client now waits for an fsync or has been answered. Call after the step that
  // handled the client's input.
  void note_bystanders(SessionId client, Instant now_ms);
  void run_pending_inputs();
  void check_invariants();
  void sync_soon();
  void receive_batches();
  void set_wakeup(Instant at_ms);
  void start_connection(ByteStream stream, broker::session::ClientAddress address);
  // Registers a client connection with this thread. `first` is the input that hands the session to the shard.
  void add_connection(SessionId id, ByteStream stream, shard::ShardInput first);
  void remove_connection(SessionId id);
  void move_connection(shard::MoveSession move);
  // Keeps the loop running until a connection has arrived. Returns false if the loop has already ended. Callable from
  // any thread.
  bool expect_connection() { return arriving_connections_.fetch_add(1) >= 0; }
  void stop_if_idle();
  ClientConnection* connection(SessionId id);

  ShardIndex index_;
  NodeId self_;
  std::vector<std::unique_ptr<ShardThread>>& threads_;
  StallWatch& stalls_;
  boost::asio::io_context context_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
  shard::Shard shard_;
  DiskCalls disk_calls_;
  ShardDisk disk_;
  std::thread thread_;
  ShardInbox inbox_;
  std::vector<shard::ShardBatch> received_batches_;
  boost::asio::steady_timer timer_;
  Instant wakeup_at_ms_ = kNever;
  std::unordered_map<std::uint64_t, std::shared_ptr<ClientConnection>> connections_;
  std::atomic<std::size_t> client_count_{0};  // size of connections_, for other threads
  std::atomic<bool> has_had_clients_{false};  // set before the first client connection is read
  // The number of connections moving here from other shards; negative once the loop has ended.
  std::atomic<std::int64_t> arriving_connections_{0};
  std::uint64_t last_session_;
  std::vector<shard::ShardInput> pending_inputs_;  // inputs that arrived while another was being processed
  std::vector<shard::ShardInput> running_inputs_;
  shard::ShardEffects effects_;
  std::vector<std::promise<raft::SnapshotBytes>> awaited_snapshots_;
  PeerDriver* peer_driver_ = nullptr;
  LoginBackends* logins_ = nullptr;
  bool is_running_input_ = false;
  std::chrono::steady_clock::time_point next_check_at_;  // when the invariants are checked next
  bool sync_scheduled_ = false;
  bool shutting_down_ = false;
  bool waits_for_controller_shard_ = index_ != shard::kControllerShard;
};

}  // namespace warren::server
