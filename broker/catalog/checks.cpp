#include "broker/catalog/checks.hpp"

#include <algorithm>
#include <iterator>

#include "broker/catalog/replicated_catalog.hpp"
#include "broker/exchange/types.hpp"
#include "broker/exchange/types/delayed_exchange.hpp"
#include "broker/queue/deduplication_arguments.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {
namespace {

constexpr std::string_view kDeduplicateInQueues =
    "exchanges do not support deduplication; set x-message-deduplication and x-cache-ttl on the bound queues instead";

using amqp::ReplyCode;

constexpr std::string_view kReservedPrefix = "amq.";

// RabbitMQ replies "invalid" instead of "unknown" for words that exist as Erlang atoms. These are the ones that clients
// send.
constexpr std::string_view kErlangAtoms[] = {"none",  "undefined", "null",     "nil",     "true",   "false", "default",
                                             "queue", "exchange",  "classic",  "quorum",  "stream", "amqp",  "amq",
                                             "mqtt",  "stomp",     "internal", "durable", "name",   "type",  "test"};

std::string phrase(std::string_view kind, std::string_view name, std::string_view vhost) {
  std::string text(kind);
  return text.append(" '").append(name).append("' in vhost '").append(vhost).append("'");
}

std::string quoted(std::string_view text) { return std::string("'").append(text).append("'"); }

ClientError access_refused(std::string text) { return {ReplyCode::access_refused, std::move(text)}; }

std::string_view vhost_name(const ReplicatedCatalog& catalog, VhostId id) {
  const VhostDefinition* vhost = catalog.vhost(id);
  return vhost == nullptr ? std::string_view() : vhost->name;
}

// `received` and `current` are printed values.
ClientError inequivalent(std::string_view argument, const ExchangeDefinition& exchange, std::string_view vhost,
                         const std::string& received, const std::string& current) {
  return precondition_failed("inequivalent arg " + quoted(argument) + " for " +
                             describe_exchange(exchange.name, vhost) + ": received " + received + " but current is " +
                             current);
}

std::string_view print_flag(bool flag) { return flag ? "true" : "false"; }

std::string print_with_type(const amqp::Value* value) {
  if (value == nullptr) return "none";
  return "the value " + quoted(amqp::print(*value)) + " of type " + quoted(amqp::type_name(*value));
}

CheckError check_alternate_equivalence(const ExchangeDefinition& existing, const ExchangeDefinition& wanted,
                                       std::string_view vhost) {
  const amqp::Value* current = existing.arguments.find(kAlternateExchange);
  const amqp::Value* received = wanted.arguments.find(kAlternateExchange);
  if (current == nullptr && received == nullptr) return {};
  if (current == nullptr || received == nullptr)
    return inequivalent(kAlternateExchange, wanted, vhost, print_with_type(received), print_with_type(current));
  if (amqp::is_equivalent(*current, *received)) return {};
  return inequivalent(kAlternateExchange, wanted, vhost, quoted(amqp::print(*received)), quoted(amqp::print(*current)));
}

}  // namespace

std::string describe_exchange(std::string_view name, std::string_view vhost) { return phrase("exchange", name, vhost); }
std::string describe_queue(std::string_view name, std::string_view vhost) { return phrase("queue", name, vhost); }

ClientError exchange_not_found(std::string_view name, std::string_view vhost) {
  return {ReplyCode::not_found, "no " + describe_exchange(name, vhost), ClientError::Cause::unknown_name};
}

ClientError queue_not_found(std::string_view name, std::string_view vhost) {
  return {ReplyCode::not_found, "no " + describe_queue(name, vhost), ClientError::Cause::unknown_name};
}

ClientError unknown_vhost(std::string_view name) {
  return {amqp::ReplyCode::not_allowed, "Virtual host '" + std::string(name) + "' does not exist",
          ClientError::Cause::unknown_vhost};
}

ClientError vhost_deleted() { return {ReplyCode::not_found, "the vhost no longer exists"}; }

CheckError check_exchange_type(std::string_view type) {
  if (find_exchange_type(type) != nullptr) return {};
  if (type == kDeduplicationSwitch)
    return precondition_failed("unknown exchange type " + quoted(type) + ": " + std::string(kDeduplicateInQueues));
  const bool is_atom = std::ranges::find(kErlangAtoms, type) != std::end(kErlangAtoms);
  return precondition_failed((is_atom ? "invalid exchange type " : "unknown exchange type ") + quoted(type));
}

CheckError check_not_default_exchange(std::string_view name) {
  if (!name.empty()) return {};
  return access_refused("operation not permitted on the default exchange");
}

CheckError check_exchange_name_not_reserved(std::string_view name) {
  if (!name.starts_with(kReservedPrefix)) return {};
  return access_refused("exchange name " + quoted(name) + " contains reserved prefix 'amq.*'");
}

CheckError check_alternate_exchange(const ExchangeDefinition& wanted, std::string_view vhost) {
  const amqp::Value* alternate = wanted.arguments.find(kAlternateExchange);
  if (alternate == nullptr || alternate->text() != nullptr) return {};
  return precondition_failed("invalid type " + quoted(amqp::type_name(*alternate)) + " for arg " +
                             quoted(kAlternateExchange) + " in " + describe_exchange(wanted.name, vhost));
}

CheckError check_exchange_arguments(const ExchangeDefinition& wanted) {
  std::optional<std::string> text = find_exchange_type(wanted.type)->check_arguments(wanted.arguments);
  if (!text) return {};
  return precondition_failed(*std::move(text));
}

CheckError check_new_exchange(const ExchangeDefinition& wanted, std::string_view vhost) {
  if (CheckError error = check_exchange_type(wanted.type)) return error;
  if (CheckError error = check_not_default_exchange(wanted.name)) return error;
  if (CheckError error = check_exchange_name_not_reserved(wanted.name)) return error;
  if (CheckError error = check_alternate_exchange(wanted, vhost)) return error;
  return check_exchange_arguments(wanted);
}

CheckError check_argument_count(const amqp::Table& arguments) {
  if (arguments.size() <= limits::kArgumentsMax) return {};
  return precondition_failed("too many arguments: " + std::to_string(arguments.size()) + ", but the limit is " +
                             std::to_string(limits::kArgumentsMax));
}

CheckError check_no_deduplication(const ExchangeDefinition& wanted, std::string_view vhost) {
  if (!asks_for_deduplication(wanted.arguments)) return {};
  return precondition_failed("invalid arg " + quoted(kDeduplicationSwitch) + " for " +
                             describe_exchange(wanted.name, vhost) + ": " + std::string(kDeduplicateInQueues));
}

CheckError check_exchange_equivalence(const ExchangeDefinition& existing, const ExchangeDefinition& wanted,
                                      std::string_view vhost) {
  if (existing.type != wanted.type)
    return inequivalent("type", wanted, vhost, quoted(wanted.type), quoted(existing.type));
  struct Flag {
    std::string_view name;
    bool received;
    bool current;
  };
  for (const Flag& flag : {Flag{"durable", wanted.durable, existing.durable},
                           Flag{"auto_delete", wanted.auto_delete, existing.auto_delete},
                           Flag{"internal", wanted.internal, existing.internal}})
    if (flag.received != flag.current)
      return inequivalent(flag.name, wanted, vhost, quoted(print_flag(flag.received)),
                          quoted(print_flag(flag.current)));
  return check_alternate_equivalence(existing, wanted, vhost);
}

CheckError check_exchange_deletable(std::string_view name, std::string_view vhost) {
  if (CheckError error = check_not_default_exchange(name)) return error;
  if (!name.starts_with(kReservedPrefix)) return {};
  return access_refused("deletion of system " + describe_exchange(name, vhost) + " not allowed");
}

CheckError check_exchange_unused(const Exchange& exchange, std::string_view vhost) {
  if (exchange.outgoing_count == 0) return {};
  return precondition_failed(describe_exchange(exchange.definition.name, vhost) + " in use");
}

std::size_t queue_room(const ReplicatedCatalog& catalog, VhostId id) {
  const VhostDefinition* vhost = catalog.vhost(id);
  if (vhost == nullptr || !vhost->limits.queues) return SIZE_MAX;
  return *vhost->limits.queues - std::min<std::size_t>(*vhost->limits.queues, catalog.limited_queue_count(id));
}

CheckError check_queue_room(const ReplicatedCatalog& catalog, VhostId id, std::size_t count,
                            const std::string& action) {
  if (count <= queue_room(catalog, id)) return {};
  const VhostDefinition& vhost = *catalog.vhost(id);
  return precondition_failed("cannot " + action + ": queue limit in vhost " + quoted(vhost.name) + " (" +
                             std::to_string(*vhost.limits.queues) + ") is reached" +
                             (count > 1 ? "; each partition counts as a queue" : ""));
}

CheckError check_queue_limit(const ReplicatedCatalog& catalog, const QueueDefinition& wanted) {
  if (queue_room(catalog, wanted.vhost) >= kPartitionsMax) return {};
  std::size_t count = wanted.partitioning->count;
  if (count == 0) count = partition_count(wanted.arguments.find(kPartitionsArgument));
  return check_queue_room(catalog, wanted.vhost, std::max<std::size_t>(count, 1),
                          "declare queue " + quoted(wanted.name));
}

CheckError check_queue_owner(const ReplicatedCatalog& catalog, const QueueDefinition& wanted) {
  if (catalog.node_count() == 0) return {};
  const bool is_valid = catalog.node(wanted.owner) != nullptr &&
                        (wanted.durable || catalog.node_running(wanted.owner)) &&
                        (!wanted.exclusive() || catalog.node_running(wanted.exclusive_owner.node));
  if (is_valid) return {};
  return precondition_failed("the node hosting " + describe_queue(wanted.name, vhost_name(catalog, wanted.vhost)) +
                             " is not running");
}

CheckError check_binding_names(const Bind& bind) {
  if (bind.kind == DestinationKind::exchange)
    if (CheckError error = check_not_default_exchange(bind.destination)) return error;
  return check_not_default_exchange(bind.source);
}

CheckError check_binding_endpoints(const ReplicatedCatalog& catalog, const Bind& bind) {
  if (catalog.find_exchange(bind.vhost, bind.source) == nullptr)
    return exchange_not_found(bind.source, vhost_name(catalog, bind.vhost));
  if (bind.kind == DestinationKind::exchange) {
    if (catalog.find_exchange(bind.vhost, bind.destination) == nullptr)
      return exchange_not_found(bind.destination, vhost_name(catalog, bind.vhost));
  } else if (catalog.find_queue(bind.vhost, bind.destination) == nullptr) {
    return queue_not_found(bind.destination, vhost_name(catalog, bind.vhost));
  }
  return {};
}

CheckError check_binding_arguments(const ReplicatedCatalog& catalog, const Bind& bind) {
  const ExchangeTypeInfo& type = *catalog.find_exchange(bind.vhost, bind.source)->type_info;
  std::optional<std::string> text = type.check_binding(bind.routing_key, bind.arguments, bind.kind);
  if (!text) return {};
  return precondition_failed(*std::move(text));
}

CheckError check_bind(const ReplicatedCatalog& catalog, const Bind& bind) {
  if (CheckError error = check_binding_names(bind)) return error;
  if (CheckError error = check_binding_endpoints(catalog, bind)) return error;
  return check_binding_arguments(catalog, bind);
}

CheckError check_policy_search(const ReplicatedCatalog& catalog, VhostId vhost, std::string_view name,
                               std::optional<QueueType> type) {
  if (!catalog.has_feature(kFullPolicySearch) || !catalog.match_policies(vhost, {name, type}).is_incomplete) return {};
  return precondition_failed("the policy patterns of vhost " + quoted(vhost_name(catalog, vhost)) +
                             " are too costly to match against the name " + quoted(name));
}

CheckError check_feature(const ReplicatedCatalog& catalog, const Feature& feature) {
  if (catalog.feature_level() >= feature.level) return {};
  std::string outdated;
  catalog.for_each_node([&](const NodeDefinition& node) {
    if (node.feature_level < feature.level) outdated += (outdated.empty() ? "; upgrade or remove " : ", ") + node.name;
  });
  return precondition_failed("the feature '" + std::string(feature.name) + "' needs the support of all members" +
                             outdated);
}

}  // namespace warren::broker
