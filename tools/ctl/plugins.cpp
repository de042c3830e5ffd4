#include "tools/ctl/plugins.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "amqp/emulated_release.hpp"
#include "base/regex.hpp"
#include "manage/protocol/plugins.hpp"

namespace warren::ctl {
namespace {

using manage::Operation;
using manage::Option;
using manage::Presence;
using Names = std::set<std::string, std::less<>>;

bool is_built_in(std::string_view plugin) {
  return std::ranges::find(manage::kBuiltInPlugins, plugin) != std::end(manage::kBuiltInPlugins);
}

// ---- the file: [first,second]. ----

Names read_names(std::string_view text) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  Names names;
  while ((text = text.substr(std::min(text.find_first_of(kLetters), text.size()))).size() > 0) {
    const std::size_t end = std::min(text.find_first_not_of(kLetters), text.size());
    names.emplace(text.substr(0, end));
    text.remove_prefix(end);
  }
  return names;
}

std::string file_text(const Names& names) {
  std::string text = "[";
  for (const std::string& name : names) (text += text.size() == 1 ? "" : ",") += name;
  return text + "].\n";
}

class PluginCommand {
 public:
  PluginCommand(const Invocation& invocation, const ToolEnvironment& environment)
      : invocation_(invocation), environment_(environment) {
    for (const JsonValue& name : list_of(invocation.arguments, "plugins")) named_.emplace(*name.if_string());
  }

  int run() {
    const FileContent file = environment_.read_text(environment_.plugins_file);
    if (!file && file.error().kind != FileError::Kind::missing) return fail(file.error().text, manage::kDataError);
    if (file) enabled_ = read_names(*file);
    const std::string_view name = invocation_.operation->name;
    if (name == "list") return list();
    if (name == "directories") return directories();
    if (named_.empty() && name != "set" && !flag("all"))
      return fail("not enough arguments: name the plugins, or use --all", manage::kUsage);
    if (name == "is_enabled") return is_enabled();
    return change(name);
  }

 private:
  int list() {
    const std::string_view text = text_of(invocation_.arguments, "pattern");
    const auto pattern = Regex::parse(text.empty() ? ".*" : text);
    if (!pattern) return fail(fmt::format("'{}' is not a valid regular expression: {}", text, pattern.error()));
    const bool minimal = flag("minimal");
    JsonList rows;
    for (const std::string_view plugin : manage::kBuiltInPlugins)
      if (pattern->matches(plugin) && (!flag("explicitly_enabled") || enabled_.contains(plugin)))
        rows.emplace_back(JsonMap{{"name", plugin},
                                  {"enabled", enabled_.contains(plugin) ? "enabled" : "implicit"},
                                  {"running", true},
                                  {"version", kEmulatedRelease}});
    if (invocation_.common.format == Format::json) {
      environment_.out(to_json(JsonMap{{"status", "running"}, {"plugins", std::move(rows)}}) + '\n');
      return manage::kOk;
    }
    if (!invocation_.common.quiet && !minimal)
      environment_.out("Listing plugins with pattern \"" + std::string(text.empty() ? ".*" : text) +
                       "\" ...\n Configured: E = explicitly enabled; e = built in\n | Status: * = running\n |/\n");
    for (const JsonValue& row : rows) {
      const std::string_view plugin = text_of(*row.if_object(), "name");
      environment_.out(
          minimal ? fmt::format("{}\n", plugin)
                  : fmt::format("[{}*] {:<33} {}\n", enabled_.contains(plugin) ? 'E' : 'e', plugin, kEmulatedRelease));
    }
    return manage::kOk;
  }

  int directories() {
    environment_.out(fmt::format("Plugins: built into Warren\nEnabled plugins file: {}\n", environment_.plugins_file));
    return manage::kOk;
  }

  int is_enabled() {
    const Names missing = unsupported();
    if (missing.empty()) {
      for (const std::string& name : named_) print_progress(fmt::format("Plugin {} is enabled", name));
      return manage::kOk;
    }
    for (const std::string& name : missing) environment_.err(fmt::format("Error:\nPlugin {} is not enabled\n", name));
    return manage::kUnavailable;
  }

  // enable, disable and set.
  int change(std::string_view name) {
    if (flag("all")) named_.insert(std::begin(manage::kBuiltInPlugins), std::end(manage::kBuiltInPlugins));
    // These only add pages to RabbitMQ's management UI. No client depends on them, so they must not fail the build of
    // an image.
    for (const char* plugin : {"rabbitmq_management_visualiser", "rabbitmq_top", "rabbitmq_tracing"})
      if (name != "disable" && named_.erase(plugin) != 0)
        environment_.err(
            fmt::format("Warning: {} was skipped: Warren's management UI does not include its pages\n", plugin));
    if (const Names missing = unsupported(); !missing.empty() && name != "disable")
      return fail(fmt::format("Warren does not support these plugins: {}", joined(missing, ", ")));
    if (name == "disable")
      for (const std::string& plugin : named_) enabled_.erase(plugin);
    else if (name == "enable")
      enabled_.insert(named_.begin(), named_.end());
    else
      enabled_ = named_;
    if (!environment_.write_file(environment_.plugins_file, file_text(enabled_)))
      environment_.err(fmt::format("Warning: cannot write {}: the list of enabled plugins was not saved\n",
                                   environment_.plugins_file));
    print_progress(
        fmt::format("The following plugins have been {}:\n  {}",
                    name == "disable" ? "disabled (their features are built in and remain available)" : "enabled",
                    joined(named_, "\n  ")));
    if (name != "disable" && named_.contains(manage::kDeduplicationPlugin))
      print_progress("Warren deduplicates on queues. The exchange type x-message-deduplication is not supported.");
    if (name != "disable" && named_.contains("rabbitmq_prometheus"))
      print_progress("Unless it is configured, the metrics port accepts other hosts after the node's next start.");
    return manage::kOk;
  }

  Names unsupported() const {
    Names names;
    std::ranges::copy_if(named_, std::inserter(names, names.end()), [](const auto& one) { return !is_built_in(one); });
    return names;
  }
  static std::string joined(const Names& names, std::string_view separator) {
    std::string text;
    for (const std::string& name : names) (text += text.empty() ? "" : separator) += name;
    return text;
  }
  bool flag(std::string_view name) const { return flag_of(invocation_.arguments, name); }
  void print_progress(std::string_view line) {
    if (!invocation_.common.quiet && invocation_.common.format != Format::json)
      environment_.out(fmt::format("{}\n", line));
  }
  int fail(std::string_view why, int code = manage::kDataError) {
    environment_.err(fmt::format("Error:\n{}\n", why));
    return code;
  }

  const Invocation& invocation_;
  const ToolEnvironment& environment_;
  Names named_;    // by the arguments
  Names enabled_;  // by the file
};

bool has_directory(const char* path) { return ::access(path, F_OK) == 0; }

const std::initializer_list<Option> kWhen = {{.name = "online", .meaning = "ignored; accepted for compatibility"},
                                             {.name = "offline", .meaning = "ignored; accepted for compatibility"},
                                             {.name = "all", .meaning = "all supported plugins"}};

const Operation kPluginCommands[] = {
    {.name = "list",
     .meaning = "Lists the plugins whose features are built into Warren",
     .arguments = {{"pattern", Presence::optional}},
     .options = {{.name = "explicitly_enabled", .letter = 'E', .meaning = "only explicitly enabled plugins"},
                 {.name = "enabled", .letter = 'e', .meaning = "include built-in plugins (default)"},
                 {.name = "minimal", .letter = 'm', .meaning = "print only plugin names"},
                 {.name = "verbose", .letter = 'v', .meaning = "ignored; accepted for compatibility"}},
     .run = manage::kRunByTool},
    {.name = "enable",
     .meaning = "Enables plugins; fails for plugins that Warren does not support",
     .arguments = {{"plugins", Presence::rest}},
     .options = kWhen,
     .run = manage::kRunByTool},
    {.name = "disable",
     .meaning = "Removes plugins from the enabled list; their features remain available",
     .arguments = {{"plugins", Presence::rest}},
     .options = kWhen,
     .run = manage::kRunByTool},
    {.name = "set",
     .meaning = "Enables these plugins and no others",
     .arguments = {{"plugins", Presence::rest}},
     .options = kWhen,
     .run = manage::kRunByTool},
    {.name = "is_enabled",
     .meaning = "Fails unless Warren supports all of these plugins",
     .arguments = {{"plugins", Presence::rest}},
     .options = kWhen,
     .run = manage::kRunByTool},
    {.name = "directories", .meaning = "Shows where the enabled plugins are recorded", .run = manage::kRunByTool},
};

}  // namespace

std::span<const Operation> plugin_commands() { return kPluginCommands; }

std::string plugins_file(manage::GetEnv environment) {
  if (const char* named = environment("RABBITMQ_ENABLED_PLUGINS_FILE"); named != nullptr && *named != 0) return named;
  for (const char* directory : {"/etc/rabbitmq", "/etc/warren"})
    if (has_directory(directory)) return std::string(directory) + "/enabled_plugins";
  const char* home = environment("HOME");
  return std::string(home == nullptr ? "." : home) + "/.warren_plugins";
}

int run_plugin_command(const Invocation& invocation, const ToolEnvironment& environment) {
  return PluginCommand(invocation, environment).run();
}

}  // namespace warren::ctl
