// The state of a RabbitMQ cluster, as its HTTP API reports it. No I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/text/json.hpp"

namespace warren::ctl {

// The responses of RabbitMQ's HTTP API. Their content may be anything.
struct Survey {
  JsonMap overview;
  JsonMap user;  // whoami
  JsonMap definitions;
  JsonList queues;
  JsonList nodes;
  JsonList connections = {};  // of the vhosts that are migrated, without the migration's own

  bool is_warren() const { return text_of(overview, "product_name") == "Warren"; }
  std::string_view version() const { return text_of(overview, "rabbitmq_version"); }
  // Without statistics, RabbitMQ reports no listeners, no plugins, and only the name, vhost and user of a connection.
  bool has_statistics() const { return !flag_of(overview, "disable_stats"); }
  // The name of the migration's parameters on Warren. It is the same through every node of RabbitMQ.
  std::string migration_name() const;
};

// Whether the state in a row of a queue listing, of either broker, means that its messages cannot be counted.
bool is_unavailable_queue(const JsonMap& queue);
// Returns the names of the rows of /api/nodes that are not running.
std::vector<std::string> down_nodes(const JsonList& nodes);
// Whether the connection is inside the broker, as those of shovels and other plugins are.
bool is_direct_connection(const JsonMap& connection);
// Whether RabbitMQ reports neither the protocol nor the label of this network connection.
bool lacks_details(const JsonMap& connection);

// Gives each queue its effective_policy_definition, of which RabbitMQ 3 without statistics reports only the names.
void complete_queue_policies(Survey& survey);

// Puts into the definitions what RabbitMQ implies: the types of queues, the default type of each vhost, and the cluster
// name that upstreams know.
void complete_definitions(Survey& survey);

// RabbitMQ's HTTP API escapes the reasons of its errors for HTML. Returns the plain text.
std::string without_html_escapes(std::string_view text);

struct Listener {
  std::string node;
  std::string host;  // an IPv6 address has no brackets
  std::uint16_t port = 0;
};
// Returns the listeners for a protocol. `host` is the address at which the node that sent `overview` was reached.
std::vector<Listener> listeners_of(const JsonMap& overview, std::string_view protocol, const std::string& host);
// Returns "amqp://HOST:PORT" for each node that listens.
std::vector<std::string> amqp_addresses(const JsonMap& overview, const std::string& host, bool prefers_tls);

}  // namespace warren::ctl
