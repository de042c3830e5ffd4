#include "server/settings/environment.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <span>

#include "server/settings/assignments.hpp"
#include "server/settings/setting_row.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/shell_file.hpp"
#include "server/settings/values.hpp"

namespace warren::server {
namespace {

constexpr std::string_view kVariablePrefix = "RABBITMQ_";

// Without one of these, the node might start with guest/guest, or listen on every address.
constexpr std::string_view kSecurityVariables[] = {
    "DEFAULT_USER",     "DEFAULT_USER_FILE", "DEFAULT_PASS",  "DEFAULT_PASS_FILE",  "USERNAME",
    "PASSWORD",         "PASSWORD_FILE",     "ERLANG_COOKIE", "ERLANG_COOKIE_FILE", "ERL_COOKIE",
    "ERL_COOKIE_FILE",  "NODE_IP_ADDRESS",   "CONFIG_FILE",   "CONFIG_FILES",       "ADVANCED_CONFIG_FILE",
    "LOAD_DEFINITIONS", "DEFINITIONS_FILE"};

struct VariableRow {
  std::string_view name;
  bool (*parse)(const ValueText& value, Settings& settings);
};

bool parse_log_levels(const ValueText& value, Settings& settings) {
  std::string_view text = value.text;
  while (!text.empty()) {
    const std::size_t comma = std::min(text.find(','), text.size());
    const std::string_view item = text.substr(0, comma);
    text.remove_prefix(std::min(comma + 1, text.size()));
    if (item == "+json" || item == "-json") {
      settings.log.console_format = settings.log.file_format = item == "+json" ? LogFormat::json : LogFormat::text;
      continue;
    }
    if (item.starts_with('+') || item.starts_with('-')) {
      settings.notices.push_back(
          fmt::format("RABBITMQ_LOG: {} has no effect: Warren's text and JSON log formats are not configurable", item));
      continue;
    }
    const std::size_t equals = item.find('=');
    const bool named = equals != std::string_view::npos;
    const std::string category(named ? item.substr(0, equals) : "default");
    if (!parse_log_level({named ? item.substr(equals + 1) : item, value.expected}, settings.log.categories[category]))
      return value.add_to_expected(", or a comma-separated list of such levels and CATEGORY=LEVEL pairs");
  }
  return true;
}

bool set(Settings& settings, std::string_view name, const ValueText& value) {
  return parse_setting(*find_setting(name)->row, name, {value}, settings);
}

// A part of the memory, as "0.5" or "50%", or else an amount.
bool parse_watermark(const ValueText& value, Settings& settings) {
  const std::string_view text = value.text;
  double percent = 0;
  if (text.ends_with('%') && parse_number(text.substr(0, text.size() - 1), 0.0, 100.0, percent))
    return set(settings, "vm_memory_high_watermark.relative", fmt::format("{}", percent / 100));
  return set(settings, "vm_memory_high_watermark.relative", value) ||
         set(settings, "vm_memory_high_watermark.absolute", text) ||
         value.add_to_expected(", a percentage, or a size such as 2GB");
}

// Scripts of other images use this name too, so an unknown value is no error.
bool parse_node_type(const ValueText& value, Settings& settings) {
  std::string_view text = value.text;
  if (text.starts_with("queue-")) text.remove_prefix(text.find('-') + 1);
  if (text != "stats" && !set(settings, "cluster_formation.node_type", text))
    settings.notices.emplace_back("RABBITMQ_NODE_TYPE has no effect: the value must be stats, queue-disc or queue-ram");
  return true;
}

// The image sets WARREN_PLATFORM, Kubernetes describes its API to every pod, and systemd gives a service its socket.
manage::Platform platform_of(const SettingsSource& source) {
  const auto variable = [&source](const char* name) {
    const char* value = source.environment(name);
    return std::string(value == nullptr ? "" : value);
  };
  using Kind = manage::Platform::Kind;
  if (variable("WARREN_PLATFORM") != "container") {
    if (variable("NOTIFY_SOCKET").empty()) return {Kind::process};
    const FileContent groups = source.read_file("/proc/self/cgroup");
    return manage::service_platform(groups ? *groups : "");
  }
  if (variable("KUBERNETES_SERVICE_HOST").empty()) return {Kind::container};
  return {Kind::pod, variable("POD_NAMESPACE")};
}

constexpr VariableRow kDefaultVariables[] = {
    {"NODE_PORT", [](const ValueText& v, Settings& s) { return parse_port(v, s.amqp_port); }},
    {"NODE_IP_ADDRESS", [](const ValueText& v, Settings& s) { return parse_address(v, s.listen_address); }},
    {"DIST_PORT",
     [](const ValueText& v, Settings& s) {
       s.cluster.port_given = true;
       return parse_port(v, s.cluster.port);
     }},
    {"MNESIA_BASE",
     [](const ValueText& v, Settings& s) {
       s.data_dir = fmt::format("{}/{}", v.text, s.name);
       return parse_text(v, s.data_base_dir);
     }},
    {"MNESIA_DIR", [](const ValueText& v, Settings& s) { return parse_text(v, s.data_dir); }},
    {"LOG_BASE",
     [](const ValueText& v, Settings& s) {
       s.log.file = fmt::format("{}/", v.text);
       return true;
     }},
    {"PID_FILE", [](const ValueText& v, Settings& s) { return parse_text(v, s.pid_file); }},
    // These are the variables of Bitnami's image.
    {"NODE_PORT_NUMBER", [](const ValueText& v, Settings& s) { return parse_port(v, s.amqp_port); }},
    {"MANAGEMENT_PORT_NUMBER", [](const ValueText& v, Settings& s) { return set(s, "management.tcp.port", v); }},
    {"NODE_TYPE", parse_node_type},
    {"CLUSTER_NODE_NAME",
     [](const ValueText& v, Settings& s) { return set(s, "cluster_formation.classic_config.nodes.1", v); }},
    {"VM_MEMORY_HIGH_WATERMARK", parse_watermark},
    {"DISK_FREE_RELATIVE_LIMIT", [](const ValueText& v, Settings& s) { return set(s, "disk_free_limit.relative", v); }},
    {"DISK_FREE_ABSOLUTE_LIMIT", [](const ValueText& v, Settings& s) { return set(s, "disk_free_limit.absolute", v); }},
};

constexpr VariableRow kOverridingVariables[] = {
    {"DEFAULT_VHOST", [](const ValueText& v, Settings& s) { return parse_text(v, s.first_user.vhost); }},
    {"LOGS",
     [](const ValueText& v, Settings& s) {
       s.log.console = s.log.console || v.text == "-";
       s.log.file = v.text == "-" ? "" : v.text;
       return true;
     }},
    {"LOG", parse_log_levels},
};

std::string apply_variables(std::span<const VariableRow> rows, Environment& environment, Settings& settings) {
  for (const VariableRow& row : rows) {
    const std::string text = environment.value(row.name);
    std::string expected;
    const ValueText value(text, &expected);
    if (!text.empty() && !row.parse(value, settings))
      return value.error(fmt::format("{}{}", kVariablePrefix, row.name));
  }
  return {};
}

// Kubernetes and Docker describe a service named "rabbitmq" to all containers.
bool describes_service(std::string_view name, std::string_view value) {
  const auto has = [name](std::string_view part) { return name.find(part) != std::string_view::npos; };
  return has("_SERVICE_HOST") || has("_SERVICE_PORT") || (has("_PORT_") && has("_TCP")) ||
         (name.ends_with("_PORT") && value.starts_with("tcp://"));
}

std::string_view reason_against_variable(std::string_view name) {
  if (name.find("ERL_") != std::string_view::npos) return "Warren does not run on Erlang";
  return "Warren does not read this variable";
}

}  // namespace

Result<Done, std::string> Environment::read_file(std::string_view text, std::string_view file_name,
                                                 std::vector<std::string>& notices) {
  const auto get = [this](const std::string& name) -> std::optional<std::string> {
    used_.insert(name);
    if (const auto found = from_file_.find(name); found != from_file_.end()) return found->second.value;
    const char* const value = source_.environment(name.c_str());
    return value == nullptr ? std::nullopt : std::optional<std::string>(value);
  };
  const auto set = [&](const std::string& name, std::string value, int line) {
    used_.erase(name);
    from_file_[name] = {std::move(value), fmt::format("{}:{}", file_name, line)};
  };
  std::map<std::string, int, std::less<>> skipped;  // the lines of assignments without effect
  const auto skip = [&](const std::string& name, int line) {
    skipped[name.substr(name.starts_with(kVariablePrefix) ? kVariablePrefix.size() : 0)] = line;
  };
  const Result<std::vector<std::string>, std::string> read = read_shell_file(text, {get, set, skip});
  if (!read) return fmt::format("{}:{}", file_name, read.error());
  for (const std::string& notice : *read) notices.push_back(fmt::format("{}:{}", file_name, notice));
  for (const std::string_view name : kSecurityVariables) {
    const char* const overriding = source_.environment(fmt::format("{}{}", kVariablePrefix, name).c_str());
    if (const auto found = skipped.find(name); found != skipped.end() && (overriding == nullptr || *overriding == '\0'))
      return fmt::format("{}:{}: {} cannot be applied: write a literal value in single quotes, without shell commands",
                         file_name, found->second, name);
  }
  return Done{};
}

std::string Environment::value(std::string_view name) {
  const char* const value = find(std::string(kVariablePrefix).append(name));
  return value == nullptr ? "" : value;
}

const char* Environment::find(const std::string& full_name) {
  // The file may omit the prefix.
  const std::string short_name = full_name.substr(full_name.starts_with(kVariablePrefix) ? kVariablePrefix.size() : 0);
  used_.insert({full_name, short_name});
  const char* const value = source_.environment(full_name.c_str());
  if (value != nullptr && *value != '\0') return value;
  for (const std::string& name : {full_name, short_name})
    if (const auto found = from_file_.find(name); found != from_file_.end()) return found->second.value.c_str();
  return value;
}

Result<Secret, std::string> Environment::secret(std::string_view name) {
  Secret given = value(name);
  const std::string path = value(fmt::format("{}_FILE", name));
  if (!given.empty() && !path.empty()) return fmt::format("{0}{1} and {0}{1}_FILE are both set", kVariablePrefix, name);
  if (!given.empty()) return given;
  if (path.empty()) return Secret();
  FileContent text = source_.read_text(path);
  if (!text) return fmt::format("{}{}_FILE: {}", kVariablePrefix, name, text.error().text);
  text->erase(text->find_last_not_of('\n') + 1);
  if (text->empty()) return fmt::format("{}{}_FILE: {} is empty", kVariablePrefix, name, path);
  return Secret(*std::move(text));
}

bool Environment::is_used(std::string_view name) const {
  return used_.contains(std::string(kVariablePrefix).append(name));
}

// As in RabbitMQ, a name without a host gets that of the machine up to its first dot. A host that is given may always
// have dots.
void Environment::apply_node_name(Settings& settings) {
  const std::string official = value("NODENAME");
  const std::string of_bitnami = value("NODE_NAME");
  const std::string long_names = value("USE_LONGNAME");
  const std::string& name = of_bitnami.empty() ? official : of_bitnami;
  if (settings.name_given || name.empty()) return;
  const std::string host = cluster::host_of_node(settings.name);
  const auto completed = [](const std::string& given, std::string_view with_host) {
    return given.find('@') != std::string::npos ? given : fmt::format("{}@{}", given, with_host);
  };
  settings.former_name = official.empty() ? settings.name : completed(official, host);
  settings.name = completed(name, long_names == "true" ? host : host.substr(0, host.find('.')));
  settings.name_given = true;
  if (settings.former_name == settings.name) settings.former_name.clear();
}

std::string Environment::apply_defaults(Settings& settings) {
  apply_node_name(settings);
  settings.admin_rules.platform = platform_of(source_);
  settings.cluster.forces_boot = is_yes(value("FORCE_BOOT"));
  if (is_yes(value("LOAD_DEFINITIONS"))) {
    const std::string file = value("DEFINITIONS_FILE");
    settings.definitions_file = file.empty() ? "/app/load_definition.json" : file;
  }
  return apply_variables(kDefaultVariables, *this, settings);
}

std::string Environment::apply_overrides(Settings& settings) {
  return apply_variables(kOverridingVariables, *this, settings);
}

void Environment::report_unused(std::vector<std::string>& notices) const {
  std::vector<std::string> names = source_.list_variables();
  std::ranges::sort(names);
  for (const std::string& name : names) {
    if (!name.starts_with(kVariablePrefix) || used_.contains(name)) continue;
    const char* const value = source_.environment(name.c_str());
    if (value != nullptr && *value != '\0' && !describes_service(name, value))
      notices.push_back(fmt::format("{} has no effect: {}", name, reason_against_variable(name)));
  }
  for (const auto& [name, variable] : from_file_)
    if (!used_.contains(name) && !variable.value.empty())
      notices.push_back(fmt::format("{}: {} has no effect: {}", variable.place, name, reason_against_variable(name)));
}

}  // namespace warren::server
