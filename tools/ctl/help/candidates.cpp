#include "tools/ctl/help/candidates.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "manage/protocol/subjects.hpp"
#include "tools/ctl/commands.hpp"
#include "tools/ctl/common_options.hpp"

namespace warren::ctl {
namespace {

// Collects the candidates for the word that follows the given ones.
class CandidateSearch {
 public:
  CandidateSearch(const std::vector<std::string>& words, const ToolEnvironment& environment)
      : environment_(environment),
        command_(command_of(words)),
        operation_(find_command(environment.program, command_)) {
    for (const std::string& word : words) read_word(word);
  }

  bool awaits_value() const { return awaits_value_ != nullptr; }

  std::set<std::string> find(bool is_option) {
    if (awaits_value_ != nullptr) {
      add_values(awaits_value_->value == "node" ? awaits_value_->value : awaits_value_->name);
    } else if (is_option) {
      add_options();
    } else if (command_.empty() || command_ == "help") {
      add_commands();
    } else if (operation_ != nullptr && !std::empty(operation_->arguments)) {
      const std::size_t count = operation_->arguments.size();
      const std::size_t given = positional_ - 1;
      const manage::Argument& argument = operation_->arguments.begin()[std::min(given, count - 1)];
      if (given < count || argument.presence == manage::Presence::rest) add_values(argument.name);
    }
    return std::move(found_);
  }

 private:
  void read_word(const std::string& word) {
    if (const manage::Option* awaited = std::exchange(awaits_value_, nullptr)) return remember(*awaited, word);
    const std::optional<ParsedOption> parsed = parse_option(word);
    if (!parsed && word != "--") ++positional_;
    const manage::Option* option = parsed ? find_option(*parsed) : nullptr;
    if (option == nullptr || option->value.empty()) return;
    if (parsed->has_value) return remember(*option, parsed->value);
    awaits_value_ = option;
  }

  const manage::Option* find_option(const ParsedOption& parsed) const {
    if (operation_ != nullptr)
      for (const manage::Option& option : operation_->options)
        if (parsed.is(option)) return &option;
    for (const manage::Option& option : common_options())
      if (parsed.is(option)) return &option;
    return parsed.is(kVhostOption) ? &kVhostOption : nullptr;
  }

  void remember(const manage::Option& option, const std::string& value) {
    if (option.name == "node" || option.name == "url" || option.name == "vhost")
      target_.push_back(std::string("--").append(option.name).append("=").append(value));
  }

  void add_commands() {
    for (const manage::Operation& operation : commands_of(environment_.program)) found_.emplace(operation.name);
    if (command_.empty()) return found_.insert({"help", "version"});
    for (const manage::HelpSubject& subject : subjects_of(environment_.program)) found_.emplace(subject.name);
  }

  void add_options() {
    const auto add = [this](const manage::Option& option) {
      const std::string text = manage::option_usage(option);
      found_.insert(text.substr(0, text.find(' ')));
    };
    for (const manage::Option& option : common_options())
      if (is_shown_option(option)) add(option);
    if (operation_ == nullptr) return;
    if (operation_->takes_vhost) add(kVhostOption);
    for (const manage::Option& option : operation_->options) add(option);
  }

  // `name`: of an argument or option.
  void add_values(std::string_view name) {
    const bool is_new = command_ == "add_user" || command_ == "add_vhost";
    const bool names_vhost = name == "name" && command_.find("vhost") != std::string::npos;
    if (name == "node" || name == "member") return add_nodes();
    if (name == "queue" || name == "destination") return add_listed("list_queues", "name");
    if (name == "exchange" || name == "source") return add_listed("list_exchanges", "name");
    if ((name == "username" || name == "user") && !is_new) return add_listed("list_users", "user");
    if (name == "vhost" || (names_vhost && !is_new)) return add_listed("list_vhosts", "name");
    if (name == "name" && command_.ends_with("_operator_policy")) return add_listed("list_operator_policies", "name");
    if (name == "name" && command_.ends_with("_policy")) return add_listed("list_policies", "name");
    if (name == "formatter") return found_.insert({"table", "pretty_table", "json", "csv", "erlang"});
    if (name == "shell") return found_.insert({"bash", "zsh", "fish"});
    if (name == "columns" && operation_ != nullptr)
      for (const std::string_view column : manage::command_columns(*operation_)) found_.emplace(column);
  }

  void add_nodes() {
    if (environment_.local_nodes)
      for (const std::string& node : environment_.local_nodes()) found_.insert(node);
    const JsonValue status = result_of({"cluster_status"});
    if (!status.is_object()) return;
    for (const char* kind : {"running_nodes", "missing_nodes"})
      for (const JsonValue& node : list_of(status.get_object(), kind))
        if (const auto* text = node.if_string()) found_.emplace(text->data(), text->size());
  }

  void add_listed(const char* listing, const char* column) {
    std::vector<std::string> words{listing};
    const bool has_fixed_columns = words.front() == "list_users" || words.front().ends_with("_policies");
    if (!has_fixed_columns) words.emplace_back(column);
    const JsonValue rows = result_of(std::move(words));
    if (!rows.is_array()) return;
    for (const JsonValue& row : rows.get_array())
      if (row.is_object()) found_.emplace(text_of(row.get_object(), column));
  }

  // Runs a command of the tool. Null: it has failed.
  JsonValue result_of(std::vector<std::string> words) const {
    for (const char* option : {"--formatter=json", "--timeout=2", "--quiet"}) words.emplace_back(option);
    words.insert(words.end(), target_.begin(), target_.end());
    std::string printed;
    ToolEnvironment captured = environment_;
    captured.out = [&printed](std::string_view text) { printed += text; };
    captured.err = [](std::string_view) {};
    if (run(words, captured) != manage::kOk) return JsonValue();
    auto value = read_trusted_json(printed);
    if (!value) return JsonValue();
    return std::move(*value);
  }

  const ToolEnvironment& environment_;
  const std::string command_;
  const manage::Operation* const operation_;  // null: no known command yet
  const manage::Option* awaits_value_ = nullptr;
  std::size_t positional_ = 0;       // with the command
  std::vector<std::string> target_;  // the options that select node and virtual host
  std::set<std::string> found_;
};

}  // namespace

std::vector<std::string> shell_words(std::string_view line) {
  std::vector<std::string> words(1);
  bool has_begun = false;  // the last word
  char quote = 0;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const char c = line[at];
    const bool is_blank = quote == 0 && (c == ' ' || c == '\t' || c == '\n');
    if (is_blank) {
      if (has_begun) words.emplace_back();
    } else if (c == '\\' && quote != '\'') {
      if (++at < line.size()) words.back() += line[at];
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    } else if (c == quote) {
      quote = 0;
    } else {
      words.back() += c;
    }
    has_begun = !is_blank;
  }
  return words;
}

std::string completion_candidates(std::string_view line, const ToolEnvironment& environment) {
  if (line.ends_with('\n')) line.remove_suffix(1);
  std::vector<std::string> words = shell_words(line);
  if (words.size() < 2) return {};
  std::string begun = words.back();
  words.pop_back();
  words.erase(words.begin());
  std::string option;  // of a word like --node=NAME, with its "="
  if (const std::size_t equals = begun.find('='); begun.starts_with("--") && equals != std::string::npos) {
    option = begun.substr(0, equals + 1);
    words.push_back(begun.substr(0, equals));
    begun.erase(0, option.size());
  }
  CandidateSearch search(words, environment);
  if (!option.empty() && !search.awaits_value()) return {};
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; };
  std::string text;
  for (const std::string& word : search.find(begun.starts_with('-')))
    if (!word.empty() && word.starts_with(begun) && std::ranges::none_of(word, is_control))
      text += option + word + '\n';
  return text;
}

}  // namespace warren::ctl
