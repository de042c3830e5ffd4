#include "server/amqp_listener.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/socket.h>

#include <boost/asio/post.hpp>
#include <chrono>
#include <stdexcept>
#include <utility>

#include "server/log.hpp"
#include "server/transport/bind_acceptor.hpp"

namespace warren::server {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr std::chrono::milliseconds kRetry{100};

}  // namespace

// Accepts from a duplicate of the listening socket, until that is shut down. It shares nothing else with the listener,
// so it can run on another thread.
class AmqpListener::AcceptLoop : public std::enable_shared_from_this<AcceptLoop> {
 public:
  AcceptLoop(const asio::any_io_executor& executor, ListenerHandler handler)
      : handler_(std::move(handler)), acceptor_(executor), retry_timer_(executor) {}

  void start(tcp::acceptor& listening, error_code& error) {
    acceptor_.assign(listening.local_endpoint().protocol(), ::fcntl(listening.native_handle(), F_DUPFD_CLOEXEC, 0),
                     error);
    if (!error) asio::post(acceptor_.get_executor(), [self = shared_from_this()] { self->accept(); });
  }

 private:
  void accept() {
    acceptor_.async_accept([self = shared_from_this()](error_code error, tcp::socket socket) {
      if (error == asio::error::invalid_argument) return;  // the socket was shut down
      // Probably out of file descriptors: connected clients continue, others wait in the listen queue.
      if (error) return self->accept_later();
      self->handler_.on_accepted(std::move(socket));
      self->accept();
    });
  }

  void accept_later() {
    retry_timer_.expires_after(kRetry);
    retry_timer_.async_wait([self = shared_from_this()](error_code) { self->accept(); });
  }

  const ListenerHandler handler_;
  tcp::acceptor acceptor_;
  asio::steady_timer retry_timer_;
};

AmqpListener::AmqpListener(asio::io_context& context, ListenerOptions options, ListenerHandler handler)
    : options_(std::move(options)),
      handler_(std::move(handler)),
      acceptor_(context),
      retry_timer_(context),
      port_(options_.where.port) {
  if (const std::string why = bind(); !why.empty())
    throw std::runtime_error(fmt::format("cannot listen on port {} ({}): {}; choose another with {}", port_.load(),
                                         options_.where.address, why,
                                         options_.where.tls ? "listeners.ssl" : "--amqp-port or listeners.tcp"));
}

std::string AmqpListener::bind() {
  const std::string& address = options_.where.address;
  const bool claimed = !options_.choose_port || port_claim_.claim(port_);
  std::string why = bind_acceptor(acceptor_, {address, claimed ? port_.load() : std::uint16_t{0}, options_.only_ipv6});
  if (!why.empty() && options_.choose_port) why = bind_acceptor(acceptor_, {address, 0, options_.only_ipv6});
  if (why.empty()) port_ = acceptor_.local_endpoint().port();
  return why;
}

void AmqpListener::open() {
  if (!std::exchange(is_open_, true)) listen();
}

void AmqpListener::listen() {
  if (const std::string why = acceptor_.is_open() ? "" : bind(); !why.empty()) return listen_later(why);
  error_code error;
  acceptor_.listen(asio::socket_base::max_listen_connections, error);
  const asio::any_io_executor executor =
      handler_.accepting_context ? handler_.accepting_context().get_executor() : acceptor_.get_executor();
  if (!error) std::make_shared<AcceptLoop>(executor, handler_)->start(acceptor_, error);
  if (error) return listen_later(error.message());
  // Otherwise each new client would wake this thread too.
  listening_.emplace(acceptor_.release());
  is_listening_ = true;
  error_.clear();
  handler_.on_listening();
}

// Another process may take the port while the listener is closed, or between bind and listen.
void AmqpListener::listen_later(std::string_view why) {
  const std::string error = fmt::format("cannot listen on port {}: {}; the node keeps trying", port_.load(), why);
  if (std::exchange(error_, error) != error) log({error, LogLevel::error});
  error_code ignored;
  acceptor_.close(ignored);
  retry_timer_.expires_after(kRetry);
  retry_timer_.async_wait([this](error_code cancelled) {
    if (!cancelled && !error_.empty()) listen();
  });
}

void AmqpListener::close() {
  if (!std::exchange(is_open_, false)) return;
  if (listening_) ::shutdown(listening_->number(), SHUT_RDWR);
  listening_.reset();
  is_listening_ = false;
  error_.clear();
  error_code ignored;
  acceptor_.close(ignored);
  retry_timer_.cancel();
}

}  // namespace warren::server
