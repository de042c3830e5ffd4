#include "server/transport/tls_session.hpp"

#include <fmt/core.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <array>
#include <boost/asio/error.hpp>
#include <boost/beast/core/buffers_suffix.hpp>
#include <cerrno>
#include <cstring>

#include "base/check.hpp"
#include "manage/secret/psk.hpp"

namespace warren::server {

namespace asio = boost::asio;

namespace {

// An idle connection has no buffer.
constexpr std::size_t kReadAheadBytes = 64 << 10;
// One write encrypts about this much, and then lets other connections have their turn.
constexpr std::size_t kWrittenBytesMax = 1 << 20;

SSL* new_session(const TlsContext& context) {
  SSL* const tls = SSL_new(context.get());
  WARREN_CHECK(tls != nullptr, "the machine has memory for a connection");
  return tls;
}

void set_cork(const SSL* tls, int on) { ::setsockopt(SSL_get_fd(tls), IPPROTO_TCP, TCP_CORK, &on, sizeof on); }

// The error is an alert that the peer has sent.
bool is_alert(unsigned long code) {
  return ERR_GET_LIB(code) == ERR_LIB_SSL && ERR_GET_REASON(code) > SSL_AD_REASON_OFFSET;
}

// The first bytes of the peer are no TLS record.
bool is_plaintext(unsigned long code) {
  if (ERR_GET_LIB(code) != ERR_LIB_SSL) return false;
  const int reason = ERR_GET_REASON(code);
  return reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_HTTP_REQUEST || reason == SSL_R_HTTPS_PROXY_REQUEST;
}

}  // namespace

void TlsSession::Free::operator()(SSL* tls) const { SSL_free(tls); }

TlsSession::TlsSession(const TlsContext& context, TlsSide side, int socket) : tls_(new_session(context)) {
  WARREN_CHECK(SSL_set_fd(tls_.get(), socket) == 1, "the machine has memory for a connection");
  if (side == TlsSide::accepting)
    SSL_set_accept_state(tls_.get());
  else
    SSL_set_connect_state(tls_.get());
}

TlsSession::TlsSession(const Secret& key, TlsSide side, int socket) : TlsSession(TlsContext::for_psk(), side, socket) {
  manage::set_psk(tls_.get(), key);
}

bool TlsSession::expect_server(const std::string& name) {
  // An address is not sent as a server name (RFC 6066, 3).
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls_.get()), name.c_str()) == 1) return true;
  return SSL_set_tlsext_host_name(tls_.get(), name.c_str()) == 1 && SSL_set1_host(tls_.get(), name.c_str()) == 1;
}

bool TlsSession::is_ready() const { return SSL_is_init_finished(tls_.get()) == 1; }

void TlsSession::shake_hands(Error& error) {
  error = error_;
  if (error) return;
  ERR_clear_error();
  const int result = SSL_do_handshake(tls_.get());
  if (result != 1) error = on_failure(result, read_waits_for_);
}

std::size_t TlsSession::read(asio::mutable_buffer to, Error& error) {
  std::size_t total = 0;
  // One system call for several records. Not during the handshake, where write() reads too, and would take input for
  // whose arrival the reader still waits. Nor while the reader wants little, as it does before a login.
  if (is_ready() && to.size() >= SSL3_RT_MAX_PLAIN_LENGTH) {
    SSL_set_read_ahead(tls_.get(), 1);
    SSL_set_default_read_buffer_len(tls_.get(), kReadAheadBytes);
  }
  error = error_;
  while (!error && total < to.size()) {
    ERR_clear_error();
    std::size_t bytes = 0;
    const int result = SSL_read_ex(tls_.get(), static_cast<char*>(to.data()) + total, to.size() - total, &bytes);
    total += bytes;
    if (result != 1) error = on_failure(result, read_waits_for_);
  }
  has_input_ = error != asio::error::would_block;
  // The next call reports the error.
  if (total > 0) error.clear();
  return total;
}

std::size_t TlsSession::write(std::span<const asio::const_buffer> buffers, Error& error) {
  constexpr std::size_t kRecordBytes = SSL3_RT_MAX_PLAIN_LENGTH;
  std::array<char, kRecordBytes> gathered;
  error = error_;
  const std::size_t wanted = std::min(asio::buffer_size(buffers), kWrittenBytesMax);
  if (wanted <= kRecordBytes)
    return write_record({gathered.data(), asio::buffer_copy(asio::buffer(gathered), buffers)}, error);
  // Without the cork, each record would be a packet of its own and wake the receiver.
  set_cork(tls_.get(), 1);
  boost::beast::buffers_suffix rest(buffers);
  std::size_t total = 0;
  while (!error && total < wanted) {
    const asio::const_buffer first = *rest.begin();
    const std::size_t bytes =
        write_record(first.size() >= kRecordBytes
                         ? asio::buffer(first, kRecordBytes)
                         : asio::const_buffer(gathered.data(), asio::buffer_copy(asio::buffer(gathered), rest)),
                     error);
    rest.consume(bytes);
    total += bytes;
  }
  set_cork(tls_.get(), 0);
  // The next call reports the error.
  if (total > 0) error.clear();
  return total;
}

std::size_t TlsSession::write_record(asio::const_buffer bytes, Error& error) {
  if (error || bytes.size() == 0) return 0;
  ERR_clear_error();
  std::size_t written = 0;
  const int result = SSL_write_ex(tls_.get(), bytes.data(), bytes.size(), &written);
  write_waits_for_ = Wait::wait_write;  // an earlier write may have waited for the handshake
  if (result != 1) error = on_failure(result, write_waits_for_);
  return written;
}

void TlsSession::shut_down_output() {
  if (!error_ && is_ready()) SSL_shutdown(tls_.get());
}

// Returns would_block, or sets error_ and returns it.
TlsSession::Error TlsSession::on_failure(int result, Wait& waits_for) {
  const int cause = errno;
  switch (SSL_get_error(tls_.get(), result)) {
    case SSL_ERROR_WANT_READ: waits_for = Wait::wait_read; return asio::error::would_block;
    case SSL_ERROR_WANT_WRITE: waits_for = Wait::wait_write; return asio::error::would_block;
    case SSL_ERROR_ZERO_RETURN: return error_ = asio::error::eof;
    case SSL_ERROR_SYSCALL:
      return error_ = cause != 0 ? Error(cause, boost::system::system_category()) : Error(asio::error::eof);
    default: on_tls_failure(); return error_ = make_error_code(boost::system::errc::protocol_error);
  }
}

void TlsSession::on_tls_failure() {
  const unsigned long code = ERR_peek_error();
  const std::string reason = take_tls_reason();
  peer_is_plaintext_ = is_plaintext(code);
  if (peer_is_plaintext_) {
    failure_ = "it does not use TLS, which this node requires";
  } else if (const long verified = SSL_get_verify_result(tls_.get()); verified != X509_V_OK) {
    failure_ = fmt::format("its certificate was rejected: {}", X509_verify_cert_error_string(verified));
  } else {
    failure_ = fmt::format("{}: {}", is_alert(code) ? "it sent a TLS alert" : "TLS failed", reason);
  }
}

}  // namespace warren::server
