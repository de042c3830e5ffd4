#include "server/auth/blocking_stream.hpp"

#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <utility>

#include "server/auth/backend_driver.hpp"
#include "server/clocks.hpp"
#include "server/transport/lookup.hpp"

namespace warren::server {

namespace asio = boost::asio;

namespace {

constexpr std::string_view kTooLate = "timed out waiting for a response";

bool is_readable(int descriptor) {
  pollfd watched{descriptor, POLLIN, 0};
  return ::poll(&watched, 1, 0) > 0;
}

Result<Lookup::Results, std::string> resolve_until(const std::string& host, std::uint16_t port, Instant deadline,
                                                   int stop) {
  constexpr std::chrono::milliseconds kStopCheck{50};
  asio::io_context context(1);
  const auto work = asio::make_work_guard(context);
  std::optional<Result<Lookup::Results, std::string>> found;
  const auto on_resolved = [&found](boost::system::error_code error, const Lookup::Results& addresses) {
    found = error ? Result<Lookup::Results, std::string>(error.message()) : addresses;
  };
  const std::shared_ptr<Lookup> lookup =
      Lookup::start(context.get_executor(), host, port, on_resolved, kBackendLookups);
  while (!found && read_instant() < deadline && !is_readable(stop)) context.run_one_for(kStopCheck);
  lookup->cancel();
  return found.value_or(std::string("the DNS server did not respond"));
}

std::size_t bytes_or_error(ssize_t result, boost::system::error_code& error) {
  error = result > 0    ? boost::system::error_code()
          : result == 0 ? asio::error::eof
                        : boost::system::error_code(errno, asio::error::get_system_category());
  return result > 0 ? static_cast<std::size_t>(result) : 0;
}

}  // namespace

BlockingStream::~BlockingStream() {
  tls_.reset();
  if (socket_ >= 0) ::close(socket_);
}

void BlockingStream::set_limits(Instant deadline, std::size_t input_bytes_max) {
  deadline_ = deadline;
  input_bytes_left_ = input_bytes_max;
}

bool BlockingStream::connect(const std::string& host, std::uint16_t port) {
  const Result<Lookup::Results, std::string> addresses = resolve_until(host, port, deadline_, stop_);
  if (!addresses) return fail(addresses.error());
  int error = EHOSTUNREACH;
  auto left = static_cast<Instant>(addresses->size());
  for (const asio::ip::tcp::endpoint address : *addresses) {
    // A domain name resolves to all its domain controllers, and the first one may be unresponsive.
    const Instant until = read_instant() + (deadline_ - read_instant()) / left--;
    if (socket_ >= 0) ::close(socket_);
    socket_ = ::socket(address.protocol().family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    error = socket_ < 0 || ::connect(socket_, address.data(), static_cast<socklen_t>(address.size())) != 0 ? errno : 0;
    socklen_t error_bytes = sizeof error;
    if (error == EINPROGRESS &&
        (!wait(true, until) || ::getsockopt(socket_, SOL_SOCKET, SO_ERROR, &error, &error_bytes) != 0))
      error = ETIMEDOUT;
    if (error != 0) continue;
    const int on = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return true;
  }
  return fail(std::system_category().message(error));
}

bool BlockingStream::start_tls(BackendTls& tls, const std::string& host) {
  tls_ = tls.begin_session(socket_, host);
  if (tls_ == nullptr) return fail("the host name is invalid");
  const auto shake_hands = [this](Error& error) {
    tls_->shake_hands(error);
    return std::size_t{0};
  };
  return transfer(false, shake_hands).has_value();
}

std::optional<std::size_t> BlockingStream::read(std::span<char> to) {
  if (input_bytes_left_ == 0) fail("the response is too large");
  to = to.first(std::min(to.size(), input_bytes_left_));
  const std::optional<std::size_t> bytes = transfer(false, [&](Error& error) {
    return tls_ ? tls_->read(asio::buffer(to.data(), to.size()), error)
                : bytes_or_error(::recv(socket_, to.data(), to.size(), 0), error);
  });
  input_bytes_left_ -= bytes.value_or(0);
  return bytes;
}

std::optional<std::size_t> BlockingStream::write(std::string_view bytes) {
  const asio::const_buffer buffers[] = {asio::buffer(bytes)};
  return transfer(true, [&](Error& error) {
    return tls_ ? tls_->write(buffers, error)
                : bytes_or_error(::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL), error);
  });
}

template <class Attempt>
std::optional<std::size_t> BlockingStream::transfer(bool for_output, const Attempt& attempt) {
  while (failure_.empty()) {
    Error error;
    const std::size_t bytes = attempt(error);
    if (bytes != 0 || !error) return bytes;
    // TLS may have to write in order to read, and the other way round.
    const bool needs_output = tls_ == nullptr ? for_output
                                              : (for_output ? tls_->write_waits_for() : tls_->read_waits_for()) ==
                                                    TlsSession::Wait::wait_write;
    if (error != asio::error::would_block)
      fail(tls_ && !tls_->failure().empty() ? tls_->failure()
           : error == asio::error::eof      ? "the server closed the connection"
                                            : error.message());
    else if (!wait(needs_output, deadline_))
      fail(std::string(kTooLate));
  }
  return std::nullopt;
}

bool BlockingStream::wait(bool for_output, Instant until) const {
  pollfd watched[] = {{socket_, static_cast<short>(for_output ? POLLOUT : POLLIN), 0}, {stop_, POLLIN, 0}};
  for (Instant left = until - read_instant(); left > 0; left = until - read_instant())
    if (::poll(watched, std::size(watched), static_cast<int>(left)) > 0) return watched[1].revents == 0;
  return false;
}

bool BlockingStream::fail(std::string why) {
  if (failure_.empty()) failure_ = std::move(why);
  return false;
}

}  // namespace warren::server
