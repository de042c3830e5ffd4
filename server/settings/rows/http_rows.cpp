#include <algorithm>
#include <limits>

#include "server/settings/rows/rows.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server::rows {
namespace {

// How an HTTP server is configured: its settings, and its default ports.
struct ManagementHttp {
  static constexpr std::uint16_t kPort = 15672;
  static constexpr std::uint16_t kTlsPort = 15671;
  static HttpListenerSettings& of(Settings& settings) { return settings.management; }
};
struct PrometheusHttp {
  static constexpr std::uint16_t kPort = 15692;
  static constexpr std::uint16_t kTlsPort = 15691;
  static HttpListenerSettings& of(Settings& settings) { return settings.prometheus; }
};

// Returns the listener with or without TLS. Any of its settings enables it.
template <class Http>
ListenerSettings& http_listener(Settings& settings, bool tls) {
  std::vector<ListenerSettings>& all = Http::of(settings).listeners;
  const auto found =
      std::find_if(all.begin(), all.end(), [tls](const ListenerSettings& one) { return one.tls == tls; });
  if (found != all.end()) return *found;
  return all.emplace_back(ListenerSettings{.port = tls ? Http::kTlsPort : Http::kPort, .tls = tls});
}

bool is_none(const SettingValue& value, Settings&) { return value.text == "none"; }

constexpr std::string_view kHttpTimes = "Warren uses fixed limits for HTTP connections";

constexpr std::string_view kNoHttpLimit = "infinity (Warren's limit on HTTP connections is not configurable)";

template <class Http, bool kTls>
bool set_http_address(const SettingValue& value, Settings& settings) {
  Http::of(settings).has_address = true;
  return parse_address(value, http_listener<Http>(settings, kTls).address);
}
template <class Http>
bool set_compress(const SettingValue& value, Settings& settings) {
  return parse_flag(value, Http::of(settings).compress);
}
template <class Http>
bool set_idle_timeout(const SettingValue& value, Settings& settings) {
  constexpr int kLongest_ms = 86'400'000;
  return parse_milliseconds(value, 1, kLongest_ms, Http::of(settings).idle_timeout_ms);
}
template <class Http>
bool set_requests(const SettingValue& value, Settings& settings) {
  return parse_number(value, 1, std::numeric_limits<int>::max(), Http::of(settings).requests_per_connection);
}

template <class Http>
constexpr SettingRow kHttpListenerRows[] = {
    {"tcp.port", "port", "port for HTTP", [](V v, S s) { return parse_port(v, http_listener<Http>(s, false).port); }},
    {"tcp.ip", "address", "listen address for HTTP (default: ::)", set_http_address<Http, false>},
    {"ssl.port", "port", "port for HTTPS; certificates and other TLS settings use the same keys as ssl_options",
     [](V v, S s) { return parse_port(v, http_listener<Http>(s, true).port); }},
    {"ssl.ip", "address", "listen address for HTTPS (default: ::)", set_http_address<Http, true>},
    {"tcp.listener",
     "none",
     {},
     [](V v, S s) {
       Http::of(s).enabled = false;
       return is_none(v, s);
     }},
    {"ssl.listener", "none", {}, is_none},
    {"tcp.compress", "true or false", "compresses responses for clients that accept gzip (default: true)",
     set_compress<Http>},
    {"tcp.idle_timeout", "milliseconds",
     "time after which a client that neither sends nor reads is disconnected (default: 60000)", set_idle_timeout<Http>},
    {"tcp.max_keepalive", "integer", "maximum number of requests per connection (default: 100)", set_requests<Http>},
    {"ssl.compress", "true or false", {}, set_compress<Http>},
    {"ssl.idle_timeout", "milliseconds", {}, set_idle_timeout<Http>},
    {"ssl.max_keepalive", "integer", {}, set_requests<Http>},
    ignored("tcp.backlog", kHttpTimes),
    ignored("tcp.inactivity_timeout", kHttpTimes),
    ignored("tcp.request_timeout", kHttpTimes),
    ignored("tcp.shutdown_timeout", kHttpTimes),
    {"tcp.max_connections", kNoHttpLimit, {}, is_infinity},
    ignored("ssl.backlog", kHttpTimes),
    ignored("ssl.inactivity_timeout", kHttpTimes),
    ignored("ssl.request_timeout", kHttpTimes),
    ignored("ssl.shutdown_timeout", kHttpTimes),
    {"ssl.max_connections", kNoHttpLimit, {}, is_infinity},
};

constexpr std::string_view kNoPageSetting = "Warren's management UI has no such setting";
constexpr std::string_view kFixedSamples = "Warren samples statistics every 5 seconds and keeps them for fixed periods";
constexpr std::string_view kAlwaysCounts = "Warren always collects statistics";
constexpr std::string_view kFileOnly = "Warren reads definitions from files only";

bool set_definitions(const SettingValue& value, Settings& settings) {
  return parse_text(value, settings.definitions_file);
}

// More would need several times as much memory while it is read.
constexpr std::size_t kBodyBytesCeiling = 64 << 20;

bool parse_path_prefix(const ValueText& value, std::string& prefix) {
  const std::string_view text = value.text;
  prefix = text.substr(0, text.find_last_not_of('/') + 1);
  return text.starts_with('/') || value.reject("a path that starts with a slash");
}

bool set_rates_mode(const SettingValue& value, Settings& settings) {
  settings.keeps_history = value.text != "none";
  if (value.text == "detailed")
    settings.notices.emplace_back("management.rates_mode = detailed has no effect: Warren reports only basic rates");
  return is_one_of(value, {"none", "basic", "detailed"});
}

bool disable_history(const SettingValue& value, Settings& settings) {
  bool disabled = false;
  if (!parse_flag(value, disabled)) return false;
  settings.keeps_history &= !disabled;
  return true;
}

constexpr SettingRow kHttpRows[] = {
    {"management.listener.port",
     "port",
     {},
     [](V v, S s) { return parse_port(v, http_listener<ManagementHttp>(s, false).port); }},
    {"management.listener.ip", "address", {}, set_http_address<ManagementHttp, false>},
    {"management.listener.ssl",
     "true or false",
     {},
     [](V v, S s) { return parse_flag(v, http_listener<ManagementHttp>(s, false).tls); }},
    ignored("management.listener.ssl_opts", "configure TLS with management.ssl.* instead"),
    ignored("management.listener.server.*", kHttpTimes),
    {"load_definitions", "file or directory", "definitions to import at every startup, in RabbitMQ's export format",
     set_definitions},
    {"management.load_definitions", "file or directory", {}, set_definitions},
    {"definitions.import_backend",
     "local_filesystem",
     {},
     [](V v, S) { return v.text == "local_filesystem" || v.text == "rabbit_definitions_import_local_filesystem"; }},
    {"definitions.local.path", "file or directory", {}, set_definitions},
    {"definitions.skip_if_unchanged",
     "true or false",
     {},
     [](V v, S s) { return parse_flag(v, s.skips_unchanged_definitions); }},
    ignored("definitions.hashing.algorithm", "Warren compares definitions by SHA-256"),
    rejected("definitions.*", kFileOnly),
    {"management.path_prefix", "path", "prefix for all HTTP API paths, such as /rabbit",
     [](V v, S s) { return parse_path_prefix(v, s.management.path_prefix); }},
    {"management.rabbitmqadmin", "file",
     "RabbitMQ's rabbitmqadmin script, served at /cli/rabbitmqadmin for Puppet and Chef",
     [](V v, S s) { return parse_text(v, s.management.rabbitmqadmin_file); }},
    {"management.http.max_body_size", "bytes", "maximum size of a request body (default: 20000000)",
     [](V v, S s) { return parse_number(v, std::size_t{1}, kBodyBytesCeiling, s.management.body_bytes_max, "bytes"); }},
    ignored("management.http.hide_allow_header", kHttpTimes),
    ignored("management.http_log_dir", "Warren does not log HTTP requests"),
    ignored("http_dispatch.access_log_dir", "Warren does not log HTTP requests"),
    {"management.login_session_timeout", "minutes", "lifetime of a management UI session (default: 480)",
     [](V v, S s) {
       constexpr int kYear_minutes = 365 * 24 * 60;
       int minutes = 0;
       if (!parse_number(v, 1, kYear_minutes, minutes, "minutes")) return false;
       s.management.login_lifetime_s = 60 * minutes;
       return true;
     }},
    {"management.allowed_hosts.N", "hostname",
     "hostname, without a port, that clients use to reach the HTTP API; if set, requests for other DNS names are "
     "refused (default: any name)",
     [](V v, S s) { return add_allowed_host(v, s.management.allowed_hosts); }},
    {"management.cors.allow_origins", "none", {}, is_none},
    {"management.cors.allow_origins.N", "origin",
     "origin allowed to make cross-origin (CORS) requests to the HTTP API; * allows any origin, but without "
     "credentials stored in the browser",
     [](V v, S s) {
       s.management.allowed_origins.emplace_back(v.text);
       return is_not_empty(v);
     }},
    {"management.cors.max_age", "seconds", "how long browsers may cache a CORS preflight response (default: 1800)",
     [](V v, S s) {
       return parse_number(v, 0, std::numeric_limits<int>::max(), s.management.cors_max_age_s, "seconds");
     }},
    {"management.csp.policy", "string", "value of the Content-Security-Policy header (default: same origin only)",
     [](V v, S s) { return parse_text(v, s.management.content_security_policy); }},
    {"management.hsts.policy", "string", "value of the Strict-Transport-Security header",
     [](V v, S s) { return parse_text(v, s.management.transport_security); }},
    {"management.headers.content_type_options", "string", "value of the X-Content-Type-Options header",
     [](V v, S s) { return parse_text(v, s.management.headers["X-Content-Type-Options"]); }},
    {"management.headers.xss_protection", "string", "value of the X-XSS-Protection header",
     [](V v, S s) { return parse_text(v, s.management.headers["X-XSS-Protection"]); }},
    {"management.headers.frame_options", "string", "value of the X-Frame-Options header",
     [](V v, S s) { return parse_text(v, s.management.headers["X-Frame-Options"]); }},
    {"management.headers.referrer_policy", "string", "value of the Referrer-Policy header",
     [](V v, S s) { return parse_text(v, s.management.headers["Referrer-Policy"]); }},
    ignored("management.credential_encryption_secret", kNoPageSetting),
    ignored("management.require_auth_for_api_reference", kNoPageSetting),
    {"management.definitions.require_json_extension",
     "false (Warren checks a file's contents, not its extension)",
     {},
     is_false},
    ignored("management.disable_stats", kAlwaysCounts),
    ignored("management.enable_queue_totals", kAlwaysCounts),
    {"management.rates_mode", "basic or none", "whether the HTTP API reports message rates (default: basic)",
     set_rates_mode},
    ignored("management.sample_retention_policies.*", kFixedSamples),
    ignored("management.db_cache_multiplier", kFixedSamples),
    ignored("management.delegate_count", kFixedSamples),
    {"management_agent.disable_metrics_collector", "true or false", {}, disable_history},
    ignored("management_agent.filter_aggregated_queue_metrics_pattern", kFixedSamples),
    ignored("collect_statistics", kAlwaysCounts),
    ignored("collect_statistics_interval", kFixedSamples),
    {"prometheus.path", "path", "path of the Prometheus metrics endpoint (default: /metrics)",
     [](V v, S s) { return parse_path_prefix(v, s.metrics.path); }},
    {"prometheus.return_per_object_metrics", "true or false",
     "the metrics endpoint returns a separate series for each queue, channel and connection (default: false)",
     [](V v, S s) { return parse_flag(v, s.metrics.per_object); }},
    {"prometheus.authentication.enabled", "true or false",
     "the metrics endpoint requires authentication as a user with the monitoring tag (default: false)",
     [](V v, S s) { return parse_flag(v, s.metrics.needs_login); }},
    ignored("prometheus.filter_aggregated_queue_metrics_pattern", "aggregated metrics always include all queues"),
};

}  // namespace

bool add_allowed_host(const ValueText& name, std::vector<std::string>& hosts) {
  hosts.emplace_back(name.text);
  return (!name.text.empty() && name.text.find_first_of(":/*") == std::string_view::npos) ||
         name.reject("a hostname without a scheme, port or wildcard");
}

std::span<const SettingRow> management_listeners() { return kHttpListenerRows<ManagementHttp>; }
std::span<const SettingRow> prometheus_listeners() { return kHttpListenerRows<PrometheusHttp>; }
std::span<const SettingRow> http_common() { return kHttpRows; }

}  // namespace warren::server::rows
