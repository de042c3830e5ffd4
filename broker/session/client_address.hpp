// Where a client connection comes from, as the driver tells a new session.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "broker/access/principal.hpp"

namespace warren::broker::session {

// A verified certificate of a client. Names are in the order of RFC 4514: "CN=client,O=company".
struct ClientCertificate {
  std::string user;  // the user name for EXTERNAL; empty if the certificate contains none
  std::string subject;
  std::string issuer;
  std::string validity;  // "2026-01-01T00:00:00Z - 2027-01-01T00:00:00Z"
};

// The parameters of a client's TLS connection, named as RabbitMQ reports them.
struct ClientTls {
  std::string protocol;      // "tlsv1.3"
  std::string key_exchange;  // "ecdhe_rsa"; "any" since TLS 1.3
  std::string cipher;        // "aes_256_gcm"
  std::string hash;          // "aead"
  std::optional<ClientCertificate> certificate;
};

// The purpose of a long-lived connection from this process's `shovel` module. It authenticates like an internal
// connection, but is listed, limited and blocked like a client's.
enum class LinkRole : std::uint8_t {
  none,
  shovel,
  federation,  // queue.declare-ok counts only the consumers that wait for messages (Inspect::counts_demand)
  migration,   // a publish goes to the channel's last declared queue, whatever its exchange and routing key
};
// Bits in the reserved field of a migration's basic.publish.
inline constexpr std::uint16_t kRedeliveredTicket = 1;  // the message is flagged as redelivered
inline constexpr std::uint16_t kDeadLetterTicket = 2;   // Warren has written its x-death header
// The client property with which a shovel or federation link says that it acts for a user who is not an administrator.
// Such a link does not count as a local connection.
inline constexpr std::string_view kRelayedProperty = "x-relayed";

struct ClientAddress {
  std::string name;  // "127.0.0.1:41234 -> 127.0.0.1:5672"
  bool loopback = false;
  std::string address;                        // the client's IP address, without the port
  std::shared_ptr<const ClientTls> tls = {};  // the TLS parameters; null if the connection is in plain text
  bool internal = false;                      // the connection comes from this process, for one operation
  NodeId queue_owner = {};  // owner of the queues that an internal connection declares; none: use their locator
  LinkRole link = LinkRole::none;
  // The already authenticated user of an internal connection or a link. The credentials that such a connection sends
  // are ignored.
  access::PrincipalPtr user = {};
  bool is_health_check = false;  // this internal connection runs a health check
  // The connection acts for someone who may be anywhere, such as a proxy's client or the author of a shovel. It never
  // counts as local.
  bool is_relayed = false;

  // Whether the connection counts towards connection limits. A migration does not, so that it cannot use up the limits
  // of the clients that it serves.
  bool counts_towards_limits() const { return link != LinkRole::migration; }
};

}  // namespace warren::broker::session
