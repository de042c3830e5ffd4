#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

constexpr SettingRow kResourceRows[] = {
    {"vm_memory_high_watermark.relative", "part of memory, 0 to 1", "publishers are blocked above it (0.6)",
     [](V v, S s) {
       s.memory_watermark_absolute = false;
       return parse_number(v.text, 0.0, 1.0, s.memory_watermark_relative);
     }},
    {"vm_memory_high_watermark.absolute", "bytes, with a unit", "the same as an amount",
     [](V v, S s) {
       s.memory_watermark_absolute = true;
       return parse_bytes(v.text, s.memory_watermark_bytes);
     }},
    {"total_memory_available_override_value", "bytes, with a unit", "the host's memory, if Warren should use less",
     [](V v, S s) { return parse_bytes(v.text, s.memory_total_bytes); }},
    {"disk_free_limit.absolute", "bytes, with a unit",
     "publishers are blocked when the data folder's disk has less (50MB)",
     [](V v, S s) {
       s.disk_free_limit_relative = 0;
       return parse_bytes(v.text, s.disk_free_limit_bytes);
     }},
    {"disk_free_limit.relative", "number", "the same as a multiple of the host's memory",
     [](V v, S s) { return parse_number(v.text, 0.0, 1000.0, s.disk_free_limit_relative); }},
    {"queue_hot_memory.absolute", "bytes, with a unit", "ready messages kept in memory before paging out (32MiB)",
     [](V v, S s) { return parse_bytes(v.text, s.hot_messages_bytes); }},
    {"backup.directory", "absolute path", "the node backs the cluster up into this folder by itself (no backups)",
     [](V v, S s) { return v.text.starts_with('/') && parse_text(v.text, s.backups.directory); }},
    {"backup.interval", "seconds", "between two of these backups (86400)",
     [](V v, S s) { return parse_number<std::int64_t>(v.text, 1, 366 * 86'400, s.backups.interval_s); }},
    {"backup.keep", "integer", "the newest backups that the node keeps; it deletes older ones of its cluster (7)",
     [](V v, S s) { return parse_number(v.text, 1u, 10'000u, s.backups.keep); }},
    ignored("vm_memory_high_watermark_paging_ratio", "queue_hot_memory.absolute applies"),
    ignored("vm_memory_calculation_strategy", "Warren counts the memory that it uses"),
    ignored("memory_monitor_interval", "memory is checked every second"),
};

constexpr std::string_view kErlang = "Warren does not run on Erlang";
constexpr std::string_view kStorage = "Warren's storage has no such setting";

constexpr std::string_view kAlwaysPermitted = "true: Warren cannot forbid this feature";

constexpr SettingRow kUnusedRows[] = {
    ignored("hipe_compile", kErlang),
    ignored("background_gc_enabled", kErlang),
    ignored("background_gc_target_interval", kErlang),
    ignored("delegate_count", kErlang),
    ignored("default_worker_pool_size", kErlang),
    ignored("erlang.K", kErlang),
    ignored("sysmon_handler.*", kErlang),
    ignored("mnesia_table_loading_retry_timeout", kErlang),
    ignored("mnesia_table_loading_retry_limit", kErlang),
    ignored("message_store_shutdown_timeout", kStorage),
    ignored("queue_index_embed_msgs_below", kStorage),
    ignored("classic_queue.default_version", kStorage),
    ignored("metadata_store.khepri.*", kStorage),
    {"queue_types.NAME.enabled", "true: Warren cannot disable a queue type", {}, is_true},
    ignored("vhost_restart_strategy", "vhosts cannot fail separately"),
    ignored("prevent_startup_if_node_was_reset", "the identity in the data directory is checked always"),
    {"deprecated_features.permit.transient_nonexcl_queues", kAlwaysPermitted, {}, is_true},
    {"deprecated_features.permit.global_qos", kAlwaysPermitted, {}, is_true},
    {"deprecated_features.permit.classic_queue_mirroring", kAlwaysPermitted, {}, is_true},
    ignored("deprecated_features.permit.NAME", "Warren has the features of RabbitMQ 3.13"),
    ignored("product.name", "the product is Warren"),
    ignored("product.version", "the product is Warren"),
    ignored("motd_file", "Warren prints no banner"),
    ignored("channel_interceptor.priorities.NAME", "Warren has no interceptors"),
    {"shovel.topology.predeclared", "false: use src-predeclared and dest-predeclared in each shovel", {}, is_false},
    ignored("shovel.*", "each shovel has its settings in its parameter"),
    rejected("amqp_client.ssl_options.*", "Warren has no such option of TLS"),
    ignored("amqp_client.*", "the URI of each link has its options"),
    rejected("message_interceptors.*", "Warren has only the interceptors for the timestamp and the routing node"),
    rejected("stream.*", "Warren serves streams only over AMQP 0-9-1"),
    rejected("mqtt.*", "Warren has no MQTT"),
    rejected("web_mqtt.*", "Warren has no MQTT"),
    rejected("stomp.*", "Warren has no STOMP"),
    rejected("web_stomp.*", "Warren has no STOMP"),
    rejected("amqp1_0.*", "Warren has no AMQP 1.0"),
    rejected("trust_store.*", "Warren reads trusted certificates from ssl_options.cacertfile"),
};

}  // namespace

std::span<const SettingRow> resources() { return kResourceRows; }
std::span<const SettingRow> unused() { return kUnusedRows; }

}  // namespace warren::server::rows
