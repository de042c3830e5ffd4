#include "manage/core/problem.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <span>

#include "base/text/utf8.hpp"

namespace warren::manage {
namespace {

constexpr std::string_view kSeverityNames[] = {"critical", "warning", "notice"};

constexpr std::string_view kObjectTypeNames[] = {"queue", "exchange", "node", "connection"};

JsonValue object_value(const ProblemObject& object) {
  JsonMap cells{{"type", kObjectTypeNames[static_cast<std::size_t>(object.type)]}, {"name", object.name}};
  if (!object.vhost.empty()) cells["vhost"] = object.vhost;
  return cells;
}

void hide_objects(JsonMap& problem, const std::function<bool(std::string_view vhost)>& is_visible) {
  JsonList visible;
  for (const JsonValue& object : list_of(problem, "objects"))
    if (object.is_object() && is_visible(text_of(object.get_object(), "vhost"))) visible.push_back(object);
  problem["objects"] = std::move(visible);
}

std::string advice_text(const JsonMap& remedy) {
  std::string text = fmt::format("  - {}\n", printable_text(text_of(remedy, "text")));
  if (const auto loss = text_of(remedy, "loss"); !loss.empty())
    text += fmt::format("    THIS DESTROYS {}.\n", printable_text(loss));
  if (const auto node = text_of(remedy, "node"); !node.empty() && !list_of(remedy, "commands").empty())
    text += fmt::format("    On the host of {}:\n", node);
  return text;
}

// Describes problems of one rule. Equal advice appears once, with the commands for all problems.
std::string group_text(std::span<const JsonMap> problems) {
  std::string text = fmt::format("[{}] {}:", text_of(problems.front(), "severity"), text_of(problems.front(), "rule"));
  std::vector<std::pair<std::string, std::string>> remedies;  // advice and commands
  for (const JsonMap& problem : problems) {
    text += (problems.size() == 1 ? " " : "\n  ") + printable_text(text_of(problem, "text"));
    for (const JsonValue& remedy : list_of(problem, "remedies")) {
      if (!remedy.is_object()) continue;
      const std::string advice = advice_text(remedy.get_object());
      auto same = std::ranges::find_if(remedies, [&](const auto& one) { return one.first == advice; });
      if (same == remedies.end()) same = remedies.insert(same, {advice, ""});
      std::string commands;
      for (const JsonValue& command : list_of(remedy.get_object(), "commands"))
        if (command.is_string()) commands += fmt::format("      {}\n", command.get_string().c_str());
      if (same->second.find(commands) == std::string::npos) same->second += commands;
    }
  }
  text += '\n';
  for (const auto& [advice, commands] : remedies) text += advice + commands;
  return text + '\n';
}

}  // namespace

// Bytes outside of ASCII are escaped, so that marks of direction cannot disguise a command.
std::string shell_word(std::string_view word) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("_-./@:").find(c) != std::string_view::npos;
  };
  const auto is_quotable = [](unsigned char c) { return c >= ' ' && c <= '~' && c != '\''; };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return std::string(word);
  if (std::ranges::all_of(word, is_quotable)) return fmt::format("'{}'", word);
  std::string escaped = "$'";
  for (const unsigned char c : word)
    escaped += is_quotable(c) && c != '\\' ? std::string(1, c) : fmt::format("\\x{:02x}", c);
  return escaped + '\'';
}

std::string ctl_command(std::initializer_list<std::string_view> words,
                        std::initializer_list<std::string_view> arguments) {
  std::string line = "warrenctl";
  for (const std::string_view word : words) line += ' ' + shell_word(word);
  if (std::ranges::any_of(arguments, [](std::string_view word) { return word.starts_with('-'); })) line += " --";
  for (const std::string_view word : arguments) line += ' ' + shell_word(word);
  return line;
}

void add_linked_object(std::vector<ProblemObject>& objects, ProblemObject object) {
  constexpr std::size_t kLinkedMax = 10;
  const auto at = std::ranges::lower_bound(objects, object);
  if (at != objects.end() && *at == object) return;
  objects.insert(at, std::move(object));
  if (objects.size() > kLinkedMax) objects.pop_back();
}

Problem about_node(std::string_view node, Problem problem) {
  problem.objects.push_back({ProblemObject::Type::node, std::string(node)});
  return problem;
}

ProblemList::ProblemList(const std::optional<ProblemObject>& only) {
  if (only) only_.emplace(object_value(*only));
}

// Several nodes may report the same problem.
void ProblemList::keep(Findings& findings, JsonMap problem) const {
  if (only_ && std::ranges::count(list_of(problem, "objects"), *only_) == 0) return;
  if (std::ranges::count(findings.shown, problem) != 0) return;
  if (findings.shown.size() < kPerRuleMax)
    findings.shown.push_back(std::move(problem));
  else
    ++findings.omitted;
}

ProblemList::Findings& ProblemList::findings_of(std::string_view rule, Severity severity) {
  const auto found = by_rule_.find(rule);
  return found != by_rule_.end() ? found->second : by_rule_.emplace(rule, Findings{severity}).first->second;
}

JsonMap ProblemList::value_of(std::string_view rule, Severity severity, const Problem& problem) {
  JsonList remedies;
  for (const Remedy& one : problem.remedies)
    remedies.emplace_back(JsonMap{{"text", one.text},
                                  {"commands", JsonList(one.commands.begin(), one.commands.end())},
                                  {"loss", one.loss},
                                  {"node", one.node},
                                  {"pod_text", one.pod_text}});
  JsonList objects;
  for (const ProblemObject& object : problem.objects) objects.push_back(object_value(object));
  return {{"rule", rule},
          {"severity", kSeverityNames[static_cast<std::size_t>(severity)]},
          {"text", problem.text},
          {"vhost", problem.vhost},
          {"confidential", problem.is_confidential},
          {"objects", std::move(objects)},
          {"remedies", std::move(remedies)}};
}

void ProblemList::append_rows(Rows& rows) const {
  for (const auto& [rule, findings] : by_rule_)
    rows.push_back({rule,
                    {{"severity", static_cast<int>(findings.severity)},
                     {"shown", JsonList(findings.shown.begin(), findings.shown.end())},
                     {"omitted", findings.omitted}}});
}

void ProblemList::add_rows(const Rows& rows) {
  for (const Row& row : rows) {
    if (!row.cells.contains("shown")) continue;
    Findings& findings =
        findings_of(row.sort_key, static_cast<Severity>(integer_of(row.cells, "severity").value_or(0)));
    if (!only_) findings.omitted += integer_of(row.cells, "omitted").value_or(0);
    for (const JsonValue& problem : list_of(row.cells, "shown"))
      if (problem.is_object()) keep(findings, problem.get_object());
  }
}

void ProblemList::fit_remedies(const Platform& platform, std::string_view self) {
  for (auto& [rule, findings] : by_rule_)
    for (JsonMap& problem : findings.shown)
      if (JsonList* remedies = problem["remedies"].if_array())
        for (JsonValue& remedy : *remedies)
          if (JsonMap* cells = remedy.if_object()) fit_remedy(platform, self, *cells);
}

JsonMap ProblemList::report(const std::function<bool(std::string_view vhost)>& is_visible,
                            bool shows_confidential) const {
  JsonList problems;
  JsonMap omitted;
  std::string text;
  bool has_failed = false;
  for (const Severity severity : {Severity::critical, Severity::warning, Severity::notice})
    for (const auto& [rule, findings] : by_rule_) {
      if (findings.severity != severity || (only_ && findings.shown.empty())) continue;
      has_failed |= severity != Severity::notice;
      std::vector<JsonMap> shown = findings.shown;
      const std::int64_t more =
          findings.omitted + std::erase_if(shown, [&](const JsonMap& one) {
            return !is_visible(text_of(one, "vhost")) || (flag_of(one, "confidential") && !shows_confidential);
          });
      for (JsonMap& one : shown) hide_objects(one, is_visible);
      std::ranges::sort(shown, {}, [](const JsonMap& one) { return text_of(one, "text"); });
      problems.insert(problems.end(), shown.begin(), shown.end());
      const std::size_t group_size = severity == Severity::notice ? shown.size() : 1;
      for (std::size_t i = 0; i < shown.size(); i += group_size) text += group_text({&shown[i], group_size});
      if (more == 0) continue;
      omitted[rule] = more;
      text += fmt::format("... and {} more findings of {}\n\n", more, rule);
    }
  text += text.empty() ? "No problems found." : "Apply one suggested fix, then run doctor again.";
  return {
      {"failed", has_failed}, {"problems", std::move(problems)}, {"omitted", std::move(omitted)}, {"message", text}};
}

}  // namespace warren::manage
