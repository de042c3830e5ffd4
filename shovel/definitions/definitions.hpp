// The runtime parameters that define shovels, federation upstreams and migrations (docs/guides/shovels.md,
// docs/guides/federation.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "amqp/table.hpp"
#include "base/text/json.hpp"
#include "broker/definitions/commands.hpp"
#include "shovel/definitions/uri.hpp"

namespace warren::broker {
class Catalog;
}

namespace warren::shovel {

inline constexpr std::string_view kShovelComponent = "shovel";
inline constexpr std::string_view kUpstreamComponent = "federation-upstream";
inline constexpr std::string_view kUpstreamSetComponent = "federation-upstream-set";
// Only `warrenctl migrate` sets these parameters. They are neither listed nor exported.
inline constexpr std::string_view kMigrationComponent = "migration";

// When a message leaves its source.
enum class AckMode : std::uint8_t { on_confirm, on_publish, no_ack };

// The part that all kinds of links have.
struct LinkSettings {
  std::vector<Uri> sources = {};       // not empty; a local one has the user whose permissions apply
  std::vector<Uri> destinations = {};  // likewise
  AckMode ack_mode = AckMode::on_confirm;
  std::uint16_t prefetch = 1000;      // 0: no limit
  Instant reconnect_delay_ms = 5000;  // 0: a failure is final
};

// Has a queue, or an exchange and a key. At the destination, what is missing of the latter is the message's own.
struct ShovelEnd {
  std::optional<std::string> queue;
  amqp::Table queue_arguments;
  bool is_predeclared = false;
  std::optional<std::string> exchange;
  std::optional<std::string> key;
};

struct ShovelDefinition : LinkSettings {
  ShovelEnd source;
  ShovelEnd destination;
  amqp::Table consumer_arguments;
  std::string consumer_tag;
  std::optional<std::int64_t> delete_after;  // messages
  bool deletes_after_queue_length = false;
  std::optional<std::int64_t> delete_after_s;
  JsonMap properties;  // valid for overwrite_properties()
  bool adds_forward_headers = false;
  bool adds_timestamp = false;
};

struct Upstream : LinkSettings {
  bool trusts_user_id = false;
  std::string exchange;  // empty: the name of the federated one
  std::int64_t max_hops = 1;
  amqp::Table queue_arguments;  // of the queue that buffers for an exchange
  bool keeps_queue = false;     // when the link is removed
  std::string queue;            // empty: the name of the federated one
  std::string consumer_tag;     // empty: the default
};

struct MigrationDefinition : LinkSettings {
  enum class Direction : std::uint8_t { finished, from, to };

  Direction direction = Direction::finished;  // a finished one has no URIs, and only keeps the offsets of streams
  std::string node;                           // runs it if it can
  bool is_peer_warren = false;
  bool may_impersonate = false;     // at the other broker
  std::string queue_pattern;        // a valid regular expression; only queues whose names match it move
  bool has_one_connection = false;  // because the other broker limits their number
  bool is_finishing = false;        // the source has no clients, so its retry queues move too
};

// Returns the author of the parameters that this user sets. A link runs when no backend can vouch for an external user.
// So that of an external administrator runs as the operator's, and that of another external user has no local rights.
std::string author_for(const access::Principal& user, const broker::Catalog& catalog);

// `author`: as in ParameterDefinition. Errors are texts for that user.
Result<ShovelDefinition, std::string> read_shovel(const JsonValue& value, std::string_view author);
Result<Upstream, std::string> read_upstream(const JsonValue& value, std::string_view vhost, std::string_view author);
Result<MigrationDefinition, std::string> read_migration(const JsonValue& value, std::string_view vhost);
// Returns the keys of an upstream, overridden by those of an entry of a set.
JsonMap with_overrides(JsonMap upstream, const JsonMap& entry);

// Whether users may set parameters of this component.
inline bool is_link_component(std::string_view name) {
  return name == kShovelComponent || name == kUpstreamComponent || name == kUpstreamSetComponent;
}
// Whether its links have the permissions of a user who cannot extend them.
bool has_restricted_author(const broker::ParameterDefinition& parameter, const broker::Catalog& catalog);
// For a link of such a user. The private keys on a node may belong to other vhosts, so the link gets none. Nor does it
// count as a local client. Returns an error text if a URI names a key; empty: none does.
std::string withhold_privileges(LinkSettings& link);

// Returns the author of a federation policy that this user sets; empty for an administrator.
std::string policy_author_for(const access::Principal& user, const broker::Catalog& catalog);
// `user` has chosen what is federated from this upstream, by a policy or an upstream set. Unless that is an
// administrator, the link reads from this cluster with that user's permissions, and is no local client.
void restrict_sources(Upstream& upstream, std::string_view user, const broker::Catalog& catalog);

// Checks the value, and its author's access to local vhosts, and gives the command an id from `random`. Returns an
// error text; empty: none. Requires: is_link_component().
std::string prepare_parameter(broker::SetParameter& command, const JsonValue& value, const broker::Catalog& catalog,
                              std::uint32_t random);

}  // namespace warren::shovel
