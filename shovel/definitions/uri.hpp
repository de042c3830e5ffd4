// AMQP URIs, with the query options of RabbitMQ's Erlang client (RabbitMQ's "URI Specification").
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "base/secret.hpp"
#include "base/time.hpp"
#include "broker/access/principal.hpp"

namespace warren::shovel {

// The TLS options of a URI. Files are in PEM format, on the connecting node. An empty or unset option takes the node's
// default.
struct TlsOptions {
  std::string ca_file = {};  // the trusted CA certificates; if the node has no default either, the system's are used
  std::string certificate_file = {};
  std::string key_file = {};
  Secret key_password = {};
  // The name that the certificate must match; empty accepts any name. No node default applies.
  std::string server_name = {};
  // Whether to verify the broker's certificate; true if the node has no default either.
  std::optional<bool> verifies_peer = {};
  std::optional<std::uint8_t> depth = {};
  std::vector<std::string> versions = {};  // the allowed TLS versions: "tlsv1.2", "tlsv1.3"
  bool may_use_default_key = true;         // the node's default private key may be used; only for administrators' links

  bool names_key() const { return !certificate_file.empty() || !key_file.empty(); }
};

// Returns the options of a URI, completed by the node's `defaults`.
TlsOptions with_defaults(TlsOptions options, const TlsOptions& defaults);

struct Uri {
  std::string shown = {};  // the URI without credentials and options, for status, logs and headers
  std::string host = {};   // the broker's host; empty for this node, which needs no password
  std::uint16_t port = 0;
  std::string user = {};
  Secret password = {};
  std::string vhost = {};  // at most 255 bytes
  std::optional<TlsOptions> tls = {};
  bool logs_in_by_certificate = false;
  std::uint16_t heartbeat_s = 0;      // 0 disables heartbeats
  std::uint16_t channel_max = 0;      // 0 accepts the broker's offer
  std::uint32_t frame_max = 0;        // 0 accepts the broker's offer
  std::uint32_t timeout_ms = 15'000;  // the time limit for opening the connection
  // The link acts for a user who is not an administrator, so it does not count as a local client.
  bool is_relayed = false;

  bool is_local() const { return host.empty(); }
};

// Parses an AMQP URI. `default_vhost` applies to a URI without a path. The error never quotes the URI, which may
// contain a password.
Result<Uri, std::string> read_uri(std::string_view text, std::string_view default_vhost);
Uri local_uri(std::string_view vhost, std::string_view user);
// Returns the user of a connection to this node. Only an operator can define a URI without a user (with_author()).
access::PrincipalPtr local_user_of(const Uri& uri);

}  // namespace warren::shovel
