// Operations on exchanges, queues, bindings and messages, which run as a client with the rights of the user.
#include "manage/protocol/operation_lists.hpp"

namespace warren::manage {
namespace {

constexpr Option kDurable{.name = "durable", .value = "true|false", .meaning = "survives a restart of its node (true)"};
constexpr Option kArguments{.name = "arguments", .value = "json", .meaning = "an object such as {\"x-max-length\":10}"};
constexpr Option kIfUnused{.name = "if_unused", .meaning = "only if nothing uses it"};

std::vector<Operation> exchange_operations() {
  return {
      {.name = "declare_exchange",
       .meaning = "Creates an exchange",
       .arguments = {{"exchange"}},
       .options = {{.name = "type", .value = "type", .meaning = "direct, fanout, topic, headers, ... (direct)"},
                   kDurable,
                   {.name = "auto_delete", .meaning = "is deleted with its last binding"},
                   {.name = "internal", .meaning = "clients cannot publish to it"},
                   kArguments},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .banner = "Declaring exchange '{exchange}' in vhost '{vhost}' ..."},
      {.name = "delete_exchange",
       .meaning = "Deletes an exchange with its bindings",
       .arguments = {{"exchange"}},
       .options = {kIfUnused},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .banner = "Deleting exchange '{exchange}' in vhost '{vhost}' ..."},
  };
}

std::vector<Operation> binding_operations() {
  const std::vector<Option> destination = {{.name = "queue", .value = "queue", .meaning = "the destination"},
                                           {.name = "exchange", .value = "exchange", .meaning = "or another exchange"},
                                           {.name = "routing_key", .value = "key", .meaning = "empty by default"},
                                           kArguments};
  std::vector<Option> which = destination;
  which.push_back({.name = "properties_key", .value = "key", .meaning = "instead of routing key and arguments"});
  return {
      {.name = "declare_binding",
       .meaning = "Binds a queue or an exchange to an exchange",
       .arguments = {{"source"}},
       .options = destination,
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Binding to exchange '{source}' in vhost '{vhost}' ..."},
      {.name = "delete_binding",
       .meaning = "Removes a binding",
       .arguments = {{"source"}},
       .options = std::move(which),
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .banner = "Removing a binding from exchange '{source}' in vhost '{vhost}' ..."},
  };
}

std::vector<Operation> queue_operations() {
  return {
      {.name = "declare_queue",
       .meaning = "Creates a queue",
       .arguments = {{"queue"}},
       .options = {kDurable,
                   {.name = "auto_delete", .meaning = "is deleted with its last consumer"},
                   kArguments,
                   {.name = "owner", .value = "node", .meaning = "the node for its messages", .api_name = "node"}},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .banner = "Declaring queue '{queue}' in vhost '{vhost}' ..."},
      {.name = "delete_queue",
       .meaning = "Deletes a queue with its messages; without conditions also if its node is down or has lost its data",
       .arguments = {{"queue"}},
       .options = {{.name = "if_empty", .letter = 'e', .meaning = "only if it has no messages"},
                   {.name = "if_unused", .letter = 'u', .meaning = "only if it has no consumers"},
                   {.name = "force", .meaning = "accepted for old scripts"}},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .banner = "Deleting queue '{queue}' in vhost '{vhost}' ..."},
      {.name = "purge_queue",
       .meaning = "Removes the ready messages of a queue",
       .arguments = {{"queue"}},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .banner = "Purging queue '{queue}' in vhost '{vhost}' ..."},
  };
}

std::vector<Operation> message_operations() {
  return {
      {.name = "publish_message",
       .meaning = "Publishes a message, and reports whether it was routed to a queue",
       .arguments = {{"exchange"}, {"properties"}, {"routing_key"}, {"payload"}, {"payload_encoding"}},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::rows,
       .banner = "Publishing to exchange '{exchange}' in vhost '{vhost}' ...",
       .columns = {.all = {"routed"}}},
      {.name = "get_messages",
       .meaning = "Gets messages of a queue; ackmode: ack_requeue_true keeps them, ack_requeue_false removes them",
       .arguments = {{"queue"}, {"count"}, {"ackmode"}, {"encoding"}},
       .options = {{.name = "truncate", .value = "bytes", .meaning = "show only the first bytes of each payload"}},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::rows,
       .banner = "Getting messages of queue '{queue}' in vhost '{vhost}' ...",
       .columns = {.all = {"payload_bytes", "redelivered", "exchange", "routing_key", "message_count", "properties",
                           "payload", "payload_encoding"}}},
      {.name = "check_aliveness",
       .meaning = "Fails unless a message can be published to and received from a virtual host",
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Passing a message through vhost '{vhost}' ..."},
  };
}

}  // namespace

std::vector<Operation> topology_operations() {
  return join({exchange_operations(), binding_operations(), queue_operations(), message_operations()});
}

}  // namespace warren::manage
