#include "tools/perf/client/tls_client.hpp"

#include <openssl/ssl.h>

#include <cerrno>
#include <csignal>

#include "tools/perf/client/amqp_connection.hpp"

namespace warren::perf {
namespace {

thread_local std::unique_ptr<SSL_SESSION, void (*)(SSL_SESSION*)> last_session(nullptr, SSL_SESSION_free);

SSL_CTX* client_context() {
  static SSL_CTX* const kContext = [] {
    std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes without MSG_NOSIGNAL
    SSL_CTX* const context = SSL_CTX_new(TLS_client_method());
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    return context;
  }();
  return kContext;
}

}  // namespace

TlsClient::TlsClient(int socket) : tls_(SSL_new(client_context()), SSL_free) {
  SSL_set_fd(tls_.get(), socket);
  SSL_set_session(tls_.get(), last_session.get());
  if (SSL_connect(tls_.get()) != 1) throw BrokerError("the TLS handshake failed");
}

TlsClient::~TlsClient() {
  // OpenSSL resumes only sessions that were shut down.
  SSL_set_shutdown(tls_.get(), SSL_SENT_SHUTDOWN);
  last_session.reset(SSL_get1_session(tls_.get()));
}

ssize_t TlsClient::send(std::string_view bytes) {
  std::size_t sent = 0;
  return SSL_write_ex(tls_.get(), bytes.data(), bytes.size(), &sent) == 1 ? static_cast<ssize_t>(sent) : on_failure();
}

ssize_t TlsClient::receive(char* to, std::size_t bytes_max) {
  std::size_t total = 0;
  std::size_t bytes = 0;
  while (bytes_max - total >= kRecordBytesMax && SSL_read_ex(tls_.get(), to + total, kRecordBytesMax, &bytes) == 1)
    total += bytes;
  return total > 0 ? static_cast<ssize_t>(total) : on_failure();
}

ssize_t TlsClient::on_failure() const {
  const int error = SSL_get_error(tls_.get(), 0);
  errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : ECONNRESET;
  return -1;
}

}  // namespace warren::perf
