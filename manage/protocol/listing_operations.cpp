// Listings of queues, exchanges, bindings and clients.
#include "manage/protocol/operation_lists.hpp"

namespace warren::manage {
namespace {

constexpr Option kGlobal{.name = "global", .meaning = "of all virtual hosts"};

std::vector<Operation> queue_listings() {
  return {
      {.name = "list_queues",
       .meaning = "Lists queues",
       .arguments = {{"columns", Presence::rest}},
       .options = {{.name = "online", .meaning = "only queues whose node runs"},
                   {.name = "offline", .meaning = "only queues whose node does not run"},
                   {.name = "local", .meaning = "only queues of this node"},
                   kGlobal},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::rows,
       .banner = "Timeout: {timeout_s}.0 seconds ...\nListing queues for vhost {vhost} ...",
       .timeout_s = 60,
       .columns = {.all = {"name",
                           "durable",
                           "auto_delete",
                           "arguments",
                           "policy",
                           "operator_policy",
                           "effective_policy_definition",
                           "pid",
                           "owner_pid",
                           "exclusive",
                           "messages_ready",
                           "messages_unacknowledged",
                           "messages",
                           "messages_ready_ram",
                           "messages_unacknowledged_ram",
                           "messages_ram",
                           "messages_persistent",
                           "message_bytes",
                           "message_bytes_ready",
                           "message_bytes_unacknowledged",
                           "head_message_timestamp",
                           "disk_reads",
                           "disk_writes",
                           "message_stats",
                           "consumers",
                           "consumer_utilisation",
                           "consumer_capacity",
                           "memory",
                           "state",
                           "type",
                           "leader",
                           "members",
                           "online",
                           "slave_pids",
                           "synchronised_slave_pids",
                           "slave_nodes",
                           "synchronised_slave_nodes",
                           "vhost",
                           "node"},
                   .shown = {"name", "messages"}}},
  };
}

std::vector<Operation> other_listings() {
  return {
      {.name = "list_unresponsive_queues",
       .meaning = "Lists queues of running nodes that do not answer",
       .arguments = {{"columns", Presence::rest}},
       .options = {{.name = "local", .meaning = "only queues of this node"},
                   {.name = "queue_timeout", .value = "seconds", .meaning = "accepted for old scripts"}},
       .takes_vhost = true,
       .required_tag = RequiredTag::monitoring,
       .shape = ResultShape::rows,
       .banner = "Listing unresponsive queues for vhost {vhost} ...",
       .columns = {.all = {"name", "durable", "auto_delete", "arguments", "pid"}, .shown = {"name"}}},
      {.name = "list_exchanges",
       .meaning = "Lists exchanges",
       .arguments = {{"columns", Presence::rest}},
       .options = {kGlobal},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::rows,
       .banner = "Listing exchanges for vhost {vhost} ...",
       .columns = {.all = {"name", "type", "durable", "auto_delete", "internal", "arguments", "policy", "vhost"},
                   .shown = {"name", "type"}}},
      {.name = "list_bindings",
       .meaning = "Lists bindings",
       .arguments = {{"columns", Presence::rest}},
       .options = {kGlobal},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::rows,
       .banner = "Listing bindings for vhost {vhost}...",
       .columns = {.all = {"source_name", "source_kind", "destination_name", "destination_kind", "routing_key",
                           "arguments", "vhost", "properties_key"},
                   .shown = {"source_name", "source_kind", "destination_name", "destination_kind", "routing_key",
                             "arguments"}}},
  };
}

std::vector<Operation> connection_listings() {
  return {
      {.name = "list_connections",
       .meaning = "Lists connections of clients",
       .arguments = {{"columns", Presence::rest}},
       .required_tag = RequiredTag::monitoring,
       .shape = ResultShape::rows,
       .banner = "Listing connections ...",
       .columns = {.all = {"pid",
                           "name",
                           "node",
                           "port",
                           "host",
                           "peer_port",
                           "peer_host",
                           "ssl",
                           "ssl_protocol",
                           "ssl_key_exchange",
                           "ssl_cipher",
                           "ssl_hash",
                           "peer_cert_subject",
                           "peer_cert_issuer",
                           "peer_cert_validity",
                           "state",
                           "channels",
                           "protocol",
                           "auth_mechanism",
                           "user",
                           "vhost",
                           "timeout",
                           "frame_max",
                           "channel_max",
                           "client_properties",
                           "connected_at",
                           "recv_oct",
                           "recv_cnt",
                           "send_oct",
                           "send_cnt",
                           "send_pend"},
                   .shown = {"user", "peer_host", "peer_port", "state"}}},
  };
}

std::vector<Operation> channel_listings() {
  return {
      {.name = "list_channels",
       .meaning = "Lists channels of clients",
       .arguments = {{"columns", Presence::rest}},
       .required_tag = RequiredTag::monitoring,
       .shape = ResultShape::rows,
       .banner = "Listing channels ...",
       .columns = {.all = {"pid",
                           "connection",
                           "connection_name",
                           "peer_host",
                           "peer_port",
                           "name",
                           "node",
                           "state",
                           "number",
                           "user",
                           "vhost",
                           "transactional",
                           "confirm",
                           "consumer_count",
                           "messages_unacknowledged",
                           "messages_uncommitted",
                           "acks_uncommitted",
                           "messages_unconfirmed",
                           "prefetch_count",
                           "global_prefetch_count",
                           "message_stats"},
                   .shown = {"pid", "user", "consumer_count", "messages_unacknowledged"}}},
  };
}

std::vector<Operation> consumer_listings() {
  return {
      {.name = "list_consumers",
       .meaning = "Lists consumers",
       .arguments = {{"columns", Presence::rest}},
       .options = {kGlobal},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::rows,
       .banner = "Listing consumers in vhost {vhost} ...",
       .columns = {.all = {"queue_name", "channel_pid", "consumer_tag", "ack_required", "prefetch_count", "active",
                           "activity_status", "exclusive", "consumer_timeout", "arguments", "vhost", "channel_name",
                           "channel_number", "peer_host", "peer_port", "connection_name", "user", "node"},
                   .shown = {"queue_name", "channel_pid", "consumer_tag", "ack_required", "prefetch_count", "active",
                             "arguments"}}},
  };
}

std::vector<Operation> connection_operations() {
  return {
      {.name = "close_connection",
       .meaning = "Closes a connection of a client, given by its name or pid",
       .arguments = {{"name"}, {"reason"}},
       .required_tag = RequiredTag::management,
       .banner = "Closing connection {name}, reason: {reason}..."},
      {.name = "close_all_connections",
       .meaning = "Closes the connections of clients in a virtual host",
       .arguments = {{"reason"}},
       .options = {kGlobal},
       .takes_vhost = true,
       .shape = ResultShape::text,
       .banner = "Closing connections in vhost {vhost}, reason: {reason}..."},
      {.name = "close_all_user_connections",
       .meaning = "Closes the connections of a user",
       .arguments = {{"username"}, {"reason"}},
       .shape = ResultShape::text,
       .banner = "Closing connections of user {username}, reason: {reason}..."},
  };
}

}  // namespace

std::vector<Operation> listing_operations() {
  return join({queue_listings(), other_listings(), connection_listings(), channel_listings(), consumer_listings(),
               connection_operations()});
}

}  // namespace warren::manage
