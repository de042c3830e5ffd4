// A blocking TCP connection for warrenctl, with one deadline for all calls.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace warren::ctl {

// A blocking TCP or TLS connection. Each call stores its outcome in error(), which is boost::beast::error::timeout
// after the deadline.
class BlockingConnection {
 public:
  using Error = boost::system::error_code;
  using TlsStream = boost::asio::ssl::stream<boost::beast::tcp_stream&>;

  // Connects to the host. `timeout_ms` sets one deadline for all calls; if it is negative, there is no deadline.
  BlockingConnection(const std::string& host, std::uint16_t port, std::int64_t timeout_ms) : stream_(context_) {
    expire_after(timeout_ms);
    boost::asio::ip::tcp::resolver resolver(context_);
    const auto found = resolver.resolve(host, std::to_string(port), error_);
    if (error_) return;
    stream_.async_connect(found, [this](Error error, auto) { error_ = error; });
    wait();
  }

  void expire_after(std::int64_t timeout_ms) {
    if (timeout_ms >= 0) stream_.expires_after(std::chrono::milliseconds(timeout_ms));
  }
  // Performs a TLS client handshake on the connection. `configure` is called with the TlsStream first.
  template <class Configure>
  void start_tls(boost::asio::ssl::context& settings, const Configure& configure) {
    configure(tls_.emplace(stream_, settings));
    tls_->async_handshake(TlsStream::client, [this](Error error) { error_ = error; });
    wait();
  }
  // Calls start(stream, handler), which must begin one asynchronous read or write, and waits for its completion.
  template <class Start>
  Error transfer(const Start& start) {
    const auto done = [this](Error error, std::size_t) { error_ = error; };
    if (tls_)
      start(*tls_, done);
    else
      start(stream_, done);
    wait();
    return error_;
  }
  Error error() const { return error_; }

 private:
  void wait() {
    context_.restart();
    context_.run();
  }

  boost::asio::io_context context_{1};
  boost::beast::tcp_stream stream_;
  std::optional<TlsStream> tls_;
  Error error_;
};

}  // namespace warren::ctl
