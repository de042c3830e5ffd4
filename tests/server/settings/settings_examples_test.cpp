// Configurations of typical RabbitMQ installations.
#include <doctest/doctest.h>

#include <string>

#include "server/settings/settings.hpp"

namespace warren::settings_examples_test {

using namespace warren::cluster;
using namespace warren::server;

namespace {

struct Example {
  std::string purpose;
  std::string text;
  bool (*is_read)(const Settings& settings);
};

const Example kAccepted[] = {
    {"container image", R"(
loopback_users.guest = false
listeners.tcp.default = 5672
management.tcp.port = 15672
log.console = true
management_agent.disable_metrics_collector = true
)",
     [](const Settings& s) {
       return s.session.logins.loopback_users.empty() && s.management.listeners.front().port == 15672 &&
              s.amqp_port == 5672 && s.log.console;
     }},
    {"one vhost and its user", R"(
default_vhost = /shop
default_user  = shop
default_pass  = pa55:word=
default_user_tags.administrator = false
default_user_tags.monitoring = true
default_permissions.configure = ^shop\.
default_permissions.read  = .*
default_permissions.write = .*
auth_backends.1 = internal
password_hashing_module = rabbit_password_hashing_sha512
)",
     [](const Settings& s) {
       const broker::FirstUser& user = s.first_user;
       return user.vhost == "/shop" && user.name == "shop" && user.password == "pa55:word=" &&
              user.tags == std::vector<std::string>{"monitoring"} && user.configure == "^shop\\." && user.write == ".*";
     }},
    {"TLS with client certificates only", R"(
listeners.tcp = none
listeners.ssl.1 = 0.0.0.0:5671
ssl_options.cacertfile = /tls/ca.pem
ssl_options.certfile = /tls/server.pem
ssl_options.keyfile = /tls/server.key
ssl_options.password = secret
ssl_options.verify = verify_peer
ssl_options.fail_if_no_peer_cert = true
ssl_options.depth = 2
ssl_options.versions.1 = tlsv1.2
ssl_options.versions.2 = tlsv1.1
ssl_options.ciphers.1 = ECDHE-RSA-AES256-GCM-SHA384
ssl_options.honor_cipher_order = true
ssl_options.honor_ecc_order = true
ssl_options.client_renegotiation = false
ssl_options.secure_renegotiate = true
ssl_handshake_timeout = 20000
ssl_cert_login_from = common_name
auth_mechanisms.1 = EXTERNAL
)",
     [](const Settings& s) {
       const TlsSettings& tls = s.amqp.tls;
       return s.amqp.listeners == std::vector<ListenerSettings>{{"0.0.0.0", 5671, true}} && tls.verify_peer &&
              tls.requires_peer_certificate && tls.depth == 2 && tls.versions.size() == 2 && tls.ciphers.size() == 1 &&
              s.amqp.user_from == AmqpListenerSettings::CertificateName::common_name &&
              s.session.auth_mechanisms == std::vector<std::string>{"EXTERNAL"};
     }},
    {"three nodes", R"(
cluster_name = orders
cluster_formation.peer_discovery_backend = rabbit_peer_discovery_classic_config
cluster_formation.classic_config.nodes.1 = rabbit@mq1
cluster_formation.classic_config.nodes.2 = rabbit@mq2
cluster_formation.classic_config.nodes.3 = rabbit@mq3
cluster_formation.target_cluster_size_hint = 3
cluster_formation.node_cleanup.only_log_warning = true
cluster_partition_handling = pause_minority
cluster_keepalive_interval = 10000
net_ticktime = 30
queue_master_locator = min-masters
distribution.listener.port_range.min = 25680
distribution.listener.port_range.max = 25680
mirroring_sync_batch_size = 4096
)",
     [](const Settings& s) {
       return s.cluster.seeds.size() == 3 && s.cluster.seeds[1] == "rabbit@mq2" && s.cluster.port == 25680 &&
              s.cluster.partition.mode == NetsplitMode::pause_minority && s.session.cluster_name == "orders" &&
              s.session.queue_master_locator == "min-masters" && s.cluster.ended_after_s == 30 &&
              s.cluster.target_size == 3;
     }},
    {"tuned for load", R"(
vm_memory_high_watermark.relative = 0.7
vm_memory_high_watermark_paging_ratio = 0.8
total_memory_available_override_value = 8GiB
disk_free_limit.absolute = 2GB
num_acceptors.tcp = 50
tcp_listen_options.backlog = 4096
tcp_listen_options.nodelay = true
tcp_listen_options.linger.on = true
tcp_listen_options.linger.timeout = 0
tcp_listen_options.sndbuf = 196608
handshake_timeout = infinity
heartbeat = 580
channel_max = 4096
frame_max = 131072
initial_frame_max = 8192
consumer_timeout = 86400000   # one day
collect_statistics = coarse
collect_statistics_interval = 30000
queue_index_embed_msgs_below = 4kb
background_gc_enabled = true
raft.wal_max_size_bytes = 268435456
connection_max = infinity
)",
     [](const Settings& s) {
       return s.memory_total_bytes == 8ull << 30 && s.disk_free_limit_bytes == 2'000'000'000 &&
              s.session.heartbeat_s == 580 && s.session.consumer_timeout_ms == 86'400'000 && s.notices.size() == 13;
     }},
    {"log files", R"(
log.dir = /var/log/mq
log.file = mq.log
log.file.level = warning
log.file.formatter = json
log.file.rotation.date = $D0
log.file.rotation.size = 10485760
log.file.rotation.count = 5
log.console = false
log.connection.level = error
log.exchange = false
log.syslog = false
)",
     [](const Settings& s) {
       return s.log.file == "/var/log/mq/mq.log" && s.log.file_level == LogLevel::warning && !s.log.console &&
              s.log.file_format == LogFormat::json && s.log.rotate_bytes == 10'485'760 && s.log.rotated_files == 5 &&
              s.log.categories.at("connection") == LogLevel::error;
     }},
    {"management and metrics over TLS", R"(
management.ssl.port = 15671
management.ssl.ip = 10.1.2.3
management.ssl.certfile = /tls/ui.pem
management.ssl.keyfile = /tls/ui.key
management.rates_mode = basic
management.sample_retention_policies.global.minute = 5
prometheus.tcp.listener = none
prometheus.ssl.port = 15691
prometheus.ssl.certfile = /tls/ui.pem
prometheus.return_per_object_metrics = true
)",
     [](const Settings& s) {
       return s.management.listeners == std::vector<ListenerSettings>{{"10.1.2.3", 15671, true}} &&
              s.management.tls.key_file == "/tls/ui.key" && s.prometheus.listeners.size() == 1 &&
              s.prometheus.tls.certificate_file == "/tls/ui.pem" && s.amqp.tls.certificate_file.empty();
     }},
    {"behind a load balancer, with the older names of the management listener", R"(
listeners.tcp.1 = 10.0.0.5:5672
listeners.tcp.2 = ::1:5672
proxy_protocol = true
reverse_dns_lookups = true
management.listener.port = 8080
management.listener.ip = 10.0.0.5
management.listener.ssl = false
hipe_compile = false
max_message_size = 536870912
deprecated_features.permit.global_qos = true
)",
     [](const Settings& s) {
       return s.amqp.listeners.size() == 2 && s.amqp.listeners[1].address == "::1" && s.amqp.proxy_protocol &&
              s.management.listeners == std::vector<ListenerSettings>{{"10.0.0.5", 8080}} &&
              s.session.max_message_size == 536'870'912;
     }},
};

struct Rejected {
  std::string line;
  std::string reason;
};

const Rejected kRejected[] = {
    {"mqtt.listeners.tcp.default = 1883", "mqtt.listeners.tcp.default: Warren does not support MQTT"},
    {"stomp.listeners.tcp.1 = 61613", "Warren does not support STOMP"},
    {"auth_backends.1 = amqp", "must be internal, oauth2, http, ldap or cache"},
    {"auth_oauth2.resource_servers.1.id = mq", "Warren supports only one resource server"},
    {"default_queue_type = other", "classic, quorum or stream"},
    {"cluster_formation.peer_discovery_backend = consul", "classic_config, dns or k8s"},
    {"stream.listeners.tcp.1 = 5552", "Warren serves streams only over AMQP 0-9-1"},
    {"ssl_options.crl_check = true", "Warren does not check certificate revocation lists"},
};

std::string text_of_file;

Result<Settings, std::string> read_example(const std::string& text) {
  text_of_file = text;
  const SettingsSource source{
      [](const std::string& path) { return path == "c" ? FileContent(text_of_file) : FileError{}; },
      [](const std::string&) { return std::vector<std::string>(); },
      [](const char*) -> const char* { return nullptr; }};
  return read_settings({"--config", "c"}, source);
}

}  // namespace

TEST_CASE("configurations of typical RabbitMQ installations are accepted and applied") {
  for (const Example& example : kAccepted) {
    CAPTURE(example.purpose);
    const auto settings = read_example(example.text);
    INFO((settings.ok() ? std::string() : settings.error()));
    REQUIRE(settings.ok());
    CHECK(example.is_read(*settings));
  }
}

TEST_CASE("settings of features that Warren does not have are rejected with the reason") {
  for (const Rejected& example : kRejected) {
    CAPTURE(example.line);
    const auto settings = read_example(example.line);
    REQUIRE_FALSE(settings.ok());
    CAPTURE(settings.error());
    CHECK(settings.error().starts_with("c:1: "));
    CHECK(settings.error().find(example.reason) != std::string::npos);
  }
}

TEST_CASE("peer discovery that cannot work is an error or a notice") {
  const auto dns = read_example("cluster_formation.peer_discovery_backend = rabbit_peer_discovery_dns");
  REQUIRE_FALSE(dns.ok());
  CHECK(dns.error().ends_with("requires cluster_formation.dns.hostname"));
  for (const char* line :
       {"cluster_formation.dns.hostname = nodes", "cluster_formation.peer_discovery_backend = k8s"}) {
    const auto settings = read_example(line);
    REQUIRE(settings.ok());
    CHECK(settings->notices.size() == 1);
  }
}

}  // namespace warren::settings_examples_test
