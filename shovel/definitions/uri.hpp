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

// Files are in PEM, on the node that connects. An option that is empty or none has the node's default.
struct TlsOptions {
  std::string ca_file = {};  // without a default: the authorities of the system
  std::string certificate_file = {};
  std::string key_file = {};
  Secret key_password = {};
  std::string server_name = {};            // that the certificate must have; empty: any. It has no default
  std::optional<bool> verifies_peer = {};  // without a default: true
  std::optional<std::uint8_t> depth = {};
  std::vector<std::string> versions = {};  // "tlsv1.2", "tlsv1.3"
  bool may_use_default_key = true;         // false: the author of the link is no administrator

  bool names_key() const { return !certificate_file.empty() || !key_file.empty(); }
};

// Returns the options of a URI, completed by the node's `defaults`.
TlsOptions with_defaults(TlsOptions options, const TlsOptions& defaults);

struct Uri {
  std::string shown = {};  // without login and options, for status, logs and headers
  std::string host = {};   // empty: this node, without a password
  std::uint16_t port = 0;
  std::string user = {};
  Secret password = {};
  std::string vhost = {};  // at most 255 bytes
  std::optional<TlsOptions> tls = {};
  bool logs_in_by_certificate = false;
  std::uint16_t heartbeat_s = 0;      // 0: none
  std::uint16_t channel_max = 0;      // 0: as the broker offers
  std::uint32_t frame_max = 0;        // likewise
  std::uint32_t timeout_ms = 15'000;  // until the connection is open
  bool is_relayed = false;            // see broker::session::kRelayedProperty

  bool is_local() const { return host.empty(); }
};

// `default_vhost` applies to a URI without a path. The error never quotes the URI, which may have a password.
Result<Uri, std::string> read_uri(std::string_view text, std::string_view default_vhost);
Uri local_uri(std::string_view vhost, std::string_view user);
// Returns the user of a connection to this node. Only an operator can define a URI without a user (with_author()).
access::PrincipalPtr local_user_of(const Uri& uri);

}  // namespace warren::shovel
