// TLS for connections to an authentication backend.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "base/result.hpp"
#include "server/settings/login_settings.hpp"
#include "server/transport/tls_session.hpp"

namespace warren::server {

// Creates TLS sessions for a backend. Rereads the certificate files periodically, so that renewed certificates need no
// restart. Thread-safe.
class BackendTls {
 public:
  // `section`: the common prefix of the setting names. Throws std::runtime_error if a file cannot be used.
  BackendTls(BackendTlsSettings settings, std::string section);

  // Returns a session that verifies the certificate and host name as configured, or null if the host name is invalid.
  // The preconditions are those of TlsSession.
  std::unique_ptr<TlsSession> begin_session(int socket, const std::string& host);

 private:
  const BackendTlsSettings settings_;
  const std::string section_;
  std::mutex mutex_;
  std::shared_ptr<const TlsContext> context_;  // built from the certificate files; never null
  Instant read_at_;
};

}  // namespace warren::server
