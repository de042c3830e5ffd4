// TLS for the connections of the load generator.
#pragma once

#include <openssl/types.h>
#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <string_view>

namespace warren::perf {

// The client side of a TLS connection. It does not verify the broker's certificate, and resumes the TLS session of the
// last connection that its thread closed.
class TlsClient {
 public:
  static constexpr std::size_t kRecordBytesMax = 16 << 10;

  // Performs the handshake, or throws BrokerError. Requires: the socket is in blocking mode, and outlives this object.
  explicit TlsClient(int socket);
  ~TlsClient();

  // send() and receive() work like the system calls send() and recv(), including errno. Received bytes that are not
  // returned stay in the socket, so poll() reports them.
  ssize_t send(std::string_view bytes);
  // Reads decrypted bytes into `to`. Requires: the buffer can hold a whole TLS record.
  ssize_t receive(char* to, std::size_t bytes_max);

 private:
  ssize_t on_failure() const;

  std::unique_ptr<SSL, void (*)(SSL*)> tls_;
};

}  // namespace warren::perf
