#include "server/settings/settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <tuple>
#include <utility>

#include "broker/catalog/policies/policy_checks.hpp"
#include "server/settings/config_sources.hpp"
#include "server/settings/credential_variables.hpp"
#include "server/settings/options.hpp"
#include "server/settings/setting_row.hpp"

namespace warren::server {
namespace {

constexpr std::uint16_t kAmqpPort = 5672;
constexpr std::uint16_t kManagementPort = 15672;
constexpr std::uint16_t kPrometheusPort = 15692;

constexpr std::string_view kUsageHead =
    "Usage: warren [OPTION...]\nRuns one node of Warren, a clustered AMQP 0-9-1 message broker.\n\n";
// main() handles these options itself.
constexpr std::string_view kHelpOptions =
    "  --help                      show the common options and exit\n"
    "  --help-settings             show all options and settings and exit\n"
    "  --version                   show the version and exit\n";

// Without a configured listener, AMQP clients connect to the default port. A single listener without TLS is described
// by listen_address and amqp_port alone. Returns false if there is no listener.
bool complete_amqp_listeners(Settings& settings) {
  std::vector<ListenerSettings>& all = settings.amqp.listeners;
  const auto is_plain = [](const ListenerSettings& one) { return !one.tls; };
  if (settings.amqp_port != 0 && std::none_of(all.begin(), all.end(), is_plain))
    all.insert(all.begin(), {settings.listen_address, settings.amqp_port});
  if (all.empty()) return false;
  const auto plain = std::find_if(all.begin(), all.end(), is_plain);
  const ListenerSettings main = plain != all.end() ? *plain : all.front();
  settings.listen_address = main.address;
  settings.amqp_port = main.port;
  if (settings.cluster.port == 0) settings.cluster.port = default_cluster_port(main.tls ? kAmqpPort : main.port);
  if (settings.cluster.listen_address.empty()) settings.cluster.listen_address = all.size() == 1 ? main.address : "::";
  if (all.size() == 1 && !main.tls) all.clear();
  return true;
}

void complete_log(LogSettings& log, const std::string& node, const std::string& data_dir) {
  if (const auto common = log.categories.find("default"); common != log.categories.end()) {
    log.level = common->second;
    log.categories.erase(common);
  }
  if (log.file.ends_with('/')) log.file += node + ".log";
  if (log.file.starts_with("./")) log.file.erase(0, 2);
  if (!log.file.empty() && !log.file.starts_with('/')) log.file = fmt::format("{}/{}", data_dir, log.file);
}

// With the default port for AMQP, HTTP has its default port too. Another node on this host has other ports.
void complete_http_listeners(HttpListenerSettings& http, std::uint16_t amqp_port, std::uint16_t default_port) {
  if (!http.enabled) std::erase_if(http.listeners, [](const ListenerSettings& one) { return !one.tls; });
  if (http.enabled && http.listeners.empty() && amqp_port == kAmqpPort) http.listeners = {{.port = default_port}};
}

// The metrics contain the names of vhosts and queues, so other hosts get them only if the operator has asked for that.
// RabbitMQ's image enables the plugin.
void complete_metrics_listeners(Settings& settings) {
  const bool is_requested = !settings.prometheus.listeners.empty() || settings.metrics.needs_login ||
                            settings.metrics.has_plugin || runs_in_image(settings);
  complete_http_listeners(settings.prometheus, settings.amqp_port, kPrometheusPort);
  if (is_requested) return;
  for (ListenerSettings& listener : settings.prometheus.listeners) listener.address = "127.0.0.1";
}

// Section: the settings of AMQP's or HTTP's listeners. `name` begins its TLS settings; `listener` enables TLS.
template <class Section>
void report_unused_tls(const Section& section, std::string_view name, std::string_view listener,
                       std::vector<std::string>& notices) {
  const TlsSettings& tls = section.tls;
  if (std::ranges::none_of(section.listeners, &ListenerSettings::tls)) {
    if (!tls.certificate_file.empty() || tls.verify_peer)
      notices.push_back(fmt::format("{}.* has no effect: TLS also requires {}", name, listener));
    return;
  }
  if (tls.requires_peer_certificate && !tls.verify_peer)
    notices.push_back(fmt::format(
        "{}.fail_if_no_peer_cert has no effect: client certificates are requested only with verify = verify_peer",
        name));
  for (const std::string& version : tls.versions)
    if (version != "tlsv1.2" && version != "tlsv1.3")
      notices.push_back(fmt::format("{}.versions: {} has no effect: Warren requires TLS 1.2 or later", name, version));
}

// Settings that apply only together with another one.
void report_unused(Settings& settings) {
  report_unused_tls(settings.amqp, "ssl_options", "listeners.ssl", settings.notices);
  report_unused_tls(settings.management, "management.ssl", "management.ssl.port", settings.notices);
  report_unused_tls(settings.prometheus, "prometheus.ssl", "prometheus.ssl.port", settings.notices);
  report_unused_tls(settings.registry_listeners.http, "registry.ssl", "registry.ssl.port", settings.notices);
  const cluster::NetsplitHandling& partition = settings.cluster.partition;
  if (!settings.cluster.partition_alias.empty())
    settings.notices.push_back("cluster_partition_handling = " + settings.cluster.partition_alias +
                               " means auto: in a cluster of three or more nodes, a minority does not continue as a "
                               "separate cluster, and rejoins automatically");
  if (!partition.preferred.empty() && partition.mode != cluster::NetsplitMode::pause_if_all_down)
    settings.notices.emplace_back(
        "cluster_partition_handling.pause_if_all_down.* has no effect: cluster_partition_handling is not "
        "pause_if_all_down");
  if (settings.backups.directory.empty() && settings.backups != BackupSettings())
    settings.notices.emplace_back("backup.* has no effect without backup.directory");
  if (!settings.amqp.proxy_networks.empty() && !settings.amqp.proxy_protocol)
    settings.notices.emplace_back("proxy_protocol.networks has no effect: proxy_protocol is false");
}

// As in RabbitMQ, an HTTPS listener without a certificate of its own has the options of AMQP's, but asks browsers for
// no certificate.
void inherit_tls(const TlsSettings& of_amqp, HttpListenerSettings& http) {
  if (http.tls != TlsSettings() || std::ranges::none_of(http.listeners, &ListenerSettings::tls)) return;
  http.tls = of_amqp;
  http.tls.verify_peer = http.tls.requires_peer_certificate = false;
}

// Returns an error message, or an empty text.
std::string check_admin_rules(Settings& settings) {
  const manage::PasswordRule& rule = settings.admin_rules.passwords;
  using Kind = manage::PasswordRule::Kind;
  if (rule.kind == Kind::pattern && rule.pattern.empty()) return "credential_validator.regexp is missing";
  if (rule.kind == Kind::none && (!rule.pattern.empty() || rule.min_length != manage::PasswordRule().min_length))
    settings.notices.emplace_back(
        "credential_validator.* has no effect without credential_validator.validation_backend");
  for (const auto& [name, one] : settings.admin_rules.new_vhosts.policies)
    if (const auto error = broker::check_new_policy(one.policy))
      return fmt::format("default_policies.operator.{}: {}", name, error->text.substr(error->text.rfind('\n') + 1));
  return {};
}

// Returns an error message, or an empty text.
std::string complete(Settings& settings) {
  set_node_name(settings, std::string(settings.name));
  if (!complete_amqp_listeners(settings))
    return "AMQP clients cannot connect: listeners.tcp = none requires listeners.ssl";
  complete_http_listeners(settings.management, settings.amqp_port, kManagementPort);
  complete_metrics_listeners(settings);
  if (std::erase_if(settings.registry_listeners.http.listeners,
                    [](const ListenerSettings& one) { return one.port == 0; }))
    settings.notices.emplace_back(
        "registry.tcp.ip or registry.ssl.ip has no effect without the corresponding port setting");
  for (HttpListenerSettings* http : {&settings.management, &settings.prometheus, &settings.registry_listeners.http})
    inherit_tls(settings.amqp.tls, *http);
  settings.registry.is_on = !settings.registry_listeners.http.listeners.empty();
  if (!settings.registry.is_on && !settings.registry.anonymous_user.empty())
    settings.notices.emplace_back("registry.anonymous_user has no effect without registry.tcp.port");
  complete_log(settings.log, settings.name, settings.data_dir);
  if (settings.pid_file.empty() && !settings.data_base_dir.empty()) settings.pid_file = settings.data_dir + ".pid";
  if (!settings.cluster.given_secrets.empty() && !settings.cluster.secret_file.empty())
    return "the cluster secret is given twice: remove either --cluster-secret-file or the Erlang cookie environment "
           "variable";
  if (settings.cluster.down_after_ms < 2 * settings.cluster.heartbeat_ms)
    return "cluster_down_after must be at least twice cluster_heartbeat_interval, or healthy nodes would be considered "
           "down";
  const broker::FirstUser usual;
  if (!settings.definitions_file.empty() &&
      (settings.first_user.name != usual.name || settings.first_user.password.reveal() != usual.password.reveal()))
    settings.notices.emplace_back(
        "default_user and default_pass have no effect: with load_definitions, a new cluster contains only the imported "
        "users");
  report_unused(settings);
  if (std::string error = complete_logins(settings); !error.empty()) return error;
  if (std::string error = check_admin_rules(settings); !error.empty()) return error;
  if (std::string error = check_discovery(settings.cluster, settings.name, settings.notices); !error.empty())
    return error;
  if (std::string error = check_placement(settings.cluster.placement); !error.empty()) return error;
  return settings.cluster.tls.check();
}

// Applies the environment and the files. Continues after an invalid value, to report all of them.
std::vector<std::string> apply_sources(const SettingsSource& source, Settings& settings) {
  Result<Environment, std::string> variables = read_environment(source, settings);
  if (!variables) return {variables.error()};
  Environment& environment = *variables;
  std::vector<std::string> errors{environment.apply_defaults(settings)};
  const Result<std::vector<ConfigFile>, std::string> files = read_config_files(source, environment, settings);
  if (!files) return {files.error()};
  SettingsSource with_file_variables = source;
  with_file_variables.environment = [&environment](const char* name) { return environment.find(name); };
  if (auto applied = apply_config(*files, settings, with_file_variables); !applied) errors.push_back(applied.error());
  errors.push_back(environment.apply_overrides(settings));
  errors.push_back(apply_credentials(environment, settings));
  errors.push_back(check_protection(environment, settings));
  check_plugins(source, environment, settings);
  environment.report_unused(settings.notices);
  std::erase(errors, "");
  return errors;
}

}  // namespace

std::string absolute_data_dir(const Settings& settings) {
  return std::filesystem::absolute(settings.data_dir).lexically_normal().string();
}

void set_node_name(Settings& settings, const std::string& name) {
  settings.name = name;
  settings.session.node_name = name;
  if (!settings.cluster.name_given) settings.session.cluster_name.clear();
}

Result<Settings, std::string> read_settings(const std::vector<std::string>& arguments, const SettingsSource& source,
                                            const std::string& default_name) {
  const Result<Options, std::string> options = parse_options(arguments);
  if (!options) return options.error();
  Settings given;
  if (auto applied = apply_options(*options, given); !applied) return applied.error();

  Settings settings;
  settings.name = given.name_given ? given.name : default_name;
  settings.name_given = given.name_given;
  settings.config_file = given.config_file;
  std::vector<std::string> errors = apply_sources(source, settings);
  const std::string config_file = settings.config_file;
  if (auto applied = apply_options(*options, settings); !applied) return applied.error();
  settings.config_file = config_file;
  if (errors.empty())
    if (std::string error = complete(settings); !error.empty()) errors.push_back(std::move(error));
  if (errors.empty()) return settings;
  if (settings.checks_config) errors.insert(errors.end(), settings.notices.begin(), settings.notices.end());
  return fmt::format("{}", fmt::join(errors, "\n"));
}

std::string usage() {
  return fmt::format(
      "{}Common options:\n{}{}\n"
      "Run 'warren --help-settings' to list all options and configuration settings.\n"
      "Use warrenctl to manage a running node.\n",
      kUsageHead, options_help(OptionSet::common), kHelpOptions);
}

std::string settings_help() {
  std::string text = fmt::format(
      "{}Options:\n{}{}\n"
      "Settings are read from the configuration file, and then from conf.d/*.conf in\n"
      "the same directory. Write one per line, as 'name = value':\n",
      kUsageHead, options_help(OptionSet::all), kHelpOptions);
  for (const SettingGroup& group : setting_groups())
    for (const SettingRow& row : group.rows)
      if (group.documented && row.use == SettingRow::Use::applied && !row.description.empty())
        text += fmt::format("\n  {}{} = <{}>\n      {}\n", group.prefix, row.name, row.kind, row.description);
  return text;
}

bool runs_in_image(const Settings& settings) {
  using Kind = manage::Platform::Kind;
  return settings.admin_rules.platform.kind == Kind::container || settings.admin_rules.platform.kind == Kind::pod;
}

}  // namespace warren::server
