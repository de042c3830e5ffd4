// Describes the sockets on which the node listens at present.
#pragma once

#include <vector>

#include "cluster/controller/status/node_status.hpp"

namespace warren::server {

class AmqpListeners;
class HttpServer;
struct Settings;

// Callable from any thread. Requires: the cluster port is open, and the HTTP server has all its sites.
std::vector<cluster::ListenerInfo> open_listeners(const Settings& settings, const AmqpListeners& amqp,
                                                  const HttpServer& http);

}  // namespace warren::server
