#include "tools/ctl/invocation.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "base/text/user_text.hpp"
#include "tools/ctl/common_options.hpp"
#include "tools/ctl/print/sizes.hpp"
#include "tools/ctl/usage.hpp"

namespace warren::ctl {
namespace {

using manage::Argument;
using manage::Operation;
using manage::Option;
using manage::Presence;

bool is_positive(std::string_view number) {
  constexpr std::size_t kDigitsMax = 9;
  return number.size() <= kDigitsMax && number.find_first_not_of("0123456789") == number.npos &&
         number.find_first_not_of('0') != number.npos;
}

// Parses the words of one command line.
class CommandLineParser {
 public:
  CommandLineParser(std::string_view program, const Operation& operation, const std::vector<std::string>& words)
      : program_(program), words_(words) {
    invocation_.operation = &operation;
  }

  std::optional<UsageError> read_words() {
    bool options_end = false;
    for (at_ = 0; at_ < words_.size(); ++at_) {
      const std::string& word = words_[at_];
      const std::optional<ParsedOption> option = options_end ? std::nullopt : parse_option(word);
      if (option) {
        if (auto error = set_option(*option)) return error;
      } else if (!options_end && word == "--") {
        options_end = true;
      } else {
        positional_.push_back(word);
      }
    }
    positional_.erase(positional_.begin());  // the command itself
    return std::nullopt;
  }

  std::optional<UsageError> fill_arguments(const PasswordReader& read_password) {
    std::size_t next = 0;
    for (const Argument& argument : invocation_.operation->arguments) {
      // --pattern takes the place of the name.
      if (argument.name == "queue" && invocation_.arguments.contains("pattern") && positional_.size() == 1) continue;
      if (argument.presence == Presence::rest) {
        fill_rest(argument.name, next);
        next = positional_.size();
      } else if (next < positional_.size()) {
        invocation_.arguments[argument.name] = positional_[next++];
      } else if (argument.presence == Presence::required) {
        if (argument.name != "password") return invalid("not enough arguments.", manage::kUsage, true);
        const FileContent text = to_user_text(read_password().value_or(""), kStandardInput);
        if (!text) return invalid(text.error().text, manage::kDataError, false);
        if (text->empty()) return invalid("not enough arguments: the password is missing", manage::kUsage, true);
        invocation_.arguments[argument.name] = *text;
      }
    }
    if (next < positional_.size()) return invalid("too many arguments.", manage::kUsage, true);
    return check_values();
  }

  Invocation& invocation() { return invocation_; }

 private:
  // Columns may also be separated by commas.
  void fill_rest(std::string_view name, std::size_t next) {
    JsonList list;
    for (; next < positional_.size(); ++next) {
      std::string_view left = positional_[next];
      while (name == "columns" && left.find(',') != std::string_view::npos) {
        list.emplace_back(left.substr(0, left.find(',')));
        left.remove_prefix(left.find(',') + 1);
      }
      list.emplace_back(left);
    }
    if (!list.empty()) invocation_.arguments[name] = std::move(list);
  }

  std::optional<UsageError> set_option(const ParsedOption& word) {
    const auto is_meant = [&](const Option& option) { return word.is(option); };
    const Operation& operation = *invocation_.operation;
    const auto own = std::ranges::find_if(operation.options, is_meant);
    const auto common = std::ranges::find_if(common_options(), is_meant);
    const bool is_own = own != operation.options.end();
    if (word.is(kVhostOption) && !is_own) return set_vhost(word);
    if (!is_own && common == common_options().end())
      return invalid(fmt::format("Invalid options for this command: {}", option_name()), manage::kUsage, true);
    const Option& option = is_own ? *own : *common;
    const std::string name(option_name());
    std::string value;
    if (auto error = read_value(option, word, value)) return error;
    if (!is_own) {
      auto wrong = set_common(option, value, invocation_.common);
      return wrong ? std::optional(invalid(*wrong, manage::kUsage, false)) : std::nullopt;
    }
    // A dropped condition would select more messages.
    const bool has_filter = std::ranges::find(operation.options, "headers", &Option::name) != operation.options.end();
    if (has_filter && invocation_.arguments.contains(option.name))
      return invalid(fmt::format("{} was given twice{}", name,
                                 option.name == "headers" ? "; use a JSON object to set several headers" : ""),
                     manage::kUsage, false);
    invocation_.arguments[option.name] = option.value.empty() ? JsonValue(true) : JsonValue(value);
    return std::nullopt;
  }

  // Commands that do not use a vhost accept and ignore one.
  std::optional<UsageError> set_vhost(const ParsedOption& word) {
    std::string value;
    if (auto error = read_value(kVhostOption, word, value)) return error;
    if (invocation_.operation->takes_vhost) invocation_.arguments["vhost"] = value;
    return std::nullopt;
  }

  std::optional<UsageError> read_value(const Option& option, const ParsedOption& word, std::string& value) {
    if (option.value.empty()) {
      if (word.has_value) return invalid(fmt::format("{} takes no value", option_name()), manage::kUsage, false);
      return std::nullopt;
    }
    if (!word.has_value && at_ + 1 == words_.size())
      return invalid(fmt::format("{} needs a value", option_name()), manage::kUsage, false);
    value = word.has_value ? word.value : words_[++at_];
    return std::nullopt;
  }

  std::optional<UsageError> check_values() {
    const JsonMap& arguments = invocation_.arguments;
    const std::string_view name = invocation_.operation->name;
    const std::string_view kind = text_of(arguments, "kind");
    const bool bad_kind = name == "change_cluster_node_type" && kind != "disc" && kind != "disk" && kind != "ram";
    const bool both_kinds = flag_of(arguments, "disc") && flag_of(arguments, "ram");
    if (bad_kind || both_kinds)
      return invalid(fmt::format("Bad argument: {}", manage::kBadNodeKind), manage::kDataError, false);
    if (name == "await_online_nodes" && !is_positive(text_of(arguments, "count")))
      return invalid("Bad argument: Argument must be a positive integer", manage::kDataError, false);
    if ((name == "status" || name == "memory_breakdown") && arguments.contains("unit") &&
        !is_size_unit(text_of(arguments, "unit")))
      return invalid("Bad argument: the unit must be bytes, kb, mb, gb or tb", manage::kDataError, false);
    if (name == "check_port_listener" && !is_positive(text_of(arguments, "port")))
      return invalid("Bad argument: Argument must be a positive integer", manage::kDataError, false);
    if (name == "wait") {
      const bool by_file = arguments.if_contains("pid_file") != nullptr;
      const JsonValue* pid = arguments.if_contains("pid");
      if (by_file && pid != nullptr) return invalid("Cannot specify both pid and pidfile", manage::kUsage, true);
      if (!by_file && pid == nullptr) return invalid("No pid or pidfile specified", manage::kUsage, true);
      if (!by_file && !is_positive(text_of(arguments, "pid")))
        return invalid("Bad argument: Argument must be a positive integer", manage::kDataError, false);
    }
    if (auto error = manage::check_arguments(*invocation_.operation, arguments))
      return invalid(error->message, error->code, false);
    return std::nullopt;
  }

  // The command line without passwords.
  std::string given_words() const {
    const Operation& operation = *invocation_.operation;
    const bool has_password =
        std::ranges::find(operation.arguments, "password", &Argument::name) != operation.arguments.end();
    std::string given;
    for (std::string word : words_) {
      const std::size_t login = word.find("://");
      const std::size_t login_end = word.rfind('@');
      if (login != std::string::npos && login_end != std::string::npos && login < login_end)
        word.replace(login + 3, login_end - login - 3, "...");
      (given += given.empty() ? "" : " ") += word;
      if (has_password && word == operation.name) return given + " ...";
    }
    return given;
  }

  // The option of the current word without its value, which may be a password.
  std::string_view option_name() const { return std::string_view(words_[at_]).substr(0, words_[at_].find('=')); }

  UsageError invalid(std::string_view why, int code, bool with_usage) const {
    std::string text = fmt::format("Error (argument validation): {}\nArguments given:\n\t{}\n", why, given_words());
    if (with_usage) text += fmt::format("\nUsage\n\n{}\n", usage_line(program_, *invocation_.operation));
    return {std::move(text), code};
  }

  std::string_view program_;
  const std::vector<std::string>& words_;
  std::size_t at_ = 0;
  std::vector<std::string> positional_;
  Invocation invocation_;
};

}  // namespace

std::string_view command_of(const std::vector<std::string>& words) {
  for (std::size_t at = 0; at < words.size(); ++at) {
    if (words[at] == "--") continue;
    const std::optional<ParsedOption> word = parse_option(words[at]);
    if (!word) return words[at];
    const auto takes_next = [&](const Option& option) {
      return word->is(option) && !option.value.empty() && !word->has_value;
    };
    if (takes_next(kVhostOption) || std::ranges::any_of(common_options(), takes_next)) ++at;
  }
  return {};
}

Result<Invocation, UsageError> read_invocation(std::string_view program, const Operation& operation,
                                               const std::vector<std::string>& words,
                                               const PasswordReader& read_password) {
  CommandLineParser reading(program, operation, words);
  if (auto error = reading.read_words()) return std::move(*error);
  if (auto error = reading.fill_arguments(read_password)) return std::move(*error);
  return std::move(reading.invocation());
}

}  // namespace warren::ctl
