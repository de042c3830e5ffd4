#include "server/settings/settings.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "server/settings/environment.hpp"
#include "server/settings/options.hpp"
#include "server/settings/setting_row.hpp"

namespace warren::server {
namespace {

constexpr std::uint16_t kAmqpPort = 5672;
constexpr std::uint16_t kManagementPort = 15672;
constexpr std::uint16_t kPrometheusPort = 15692;

// Returns the path of a file beside another one.
std::string beside(std::string_view path, std::string_view name) {
  const std::size_t slash = path.rfind('/');
  return std::string(path.substr(0, slash == std::string_view::npos ? 0 : slash + 1)).append(name);
}

// Reads the variables of rabbitmq-server. Their file may name the configuration file.
Environment read_environment(const SettingsSource& source, Settings& settings) {
  Environment environment(source.environment);
  if (settings.config_file.empty()) settings.config_file = environment.value("CONFIG_FILE");
  std::string path = environment.value("CONF_ENV_FILE");
  if (path.empty() && !settings.config_file.empty()) path = beside(settings.config_file, "rabbitmq-env.conf");
  const std::optional<std::string> text = path.empty() ? std::nullopt : source.read_file(path);
  if (text) environment.read_file(*text, path, settings.notices);
  if (settings.config_file.empty()) settings.config_file = environment.value("CONFIG_FILE");
  return environment;
}

// Returns the paths of the files that overlay the main one, in their order.
std::vector<std::string> overlay_paths(const SettingsSource& source, const Environment& environment,
                                       const std::string& main_path) {
  constexpr std::string_view kPattern = "/*.conf";
  std::string folder = environment.value("CONFIG_FILES");
  if (folder.empty() && main_path.empty()) return {};
  if (folder.empty()) folder = beside(main_path, "conf.d");
  if (folder.ends_with(kPattern)) folder.resize(folder.size() - kPattern.size());
  std::vector<std::string> paths = source.list_folder(folder);
  std::erase_if(paths, [](const std::string& path) { return !path.ends_with(".conf"); });
  std::sort(paths.begin(), paths.end());
  return paths;
}

// Reads the main configuration file and those that overlay it.
Result<std::vector<ConfigFile>, std::string> read_files(const SettingsSource& source, const Environment& environment,
                                                        Settings& settings) {
  std::vector<ConfigFile> files;
  std::vector<std::string> overlays = overlay_paths(source, environment, settings.config_file);
  if (std::string& path = settings.config_file; !path.empty()) {
    std::optional<std::string> text = source.read_file(path);
    if (!text && (text = source.read_file(path + ".conf"))) path += ".conf";
    if (!text && overlays.empty()) return fmt::format("cannot read the configuration file {}", path);
    if (text) files.push_back({path, *std::move(text)});
  }
  for (std::string& path : overlays) {
    std::optional<std::string> text = source.read_file(path);
    if (!text) return fmt::format("cannot read the configuration file {}", path);
    files.push_back({std::move(path), *std::move(text)});
  }
  std::string advanced = environment.value("ADVANCED_CONFIG_FILE");
  if (advanced.empty() && !settings.config_file.empty()) advanced = beside(settings.config_file, "advanced.config");
  if (!advanced.empty() && source.read_file(advanced))
    settings.notices.push_back(fmt::format("{} has no effect: Warren reads no Erlang terms", advanced));
  return files;
}

// ---- values that depend on others ----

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

// Returns an error message, or an empty text.
std::string complete(Settings& settings) {
  set_node_name(settings, std::string(settings.name));
  if (!complete_amqp_listeners(settings))
    return "AMQP clients cannot connect: listeners.tcp = none needs listeners.ssl";
  complete_http_listeners(settings.management, settings.amqp_port, kManagementPort);
  complete_http_listeners(settings.prometheus, settings.amqp_port, kPrometheusPort);
  complete_log(settings.log, settings.name, settings.data_dir);
  if (settings.cluster.down_after_ms < 2 * settings.cluster.heartbeat_ms)
    return "cluster_down_after must be at least twice cluster_heartbeat_interval, or running nodes count as down";
  return settings.cluster.tls.check();
}

}  // namespace

void set_node_name(Settings& settings, const std::string& name) {
  settings.name = name;
  settings.session.node_name = name;
  if (!settings.cluster.name_given) settings.session.cluster_name = name;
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
  const Environment environment = read_environment(source, settings);
  if (std::string error = environment.apply_defaults(settings); !error.empty()) return error;
  const Result<std::vector<ConfigFile>, std::string> files = read_files(source, environment, settings);
  if (!files) return files.error();
  if (auto applied = apply_config(*files, settings); !applied) return applied.error();
  if (std::string error = environment.apply_overrides(settings); !error.empty()) return error;
  const std::string config_file = settings.config_file;
  if (auto applied = apply_options(*options, settings); !applied) return applied.error();
  settings.config_file = config_file;
  if (std::string error = complete(settings); !error.empty()) return error;
  return settings;
}

std::string usage() {
  std::string text = "usage: warren [options]\n\n" + options_help();
  text +=
      "  --help                       prints this\n"
      "  --version                    prints the version\n\n"
      "settings of the configuration file, as 'name = value':\n";
  for (const SettingGroup& group : setting_groups())
    for (const SettingRow& row : group.rows)
      if (group.documented && row.use == SettingRow::Use::applied && !row.description.empty())
        text += fmt::format("  {:<35} {}: {}\n", std::string(group.prefix).append(row.name), row.kind, row.description);
  return text;
}

}  // namespace warren::server
