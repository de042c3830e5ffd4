#include "server/settings/config_sources.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "manage/protocol/plugins.hpp"
#include "manage/secret/cookie.hpp"
#include "server/settings/erlang/term.hpp"
#include "server/settings/settings.hpp"
#include "server/settings/values.hpp"

namespace warren::server {
namespace {

// Returns the file that the variable names, or else the one with the usual name beside the main file; empty: none.
std::string companion_path(Environment& environment, std::string_view variable, std::string_view usual_name,
                           const Settings& settings) {
  const std::string named = environment.value(variable);
  return !named.empty() || settings.config_file.empty() ? named : path_beside(settings.config_file, usual_name);
}

void add_missing_file_notice(std::string_view variable, std::string_view path, Settings& settings) {
  settings.notices.push_back(fmt::format("RABBITMQ_{} has no effect: there is no file {}", variable, path));
}

// Without a suffix, the name may also be that of a directory.
bool has_config_suffix(const std::string& path) { return path.ends_with(".conf") || path.ends_with(".config"); }

// The main file may be named without its suffix, and may exist in both formats.
std::vector<std::string> main_paths(const std::string& named) {
  if (named.empty()) return {};
  if (named.ends_with(".config")) return {named.substr(0, named.size() - 2), named};
  if (named.ends_with(".conf")) return {named, named + "ig"};
  return {named, named + ".conf", named + ".config"};
}

// Returns the files of conf.d. The variable has a directory, a file or a pattern.
std::vector<std::string> overlay_paths(const SettingsSource& source, Environment& environment, Settings& settings) {
  const std::string place = companion_path(environment, "CONFIG_FILES", "conf.d", settings);
  if (place.empty()) return {};
  std::vector<std::string> paths =
      source.matching_files(has_wildcard(place) || place.ends_with(".conf") ? place : place + "/*.conf");
  if (paths.empty() && !environment.value("CONFIG_FILES").empty())
    add_missing_file_notice("CONFIG_FILES", "in " + place, settings);
  return paths;
}

bool is_missing(const FileContent& text) { return !text && text.error().kind == FileError::Kind::missing; }

Result<Done, std::string> read_variables(const std::string& path, Environment& environment, Settings& settings) {
  const FileContent text = environment.source().read_text(path);
  if (text) return environment.read_file(*text, path, settings.notices);
  if (!is_missing(text)) return text.error().text;
  if (!environment.value("CONF_ENV_FILE").empty()) add_missing_file_notice("CONF_ENV_FILE", path, settings);
  return Done{};
}

void check_plugin(std::string_view plugin, std::string_view place, Settings& settings) {
  settings.metrics.has_plugin |= plugin == "rabbitmq_prometheus";
  if (std::ranges::find(manage::kBuiltInPlugins, plugin) == std::end(manage::kBuiltInPlugins))
    settings.notices.push_back(fmt::format("{}: {} has no effect: Warren does not support this plugin", place, plugin));
}

}  // namespace

Result<Environment, std::string> read_environment(const SettingsSource& source, Settings& settings) {
  Environment environment(source);
  if (settings.config_file.empty()) settings.config_file = environment.value("CONFIG_FILE");
  const std::string path = companion_path(environment, "CONF_ENV_FILE", "rabbitmq-env.conf", settings);
  if (!path.empty())
    if (const auto read = read_variables(path, environment, settings); !read) return read.error();
  if (const std::string named = environment.value("CONFIG_FILE"); settings.config_file.empty())
    settings.config_file = named;
  else if (!named.empty() && std::ranges::count(main_paths(named), settings.config_file) == 0)
    settings.notices.push_back("RABBITMQ_CONFIG_FILE has no effect: the configuration file is " + settings.config_file);
  return environment;
}

Result<std::vector<ConfigFile>, std::string> read_config_files(const SettingsSource& source, Environment& environment,
                                                               Settings& settings) {
  const std::vector<std::string> mains = main_paths(settings.config_file);
  const std::vector<std::string> overlays = overlay_paths(source, environment, settings);
  const std::string advanced = companion_path(environment, "ADVANCED_CONFIG_FILE", "advanced.config", settings);
  std::vector<std::string> paths = overlays;
  if (!mains.empty()) {
    // The last of them has terms, which follow all lines.
    paths.insert(paths.begin(), mains.begin(), mains.end() - 1);
    paths.insert(paths.end(), {mains.back(), path_beside(settings.config_file, "rabbitmq.config")});
  }
  if (!advanced.empty()) paths.insert(paths.end(), {advanced, advanced + ".config"});
  std::vector<ConfigFile> files;
  const auto is_read = [&](const std::string& path) { return std::ranges::count(files, path, &ConfigFile::name) != 0; };
  for (const std::string& path : paths) {
    if (is_read(path)) continue;
    if (FileContent text = source.read_text(path))
      files.push_back({path, *std::move(text)});
    else if (!is_missing(text) && (has_config_suffix(path) || text.error().kind != FileError::Kind::unreadable))
      return text.error().text;
  }
  const auto main_path = std::ranges::find_if(mains, is_read);
  if (!mains.empty() && main_path == mains.end() && overlays.empty())
    return fmt::format("cannot read the configuration file {}", settings.config_file);
  if (main_path != mains.end() && !is_read(settings.config_file)) settings.config_file = *main_path;
  if (!environment.value("ADVANCED_CONFIG_FILE").empty() && !is_read(advanced) && !is_read(advanced + ".config"))
    add_missing_file_notice("ADVANCED_CONFIG_FILE", advanced, settings);
  for (const std::string_view name : manage::kErlangArgumentVariables)
    files.push_back({fmt::format("RABBITMQ_{}", name), environment.value(name), ConfigFile::Format::erlang_arguments});
  return files;
}

void check_plugins(const SettingsSource& source, Environment& environment, Settings& settings) {
  constexpr std::string_view kSeparators = ", ";
  const std::string named = environment.value("ENABLED_PLUGINS");
  for (std::size_t at = 0; (at = named.find_first_not_of(kSeparators, at)) != std::string::npos;) {
    const std::string plugin = named.substr(at, named.find_first_of(kSeparators, at) - at);
    check_plugin(plugin, "RABBITMQ_ENABLED_PLUGINS", settings);
    at += plugin.size();
  }
  const std::string path = companion_path(environment, "ENABLED_PLUGINS_FILE", "enabled_plugins", settings);
  if (path.empty()) return;
  const FileContent text = source.read_text(path);
  if (is_missing(text)) return;
  if (!text) return settings.notices.push_back(text.error().text + "; the file has no effect");
  const Result<erlang::Term, erlang::SyntaxError> plugins = erlang::parse_list_file(*text);
  if (!plugins)
    return settings.notices.push_back(
        fmt::format("{}:{}: the file has no effect: {}", path, plugins.error().line, plugins.error().why));
  for (const erlang::Term& plugin : plugins->items) check_plugin(plugin.text, path, settings);
}

}  // namespace warren::server
