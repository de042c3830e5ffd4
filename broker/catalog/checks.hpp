// Validates definitions and returns RabbitMQ's error replies. Sessions run these checks before they propose a command;
// apply() repeats them, and its result is authoritative. Each check returns nullopt if the definition is valid.
// Sessions check permissions and exclusive owners themselves, in between.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/catalog/records.hpp"
#include "broker/client_error.hpp"
#include "broker/definitions/commands.hpp"

namespace warren::broker {

class ReplicatedCatalog;

using CheckError = std::optional<ClientError>;

// The exchange argument that names the exchange for unrouted messages.
inline constexpr std::string_view kAlternateExchange = "alternate-exchange";

// Return descriptions for error messages: "exchange 'x' in vhost '/'", "queue 'q' in vhost '/'".
std::string describe_exchange(std::string_view name, std::string_view vhost);
std::string describe_queue(std::string_view name, std::string_view vhost);

// Return a 404 error: "no exchange 'x' in vhost '/'", "no queue 'q' in vhost '/'".
ClientError exchange_not_found(std::string_view name, std::string_view vhost);
ClientError queue_not_found(std::string_view name, std::string_view vhost);

// Returns the error for an unknown vhost, worded as in RabbitMQ's command line tools.
ClientError unknown_vhost(std::string_view name);

// Returns the 404 error for a command whose vhost was deleted in the meantime.
ClientError vhost_deleted();

// Checks that a new queue, exchange, binding or consumer has at most limits::kArgumentsMax arguments. Checked only
// before a proposal, because data from earlier versions may contain more.
CheckError check_argument_count(const amqp::Table& arguments);

// ---- exchange.declare, in the order of RabbitMQ's checks ----

// Checks that the exchange type is registered.
CheckError check_exchange_type(std::string_view type);
// Checks that the name is not that of the default exchange. Also used for passive declares, deletes and binds.
CheckError check_not_default_exchange(std::string_view name);
// Checks that the name of a new exchange is not reserved.
CheckError check_exchange_name_not_reserved(std::string_view name);
// Checks that the argument alternate-exchange is a string.
CheckError check_alternate_exchange(const ExchangeDefinition& wanted, std::string_view vhost);
// Checks that the exchange type accepts the arguments. Requires: the type is registered.
CheckError check_exchange_arguments(const ExchangeDefinition& wanted);
// Checks the type, name and arguments of an exchange that does not exist yet, in RabbitMQ's order.
CheckError check_new_exchange(const ExchangeDefinition& wanted, std::string_view vhost);
// Checks that the exchange does not ask for deduplication. Checked only before a proposal, because version 0.5.0
// accepts it.
CheckError check_no_deduplication(const ExchangeDefinition& wanted, std::string_view vhost);
// Checks that the existing exchange has the wanted properties. Arguments other than alternate-exchange are not
// compared.
CheckError check_exchange_equivalence(const ExchangeDefinition& existing, const ExchangeDefinition& wanted,
                                      std::string_view vhost);

// ---- exchange.delete ----

// Checks that the name is neither the default exchange's nor reserved. Also checked for exchanges that do not exist.
CheckError check_exchange_deletable(std::string_view name, std::string_view vhost);
// Checks that the exchange has no outgoing bindings.
CheckError check_exchange_unused(const Exchange& exchange, std::string_view vhost);

// ---- parameters ----

// Checks the lengths of the name, component and value. Does not parse the value.
CheckError check_parameter(const SetParameter& wanted);

// ---- vhosts ----

// Checks the lengths of the description and the tags.
CheckError check_vhost_metadata(const VhostMetadata& wanted);

// ---- queue limit ----

// Returns how many more queues the vhost's limit allows; see ReplicatedCatalog::limited_queue_count().
std::size_t queue_room(const ReplicatedCatalog& catalog, VhostId vhost);
// Checks that the vhost's limit allows `count` more queues. `action` follows "cannot" in the error message.
CheckError check_queue_room(const ReplicatedCatalog& catalog, VhostId vhost, std::size_t count,
                            const std::string& action);
// Checks that the vhost's limit allows the queue, including the partitions that its declaration asks for.
CheckError check_queue_limit(const ReplicatedCatalog& catalog, const QueueDefinition& wanted);

// ---- queue owner ----

// Checks that the new queue's owner is a member of the cluster. A transient queue also needs a running owner, and an
// exclusive queue needs its session's node to be running, because the queue is deleted when that process ends. Not
// checked while the catalog contains no nodes.
CheckError check_queue_owner(const ReplicatedCatalog& catalog, const QueueDefinition& wanted);

// ---- bind and unbind ----

// Checks that neither the source nor the destination is the default exchange. This is the only check for an unbind.
CheckError check_binding_names(const Bind& bind);
// Checks that the binding's source and destination exist. A missing source is reported first.
CheckError check_binding_endpoints(const ReplicatedCatalog& catalog, const Bind& bind);
// Checks that the source's type accepts the routing key, arguments and kind of destination. Requires: the source
// exists.
CheckError check_binding_arguments(const ReplicatedCatalog& catalog, const Bind& bind);
// Runs check_binding_names(), check_binding_endpoints() and check_binding_arguments(), in this order.
CheckError check_bind(const ReplicatedCatalog& catalog, const Bind& bind);

// Refuses a new queue, or an exchange if `type` is none, whose policy cannot be found within the limits of a search.
// Checked only before a proposal.
CheckError check_policy_search(const ReplicatedCatalog& catalog, VhostId vhost, std::string_view name,
                               std::optional<QueueType> type);

// Fails until the catalog has committed the feature's level, and names the members that must be upgraded. Call it
// before anything is proposed, sent or stored that a member of a lower level would misread.
CheckError check_feature(const ReplicatedCatalog& catalog, const Feature& feature);

}  // namespace warren::broker
