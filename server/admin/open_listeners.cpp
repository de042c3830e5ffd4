#include "server/admin/open_listeners.hpp"

#include <algorithm>
#include <iterator>

#include "server/amqp_listeners.hpp"
#include "server/http/http_server.hpp"
#include "server/registry/registry_server.hpp"

namespace warren::server {

std::string interface_of(const std::string& address) {
  return address.find(':') != std::string::npos ? "[" + address + "]" : address;
}

std::vector<cluster::ListenerInfo> open_listeners(const Settings& settings, const AmqpListeners& amqp,
                                                  const HttpServer& http, const RegistryServer* registry) {
  std::vector<cluster::ListenerInfo> all{{interface_of(settings.cluster.listen_address), settings.cluster.port,
                                          "clustering", "inter-node and CLI tool communication"}};
  for (const ListenerSettings& one : amqp.addresses())
    all.push_back({interface_of(one.address), one.port, one.tls ? "amqp/ssl" : "amqp",
                   one.tls ? "AMQP 0-9-1 over TLS" : "AMQP 0-9-1"});
  for (const ListenerSettings& one : http.addresses("management.ssl"))
    all.push_back(
        {interface_of(one.address), one.port, one.tls ? "https" : "http", one.tls ? "HTTP API over TLS" : "HTTP API"});
  for (const ListenerSettings& one : http.addresses("prometheus.ssl"))
    all.push_back({interface_of(one.address), one.port, one.tls ? "https/prometheus" : "http/prometheus",
                   one.tls ? "Prometheus exporter API over TLS" : "Prometheus exporter API over HTTP"});
  if (registry != nullptr) std::ranges::move(registry->listeners(), std::back_inserter(all));
  return all;
}

}  // namespace warren::server
