#include "shard/events/event_publisher.hpp"

#include <fmt/core.h>

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "amqp/properties.hpp"
#include "base/flat_map.hpp"
#include "broker/message.hpp"
#include "shard/events/mirror_events.hpp"

namespace warren::shard {
namespace {

using amqp::Table;
using broker::BindingDefinition;
using broker::DestinationKind;
using broker::ExchangeDefinition;
using broker::QueueDefinition;

// RabbitMQ's name for actions of the broker itself.
constexpr std::string_view kInternalUser = "rmq-internal";
constexpr std::int64_t kMsPerSecond = 1000;

// Looks up the names of objects in the changes of one command, including deleted objects.
class Names {
 public:
  Names(const broker::Catalog& catalog, const broker::CatalogChanges& applied) : catalog_(catalog) {
    for (const broker::Change& change : applied.changes) {
      if (const auto* queue = std::get_if<broker::QueueDeleted>(&change))
        queues_.insert(queue->queue.ref.id, &queue->queue);
      else if (const auto* exchange = std::get_if<broker::ExchangeDeleted>(&change))
        exchanges_.insert(exchange->exchange.id, &exchange->exchange);
      else if (const auto* vhost = std::get_if<broker::VhostDeleted>(&change))
        vhosts_.insert(vhost->vhost.id, &vhost->vhost);
    }
  }

  std::string_view vhost(VhostId id) const {
    const broker::VhostDefinition* known = catalog_.vhost(id);
    if (known == nullptr) known = deleted(vhosts_, id);
    return known == nullptr ? std::string_view() : known->name;
  }
  // Null: created and deleted by the same command.
  const QueueDefinition* queue(QueueId id) const {
    const QueueDefinition* known = catalog_.queue(id);
    return known != nullptr ? known : deleted(queues_, id);
  }
  const ExchangeDefinition* exchange(ExchangeId id) const {
    const broker::Exchange* known = catalog_.exchange(id);
    return known != nullptr ? &known->definition : deleted(exchanges_, id);
  }
  std::string_view node(NodeId id) const {
    const broker::NodeDefinition* known = catalog_.node(id);
    return known == nullptr ? std::string_view() : known->name;
  }
  bool is_draining(NodeId id) const {
    const broker::NodeDefinition* known = catalog_.node(id);
    return known != nullptr && known->draining;
  }
  // Null: deleted by the same command.
  const broker::UserDefinition* user(std::string_view name) const { return catalog_.find_user(name); }
  const broker::PermissionDefinition* permission(VhostId vhost, std::string_view user) const {
    return catalog_.find_permission(vhost, user);
  }
  const broker::TopicPermissionDefinition* topic_permission(VhostId vhost, std::string_view user,
                                                            std::string_view exchange) const {
    return catalog_.tenants().topic_permission(vhost, user, exchange);
  }
  broker::VhostLimits limits(VhostId vhost) const {
    const broker::VhostDefinition* known = catalog_.vhost(vhost);
    return known == nullptr ? broker::VhostLimits{} : known->limits;
  }
  // Null: cleared by the same command.
  const broker::PolicyDefinition* policy(VhostId vhost, broker::PolicyKind kind, std::string_view name) const {
    return catalog_.find_policy(vhost, kind, name);
  }

 private:
  template <class Id, class Definition>
  static const Definition* deleted(const FlatMap<Id, const Definition*>& among, Id id) {
    const Definition* const* found = among.find(id);
    return found == nullptr ? nullptr : *found;
  }

  const broker::Catalog& catalog_;
  FlatMap<QueueId, const QueueDefinition*> queues_;
  FlatMap<ExchangeId, const ExchangeDefinition*> exchanges_;
  FlatMap<VhostId, const broker::VhostDefinition*> vhosts_;
};

std::string owner_text(const SessionRef& owner) {
  return owner.id ? fmt::format("<{}.{}.{}>", owner.node.value, owner.shard, owner.id.value) : std::string();
}

// One function per type of change; some changes cause no event.
using Events = std::vector<cluster::EventMessage>;

Events single_event(std::string_view key, Table headers) { return {cluster::EventMessage{key, std::move(headers)}}; }

Events describe(const broker::QueueCreated& change, const Names& names) {
  const QueueDefinition* queue = names.queue(change.queue);
  if (queue == nullptr || queue->is_hidden()) return {};
  return single_event("queue.created", {{{"name", std::string_view(queue->name)},
                                         {"vhost", names.vhost(queue->vhost)},
                                         {"durable", queue->durable},
                                         {"auto_delete", queue->auto_delete},
                                         {"exclusive", queue->exclusive()},
                                         {"arguments", queue->arguments},
                                         {"owner_pid", std::string_view(owner_text(queue->exclusive_owner))}}});
}

Events describe(const broker::QueueUpdated& change, const Names& names) {
  const QueueDefinition* queue = names.queue(change.queue);
  if (queue == nullptr || queue->is_hidden()) return {};
  return single_event("queue.updated", {{{"name", std::string_view(queue->name)},
                                         {"vhost", names.vhost(queue->vhost)},
                                         {"arguments", queue->arguments},
                                         {"paused", queue->is_paused()}}});
}

Events describe(const broker::QueueDeleted& change, const Names& names) {
  if (change.queue.is_hidden()) return {};
  return single_event("queue.deleted",
                      {{{"name", std::string_view(change.queue.name)}, {"vhost", names.vhost(change.queue.vhost)}}});
}

Events describe(const broker::ExchangeCreated& change, const Names& names) {
  const ExchangeDefinition* exchange = names.exchange(change.exchange);
  if (exchange == nullptr) return {};
  return single_event("exchange.created", {{{"name", std::string_view(exchange->name)},
                                            {"vhost", names.vhost(exchange->vhost)},
                                            {"type", std::string_view(exchange->type)},
                                            {"durable", exchange->durable},
                                            {"auto_delete", exchange->auto_delete},
                                            {"internal", exchange->internal},
                                            {"arguments", exchange->arguments}}});
}

Events describe(const broker::ExchangeDeleted& change, const Names& names) {
  return single_event("exchange.deleted", {{{"name", std::string_view(change.exchange.name)},
                                            {"vhost", names.vhost(change.exchange.vhost)}}});
}

Events describe_binding(std::string_view key, const BindingDefinition& binding, const Names& names) {
  const ExchangeDefinition* source = names.exchange(binding.source);
  const bool to_queue = binding.kind == DestinationKind::queue;
  const QueueDefinition* queue = to_queue ? names.queue(QueueId(binding.destination)) : nullptr;
  const ExchangeDefinition* exchange = to_queue ? nullptr : names.exchange(ExchangeId(binding.destination));
  if (source == nullptr || (queue == nullptr && exchange == nullptr)) return {};
  return single_event(key, {{{"vhost", names.vhost(source->vhost)},
                             {"source_name", std::string_view(source->name)},
                             {"source_kind", "exchange"},
                             {"destination_name", std::string_view(to_queue ? queue->name : exchange->name)},
                             {"destination_kind", to_queue ? "queue" : "exchange"},
                             {"routing_key", std::string_view(binding.routing_key)},
                             {"arguments", binding.arguments}}});
}

Events describe(const broker::BindingCreated& change, const Names& names) {
  return describe_binding("binding.created", change.binding, names);
}

Events describe(const broker::BindingDeleted& change, const Names& names) {
  return describe_binding("binding.deleted", change.binding, names);
}

Events describe(const broker::VhostCreated& change, const Names& names) {
  return single_event("vhost.created", {{{"name", names.vhost(change.vhost)}}});
}

Events describe(const broker::VhostDeleted& change, const Names&) {
  return single_event("vhost.deleted", {{{"name", std::string_view(change.vhost.name)}}});
}

// A new user with tags causes two events.
Events describe(const broker::UserChanged& change, const Names& names) {
  const broker::UserDefinition* user = names.user(change.name);
  if (user == nullptr) return {};
  const std::string_view name = change.name;
  Events events;
  if (change.created)
    events.push_back({"user.created", {{{"name", name}}}});
  else if (change.password_changed)
    events.push_back(
        {user->password_hash.empty() ? "user.password.cleared" : "user.password.changed", {{{"name", name}}}});
  if (!change.tags_changed || (change.created && user->tags.empty())) return events;
  amqp::Array tags;
  for (const std::string& tag : user->tags) tags.emplace_back(std::string_view(tag));
  events.push_back({"user.tags.set", {{{"name", name}, {"tags", std::move(tags)}}}});
  return events;
}

Events describe(const broker::UserDeleted& change, const Names&) {
  return single_event("user.deleted", {{{"name", std::string_view(change.name)}}});
}

Events describe(const broker::PermissionSet& change, const Names& names) {
  const broker::PermissionDefinition* permission = names.permission(change.vhost, change.user);
  if (permission == nullptr) return {};
  return single_event("permission.created", {{{"user", std::string_view(change.user)},
                                              {"vhost", names.vhost(change.vhost)},
                                              {"configure", std::string_view(permission->configure)},
                                              {"write", std::string_view(permission->write)},
                                              {"read", std::string_view(permission->read)}}});
}

Events describe(const broker::PermissionCleared& change, const Names& names) {
  return single_event("permission.deleted",
                      {{{"user", std::string_view(change.user)}, {"vhost", names.vhost(change.vhost)}}});
}

Events describe(const broker::TopicPermissionSet& change, const Names& names) {
  const broker::TopicPermissionDefinition* permission =
      names.topic_permission(change.vhost, change.user, change.exchange);
  if (permission == nullptr) return {};
  return single_event("topic.permission.created", {{{"user", std::string_view(change.user)},
                                                    {"vhost", names.vhost(change.vhost)},
                                                    {"exchange", std::string_view(change.exchange)},
                                                    {"write", std::string_view(permission->write)},
                                                    {"read", std::string_view(permission->read)}}});
}

Events describe(const broker::TopicPermissionCleared& change, const Names& names) {
  return single_event("topic.permission.deleted", {{{"user", std::string_view(change.user)},
                                                    {"vhost", names.vhost(change.vhost)},
                                                    {"exchange", std::string_view(change.exchange)}}});
}

Events describe(const broker::VhostLimitsChanged& change, const Names& names) {
  const broker::VhostLimits limits = names.limits(change.vhost);
  const bool none = limits == broker::VhostLimits{};
  return single_event(none ? "vhost.limits.cleared" : "vhost.limits.set", {{{"name", names.vhost(change.vhost)}}});
}

Events describe(const broker::VhostMetadataChanged&, const Names&) { return {}; }

Events describe(const broker::UserLimitsChanged& change, const Names& names) {
  const broker::UserDefinition* user = names.user(change.name);
  const bool none = user == nullptr || user->limits == broker::UserLimits{};
  return single_event(none ? "user.limits.cleared" : "user.limits.set", {{{"name", std::string_view(change.name)}}});
}

// Without the value, which may contain passwords.
Events describe_parameter(std::string_view key, VhostId vhost, std::string_view component, std::string_view name,
                          const Names& names) {
  Table headers{{{"component", vhost ? component : std::string_view("global")}, {"name", name}}};
  if (vhost) headers.set("vhost", names.vhost(vhost));
  return single_event(key, std::move(headers));
}

Events describe(const broker::ParameterSet& change, const Names& names) {
  if (change.is_progress) return {};
  return describe_parameter("parameter.set", change.vhost, change.component, change.name, names);
}

Events describe(const broker::ParameterCleared& change, const Names& names) {
  return describe_parameter("parameter.cleared", change.vhost, change.component, change.name, names);
}

// Operator policies have their own keys.
Events describe(const broker::PolicySet& change, const Names& names) {
  const broker::PolicyDefinition* policy = names.policy(change.vhost, change.kind, change.name);
  if (policy == nullptr) return {};
  return single_event(change.kind == broker::PolicyKind::user ? "policy.set" : "operator.policy.set",
                      {{{"name", std::string_view(policy->name)},
                        {"vhost", names.vhost(change.vhost)},
                        {"pattern", std::string_view(policy->pattern)},
                        {"apply-to", broker::apply_to_name(policy->apply_to)},
                        {"priority", policy->priority},
                        {"definition", policy->definition}}});
}

Events describe(const broker::PolicyCleared& change, const Names& names) {
  return single_event(change.kind == broker::PolicyKind::user ? "policy.cleared" : "operator.policy.cleared",
                      {{{"name", std::string_view(change.name)}, {"vhost", names.vhost(change.vhost)}}});
}

Events describe_node(std::string_view key, std::string_view node) { return single_event(key, {{{"node", node}}}); }

Events describe(const broker::NodeAdded& change, const Names& names) {
  return describe_node("node.added", names.node(change.node));
}

Events describe(const broker::NodeRemoved& change, const Names&) {
  return describe_node("node.deleted", change.node.name);
}

Events describe(const broker::NodeWentUp& change, const Names& names) {
  return describe_node("node.up", names.node(change.node));
}

Events describe(const broker::NodeWentDown& change, const Names& names) {
  return describe_node("node.down", names.node(change.node));
}

// `node.down` will follow.
Events describe(const broker::NodeLeaving&, const Names&) { return {}; }
// `node.down` was already published.
Events describe(const broker::NodeEnded&, const Names&) { return {}; }

Events describe(const broker::NodeDraining& change, const Names& names) {
  return describe_node(names.is_draining(change.node) ? "maintenance.draining" : "maintenance.revived",
                       names.node(change.node));
}

Events describe(const broker::NodeHealthChanged& change, const Names& names) {
  return describe_node("node.health.changed", names.node(change.node));
}

Events describe(const broker::PartitionsChanged&, const Names&) { return {}; }
Events describe(const broker::ReassignmentChanged&, const Names&) { return {}; }
Events describe(const broker::ConditionalDeletionRecorded&, const Names&) { return {}; }
Events describe(const broker::RebalanceChanged&, const Names&) { return {}; }
// `node.deleted` will follow, unless it is cancelled.
Events describe(const broker::NodeDecommissioning&, const Names&) { return {}; }
Events describe(const broker::ClusterNameChanged&, const Names&) { return {}; }
Events describe(const std::vector<MirrorEvent>& mirror_changes, const QueueDefinition& queue, const Names& names) {
  Events events;
  for (const MirrorEvent& one : mirror_changes) {
    Table headers{{{"name", std::string_view(queue.name)}, {"vhost", names.vhost(queue.vhost)}}};
    if (one.node) headers.set("node", names.node(one.node));
    events.push_back({one.key, std::move(headers)});
  }
  return events;
}

Events describe(const broker::OwnerChanged& change, const Names& names) {
  const QueueDefinition* queue = names.queue(change.queue);
  if (queue == nullptr) return {};
  Events events = describe(mirror_events(change), *queue, names);
  for (cluster::EventMessage& event : events) event.headers.set("previous_node", names.node(change.from));
  return events;
}

Events describe(const broker::MirrorsChanged& change, const Names& names) {
  const QueueDefinition* queue = names.queue(change.queue);
  return queue == nullptr ? Events{} : describe(mirror_events(change, *queue), *queue, names);
}

broker::MessageRef make_message(cluster::EventMessage event, std::string_view user, const Now& now) {
  event.headers.set("user_who_performed_action", user.empty() ? kInternalUser : user);
  event.headers.set("timestamp_in_ms", std::int64_t{now.wall_s * kMsPerSecond});
  // Arguments with the maximum nesting depth cannot be encoded one level deeper.
  if (!amqp::is_encodable(event.headers)) event.headers.set("arguments", Table());
  event.headers.sort_and_dedupe();
  amqp::Properties properties;
  properties.has_headers = true;
  properties.headers = std::move(event.headers);
  properties.delivery_mode = amqp::kPersistent;
  properties.timestamp = static_cast<std::uint64_t>(now.wall_s);
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  broker::MessageTraits traits;
  traits.persistent = true;
  return broker::MessageBuilder(broker::kEventExchange, event.key, encoded.view(), 0, traits).finish();
}

}  // namespace

void EventPublisher::emit(const broker::CatalogChanges& applied, std::string_view user, const Now& now) {
  const broker::Exchange* exchange = subscribed_exchange();
  if (exchange == nullptr) return;
  const Names names(catalog_, applied);
  for (const broker::Change& change : applied.changes) {
    Events events = std::visit([&](const auto& known) { return describe(known, names); }, change);
    for (cluster::EventMessage& event : events) publish(*exchange, std::move(event), user, now);
  }
}

void EventPublisher::emit(const cluster::NodeEvent& node_event, std::string_view self, const Now& now) {
  const broker::Exchange* exchange = subscribed_exchange();
  if (exchange == nullptr) return;
  const auto* refused = std::get_if<cluster::DefinitionRejected>(&node_event);
  publish(*exchange, describe(node_event, self), refused == nullptr ? std::string_view() : refused->user, now);
}

void EventPublisher::publish(const broker::Exchange& exchange, cluster::EventMessage event, std::string_view user,
                             const Now& now) {
  publisher_.publish(exchange, make_message(std::move(event), user, now));
}

}  // namespace warren::shard
