#include "server/settings/environment.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <span>

#include "server/settings/settings.hpp"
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
     [](std::string_view v, Settings& s) { return s.cluster.port_given = true, parse_port(v, s.cluster.port); }},
    {"MNESIA_BASE", [](std::string_view v, Settings& s) { return s.data_dir = fmt::format("{}/{}", v, s.name), true; }},
    {"MNESIA_DIR", [](std::string_view v, Settings& s) { return parse_text(v, s.data_dir); }},
    {"LOG_BASE", [](std::string_view v, Settings& s) { return s.log.file = fmt::format("{}/", v), true; }},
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
    {"ERLANG_COOKIE",
     [](std::string_view, Settings& s) {
       s.notices.emplace_back("RABBITMQ_ERLANG_COOKIE has no effect: nodes read their secret from a file");
       return true;
     }},
};

std::string apply_variables(std::span<const VariableRow> rows, const Environment& environment, Settings& settings) {
  for (const VariableRow& row : rows) {
    const std::string value = environment.value(row.name);
    if (!value.empty() && !row.parse(value, settings))
      return fmt::format("'{}' is not a valid value of {}{}", value, kVariablePrefix, row.name);
  }
  return {};
}

}  // namespace

void Environment::read_file(std::string_view text, std::string_view file_name, std::vector<std::string>& notices) {
  constexpr std::string_view kExport = "export ";
  for (int number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.starts_with(kExport)) line = trimmed(line.substr(kExport.size()));
    const std::size_t equals = line.find('=');
    if (line.starts_with('#') || equals == std::string_view::npos) continue;
    std::string_view name = line.substr(0, equals);
    if (name.starts_with(kVariablePrefix)) name.remove_prefix(kVariablePrefix.size());
    std::string_view value = line.substr(equals + 1);
    const char quote = value.empty() ? '\0' : value.front();
    if (quote == '"' || quote == '\'')
      value = value.substr(1, value.find(quote, 1) - 1);
    else
      value = value.substr(0, value.find_first_of(" \t;"));
    if (quote != '\'' && value.find_first_of("$`") != std::string_view::npos)
      // The value may be a password.
      notices.push_back(fmt::format("{}:{}: {} has no effect: Warren does not evaluate variables and commands",
                                    file_name, number, name));
    else
      from_file_.insert_or_assign(std::string(name), std::string(value));
  }
}

std::string Environment::value(std::string_view name) const {
  if (const char* const value = get_(std::string(kVariablePrefix).append(name).c_str());
      value != nullptr && *value != '\0')
    return value;
  const auto found = from_file_.find(name);
  return found == from_file_.end() ? std::string() : found->second;
}

std::string Environment::apply_defaults(Settings& settings) const {
  if (const std::string name = value("NODENAME"); !name.empty() && !settings.name_given) {
    settings.name_given = true;
    settings.name =
        name.find('@') != std::string::npos ? name : fmt::format("{}@{}", name, cluster::host_of_node(settings.name));
  }
  return apply_variables(kDefaultVariables, *this, settings);
}

std::string Environment::apply_overrides(Settings& settings) const {
  return apply_variables(kOverridingVariables, *this, settings);
}

}  // namespace warren::server
