#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

constexpr SettingRow kResourceRows[] = {
    {"vm_memory_high_watermark.relative", "fraction from 0 to 1",
     "publishers are blocked while the node uses more than this fraction of the host's memory (default: 0.6)",
     [](V v, S s) {
       s.memory_watermark_absolute = false;
       return parse_number(v, 0.0, 1.0, s.memory_watermark_relative);
     }},
    {"vm_memory_high_watermark.absolute", "bytes (unit optional)",
     "publishers are blocked while the node uses more than this amount of memory; overrides the relative watermark",
     [](V v, S s) {
       s.memory_watermark_absolute = true;
       return parse_bytes(v, s.memory_watermark_bytes);
     }},
    {"total_memory_available_override_value", "bytes (unit optional)",
     "amount of memory to assume for the host, instead of the detected amount",
     [](V v, S s) { return parse_bytes(v, s.memory_total_bytes); }},
    {"disk_free_limit.absolute", "bytes (unit optional)",
     "publishers are blocked while the data directory's disk has less free space than this (default: 50MB)",
     [](V v, S s) {
       s.disk_free_limit_relative = 0;
       return parse_bytes(v, s.disk_free_limit_bytes);
     }},
    {"disk_free_limit.relative", "number", "free disk space limit as a multiple of the host's memory",
     [](V v, S s) { return parse_number(v, 0.0, 1000.0, s.disk_free_limit_relative); }},
    {"queue_hot_memory.absolute", "bytes (unit optional)",
     "memory for ready messages, beyond which they are paged out to disk (default: 32MiB)",
     [](V v, S s) { return parse_bytes(v, s.hot_messages_bytes); }},
    {"backup.directory", "absolute path",
     "directory in which this node stores scheduled backups of the cluster (default: no scheduled backups)",
     [](V v, S s) {
       return v.text.starts_with('/') ? parse_text(v, s.backups.directory) : v.reject("an absolute path");
     }},
    {"backup.interval", "seconds", "interval between scheduled backups (default: 86400)",
     [](V v, S s) { return parse_number<std::int64_t>(v, 1, 366 * 86'400, s.backups.interval_s, "seconds"); }},
    {"backup.keep", "integer",
     "number of scheduled backups to keep; older backups of this cluster are deleted (default: 7)",
     [](V v, S s) { return parse_number(v, 1u, 10'000u, s.backups.keep); }},
    ignored("vm_memory_high_watermark_paging_ratio", "use queue_hot_memory.absolute instead"),
    ignored("vm_memory_calculation_strategy", "Warren always measures its memory use in the same way"),
    ignored("memory_monitor_interval", "memory is checked every second"),
};

constexpr std::string_view kErlang = "Warren does not run on Erlang";
constexpr std::string_view kStorage = "Warren's storage has no such setting";

constexpr std::string_view kAlwaysPermitted = "true (Warren cannot disable this feature)";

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
    {"queue_types.NAME.enabled", "true (Warren cannot disable a queue type)", {}, is_true},
    ignored("vhost_restart_strategy", "vhosts cannot fail separately"),
    ignored("prevent_startup_if_node_was_reset", "the node identity in the data directory is always checked"),
    {"deprecated_features.permit.transient_nonexcl_queues", kAlwaysPermitted, {}, is_true},
    {"deprecated_features.permit.global_qos", kAlwaysPermitted, {}, is_true},
    {"deprecated_features.permit.classic_queue_mirroring", kAlwaysPermitted, {}, is_true},
    ignored("deprecated_features.permit.NAME", "Warren always provides the features of RabbitMQ 3.13"),
    ignored("product.name", "the product name and version cannot be overridden"),
    ignored("product.version", "the product name and version cannot be overridden"),
    ignored("motd_file", "Warren does not print a message of the day"),
    ignored("channel_interceptor.priorities.NAME", "Warren does not support channel interceptors"),
    {"shovel.topology.predeclared",
     "false (set src-predeclared and dest-predeclared on each shovel instead)",
     {},
     is_false},
    ignored("shovel.*", "each shovel is configured by its own runtime parameter"),
    rejected("amqp_client.ssl_options.*", "Warren does not support this TLS option"),
    ignored("amqp_client.*", "set connection options in the URI of each shovel or federation upstream"),
    rejected("message_interceptors.*",
             "Warren supports only the set_header_timestamp and set_header_routing_node interceptors"),
    rejected("stream.*", "Warren serves streams only over AMQP 0-9-1"),
    rejected("mqtt.*", "Warren does not support MQTT"),
    rejected("web_mqtt.*", "Warren does not support MQTT"),
    rejected("stomp.*", "Warren does not support STOMP"),
    rejected("web_stomp.*", "Warren does not support STOMP"),
    rejected("amqp1_0.*", "Warren does not support AMQP 1.0"),
    rejected("trust_store.*", "Warren reads trusted certificates from ssl_options.cacertfile"),
};

}  // namespace

std::span<const SettingRow> resources() { return kResourceRows; }
std::span<const SettingRow> unused() { return kUnusedRows; }

}  // namespace warren::server::rows
