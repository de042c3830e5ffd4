#include "server/shard_thread.hpp"

#include <fmt/core.h>
#include <pthread.h>
#include <sysexits.h>
#include <unistd.h>

#include <boost/asio/post.hpp>
#include <limits>
#include <optional>
#include <utility>
#include <variant>

#include "base/shared_bytes.hpp"
#include "manage/secret/random.hpp"
#include "server/auth/login_backends.hpp"
#include "server/clocks.hpp"
#include "server/disk/small_files.hpp"
#include "server/event_loop.hpp"
#include "server/log.hpp"
#include "server/peers/peer_driver.hpp"
#include "server/stalls/stall_watch.hpp"
#include "server/stalls/work_audit.hpp"

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

// A publisher, a consumer and a monitoring client.
constexpr std::size_t kFewClients = 3;

// Builds for debugging and with sanitizers spend a hundredth of their time on the shard's invariants.
#ifdef __OPTIMIZE__
constexpr bool kChecksInvariants = false;
#else
constexpr bool kChecksInvariants = true;
#endif
constexpr int kTimePerCheckTime = 100;

// Session ids of different shards never collide.
constexpr int kShardShift = 48;

// Random, so that a late message to a session of a former process reaches no session of this one.
std::uint64_t random_first_session() {
  return manage::random_value<std::uint64_t>() & ((std::uint64_t{1} << (kShardShift - 1)) - 1);
}

// Returns the client that sent the input, as Bystanders identifies it.
std::optional<SessionId> client_of(const shard::ShardInput& input) {
  if (const auto* bytes = std::get_if<shard::ClientBytes>(&input)) return bytes->session;
  if (std::holds_alternative<shard::BatchReceived>(input)) return SessionId();
  return std::nullopt;
}

}  // namespace

ShardThread::ShardThread(shard::ShardSettings settings, std::vector<std::unique_ptr<ShardThread>>& all, NodeDisk& disk,
                         persist::WalWriter wal, StallWatch& stalls)
    : index_(settings.shard),
      self_(settings.identity.self),
      threads_(all),
      stalls_(stalls),
      work_(asio::make_work_guard(context_)),
      shard_(std::move(settings)),
      disk_(disk, index_, std::move(wal), context_, disk_calls_,
            [this](shard::ShardInput input) { run_input(std::move(input)); }),
      timer_(context_),
      last_session_(random_first_session()) {}

void ShardThread::start(std::chrono::microseconds poll_time, std::function<void()> ended) {
  thread_ = std::thread([this, poll_time, ended = std::move(ended)] {
    pthread_setname_np(pthread_self(), fmt::format("shard-{}", index_).c_str());
    stalls_.enter(index_, context_, disk_calls_);
    // Recovered queues have deadlines, and may have records to write.
    run_input(shard::Tick{});
    run_event_loop(context_, poll_time);
    stalls_.leave(index_);
    if (const std::uint64_t lost = shard_.waiting_publishes(); lost != 0)
      log({fmt::format("queue_unavailable: this node is stopping, and loses up to {} messages that were published "
                       "without confirms and are still waiting for their queues",
                       lost),
           LogLevel::warning, LogCategory::queue});
    ended();
  });
}

void ShardThread::accept_client(AcceptedClient client) {
  if (context_.get_executor().running_in_this_thread())
    return start_connection(ByteStream(std::move(client.socket), std::move(client.tls)), std::move(client.address));
  error_code ignored;
  const int descriptor = client.socket.release(ignored);
  asio::post(context_, [this, descriptor, tls = std::move(client.tls), address = std::move(client.address)]() mutable {
    if (tcp::socket socket = adopt_socket(context_, descriptor); socket.is_open())
      start_connection(ByteStream(std::move(socket), std::move(tls)), std::move(address));
  });
}

void ShardThread::accept_internal(int descriptor, broker::session::ClientAddress peer) {
  asio::post(context_, [this, descriptor, peer = std::move(peer)]() mutable {
    if (tcp::socket socket = adopt_socket(context_, descriptor); socket.is_open())
      start_connection(ByteStream(std::move(socket)), std::move(peer));
  });
}

void ShardThread::start_connection(ByteStream stream, broker::session::ClientAddress address) {
  const SessionId id((static_cast<std::uint64_t>(index_) << kShardShift) | ++last_session_);
  add_connection(id, std::move(stream), shard::ClientConnected{id, std::move(address)});
}

void ShardThread::add_connection(SessionId id, ByteStream stream, shard::ShardInput first) {
  const auto added = std::make_shared<ClientConnection>(*this, id, std::move(stream));
  connections_.emplace(id.value, added);
  has_had_clients_ = true;
  client_count_ = connections_.size();
  run_input(std::move(first));
  added->start();
}

void ShardThread::remove_connection(SessionId id) {
  connections_.erase(id.value);
  client_count_ = connections_.size();
}

void ShardThread::move_connection(shard::MoveSession move) {
  ClientConnection* const leaving = connection(move.session);
  const int descriptor = leaving == nullptr ? -1 : leaving->release();
  remove_connection(move.session);
  if (!threads_[move.to]->expect_connection()) {
    move.to = index_;
    move.input.is_returned = true;
    expect_connection();
  }
  ShardThread& to = *threads_[move.to];
  asio::post(to.context_, [&to, descriptor, move = std::move(move)]() mutable {
    --to.arriving_connections_;
    if (tcp::socket socket = adopt_socket(to.context_, descriptor); socket.is_open())
      return to.add_connection(move.session, ByteStream(std::move(socket)), std::move(move.input));
    to.run_input(std::move(move.input));
    to.run_input(shard::ClientDisconnected{move.session});
  });
}

void ShardThread::post_input(shard::ShardInput input) {
  asio::post(context_, [this, input = std::move(input)]() mutable { run_input(std::move(input)); });
}

void ShardThread::post_batch(shard::ShardBatch batch) {
  if (inbox_.push(std::move(batch))) asio::post(context_, [this] { receive_batches(); });
}

void ShardThread::receive_batches() {
  inbox_.take(received_batches_);
  for (shard::ShardBatch& batch : received_batches_) run_input(shard::BatchReceived{std::move(batch)});
  received_batches_.clear();
}

void ShardThread::run_input(shard::ShardInput input) noexcept {
  if (is_running_input_) {
    pending_inputs_.push_back(std::move(input));
    return;
  }
  is_running_input_ = true;
  effects_.clear();
  const auto begin = std::chrono::steady_clock::now();
  const Now now = read_clocks();
  stalls_.on_progress(index_, now.instant_ms);
  shard_.set_large_body_bytes(shared_bytes_in_memory());
  const std::optional<SessionId> client = client_of(input);
  step(std::move(input), now);
  if (client) note_bystanders(*client, now.instant_ms);
  const auto stepped = std::chrono::steady_clock::now();
  apply_effects(effects_);
  last_work = {stepped - begin, std::chrono::steady_clock::now() - stepped};
  run_pending_inputs();
  // A sync on another thread gains nothing by waiting, nor does one for few clients.
  if (!disk_.short_sync() || (connections_.size() <= kFewClients && !sync_scheduled_)) disk_.sync_now();
  // Writes of these inputs wait for the next sync. Otherwise a client with a chain of syncs would block other clients.
  run_pending_inputs();
  is_running_input_ = false;
  sync_soon();
  if constexpr (kChecksInvariants) check_invariants();
  if (shutting_down_) stop_if_idle();
}

void ShardThread::step(shard::ShardInput&& input, const Now& now) {
  const WorkAudit audit(input);
  shard_.step(std::move(input), now, effects_);
}

void ShardThread::note_bystanders(SessionId client, Instant now_ms) {
  if (effects_.wal_needs_sync)
    disk_.bystanders().on_waiting(client);
  else if (!effects_.writes.empty() || !effects_.shard_batches.empty())
    disk_.bystanders().on_answered(client, now_ms);
}

// A check takes longer the more messages there are, so the pause after it grows with its duration.
void ShardThread::check_invariants() {
  const auto begin = std::chrono::steady_clock::now();
  if (begin < next_check_at_) return;
  shard_.check_invariants();
  next_check_at_ = begin + (std::chrono::steady_clock::now() - begin) * kTimePerCheckTime;
}

void ShardThread::run_pending_inputs() {
  while (!pending_inputs_.empty()) {
    running_inputs_.swap(pending_inputs_);
    for (shard::ShardInput& next : running_inputs_) {
      effects_.clear();
      step(std::move(next), read_clocks());
      apply_effects(effects_);
    }
    running_inputs_.clear();
  }
}

// Syncs after the sockets that are readable now, so that one sync covers them all.
void ShardThread::sync_soon() {
  if (!disk_.has_unsynced() || std::exchange(sync_scheduled_, true)) return;
  asio::post(context_, [this] {
    sync_scheduled_ = false;
    disk_.sync_now();
    sync_soon();
  });
}

ClientConnection* ShardThread::connection(SessionId id) {
  const auto found = connections_.find(id.value);
  return found == connections_.end() ? nullptr : found->second.get();
}

std::span<char> ShardThread::body_space(SessionId id) const {
  const broker::session::Session* session = shard_.sessions().session(id);
  return session == nullptr ? std::span<char>() : session->body_space();
}

bool ShardThread::has_login(SessionId id) const {
  const broker::session::Session* session = shard_.sessions().session(id);
  return session != nullptr && session->has_login();
}

void ShardThread::apply_effects(shard::ShardEffects& effects) {
  // An orderly stop would need the controller. Recovery handles this exit like a crash.
  if (!effects.fatal_error.empty()) {
    log({effects.fatal_error, LogLevel::error});
    flush_log();
    ::_exit(EX_UNAVAILABLE);
  }
  // A node that is joining does not find itself in its catalog yet.
  disk_.set_clustered(shard_.catalog().node_count() > 1 || shard_.catalog().node(self_) == nullptr);
  if (effects.saved_file) save_discarded_definitions(*effects.saved_file);
  // First, because what a client is sent must be in the WAL.
  for (SplicedBytes& write : effects.wal_writes)
    disk_.append(std::move(write), effects.wal_needs_sync, effects.wal_awaited_items);
  disk_.apply_effects(effects);
  for (shard::SendToShard& send : effects.shard_batches) threads_[send.to]->post_batch(std::move(send.batch));
  const bool sends_to_peers = !effects.peer_batches.empty() || !effects.control_messages.empty();
  peer_driver_->apply_effects(index_, effects);
  // Output to other nodes is written by a posted handler. It must not wait for a sync, so that all nodes sync at once.
  if (sends_to_peers) sync_soon();
  for (shard::WriteSocket& write : effects.writes)
    if (ClientConnection* to = connection(write.session)) to->write(std::move(write.output));
  for (const shard::SetReading& reading : effects.readings)
    if (ClientConnection* client = connection(reading.session)) client->set_reading(reading.on);
  for (const SessionId session : effects.socket_checks)
    if (ClientConnection* client = connection(session)) client->check_hang_up();
  for (const shard::CloseSocket& close : effects.closes) {
    const auto found = connections_.find(close.session.value);
    if (found == connections_.end()) continue;
    const std::shared_ptr<ClientConnection> leaving = found->second;
    leaving->close(close.at_once);
  }
  for (shard::MoveSession& move : effects.moves) move_connection(std::move(move));
  for (broker::session::SessionRequest& asked : effects.backend_requests) ask_backend(std::move(asked));
  if (effects.snapshot)
    for (auto& promise : std::exchange(awaited_snapshots_, {})) promise.set_value(effects.snapshot);
  for (const LogLine& line : effects.log) log(line);
  set_wakeup(effects.wake_at_ms);
}

void ShardThread::take_snapshot(std::promise<raft::SnapshotBytes> promise) {
  awaited_snapshots_.push_back(std::move(promise));
  run_input(shard::TakeSnapshot{});
}

void ShardThread::ask_backend(broker::session::SessionRequest asked) {
  auth::Asker asker{[this, session = asked.session, id = asked.request.id](access::BackendReplyPtr reply) {
    post_input(shard::BackendReplied{session, id, std::move(reply)});
  }};
  // The methods of a client that has left still count, but its login does not.
  if (std::holds_alternative<access::UserQuestion>(asked.request.question)) {
    const auto found = connections_.find(asked.session.value);
    if (found == connections_.end()) return;
    asker.has_left = [client = std::weak_ptr(found->second)] { return client.expired(); };
  }
  logins_->ask(std::move(asked.request), std::move(asker));
}

void ShardThread::set_wakeup(Instant at_ms) {
  if (at_ms >= wakeup_at_ms_) return;
  wakeup_at_ms_ = at_ms;
  timer_.expires_at(std::chrono::steady_clock::time_point(std::chrono::milliseconds(at_ms)));
  timer_.async_wait([this](error_code error) {
    if (error) return;
    wakeup_at_ms_ = kNever;
    run_input(shard::Tick{});
  });
}

void ShardThread::shut_down() {
  asio::post(context_, [this] {
    shutting_down_ = true;
    run_input(shard::Shutdown{});
    stop_if_idle();
  });
}

void ShardThread::on_controller_shard_ended() {
  asio::post(context_, [this] {
    waits_for_controller_shard_ = false;
    // Peers that do not know of the stop would keep the shard busy, and nothing controls its queues any more.
    peer_driver_->peers().disconnect_lanes(index_);
    stop_if_idle();
  });
}

void ShardThread::on_closed(SessionId session) {
  run_input(shard::ClientDisconnected{session});
  // The connection may be in the middle of a call: erase it later.
  asio::post(context_, [this, session] {
    remove_connection(session);
    stop_if_idle();
  });
}

void ShardThread::stop_if_idle() {
  if (!shutting_down_ || waits_for_controller_shard_) return;
  if (!connections_.empty() || !disk_.idle() || !shard_.can_stop(read_clocks().instant_ms)) return;
  std::int64_t none = 0;
  if (arriving_connections_.compare_exchange_strong(none, std::numeric_limits<std::int64_t>::min())) context_.stop();
}

}  // namespace warren::server
