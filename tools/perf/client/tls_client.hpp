// TLS for the connections of the load generator.
#pragma once

#include <openssl/types.h>
#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <string_view>

namespace warren::perf {

// Does not verify the broker's certificate. Resumes the session of the last closed connection of its thread.
class TlsClient {
 public:
  static constexpr std::size_t kRecordBytesMax = 16 << 10;

  // Carries out the handshake, or throws BrokerError. Requires: the socket blocks now, and outlives this object.
  explicit TlsClient(int socket);
  ~TlsClient();

  // Like send() and recv(), with errno. Received bytes that are not returned stay in the socket, so poll() reports
  // them.
  ssize_t send(std::string_view bytes);
  // Requires: the buffer can hold a whole TLS record.
  ssize_t receive(char* to, std::size_t bytes_max);

 private:
  ssize_t on_failure() const;

  std::unique_ptr<SSL, void (*)(SSL*)> tls_;
};

}  // namespace warren::perf
