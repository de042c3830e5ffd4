#include "tools/ctl/rabbitmqadmin/help.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "tools/ctl/rabbitmqadmin/commands.hpp"
#include "tools/ctl/rabbitmqadmin/options.hpp"

namespace warren::ctl::rabbitmqadmin {
namespace {

std::string options_help() {
  std::string out = "Options:\n";
  std::string unsupported;
  for (const OptionRow& row : option_rows()) {
    if (row.purpose.empty()) {
      unsupported += fmt::format(" --{}", row.name);
    } else if (!row.name.empty()) {
      const std::string letter = row.letter == 0 ? "" : fmt::format("-{},", row.letter);
      out += fmt::format("  {:3} {:26} {}\n", letter, fmt::format("--{} {}", row.name, row.value), row.purpose);
    }
  }
  return fmt::format("{}Not supported:{}\n", out, unsupported);
}

std::string key_help(const Key& key) {
  if (key.is_required) return fmt::format(" {}={}", key.name, key.is_json ? "JSON" : "...");
  return fmt::format(" [{}={}]", key.name, key.usual.value_or("..."));
}

std::string commands_help() {
  std::string out = "Commands, with the defaults of their optional keys:\n";
  for (const CommandRow& row : command_rows()) {
    out += fmt::format("  {}{}{}", row.verb, row.kind.empty() ? "" : " ", row.kind);
    if (row.action == Action::list) out += " [COLUMN...]";
    if (row.action == Action::export_file || row.action == Action::import_file) out += " FILE";
    for (const Key& key : row.keys) out += key_help(key);
    out += '\n';
  }
  return out +
         "  help [subcommands|config]\n"
         "A user with a password_hash needs no password. Without a payload, publish reads from standard input.\n";
}

std::string file_help() {
  std::string out =
      "The configuration file contains one section per node, such as [default], with KEY = VALUE lines.\n"
      "A flag is True or False. Command-line options take precedence. The keys are:\n";
  for (const OptionRow& row : option_rows()) {
    const bool selects_file = row.key == "config" || row.key == "node";
    if (row.purpose.empty() || selects_file || row.key == "help" || row.key == "version") continue;
    const std::string meaning = row.name.empty() ? std::string(row.purpose) : fmt::format("--{}", row.name);
    out += fmt::format("  {:18} {}{}\n", row.key, row.flag_value == "False" ? "the opposite of " : "", meaning);
  }
  return out;
}

}  // namespace

std::optional<std::string> help_text(std::string_view topic) {
  if (topic == "subcommands") return commands_help();
  if (topic == "config") return file_help();
  if (!topic.empty()) return std::nullopt;
  return fmt::format("Usage: rabbitmqadmin [OPTION...] COMMAND\n\n{}\n{}\n{}", options_help(), commands_help(),
                     file_help());
}

std::string version_2_hint(const std::vector<std::string>& words) {
  // Version 2 puts the noun first ("queues list"), and passes values as options instead of KEY=VALUE.
  constexpr std::string_view kGroups[] = {"auth_attempts",
                                          "bindings",
                                          "channels",
                                          "config_file",
                                          "connections",
                                          "definitions",
                                          "deprecated_features",
                                          "exchanges",
                                          "feature_flags",
                                          "federation",
                                          "global_parameters",
                                          "health_check",
                                          "nodes",
                                          "operator_policies",
                                          "parameters",
                                          "passwords",
                                          "permissions",
                                          "plugins",
                                          "policies",
                                          "queues",
                                          "rebalance",
                                          "shovels",
                                          "streams",
                                          "user_limits",
                                          "users",
                                          "vhost_limits",
                                          "vhosts"};
  constexpr std::string_view kOptions[] = {
      "--ack-mode",    "--arguments", "--count",        "--definition", "--destination",     "--durable",
      "--exchange",    "--file",      "--idempotently", "--name",       "--non-interactive", "--pattern",
      "--payload",     "--queue",     "--routing-key",  "--source",     "--stdin",           "--stdout",
      "--table-style", "--tags",      "--type",         "--use-tls"};
  const auto is_option = [&](std::string_view word) {
    return std::ranges::count(kOptions, word.substr(0, word.find('='))) != 0;
  };
  const auto line = split_command_line(words);
  const std::vector<std::string>& plain = line ? line->words : words;
  const bool has_group = !plain.empty() && std::ranges::count(kGroups, plain.front()) != 0;
  const bool shows_new_subject = plain.size() > 1 && plain[0] == "show" &&
                                 (plain[1] == "churn" || plain[1] == "endpoint" || plain[1].starts_with("memory_"));
  if (!has_group && !shows_new_subject && std::ranges::none_of(words, is_option)) return {};
  return "This looks like the syntax of rabbitmqadmin version 2, but Warren includes only version 1. Version 2 works\n"
         "with Warren: install it with 'cargo install rabbitmqadmin', or download it from\n"
         "https://github.com/rabbitmq/rabbitmqadmin-ng/releases\n";
}

}  // namespace warren::ctl::rabbitmqadmin
