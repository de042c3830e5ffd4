// The state of a RabbitMQ cluster, as its HTTP API reports it. No I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/text/json.hpp"

namespace warren::ctl {

// The responses of RabbitMQ's HTTP API. They are not validated, and may be malformed.
struct Survey {
  JsonMap overview;
  JsonMap user;  // the response of /api/whoami
  JsonMap definitions;
  JsonList queues;
  JsonList nodes;
  JsonList connections = {};  // the connections to the migrated vhosts, except the migration's own

  bool is_warren() const { return text_of(overview, "product_name") == "Warren"; }
  std::string_view version() const { return text_of(overview, "rabbitmq_version"); }
  // Whether RabbitMQ collects statistics. If not, it reports no listeners, no plugins, and only the name, vhost and
  // user of a connection.
  bool has_statistics() const { return !flag_of(overview, "disable_stats"); }
  // The name of the migration's runtime parameters on Warren. It does not depend on which RabbitMQ node was surveyed.
  std::string migration_name() const;
};

// Whether the queue's state, such as "down", means that its messages cannot be counted. `queue`: a row of either
// broker's queue listing.
bool is_unavailable_queue(const JsonMap& queue);
// Returns the names of the nodes that are not running. `nodes`: the response of /api/nodes.
std::vector<std::string> down_nodes(const JsonList& nodes);
// Whether the connection is inside the broker, as those of shovels and other plugins are.
bool is_direct_connection(const JsonMap& connection);
// Whether RabbitMQ reports neither the protocol nor the label of this network connection.
bool lacks_details(const JsonMap& connection);

// Adds effective_policy_definition to each queue that lacks it. Without statistics, RabbitMQ 3 reports only the names
// of a queue's policies.
void complete_queue_policies(Survey& survey);

// Adds to the definitions what RabbitMQ leaves implicit: each queue's type, each vhost's default queue type, and the
// cluster name by which upstreams know the cluster.
void complete_definitions(Survey& survey);

// RabbitMQ's HTTP API escapes the reasons of its errors for HTML. Returns the plain text.
std::string without_html_escapes(std::string_view text);

struct Listener {
  std::string node;
  std::string host;  // the host name or address; an IPv6 address is not in brackets
  std::uint16_t port = 0;
};
// Returns the listeners for a protocol. `host` is the address at which the node that sent `overview` was reached.
std::vector<Listener> listeners_of(const JsonMap& overview, std::string_view protocol, const std::string& host);
// Returns "amqp://HOST:PORT" for each node that listens.
std::vector<std::string> amqp_addresses(const JsonMap& overview, const std::string& host, bool prefers_tls);

}  // namespace warren::ctl
