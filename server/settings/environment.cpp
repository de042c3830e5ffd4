#include "server/settings/environment.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <span>

#include "server/settings/settings.hpp"
#include "server/settings/shell_file.hpp"
#include "server/settings/values.hpp"

namespace warren::server {
namespace {

constexpr std::string_view kVariablePrefix = "RABBITMQ_";

struct VariableRow {
  std::string_view name;
  bool (*parse)(std::string_view value, Settings& settings);
};

bool parse_log_levels(std::string_view text, Settings& settings) {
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
          fmt::format("RABBITMQ_LOG: {} has no effect: Warren has one format for text and one for JSON", item));
      continue;
    }
    const std::size_t equals = item.find('=');
    const bool named = equals != std::string_view::npos;
    const std::string category(named ? item.substr(0, equals) : "default");
    if (!parse_log_level(named ? item.substr(equals + 1) : item, settings.log.categories[category])) return false;
  }
  return true;
}

constexpr VariableRow kDefaultVariables[] = {
    {"NODE_PORT", [](std::string_view v, Settings& s) { return parse_port(v, s.amqp_port); }},
    {"NODE_IP_ADDRESS", [](std::string_view v, Settings& s) { return parse_address(v, s.listen_address); }},
    {"DIST_PORT",
     [](std::string_view v, Settings& s) {
       s.cluster.port_given = true;
       return parse_port(v, s.cluster.port);
     }},
    {"MNESIA_BASE",
     [](std::string_view v, Settings& s) {
       s.data_dir = fmt::format("{}/{}", v, s.name);
       return parse_text(v, s.data_base_dir);
     }},
    {"MNESIA_DIR", [](std::string_view v, Settings& s) { return parse_text(v, s.data_dir); }},
    {"LOG_BASE",
     [](std::string_view v, Settings& s) {
       s.log.file = fmt::format("{}/", v);
       return true;
     }},
    {"PID_FILE", [](std::string_view v, Settings& s) { return parse_text(v, s.pid_file); }},
};

constexpr VariableRow kOverridingVariables[] = {
    {"DEFAULT_VHOST", [](std::string_view v, Settings& s) { return parse_text(v, s.first_user.vhost); }},
    {"DEFAULT_USER", [](std::string_view v, Settings& s) { return parse_text(v, s.first_user.name); }},
    {"DEFAULT_PASS", [](std::string_view v, Settings& s) { return parse_text(v, s.first_user.password); }},
    {"LOGS",
     [](std::string_view v, Settings& s) {
       s.log.console = s.log.console || v == "-";
       s.log.file = v == "-" ? "" : v;
       return true;
     }},
    {"LOG", parse_log_levels},
};

std::string apply_variables(std::span<const VariableRow> rows, Environment& environment, Settings& settings) {
  for (const VariableRow& row : rows) {
    const std::string value = environment.value(row.name);
    if (!value.empty() && !row.parse(value, settings))
      return fmt::format("'{}' is not a valid value of {}{}", value, kVariablePrefix, row.name);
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
  if (name.ends_with("ERLANG_COOKIE")) return "nodes read their secret from a file";
  if (name.find("ERL_") != std::string_view::npos) return "Warren does not run on Erlang";
  return "Warren does not read this variable";
}

}  // namespace

void Environment::read_file(std::string_view text, std::string_view file_name, std::vector<std::string>& notices) {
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
  for (const std::string& notice : read_shell_file(text, {get, set}))
    notices.push_back(fmt::format("{}:{}", file_name, notice));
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

std::string Environment::apply_defaults(Settings& settings) {
  const std::string name = value("NODENAME");
  const bool has_host = settings.name_given || name.find('@') != std::string::npos;
  if (!name.empty() && !settings.name_given) {
    settings.name_given = true;
    settings.name = has_host ? name : fmt::format("{}@{}", name, cluster::host_of_node(settings.name));
  }
  // A host that is given may always have dots.
  if (const std::string wanted = value("USE_LONGNAME"); !has_host && !wanted.empty() && wanted != "false")
    settings.notices.emplace_back(
        "RABBITMQ_USE_LONGNAME has no effect: write the full name of the host in RABBITMQ_NODENAME");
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
