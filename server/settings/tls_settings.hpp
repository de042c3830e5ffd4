// Settings of a TLS server, one per kind of listener.
#pragma once

#include <string>
#include <vector>

#include "base/secret.hpp"

namespace warren::server {

// The keys ssl_options.*, management.ssl.* and prometheus.ssl.* of rabbitmq.conf.
struct TlsSettings {
  std::string certificate_file;            // certfile: a PEM file with the certificate, followed by its chain
  std::string key_file;                    // keyfile: a PEM file with the private key
  Secret key_password;                     // password of key_file
  std::string ca_file;                     // cacertfile: a PEM file with the trusted issuers of client certificates
  bool verify_peer = false;                // verify: ask clients for a certificate, and reject an invalid one
  bool requires_peer_certificate = false;  // fail_if_no_peer_cert: reject clients without a certificate
  int depth = 10;  // the maximum number of issuers between a client's certificate and a trusted one
  std::vector<std::string> versions = {"tlsv1.3", "tlsv1.2"};
  std::vector<std::string> ciphers;  // the allowed ciphers by their OpenSSL names; if empty, OpenSSL's defaults
  bool honor_cipher_order = true;
  std::string dh_file;
  bool sends_session_tickets = false;  // session_tickets: send TLS 1.3 session tickets
  bool offers_http2 = false;           // offer HTTP/2 through ALPN; not a setting

  bool operator==(const TlsSettings&) const = default;
};

}  // namespace warren::server
