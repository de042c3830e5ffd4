// The names of RabbitMQ's settings.
#include <doctest/doctest.h>

#include <sstream>
#include <string>

#include "server/settings/setting_row.hpp"

namespace warren::setting_row_names_test {

using namespace warren::server;

namespace {

// Placeholders have a value.
constexpr const char* kNames = R"(
amqp1_0.default_user amqp_client.ssl_options.verify anonymous_login_pass anonymous_login_user auth_backends.1
auth_backends.1.authn auth_backends.1.authz auth_cache.cached_backend auth_http.user_path auth_ldap.port
auth_mechanisms.1 auth_oauth2.issuer background_gc_enabled background_gc_target_interval
channel_interceptor.priorities.a channel_max channel_max_per_node channel_operation_timeout
classic_queue.default_version cluster_exchange_limit cluster_formation.aws.region
cluster_formation.classic_config.nodes.1 cluster_formation.consul.host cluster_formation.discovery_retry_interval
cluster_formation.discovery_retry_limit cluster_formation.dns.hostname cluster_formation.etcd.endpoints.1
cluster_formation.internal_lock_retries cluster_formation.k8s.host cluster_formation.lock_retry_limit
cluster_formation.lock_retry_timeout cluster_formation.node_cleanup.interval cluster_formation.node_type
cluster_formation.peer_discovery_backend cluster_formation.randomized_startup_delay_range.max
cluster_formation.randomized_startup_delay_range.min cluster_formation.registration.enabled
cluster_formation.target_cluster_size_hint cluster_keepalive_interval cluster_name cluster_partition_handling
cluster_partition_handling.pause_if_all_down.nodes.1 cluster_partition_handling.pause_if_all_down.recover
cluster_queue_limit cluster_tags.x collect_statistics collect_statistics_interval config_entry_decoder.passphrase
connection_max consumer_max_per_channel consumer_timeout credential_validator.min_length credential_validator.regexp
credential_validator.validation_backend default_limits.vhosts.a.pattern default_pass default_permissions.configure
default_permissions.read default_permissions.write default_policies.operator.a.expires default_queue_type
default_user default_user_tags.x default_users.a.password default_vhost default_worker_pool_size
definitions.https.url definitions.import_backend definitions.local.path definitions.skip_if_unchanged delegate_count
deprecated_features.permit.x disk_free_limit.absolute disk_free_limit.relative distribution.listener.interface
distribution.listener.port_range.max distribution.listener.port_range.min erlang.K frame_max handshake_timeout
heartbeat hipe_compile http_dispatch.access_log_dir initial_frame_max link_max_per_session listeners.ssl.x
listeners.tcp.x load_definitions log.connection.file log.connection.level log.console
log.console.color_esc_seqs.debug log.console.formatter log.console.formatter.level_format log.console.level
log.console.stdio log.console.use_colors log.default.level log.default.rotation.date log.dir log.exchange
log.exchange.formatter log.file log.file.formatter log.file.formatter.time_format log.file.level
log.file.rotation.compress log.file.rotation.count log.file.rotation.date log.file.rotation.size log.journald
log.journald.fields log.journald.level log.ra.level log.syslog log.syslog.formatter log.syslog.ip
log.upgrade.rotation.size loopback_users loopback_users.guest management.cors.allow_origins
management.cors.allow_origins.1 management.cors.max_age management.credential_encryption_secret
management.csp.policy management.db_cache_multiplier management.delegate_count management.disable_basic_auth
management.disable_stats management.enable_queue_totals management.headers.content_type_options
management.headers.referrer_policy management.hsts.policy management.http.hide_allow_header
management.http.max_body_size management.http_log_dir management.listener.ip management.listener.port
management.listener.server.compress management.listener.ssl management.listener.ssl_opts
management.listener.ssl_opts.dh management.listener.ssl_opts.key.RSAPrivateKey management.listener.ssl_opts.verify
management.login_session_timeout management.oauth_client_id management.oauth_enabled management.oauth_metadata_url
management.oauth_resource_servers.1.id management.path_prefix management.rates_mode
management.require_auth_for_api_reference management.restrictions.operator_policy_changes.disabled
management.restrictions.quorum_queue_replica_operations.disabled management.sample_retention_policies.detailed.10
management.sample_retention_policies.global.minute management.ssl.backlog management.ssl.cacertfile
management.ssl.cacerts.a management.ssl.ciphers.1 management.ssl.compress management.ssl.ip management.ssl.port
management.ssl.versions.1 management.tcp.compress management.tcp.idle_timeout management.tcp.inactivity_timeout
management.tcp.ip management.tcp.max_connections management.tcp.max_keepalive management.tcp.port
management.tcp.request_timeout management.tcp.shutdown_timeout management_agent.disable_metrics_collector
max_channels_per_connection max_connections max_message_size memory_monitor_interval
message_interceptors.incoming.set_header_timestamp.overwrite message_interceptors.outgoing.x.enabled
message_store_shutdown_timeout metadata_store.khepri.default_timeout metadata_store.khepri.snapshot_interval
mirroring_sync_batch_size mirroring_sync_max_throughput mnesia_table_loading_retry_limit motd_file mqtt.vhost
net_ticktime node_tags.x num_acceptors.ssl num_acceptors.tcp password_hashing_module
prevent_startup_if_node_was_reset product.name product.version prometheus.authentication.enabled
prometheus.filter_aggregated_queue_metrics_pattern prometheus.path prometheus.return_per_object_metrics
prometheus.ssl.port prometheus.tcp.compress prometheus.tcp.idle_timeout prometheus.tcp.ip prometheus.tcp.listener
prometheus.tcp.port proxy_protocol queue_index_embed_msgs_below queue_leader_locator queue_master_locator
queue_types.quorum.enabled quorum_queue.commands_soft_limit
quorum_queue.continuous_membership_reconciliation.enabled quorum_queue.initial_cluster_size
quorum_queue.property_equivalence.relaxed_checks_on_redeclaration raft.adaptive_failure_detector.poll_interval
raft.wal_max_size_bytes ranch_connection_max reverse_dns_lookups runtime_parameters.limits.x
session_max_per_connection shovel.delete_after_duration_floor socket_writer.gc_threshold ssl_allow_poodle_attack
ssl_cert_login_from ssl_cert_login_san_index ssl_cert_login_san_type ssl_handshake_timeout ssl_options
ssl_options.bypass_pem_cache ssl_options.cacertfile ssl_options.cacerts.a ssl_options.cert ssl_options.certfile
ssl_options.ciphers.1 ssl_options.client_renegotiation ssl_options.crl_check ssl_options.depth ssl_options.dh
ssl_options.dhfile ssl_options.fail_if_no_peer_cert ssl_options.honor_cipher_order ssl_options.honor_ecc_order
ssl_options.key.RSAPrivateKey ssl_options.keyfile ssl_options.log_alert ssl_options.log_level ssl_options.password
ssl_options.psk_identity ssl_options.reuse_sessions ssl_options.secure_renegotiate ssl_options.verify
ssl_options.versions.1 stomp.vhost stream.data_dir stream.listeners.tcp.1 stream.read_ahead
stream.replication.port_range.min sysmon_handler.thresholds.busy_ports tcp_listen_options tcp_listen_options.backlog
tcp_listen_options.buffer tcp_listen_options.exit_on_close tcp_listen_options.keepalive tcp_listen_options.linger.on
tcp_listen_options.linger.timeout tcp_listen_options.nodelay tcp_listen_options.recbuf
tcp_listen_options.send_timeout tcp_listen_options.sndbuf total_memory_available_override_value
trust_store.directory vhost_max vhost_restart_strategy vm_memory_calculation_strategy
vm_memory_high_watermark.absolute vm_memory_high_watermark.relative vm_memory_high_watermark_paging_ratio
web_mqtt.tcp.port web_stomp.tcp.port
)";

}  // namespace

TEST_CASE("every setting of RabbitMQ is known") {
  std::istringstream names(kNames);
  for (std::string name; names >> name;) {
    CAPTURE(name);
    CHECK(find_setting(name));
  }
}

}  // namespace warren::setting_row_names_test
