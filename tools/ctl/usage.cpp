#include "tools/ctl/usage.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text/words.hpp"
#include "manage/protocol/subjects.hpp"
#include "tools/ctl/commands.hpp"
#include "tools/ctl/common_options.hpp"

namespace warren::ctl {
namespace {

using manage::Operation;
using manage::Option;

std::string option_help(const Option& option) {
  std::string text = "    " + option_usage(option);
  if (option.letter != 0) text += fmt::format(", -{}", option.letter);
  return fmt::format("{:<38}  {}\n", text, option.meaning);
}

// The title, and the names of the commands on few lines.
std::string subject_overview(const manage::HelpSubject& subject) {
  constexpr std::size_t kLineWidth = 100;
  std::string text = fmt::format("{} (help {})\n", subject.title, subject.name);
  std::string line = "  ";
  for (const std::string_view command : subject.commands()) {
    if (line.size() + 2 + command.size() > kLineWidth) text += std::exchange(line, "  ") + '\n';
    (line += "  ") += command;
  }
  return text + line + '\n';
}

std::string roff(std::string_view text) {
  std::string escaped = "\\&";
  for (const char c : text) escaped += c == '\\' ? "\\e" : c == '-' ? "\\-" : std::string(1, c);
  return escaped;
}

std::string roff_options(std::span<const Option> options) {
  std::string text;
  for (const Option& option : options)
    text += fmt::format(".TP\n.B {}{}\n{}\n", roff(option_usage(option)),
                        option.letter == 0 ? "" : fmt::format(", \\-{}", option.letter), roff(option.meaning));
  return text;
}

std::string columns_of(const Operation& operation) {
  std::string text = "\nColumns\n\n   ";
  for (const std::string_view column : command_columns(operation)) (text += ' ') += column;
  text += "\n\nDefault columns\n\n   ";
  for (const std::string_view column : default_columns(operation)) (text += ' ') += column;
  return text + '\n';
}

}  // namespace

std::string usage_line(std::string_view program, const Operation& operation) {
  return fmt::format("{} [--node <node>] [--longnames] [--quiet] {}", program, command_usage(operation));
}

std::string usage(std::string_view program, const Operation& operation) {
  std::string text =
      fmt::format("\nUsage\n\n{}\n\n{}\n\nExample\n\n    {} {}\n\nOptions\n\n", usage_line(program, operation),
                  operation.meaning, program, manage::example_of(operation.name));
  if (operation.takes_vhost) text += option_help(kVhostOption);
  for (const Option& option : operation.options) text += option_help(option);
  for (const Option& option : common_options())
    if (std::ranges::count(operation.options, option.name, &Option::name) == 0) text += option_help(option);
  if (!std::empty(operation.columns)) text += columns_of(operation);
  return text;
}

std::string usage(std::string_view program) {
  std::string text =
      fmt::format("\nUsage\n\n{} [--node <node>] [--timeout <seconds>] [--quiet] <command> [<arguments>]\n", program);
  text += fmt::format(
      "{0} help <command>    show a command's description, options and an example\n"
      "{0} help <subject>    list and describe the commands for a subject\n"
      "{0} version           show the version of this tool\n\n",
      program);
  for (const manage::HelpSubject& subject : subjects_of(program)) text += subject_overview(subject);
  text += "\nGeneral options\n\n";
  for (const Option& option : common_options())
    if (is_shown_option(option)) text += option_help(option);
  return text;
}

std::string subject_usage(std::string_view program, std::string_view name) {
  const std::span<const manage::HelpSubject> subjects = subjects_of(program);
  const auto subject = std::ranges::find(subjects, name, &manage::HelpSubject::name);
  if (subject == subjects.end()) return {};
  std::string text = fmt::format("\n{}\n\n", subject->title);
  for (const std::string_view command : subject->commands())
    if (const Operation* operation = find_command(program, command))
      text += fmt::format("    {:<26}  {}\n", command, operation->meaning);
  return text;
}

std::string manual_page(std::string_view program, std::string_view version) {
  std::string text = fmt::format(
      ".TH {0} 8 \"\" \"Warren {1}\"\n.ad l\n.nh\n.SH NAME\n{0} \\- administer a Warren node\n"
      ".SH SYNOPSIS\n.B {0}\n[options] command [arguments]\n.SH OPTIONS\n{2}.SH COMMANDS\n",
      program, version, roff_options(common_options()));
  for (const Operation& operation : commands_of(program)) {
    text += fmt::format(".SS {}\n{}\n.PP\n{}.\n{}", operation.name, roff(usage_line(program, operation)),
                        roff(operation.meaning), roff_options(operation.options));
    text += fmt::format(".PP\nExample: {} {}\n", program, roff(manage::example_of(operation.name)));
    if (!std::empty(operation.columns))
      text += fmt::format(".PP\nColumns: {}.\n", fmt::join(command_columns(operation), ", "));
  }
  return text + ".SH SEE ALSO\n.BR warren (8)\n";
}

std::string command_list(std::string_view program) {
  std::string text;
  for (const Operation& operation : commands_of(program)) (text += operation.name) += '\n';
  return text + "help\nversion\n";
}

std::string unknown_command(std::string_view program, std::string_view command) {
  constexpr std::size_t kLongestLook = 64;
  const std::string message = fmt::format("\nCommand '{}' not found. \n", command);
  if (command.size() > kLongestLook) return message + usage(program);
  const auto nearest = std::ranges::min_element(
      commands_of(program), {}, [&](const Operation& operation) { return edit_distance(command, operation.name); });
  if (edit_distance(command, nearest->name) > std::max<std::size_t>(2, command.size() / 4))
    return message + usage(program);
  return message + fmt::format("Did you mean '{}'?\n", nearest->name);
}

}  // namespace warren::ctl
