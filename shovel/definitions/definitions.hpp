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
// The parameter component of migrations, which only `warrenctl migrate` sets. It is neither listed nor exported.
inline constexpr std::string_view kMigrationComponent = "migration";

// When a message is acknowledged at its source.
enum class AckMode : std::uint8_t { on_confirm, on_publish, no_ack };

// The settings that all kinds of links share.
struct LinkSettings {
  std::vector<Uri> sources = {};  // the source URIs; never empty. A local URI names the user whose permissions apply
  // The destination URIs; never empty. A local URI names the user whose permissions apply.
  std::vector<Uri> destinations = {};
  AckMode ack_mode = AckMode::on_confirm;
  std::uint16_t prefetch = 1000;      // the prefetch count at the source; 0 for no limit
  Instant reconnect_delay_ms = 5000;  // the wait before reconnecting after a failure; 0: never reconnect
};

// One end of a shovel: a queue, or an exchange and a routing key. At the destination, a missing exchange or key is
// taken from the message.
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
  std::optional<std::int64_t> delete_after;  // the number of messages after which the shovel is deleted
  bool deletes_after_queue_length = false;
  std::optional<std::int64_t> delete_after_s;
  JsonMap properties;  // message properties to override; valid input for overwrite_properties()
  bool adds_forward_headers = false;
  bool adds_timestamp = false;
};

struct Upstream : LinkSettings {
  bool trusts_user_id = false;
  std::string exchange;  // the upstream exchange; if empty, the name of the federated exchange is used
  std::int64_t max_hops = 1;
  amqp::Table queue_arguments;  // the arguments of the queue that buffers an exchange's messages
  bool keeps_queue = false;     // keep the buffering queue when the link is removed
  std::string queue;            // the upstream queue; if empty, the name of the federated queue is used
  std::string consumer_tag;     // if empty, the default tag is used
};

struct MigrationDefinition : LinkSettings {
  enum class Direction : std::uint8_t { finished, from, to };

  Direction direction = Direction::finished;  // a finished migration has no URIs, and only keeps stream offsets
  std::string node;                           // the preferred node to run the migration
  bool is_peer_warren = false;
  bool may_impersonate = false;     // the user may impersonate others at the other broker
  std::string queue_pattern;        // a valid regular expression; only queues whose names match it move
  bool has_one_connection = false;  // use a single connection, because the other broker limits connections
  bool is_finishing = false;        // the source has no clients, so its retry queues move too
};

// Returns the author to record for parameters that this user sets; their links run with the author's permissions. Links
// must also run when no backend can authenticate an external user. An external administrator's link therefore runs as
// the operator, and other external users' links get no local permissions.
std::string author_for(const access::Principal& user, const broker::Catalog& catalog);

// These functions parse a parameter's value, or return an error message for its author. `author`: the user whose
// permissions apply; empty for an operator.
Result<ShovelDefinition, std::string> read_shovel(const JsonValue& value, std::string_view author);
Result<Upstream, std::string> read_upstream(const JsonValue& value, std::string_view vhost, std::string_view author);
Result<MigrationDefinition, std::string> read_migration(const JsonValue& value, std::string_view vhost);
// Returns an upstream's keys, overridden by those of an entry in an upstream set.
JsonMap with_overrides(JsonMap upstream, const JsonMap& entry);

// Whether `name` is a shovel or federation component, whose parameters users may set.
inline bool is_link_component(std::string_view name) {
  return name == kShovelComponent || name == kUpstreamComponent || name == kUpstreamSetComponent;
}
// Whether the parameter's links run with the permissions of a user who cannot grant themselves more.
bool has_restricted_author(const broker::ParameterDefinition& parameter, const broker::Catalog& catalog);
// Removes the privileges of a link for which has_restricted_author() is true. The link gets no private keys, which may
// belong to other vhosts, and does not count as a local client. Returns an error message if a URI names a key,
// otherwise an empty string.
std::string withhold_privileges(LinkSettings& link);

// Returns the author of a federation policy that this user sets; empty for an administrator.
std::string policy_author_for(const access::Principal& user, const broker::Catalog& catalog);
// Makes the link read from this cluster with the permissions of `user`, and not count as a local client, unless `user`
// is an administrator. `user`: the author of the policy or upstream set that selected this upstream.
void restrict_sources(Upstream& upstream, std::string_view user, const broker::Catalog& catalog);

// Validates the definition of a shovel or upstream, and its author's access to local vhosts. Sets `command.id` from
// `random`. Returns an error message, or an empty string. Requires: is_link_component(command.component).
std::string prepare_parameter(broker::SetParameter& command, const JsonValue& value, const broker::Catalog& catalog,
                              std::uint32_t random);

}  // namespace warren::shovel
