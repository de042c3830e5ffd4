#include "tools/ctl/completion.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "tools/ctl/commands.hpp"
#include "tools/ctl/common_options.hpp"
#include "tools/ctl/plugins.hpp"

namespace warren::ctl {
namespace {

using manage::Operation;
using manage::Option;

// Options that a shell shows for every command. The others are for old scripts.
constexpr std::string_view kShownOptions[] = {"node", "url", "timeout", "quiet", "silent", "formatter", "help"};

std::string option_word(std::string_view name) {
  std::string text = "--" + std::string(name);
  std::ranges::replace(text, '_', '-');
  return text;
}

// "-n|--node|..."
std::string options_with_value() {
  std::string pattern = "-p|--vhost";
  for (const Option& option : common_options()) {
    if (option.value.empty()) continue;
    if (option.letter != 0) (pattern += "|-") += option.letter;
    (pattern += '|') += option_word(option.name);
  }
  return pattern;
}

// The kind of names that the first argument takes; empty: unknown.
std::string_view first_argument(const Operation& operation) {
  if (std::empty(operation.arguments)) return {};
  const std::string_view name = operation.arguments.begin()->name;
  if (name == "queue") return "queues";
  if (name == "exchange" || name == "source") return "exchanges";
  if (name == "username" && operation.name != "add_user") return "users";
  if (name == "name" && operation.name.find("vhost") != std::string_view::npos && operation.name != "add_vhost")
    return "vhosts";
  return {};
}

std::string command_case(const Operation& operation) {
  std::string words;
  if (operation.takes_vhost) words += " --vhost";
  for (const Option& option : operation.options) (words += ' ') += option_word(option.name);
  const bool selects = !std::empty(operation.arguments) && std::rbegin(operation.arguments)->name == "columns";
  for (const std::string_view column : selects ? command_columns(operation) : std::vector<std::string_view>())
    (words += ' ') += column;
  const std::string_view kind = first_argument(operation);
  if (words.empty() && kind.empty()) return {};
  return fmt::format("    {}) words+='{}'; kind={} ;;\n", operation.name, words, kind);
}

std::string names_of(std::span<const Operation> operations) {
  std::string names;
  for (const Operation& operation : operations) (names += names.empty() ? "" : " ") += operation.name;
  return names;
}

// {options}, {commands}, {plugins}, {shared} and {cases} are replaced. Names of objects are never evaluated.
constexpr std::string_view kScript =
    R"script(# Completion for warrenctl and the names of RabbitMQ's tools. Load it with: source <(warrenctl completion bash)
_warrenctl() {
  local tool=$1 current=$2 previous=$3 command= vhost=/ words= kind= names= at word
  COMPREPLY=()
  for ((at = 1; at < COMP_CWORD; ++at)); do
    word=${COMP_WORDS[at]}
    case $word in
    -p | --vhost) vhost=${COMP_WORDS[++at]} ;;
    {options}) ((++at)) ;;
    -*) ;;
    *) [ -n "$command" ] || command=$word ;;
    esac
  done
  words='{shared}'
  case $command in
    '') words+=' {commands} help version'; [ "${tool##*/}" != {plugin_tool} ] || words+=' {plugins}' ;;
{cases}  esac
  case $previous in
  -p | --vhost) words= kind=vhosts ;;
  --formatter) words='table pretty_table json csv erlang' kind= ;;
  esac
  case $kind in
  queues) names=$("$tool" -s -t 5 -p "$vhost" list_queues name 2>/dev/null </dev/null) ;;
  exchanges) names=$("$tool" -s -t 5 -p "$vhost" list_exchanges name 2>/dev/null </dev/null) ;;
  users) names=$("$tool" -s -t 5 list_users 2>/dev/null </dev/null | cut -f 1) ;;
  vhosts) names=$("$tool" -s -t 5 list_vhosts name 2>/dev/null </dev/null) ;;
  esac
  for word in $words; do
    [[ $word != "$current"* ]] || COMPREPLY+=("$word")
  done
  while IFS= read -r word; do
    [[ -z $word || $word != "$current"* ]] || COMPREPLY+=("$(printf %q "$word")")
  done <<<"$names"
}
complete -o default -F _warrenctl warrenctl rabbitmqctl rabbitmq-diagnostics rabbitmq-queues rabbitmq-plugins \
  rabbitmq-upgrade rabbitmq-streams
)script";

void replace(std::string& text, std::string_view name, std::string_view value) {
  text.replace(text.find(name), name.size(), value);
}

}  // namespace

std::string commands_with_prefix(std::string_view program, std::string_view prefix) {
  std::string text;
  for (const Operation& operation : commands_of(program))
    if (operation.name.starts_with(prefix)) (text += operation.name) += '\n';
  return text;
}

std::string bash_completion() {
  std::string shared;
  for (const std::string_view name : kShownOptions) (shared += shared.empty() ? "" : " ") += option_word(name);
  std::string cases;
  for (const Operation& operation : node_commands()) cases += command_case(operation);
  std::string script(kScript);
  replace(script, "{options}", options_with_value());
  replace(script, "{shared}", shared);
  replace(script, "{commands}", names_of(node_commands()));
  replace(script, "{plugin_tool}", kPluginTool);
  replace(script, "{plugins}", names_of(plugin_commands()));
  replace(script, "{cases}", cases);
  return script;
}

}  // namespace warren::ctl
