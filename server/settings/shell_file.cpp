#include "server/settings/shell_file.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <utility>

namespace warren::server {
namespace {

// Requires: the constructor's references outlive it.
class ShellReader {
 public:
  ShellReader(std::string_view text, const ShellVariables& variables) : rest_(text), variables_(variables) {}

  Result<std::vector<std::string>, std::string> read() && {
    while (skip_blanks(), !rest_.empty()) {
      const int line = line_;
      if (!accept("\n") && !accept(";")) read_statement();
      if (unclosed_ != 0) return fmt::format("{}: the closing {} is missing", line, unclosed_);
    }
    return std::move(notices_);
  }

 private:
  static constexpr std::string_view kNoCommands = "Warren does not run shell commands";

  bool accept(std::string_view token) {
    if (!rest_.starts_with(token)) return false;
    take(token.size());
    return true;
  }
  std::string_view take(std::size_t bytes) {
    const std::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(taken.size());
    line_ += static_cast<int>(std::ranges::count(taken, '\n'));
    return taken;
  }
  // Also takes `end`, but does not return it.
  std::string_view take_until(char end) {
    const std::string_view taken = take(rest_.find(end));
    if (take(1).empty()) unclosed_ = end;
    return taken;
  }
  std::string take_name() {
    const auto is_letter = [](unsigned char letter) { return std::isalnum(letter) != 0 || letter == '_'; };
    return std::string(take(static_cast<std::size_t>(std::ranges::find_if_not(rest_, is_letter) - rest_.begin())));
  }
  void skip_blanks() {
    while (accept(" ") || accept("\t") || accept("\r") || accept("\\\n")) {}
    if (rest_.starts_with('#')) take(rest_.find('\n'));
  }
  bool is_at_end_of_statement() {
    skip_blanks();
    return rest_.empty() || rest_[0] == '\n' || rest_[0] == ';';
  }

  // All words of a statement must be assignments. Before a command, they would apply to that command only.
  void read_statement() {
    const int line = line_;
    const bool exports = accept("export ");
    std::vector<std::pair<std::string, std::string>> assigned;
    std::string first_name;
    obstacle_.clear();
    while (!is_at_end_of_statement()) {
      assigned_name_ = take_name();
      if (first_name.empty()) first_name = assigned_name_;
      if (!assigned_name_.empty() && accept("="))
        assigned.emplace_back(assigned_name_, take_word());
      else if (!take_word().empty() || !exports)
        obstacle_ = "Warren reads only NAME=value assignments; quote a value that contains spaces";
    }
    for (const auto& one : assigned)
      if (!obstacle_.empty()) variables_.skip(one.first, line);
    // As in NAME = value.
    if (!obstacle_.empty()) variables_.skip(first_name, line);
    if (!obstacle_.empty())
      return notices_.push_back(
          fmt::format("{}: {} has no effect: {}", line, first_name.empty() ? "this line" : first_name, obstacle_));
    for (auto& [name, value] : assigned) variables_.set(name, std::move(value), line);
  }

  std::string take_word() {
    std::string word;
    bool is_quoted = false;
    while (!rest_.empty() && (is_quoted || std::string_view(" \t\r\n;").find(rest_[0]) == std::string_view::npos)) {
      const char letter = take(1).front();
      if (letter == '"')
        is_quoted = !is_quoted;
      else if (letter == '\'' && !is_quoted)
        word += take_until('\'');
      else if (letter == '\\')
        word += take_escaped(is_quoted);
      else if (letter == '`') {
        take_until('`');
        obstacle_ = kNoCommands;
      } else
        word += letter == '$' ? take_expansion() : std::string(1, letter);
    }
    if (is_quoted) unclosed_ = '"';
    return word;
  }

  std::string_view take_escaped(bool is_quoted) {
    if (accept("\n") || accept("\r\n")) return {};
    return is_quoted && rest_.find_first_of("\"\\$`") != 0 ? "\\" : take(1);
  }

  // Begins after the dollar sign.
  std::string take_expansion() {
    if (accept("(")) {
      int open = 1;
      for (; open > 0 && !rest_.empty(); take(1)) open += (rest_[0] == '(') - (rest_[0] == ')');
      if (open > 0) unclosed_ = ')';
      obstacle_ = kNoCommands;
      return "";
    }
    const bool has_braces = accept("{");
    const std::string name = take_name();
    if (name.empty() && !has_braces) return "$";
    const std::string_view operation = has_braces ? take_until('}') : "";
    const std::optional<std::string> value = variables_.get(name);
    if (operation.starts_with(":-") && operation.find_first_of("$`\"'") == std::string_view::npos)
      return value && !value->empty() ? *value : std::string(operation.substr(2));
    if (!operation.empty())
      obstacle_ = "Warren supports only $NAME, ${NAME} and ${NAME:-text}";
    else if (!value && !name.ends_with(assigned_name_))  // ARGS="$ARGS more" is usual also for the first part
      obstacle_ = fmt::format("the variable {} is not set", name);
    return value.value_or("");
  }

  std::string_view rest_;
  const ShellVariables& variables_;
  int line_ = 1;
  std::string assigned_name_;  // of the word that is being read
  std::string obstacle_;       // why the statement that is being read has no effect; empty: it has
  char unclosed_ = 0;          // a closing character that the rest of the file lacks
  std::vector<std::string> notices_;
};

}  // namespace

Result<std::vector<std::string>, std::string> read_shell_file(std::string_view text, const ShellVariables& variables) {
  return ShellReader(text, variables).read();
}

}  // namespace warren::server
