#include "server/peers/connector.hpp"

#include <fmt/core.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/post.hpp>
#include <utility>

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

Connector::Connector(asio::io_context& context, const PeerIdentity& self, cluster::ConnectionPurpose purpose,
                     ConnectTarget to, ConnectHandler outcome)
    : target_(std::move(to)),
      tls_(self.tls()),
      handshake_(self, purpose, target_.name, target_.lane),
      handler_(std::move(outcome)),
      socket_(context),
      deadline_(context) {}

std::shared_ptr<Connector> Connector::start(asio::io_context& context, const PeerIdentity& self,
                                            cluster::ConnectionPurpose purpose, ConnectTarget to,
                                            ConnectHandler outcome) {
  auto connector = std::make_shared<Connector>(context, self, purpose, std::move(to), std::move(outcome));
  connector->deadline_.expires_after(connector->target_.timeout);
  connector->deadline_.async_wait([connector](error_code error) {
    if (!error) connector->finish(nullptr, {fmt::format("no answer within {} ms", connector->target_.timeout.count())});
  });
  connector->resolve();
  return connector;
}

Connector::~Connector() {
  if (lookup_) lookup_->cancel();
}

void Connector::resolve() {
  error_code error;
  const asio::ip::address address = asio::ip::make_address(target_.host, error);
  if (!error) {
    const tcp::endpoint endpoint(address, target_.port);
    return connect(tcp::resolver::results_type::create(endpoint, target_.host, std::to_string(target_.port)));
  }
  lookup_ = Lookup::start(deadline_.get_executor(), target_.host, target_.port,
                          [weak = weak_from_this()](error_code failed, const Lookup::Results& addresses) {
                            const std::shared_ptr<Connector> self = weak.lock();
                            if (!self || self->finished_) return;
                            if (failed) return self->finish(nullptr, {failed.message()});
                            self->connect(addresses);
                          });
}

void Connector::connect(const tcp::resolver::results_type& addresses) {
  asio::async_connect(socket_, addresses, [self = shared_from_this()](error_code error, const tcp::endpoint&) {
    if (self->finished_) return;
    if (error) return self->finish(nullptr, {error.message()});
    self->start_handshake();
  });
}

void Connector::start_handshake() {
  frame_socket_ = std::make_shared<FrameSocket>(ByteStream(std::move(socket_), tls_.get(), TlsSide::connecting));
  frame_socket_->start({
      [self = shared_from_this()](std::string_view preamble) {
        self->on_handshake_step(self->handshake_.on_preamble(preamble));
      },
      [self = shared_from_this()](cluster::PeerFrame kind, std::string_view payload) {
        self->on_handshake_step(self->handshake_.on_frame(kind, payload));
      },
      [self = shared_from_this()](const std::string& why) {
        self->is_refused_ = self->frame_socket_ && self->frame_socket_->has_tls_failure();
        self->finish(nullptr, {why});
      },
  });
  frame_socket_->send(handshake_.first_bytes());
}

void Connector::on_handshake_step(const manage::PeerHandshake::Step& step) {
  if (finished_) return;
  if (!frame_socket_->carry_out(step, TlsSide::connecting)) return finish(nullptr, {"cannot begin to encrypt"});
  is_refused_ = step.error.has_value();
  if (is_refused_) return finish(nullptr, *step.error);
  if (!step.done) return;
  frame_socket_->set_proven_secret(handshake_.secret());
  finish(std::exchange(frame_socket_, nullptr), {});
}

void Connector::finish(std::shared_ptr<FrameSocket> socket, const cluster::PeerError& error) {
  if (finished_) return;
  const ConnectHandler outcome = std::move(handler_);
  cancel();
  outcome(std::move(socket), error);
}

void Connector::cancel() {
  if (std::exchange(finished_, true)) return;
  deadline_.cancel();
  if (lookup_) lookup_->cancel();
  error_code ignored;
  socket_.close(ignored);
  if (frame_socket_) frame_socket_->close_when_written();
  // One of these functions may be running.
  asio::post(deadline_.get_executor(), [outcome = std::move(handler_), frames = std::move(frame_socket_)] {});
}

}  // namespace warren::server
