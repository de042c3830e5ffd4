// A TCP connection, in plain text or over TLS, for a library that expects its calls to block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "server/auth/backend_tls.hpp"

namespace warren::server {

// A blocking TCP connection. No call blocks beyond the deadline, or once `stop` is signalled. After the first failure,
// every call fails.
class BlockingStream {
 public:
  // `stop`: a descriptor that becomes readable when all calls must end. Requires: it outlives this.
  explicit BlockingStream(int stop) : stop_(stop) {}
  ~BlockingStream();
  BlockingStream(const BlockingStream&) = delete;
  BlockingStream& operator=(const BlockingStream&) = delete;

  // Sets the deadline and the input limit for all following calls together.
  void set_limits(Instant deadline, std::size_t input_bytes_max);

  // Connects to the host. Call it once, before any other I/O. On failure, this and the following functions return false
  // or nullopt.
  bool connect(const std::string& host, std::uint16_t port);
  bool start_tls(BackendTls& tls, const std::string& host);
  // Read or write at least one byte, and return how many; nullopt on failure.
  std::optional<std::size_t> read(std::span<char> to);
  std::optional<std::size_t> write(std::string_view bytes);

  int socket() const { return socket_; }
  // The reason for the first failure; empty if there was none.
  const std::string& failure() const { return failure_; }

 private:
  using Error = boost::system::error_code;

  // Repeats `attempt` while it sets would_block. In between, waits for the socket to be writable if `for_output` is
  // set, and otherwise readable.
  template <class Attempt>
  std::optional<std::size_t> transfer(bool for_output, const Attempt& attempt);
  // Waits for the socket. Returns false if `until` is reached or `stop` is signalled.
  bool wait(bool for_output, Instant until) const;
  bool fail(std::string why);

  const int stop_;
  int socket_ = -1;
  std::unique_ptr<TlsSession> tls_;  // the TLS session; null for plain text
  Instant deadline_ = 0;
  std::size_t input_bytes_left_ = 0;
  std::string failure_;
};

}  // namespace warren::server
