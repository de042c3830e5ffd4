#include "server/links/link_socket.hpp"

#include <sys/socket.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/post.hpp>
#include <utility>
#include <vector>

#include "base/exception_guard.hpp"
#include "server/admin/offload.hpp"
#include "server/log.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// ---- connecting ----

void LinkSocket::connect(ShardThread& thread, broker::session::ClientAddress client) {
  int pair[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
    return fail(error_code(errno, boost::system::system_category()));
  thread.accept_internal(pair[1], std::move(client));
  error_code error;
  socket_.assign(tcp::v4(), pair[0], error);  // reads and writes do not depend on the address family
  if (!error) return start();
  ::close(pair[0]);
  fail(error);
}

void LinkSocket::connect(shovel::Uri uri, std::string vhost) {
  uri_ = std::move(uri);
  vhost_ = std::move(vhost);
  if (!uri_.tls) return resolve();
  offload_if(
      true, socket_.get_executor(), [options = *uri_.tls] { return TlsContext::read(options, "uri"); },
      [self = shared_from_this()](TlsContext::ReadResult context) {
        if (!context) return self->fail(context.error());
        self->tls_ = *context;
        if (self->owner_ != nullptr) self->resolve();
      },
      [self = shared_from_this()](std::string_view description) { self->fail_after_exception(description); });
}

void LinkSocket::resolve() {
  error_code error;
  if (const asio::ip::address address = asio::ip::make_address(uri_.host, error); !error)
    return connect(Lookup::Results::create(tcp::endpoint(address, uri_.port), {}, {}));
  const auto on_resolved = [weak = weak_from_this()](error_code failed, const Lookup::Results& found) {
    const std::shared_ptr<LinkSocket> self = weak.lock();
    if (self && failed) self->fail(failed);
    if (self && !failed) self->connect(found);
  };
  lookup_ = Lookup::start(socket_.get_executor(), uri_.host, uri_.port, on_resolved, vhost_);
}

void LinkSocket::connect(const Lookup::Results& addresses) {
  asio::async_connect(socket_, addresses, [self = shared_from_this()](error_code error, const tcp::endpoint&) {
    if (self->owner_ != nullptr) {
      if (error)
        self->fail(error);
      else
        self->start();
    }
  });
}

void LinkSocket::start() {
  std::unique_ptr<TlsSession> session;
  if (tls_) {
    session = std::make_unique<TlsSession>(*tls_, TlsSide::connecting, socket_.native_handle());
    if (!uri_.tls->server_name.empty() && !session->expect_server(uri_.tls->server_name))
      return fail("invalid server name");
  }
  stream_.emplace(std::move(socket_), std::move(session));
  if (!output_.empty()) send();
  wait_for_input();
}

// ---- input ----

void LinkSocket::set_reading(bool on) {
  is_reading_ = on;
  wait_for_input();
}

// During the handshake of TLS, the first write reads too.
void LinkSocket::wait_for_input() {
  if (owner_ == nullptr || !is_reading_ || !stream_ || !stream_->is_ready() || std::exchange(waits_for_input_, true))
    return;
  stream_->wait_readable([self = shared_from_this()](error_code) {
    self->waits_for_input_ = false;
    if (self->owner_ != nullptr && self->is_reading_) self->read();
  });
}

void LinkSocket::read() {
  thread_local std::vector<char> input(128 << 10);
  error_code error;
  const std::size_t bytes = stream_->read_some(asio::buffer(input), error);
  const auto take_input = [&] {
    if (bytes != 0) owner_->on_bytes(id_, {input.data(), bytes});
    if (error && error != asio::error::would_block) return fail(error);
    wait_for_input();
  };
  guard_exceptions(take_input, [this](std::string_view description) { fail_after_exception(description); });
}

// ---- output ----

void LinkSocket::write(ByteBuffer bytes) {
  output_ = std::move(bytes);
  sent_bytes_ = 0;
  if (stream_) send();
}

void LinkSocket::send() {
  error_code error;
  while (!error && sent_bytes_ < output_.size()) {
    WriteBuffers buffers(sent_bytes_);
    buffers.add(output_.data(), output_.size());
    sent_bytes_ += stream_->write_some(buffers, error);
  }
  wait_for_input();
  if (error == asio::error::would_block)
    return stream_->wait_writable([self = shared_from_this()](error_code) {
      if (self->owner_ != nullptr) self->send();
    });
  if (error) return fail(error);
  asio::post(socket_.get_executor(), [self = shared_from_this()] {
    if (self->owner_ != nullptr) self->owner_->on_written(self->id_, std::move(self->output_));
  });
}

// ---- the end ----

void LinkSocket::fail(error_code error) {
  if (const TlsSession* session = stream_ ? stream_->tls() : nullptr; session != nullptr && !session->failure().empty())
    return fail(session->failure());
  fail(error == asio::error::eof ? "the broker closed the connection" : error.message());
}

void LinkSocket::fail(std::string reason) {
  asio::post(socket_.get_executor(), [self = shared_from_this(), reason = std::move(reason)] {
    if (self->owner_ != nullptr) self->owner_->on_closed(self->id_, reason);
  });
}

void LinkSocket::fail_after_exception(std::string_view description) {
  log(closed_after_exception("shovel or federation link connection", description));
  is_reading_ = false;
  fail("internal error; see the node's log for details");
}

void LinkSocket::close() {
  owner_ = nullptr;
  if (lookup_) lookup_->cancel();
  error_code ignored;
  socket_.close(ignored);
  if (stream_) stream_->close();
}

}  // namespace warren::server
