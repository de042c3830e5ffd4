#include "server/peers/acceptor.hpp"

#include <fmt/core.h>

#include <stdexcept>
#include <utility>

#include "base/exception_guard.hpp"
#include "server/log.hpp"
#include "server/transport/bind_acceptor.hpp"

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr std::size_t kPendingPeersMax = 128;
constexpr std::chrono::seconds kHandshakeTimeout{5};
constexpr std::chrono::seconds kRefusedCloseTimeout{1};
constexpr std::chrono::milliseconds kPeerAcceptRetry{100};
constexpr std::chrono::seconds kRefusalLogInterval{1};

// Returns step(), or a refusal if it throws. Anyone who can reach the port gets this far.
template <class Step>
manage::PeerHandshake::Step guarded_handshake_step(Step&& step) {
  manage::PeerHandshake::Step result;
  guard_exceptions([&] { result = step(); },
                   [&](std::string_view description) {
                     log(closed_after_exception("connection to the cluster port", description));
                     result.error = cluster::PeerError{"internal error"};
                   });
  return result;
}

}  // namespace

PeerAcceptor::PeerAcceptor(asio::io_context& context, PeerIdentity self, const std::string& address, std::uint16_t port,
                           AcceptHandler handler)
    : context_(context),
      self_(std::move(self)),
      handler_(std::move(handler)),
      acceptor_(context),
      retry_timer_(std::make_shared<asio::steady_timer>(context)) {
  listen(address, port);
  accept();
}

void PeerAcceptor::listen(const std::string& address, std::uint16_t port) {
  std::string why = bind_acceptor(acceptor_, {address, port});
  error_code error;
  if (why.empty()) acceptor_.listen(asio::socket_base::max_listen_connections, error);
  if (error) why = error.message();
  if (why.empty()) return;
  throw std::runtime_error(
      fmt::format("cannot listen for other nodes on port {} ({}): {}; choose another with "
                  "--cluster-port",
                  port, address, why));
}

std::uint16_t PeerAcceptor::port() const {
  error_code error;
  return acceptor_.local_endpoint(error).port();
}

void PeerAcceptor::accept() {
  acceptor_.async_accept([this, alive = std::weak_ptr(retry_timer_)](error_code error, tcp::socket socket) {
    if (error == asio::error::operation_aborted || alive.expired() || !acceptor_.is_open()) return;
    if (!error) {
      start_handshake(std::move(socket));
      return accept();
    }
    // Probably out of file descriptors.
    retry_timer_->expires_after(kPeerAcceptRetry);
    retry_timer_->async_wait([this, alive](error_code cancelled) {
      if (!cancelled && !alive.expired() && acceptor_.is_open()) accept();
    });
  });
}

void PeerAcceptor::start_handshake(tcp::socket socket) {
  if (pending_peers_.size() >= kPendingPeersMax) drop(pending_peers_.at(crowd_.first_to_evict()));
  const auto peer = std::make_shared<PendingPeer>(
      PendingPeer{++last_number_,
                  std::make_shared<FrameSocket>(ByteStream(std::move(socket), self_.tls().get(), TlsSide::accepting)),
                  manage::PeerHandshake(self_), asio::steady_timer(context_)});
  pending_peers_.emplace(peer->number, peer);
  crowd_.add(peer->number, peer->socket->peer_host());
  start_deadline(peer, kHandshakeTimeout);
  peer->socket->start({
      [this, peer](std::string_view bytes) {
        on_handshake_step(peer, guarded_handshake_step([&] { return peer->handshake.on_preamble(bytes); }));
      },
      [this, peer](cluster::PeerFrame kind, std::string_view payload) {
        on_handshake_step(peer, guarded_handshake_step([&] { return peer->handshake.on_frame(kind, payload); }));
      },
      [this, peer](const std::string& why) {
        // A connection that closes without sending anything only probed the port.
        if (peer->socket->closed_by_peer() && !peer->socket->has_preamble()) return drop(peer);
        if (peer->socket->has_tls_failure()) handler_.on_refused({}, {why});
        refuse(peer, why);
      },
  });
}

void PeerAcceptor::start_deadline(const PendingPeerRef& peer, std::chrono::seconds time) {
  peer->deadline.expires_after(time);
  peer->deadline.async_wait([this, weak = std::weak_ptr(peer)](error_code error) {
    const PendingPeerRef late = weak.lock();
    if (error || !late || !late->socket || late->socket->closed()) return;
    if (!late->closing) refuse(late, "handshake timed out");
    drop(late);
  });
}

void PeerAcceptor::on_handshake_step(const PendingPeerRef& peer, const manage::PeerHandshake::Step& step) {
  if (!peer->socket->carry_out(step, TlsSide::accepting)) return refuse(peer, "cannot begin to encrypt");
  if (step.error) {
    const std::string& name = peer->handshake.peer();
    if (!step.is_error_of_peer && (!name.empty() || step.error->kind == cluster::PeerError::Kind::tls_required))
      handler_.on_refused(name, *step.error);
    return refuse(peer, step.error->text);
  }
  if (!step.done) return;
  peer->deadline.cancel();
  forget(*peer);
  peer->socket->set_proven_secret(peer->handshake.secret());
  handler_.on_accepted(std::exchange(peer->socket, nullptr), peer->handshake.connector_hello());
}

// A rejected connection counts until it is closed.
void PeerAcceptor::refuse(const PendingPeerRef& peer, const std::string& why) {
  log_refusal(fmt::format("peer: rejected connection from {}: {}", peer->socket->peer_address(), why));
  if (peer->socket->closed()) return drop(peer);
  peer->closing = true;
  peer->socket->close_when_written();
  start_deadline(peer, kRefusedCloseTimeout);
}

void PeerAcceptor::drop(PendingPeerRef peer) {
  peer->deadline.cancel();
  peer->socket->close();
  forget(*peer);
}

void PeerAcceptor::forget(const PendingPeer& peer) {
  crowd_.remove(peer.number);
  pending_peers_.erase(peer.number);
}

void PeerAcceptor::log_refusal(const std::string& line) {
  const auto now = std::chrono::steady_clock::now();
  ++unlogged_refusals_;
  if (now - last_logged_at_ < kRefusalLogInterval) return;
  last_logged_at_ = now;
  handler_.log({unlogged_refusals_ == 1
                    ? line
                    : fmt::format("{} ({} earlier rejections not logged)", line, unlogged_refusals_ - 1),
                LogLevel::warning});
  unlogged_refusals_ = 0;
}

void PeerAcceptor::close() {
  error_code ignored;
  acceptor_.close(ignored);
  retry_timer_->cancel();
  for (const auto& [number, peer] : pending_peers_) {
    peer->deadline.cancel();
    peer->socket->close();
  }
  pending_peers_.clear();
  crowd_ = {};
}

}  // namespace warren::server
