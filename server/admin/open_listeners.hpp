// Describes the sockets on which the node listens at present.
#pragma once

#include <string>
#include <vector>

#include "cluster/controller/status/node_status.hpp"

namespace warren::server {

class AmqpListeners;
class HttpServer;
class RegistryServer;
struct Settings;

// Formats an address as a listener's interface: an IPv6 address gets brackets.
std::string interface_of(const std::string& address);

// Returns the node's open listeners. `registry` is null if the registry is disabled. Callable from any thread.
// Requires: the cluster port is open, and all sites have been added to the HTTP server.
std::vector<cluster::ListenerInfo> open_listeners(const Settings& settings, const AmqpListeners& amqp,
                                                  const HttpServer& http, const RegistryServer* registry);

}  // namespace warren::server
