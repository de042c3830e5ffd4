#include "server/settings/erlang/term_names.hpp"

#include <utility>

namespace warren::server::erlang {
namespace {

// The beginning of a path, and its replacement. The first row that matches applies.
constexpr std::pair<std::string_view, std::string_view> kTermNames[] = {
    {"rabbit.tcp_listeners", "listeners.tcp"},
    {"rabbit.ssl_listeners", "listeners.ssl"},
    {"rabbit.num_tcp_acceptors", "num_acceptors.tcp"},
    {"rabbit.num_ssl_acceptors", "num_acceptors.ssl"},
    {"rabbit.cluster_nodes", "cluster_formation.classic_config.nodes"},
    {"rabbit.cluster_formation.peer_discovery_dns.", "cluster_formation.dns."},
    {"rabbit.cluster_formation.peer_discovery_k8s.k8s_", "cluster_formation.k8s."},
    {"rabbit.definitions.local_path", "definitions.local.path"},
    {"rabbit.log_root", "log.dir"},
    {"rabbit.log.console.enabled", "log.console"},
    {"rabbit.log.file.file", "log.file"},
    {"rabbit.log.file.size", "log.file.rotation.size"},
    {"rabbit.log.file.count", "log.file.rotation.count"},
    {"rabbit.log.file.date", "log.file.rotation.date"},
    {"rabbit.log.categories.", "log."},
    {"rabbit.quorum_relaxed_checks_on_redeclaration",
     "quorum_queue.property_equivalence.relaxed_checks_on_redeclaration"},
    {"rabbit.quorum_membership_reconciliation_", "quorum_queue.continuous_membership_reconciliation."},
    {"rabbit.incoming_message_interceptors.set_header_timestamp",
     "message_interceptors.incoming.set_header_timestamp.overwrite"},
    {"rabbit.incoming_message_interceptors.set_header_routing_node",
     "message_interceptors.incoming.set_header_routing_node.overwrite"},
    {"rabbit.", ""},
    {"rabbitmq_management.tcp_config.cowboy_opts.", "management.tcp."},
    {"rabbitmq_management.tcp_config.", "management.tcp."},
    {"rabbitmq_management.ssl_config.cowboy_opts.", "management.ssl."},
    {"rabbitmq_management.ssl_config.ssl_opts.", "management.ssl."},
    {"rabbitmq_management.ssl_config.", "management.ssl."},
    {"rabbitmq_management.max_http_body_size", "management.http.max_body_size"},
    {"rabbitmq_management.cors_", "management.cors."},
    {"rabbitmq_management.content_security_policy", "management.csp.policy"},
    {"rabbitmq_management.strict_transport_security", "management.hsts.policy"},
    {"rabbitmq_management.", "management."},
    {"rabbitmq_management_agent.rates_mode", "management.rates_mode"},
    {"rabbitmq_management_agent.", "management_agent."},
    {"rabbitmq_prometheus.tcp_config.cowboy_opts.", "prometheus.tcp."},
    {"rabbitmq_prometheus.tcp_config.", "prometheus.tcp."},
    {"rabbitmq_prometheus.ssl_config.cowboy_opts.", "prometheus.ssl."},
    {"rabbitmq_prometheus.ssl_config.ssl_opts.", "prometheus.ssl."},
    {"rabbitmq_prometheus.ssl_config.", "prometheus.ssl."},
    {"rabbitmq_prometheus.", "prometheus."},
    {"rabbitmq_auth_backend_cache.", "auth_cache."},
    {"rabbitmq_auth_backend_http.ssl_hostname_verification", "auth_http.ssl_options.hostname_verification"},
    {"rabbitmq_auth_backend_http.ssl_options.server_name_indication", "auth_http.ssl_options.sni"},
    {"rabbitmq_auth_backend_http.", "auth_http."},
    {"rabbitmq_auth_backend_ldap.pool_size", "auth_ldap.connection_pool_size"},
    {"rabbitmq_auth_backend_ldap.ssl_hostname_verification", "auth_ldap.ssl_options.hostname_verification"},
    {"rabbitmq_auth_backend_ldap.ssl_options.server_name_indication", "auth_ldap.ssl_options.sni"},
    {"rabbitmq_auth_backend_ldap.vhost_access_query", "auth_ldap.queries.vhost_access"},
    {"rabbitmq_auth_backend_ldap.resource_access_query", "auth_ldap.queries.resource_access"},
    {"rabbitmq_auth_backend_ldap.topic_access_query", "auth_ldap.queries.topic_access"},
    {"rabbitmq_auth_backend_ldap.tag_queries", "auth_ldap.queries.tags"},
    {"rabbitmq_auth_backend_ldap.", "auth_ldap."},
    {"rabbitmq_auth_backend_oauth2.extra_scopes_source", "auth_oauth2.additional_scopes_key"},
    {"rabbitmq_auth_backend_oauth2.key_config.algorithms", "auth_oauth2.algorithms"},
    {"rabbitmq_auth_backend_oauth2.key_config.default_key", "auth_oauth2.default_key"},
    {"rabbitmq_auth_backend_oauth2.key_config.jwks_url", "auth_oauth2.jwks_url"},
    {"rabbitmq_auth_backend_oauth2.key_config.signing_keys", "auth_oauth2.signing_keys"},
    {"rabbitmq_auth_backend_oauth2.key_config.", "auth_oauth2.https."},
    {"rabbitmq_auth_backend_oauth2.", "auth_oauth2."},
    {"amqp_client.", "amqp_client."},
    {"kernel.net_ticktime", "net_ticktime"},
    {"kernel.inet_dist_listen_", "distribution.listener.port_range."},
    {"kernel.inet_dist_use_interface", "distribution.listener.interface"},
};

}  // namespace

std::string setting_name_of(std::string_view path) {
  for (const auto& [begin, replacement] : kTermNames)
    if (path.starts_with(begin)) return std::string(replacement).append(path.substr(begin.size()));
  return {};
}

}  // namespace warren::server::erlang
