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

// The TLS connection of a client, with RabbitMQ's names.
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
// A link with this client property acts for a user who is not an administrator. So it does not count as local.
inline constexpr std::string_view kRelayedProperty = "x-relayed";

struct ClientAddress {
  std::string name;  // "127.0.0.1:41234 -> 127.0.0.1:5672"
  bool loopback = false;
  std::string address;                        // the client's, without the port
  std::shared_ptr<const ClientTls> tls = {};  // null: the connection is in plain text
  bool internal = false;                      // the connection comes from this process, for one operation
  NodeId queue_owner = {};  // owner of the queues that an internal connection declares; none: use their locator
  LinkRole link = LinkRole::none;
  // For an internal connection or a link: the user who was authenticated elsewhere. The credentials that the connection
  // sends are ignored.
  access::PrincipalPtr user = {};
  bool is_health_check = false;  // only for an internal connection
  bool is_relayed = false;       // see access::Credentials, and kRelayedProperty

  // False for a migration, which must not use up the connection limits of the clients that it serves.
  bool counts_towards_limits() const { return link != LinkRole::migration; }
};

}  // namespace warren::broker::session
