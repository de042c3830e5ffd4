// Addresses on which a node accepts connections.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/settings/tls_settings.hpp"

namespace warren::server {

struct ListenerSettings {
  std::string address = "::";  // an IP address; "::" also accepts IPv4
  std::uint16_t port = 0;
  bool tls = false;

  bool operator==(const ListenerSettings&) const = default;
};

// The keys listeners.tcp.*, listeners.ssl.* and proxy_protocol of rabbitmq.conf.
struct AmqpListenerSettings {
  // The AMQP listeners. If empty, Settings::listen_address and Settings::amqp_port are used.
  std::vector<ListenerSettings> listeners;
  TlsSettings tls;
  bool has_keepalive = true;    // tcp_listen_options.keepalive
  bool proxy_protocol = false;  // clients send a PROXY header (v1 or v2) first
  // The networks whose PROXY headers are trusted, such as "10.0.0.0/8"; empty for all.
  std::vector<std::string> proxy_networks;
  // The field of a client's certificate that supplies the user name for the EXTERNAL mechanism (ssl_cert_login_from).
  enum class CertificateName : std::uint8_t { distinguished_name, common_name, subject_alternative_name };
  CertificateName user_from = CertificateName::distinguished_name;
  // The type of subject alternative name that supplies the user name (ssl_cert_login_san_type).
  // `alternative_name_index` selects one of the names of that type (ssl_cert_login_san_index).
  enum class AlternativeName : std::uint8_t { dns, ip, email, uri, other_name };
  AlternativeName alternative_name = AlternativeName::dns;
  std::size_t alternative_name_index = 0;
};

// The keys management.* or prometheus.* of rabbitmq.conf. HTTP and HTTPS may both be enabled.
struct HttpListenerSettings {
  bool enabled = true;
  // The addresses to listen on. If empty, the default port is used, provided that AMQP uses its default port.
  std::vector<ListenerSettings> listeners;
  bool has_address = false;  // the operator has chosen the address of a listener
  TlsSettings tls;
  std::string path_prefix;                  // a prefix for all paths, such as "/rabbit"; may be empty
  std::size_t body_bytes_max = 20'000'000;  // the maximum size of a request body
  bool compress = true;                     // compress responses for clients that accept gzip
  int idle_timeout_ms = 60'000;       // the time limit for the next request, for its body, and for reading the response
  int requests_per_connection = 100;  // the connection closes after this many requests
  // The origins that CORS allows, such as "https://example.com" or "*" (cors.allow_origins).
  std::vector<std::string> allowed_origins;
  std::vector<std::string> allowed_hosts;  // names accepted in the Host header besides the machine's own; empty for all
  int cors_max_age_s = 1800;
  int login_lifetime_s = 8 * 3600;  // the lifetime of a login cookie
  bool takes_tokens = false;        // allow long headers for OAuth 2 tokens; set if the oauth2 backend is in use
  bool refuses_passwords = false;   // refuse password authentication (disable_basic_auth)
  std::string content_security_policy =
      "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'self'";  // csp.policy
  std::string transport_security;              // the Strict-Transport-Security header (hsts.policy); omitted if empty
  std::map<std::string, std::string> headers;  // additional response headers (headers.*), by header name
  std::string rabbitmqadmin_file;              // the file served as /cli/rabbitmqadmin, if any
};

// The registry.* keys that configure the registry's listeners.
struct RegistryListenerSettings {
  // Only the listeners and TLS settings are used. Without a listener, the registry is disabled.
  HttpListenerSettings http;
  std::size_t connections_max = 20'000;
  std::int64_t idle_timeout_ms = 20'000;
};

// The prometheus.* settings that do not concern the listeners.
struct MetricsSettings {
  std::string path = "/metrics";
  bool per_object = false;   // the default path reports a series for each object
  bool needs_login = false;  // scrapes require a user with the `monitoring` tag
  bool has_plugin = false;   // rabbitmq_prometheus is among the enabled plugins
};

}  // namespace warren::server
