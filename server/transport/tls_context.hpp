// Certificate, key, trusted authorities and protocol versions for TLS connections.
#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>

#include "base/result.hpp"
#include "server/settings/cluster_settings.hpp"
#include "server/settings/tls_settings.hpp"
#include "shovel/definitions/uri.hpp"

namespace warren::server {

// An OpenSSL context that many connections share. It requires TLS 1.2 or later, and disables renegotiation and
// compression.
class TlsContext {
 public:
  // A loaded context, or an error message for the operator that names the setting and its file.
  using ReadResult = Result<std::shared_ptr<const TlsContext>, std::string>;

  // Loads a context for connections between nodes. Both sides present a certificate and verify the other one. No
  // session is resumed.
  static ReadResult read(const TlsFiles& files);
  // Loads a context for a server. Clients resume sessions with tickets, which cost the server no memory. `section` is
  // the prefix of the setting names, such as "ssl_options".
  static ReadResult read(const TlsSettings& settings, const std::string& section);

  // Loads a context for connections to another broker or to an authentication backend. `section` names the source of
  // the options in error messages.
  static ReadResult read(const shovel::TlsOptions& options, const std::string& section);

  // Returns the context for connections between nodes that use a pre-shared key. Thread-safe.
  static const TlsContext& for_psk();

  explicit TlsContext(std::shared_ptr<SSL_CTX> context) : context_(std::move(context)) {}
  SSL_CTX* get() const { return context_.get(); }

 private:
  std::shared_ptr<SSL_CTX> context_;
};

// Returns OpenSSL's reason for the last failure, and clears its error queue.
std::string take_tls_reason();

}  // namespace warren::server
