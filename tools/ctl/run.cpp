#include "tools/ctl/run.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>

#include "manage/local/run_directory.hpp"
#include "tools/ctl/command.hpp"
#include "tools/ctl/commands.hpp"
#include "tools/ctl/offline_commands.hpp"
#include "tools/ctl/usage.hpp"

namespace warren::ctl {
namespace {

bool contains_any(const std::vector<std::string>& words, std::initializer_list<std::string_view> any) {
  return std::ranges::any_of(words, [&](const std::string& word) { return std::ranges::find(any, word) != any.end(); });
}

bool wants_help(const std::vector<std::string>& words) { return contains_any(words, {"--help", "-?"}); }

int help(std::string_view about, const std::vector<std::string>& words, const ToolEnvironment& environment) {
  if (contains_any(words, {"--list-commands"})) {
    environment.out(command_list(environment.program));
    return manage::kOk;
  }
  if (about.empty()) {
    environment.out(usage(environment.program));
    return manage::kOk;
  }
  if (const std::string text = subject_usage(environment.program, about); !text.empty()) {
    environment.out(text);
    return manage::kOk;
  }
  const manage::Operation* operation = find_command(environment.program, about);
  if (operation == nullptr) {
    environment.err(unknown_command(environment.program, about));
    return manage::kUsage;
  }
  environment.out(usage(environment.program, *operation));
  return manage::kOk;
}

// Returns the exit code; negative: the command needs a node.
int without_node(std::string_view command, const std::vector<std::string>& words, const ToolEnvironment& environment) {
  if (contains_any(words, {"--version"}) || command == "version") {
    environment.out(environment.version + '\n');
    return manage::kOk;
  }
  if (command == "help") {
    const auto at = std::ranges::find(words, "help");
    return help(command_of({at + 1, words.end()}), words, environment);
  }
  if (!command.empty()) return wants_help(words) ? help(command, words, environment) : -1;
  if (wants_help(words)) return help({}, words, environment);
  environment.err(usage(environment.program));
  return manage::kUsage;
}

int run_on_node(const Invocation& invocation, const ToolEnvironment& environment) {
  const CommonOptions& common = invocation.common;
  if (!common.url.empty()) {
    auto url = read_url(common.url);
    if (!url) {
      environment.err(fmt::format("Error: {}\n", url.error()));
      return manage::kUsage;
    }
    return CommandRun(invocation, *environment.open_url(*url), environment).run();
  }
  const std::unique_ptr<NodeClient> client = environment.open(common);
  if (!manage::is_valid_node_name(client->name())) {
    environment.err(fmt::format("Error: invalid node name '{}'\n", client->name()));
    return manage::kDataError;
  }
  return CommandRun(invocation, *client, environment).run();
}

int run_command(const Invocation& invocation, const ToolEnvironment& environment) {
  if (const std::optional<int> code = run_offline(invocation, environment)) return *code;
  return run_on_node(invocation, environment);
}

// Writes what the command prints to the file that the user has named.
int run_to_file(const Invocation& invocation, const ToolEnvironment& environment) {
  std::string text;
  ToolEnvironment with_file = environment;
  with_file.out = [&text](std::string_view part) { text += part; };
  const int code = run_command(invocation, with_file);
  if (environment.write_file(invocation.common.file, text)) return code;
  environment.err(fmt::format("Error:\ncannot write file '{}'\n", invocation.common.file));
  return manage::kDataError;
}

}  // namespace

int run(const std::vector<std::string>& words, const ToolEnvironment& environment) {
  const std::string_view command = command_of(words);
  if (const int code = without_node(command, words, environment); code >= 0) return code;
  if (const std::string_view why = why_unsupported(command); !why.empty()) {
    environment.err(fmt::format("Error:\n{} is not supported: {}\n", command, why));
    return manage::kUnavailable;
  }
  const manage::Operation* operation = find_command(environment.program, command);
  if (operation == nullptr) {
    environment.err(unknown_command(environment.program, command));
    return manage::kUsage;
  }
  auto invocation = read_invocation(environment.program, *operation, words, environment.read_password);
  if (!invocation) {
    environment.err(invocation.error().text);
    return invocation.error().code;
  }
  // The node has another working directory.
  if (const std::string_view directory = text_of(invocation->arguments, "directory"); !directory.empty())
    invocation->arguments["directory"] = std::filesystem::absolute(directory).string();
  return invocation->common.file.empty() ? run_command(*invocation, environment)
                                         : run_to_file(*invocation, environment);
}

}  // namespace warren::ctl
