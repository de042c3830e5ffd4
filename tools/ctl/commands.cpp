#include "tools/ctl/commands.hpp"

#include <algorithm>
#include <vector>

#include "tools/ctl/plugins.hpp"

namespace warren::ctl {

std::span<const manage::Operation> commands_of(std::string_view program) {
  if (program != kPluginTool) return node_commands();
  static const std::vector<manage::Operation> kWithPlugins = [] {
    std::vector<manage::Operation> all(plugin_commands().begin(), plugin_commands().end());
    all.insert(all.end(), node_commands().begin(), node_commands().end());
    return all;
  }();
  return kWithPlugins;
}

std::span<const manage::HelpSubject> subjects_of(std::string_view program) {
  const std::span<const manage::HelpSubject> all = manage::help_subjects();
  return program == kPluginTool ? all : all.first(all.size() - 1);
}

const manage::Operation* find_command(std::string_view program, std::string_view name) {
  const std::span<const manage::Operation> all = commands_of(program);
  const auto found = std::ranges::find(all, name, &manage::Operation::name);
  return found == all.end() ? nullptr : &*found;
}

std::string_view why_unsupported(std::string_view name) {
  struct Unsupported {
    std::string_view reason;
    std::vector<std::string_view> commands;
  };
  static const Unsupported kAll[] = {
      {"Warren does not support RabbitMQ's stream protocol",
       {"add_super_stream", "delete_super_stream", "list_stream_connections"}},
      {"Warren does not run on Erlang",
       {"eval_file", "exec", "remote_shell", "observer", "erlang_cookie_hash", "erlang_cookie_sources"}},
      {"Warren does not support encrypted settings", {"encode", "decode", "encrypt_conf_value", "decrypt_conf_value"}},
      {"bind a queue to the exchange amq.rabbitmq.event instead", {"consume_event_stream"}},
      {"use DELETE /api/reset in the HTTP API instead", {"reset_stats_db"}},
  };
  for (const Unsupported& group : kAll)
    if (std::ranges::count(group.commands, name) != 0) return group.reason;
  return {};
}

}  // namespace warren::ctl
