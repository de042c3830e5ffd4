#include "tools/ctl/eval.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <string>
#include <vector>

#include "tools/ctl/print/erlang.hpp"

namespace warren::ctl {
namespace {

using manage::AdminResult;

// An expression without white space and final dot, in which each binary is replaced with "Text", and a number as
// the last argument with "Number".
struct Expression {
  std::string form;
  std::vector<std::string> texts;
  std::string number;  // without Erlang's digit separators
};

// Removes a string literal. Requires: the opening quote has been removed.
std::string take_literal(std::string_view& rest) {
  std::string text;
  for (; !rest.empty() && rest.front() != '"'; rest.remove_prefix(1)) {
    if (rest.starts_with("\\\"") || rest.starts_with("\\\\")) rest.remove_prefix(1);
    text += rest.front();
  }
  rest.remove_prefix(std::min<std::size_t>(1, rest.size()));
  return text;
}

Expression read_expression(std::string_view rest) {
  Expression read;
  while (!rest.empty()) {
    const char c = rest.front();
    rest.remove_prefix(1);
    if (c == '"') read.texts.push_back(take_literal(rest));
    if (std::isspace(static_cast<unsigned char>(c)) == 0) read.form += c;
    for (const std::string_view binary : {"list_to_binary(\")", "<<\">>"})
      if (read.form.ends_with(binary)) read.form.replace(read.form.size() - binary.size(), binary.size(), "Text");
  }
  if (read.form.ends_with('.')) read.form.pop_back();
  const std::size_t last = read.form.rfind(',') + 1;
  const std::size_t end = read.form.find_first_not_of("0123456789_", last);
  if (last != 0 && end != last && end + 1 == read.form.size()) {
    read.number = read.form.substr(last, end - last);
    std::erase(read.number, '_');
    read.form.replace(last, end - last, "Number");
  }
  return read;
}

std::string erlang_boolean(bool flag) { return flag ? "true" : "false"; }

// ---- answers ----

AdminResult check_login(const Expression& expression, const RunCommand& run_command) {
  const std::string& user = expression.texts[0];
  const std::string name = erlang_term(JsonValue(user));
  const AdminResult login = run_command({"authenticate_user", {{"username", user}, {"password", expression.texts[1]}}});
  if (!login && login.error().kind != "not_authenticated") return login;
  if (!login) return JsonValue(fmt::format("{{refused,{0},\"user '~ts' - invalid credentials\",[{0}]}}", name));
  const AdminResult users = run_command({"list_users", {}});
  if (!users || !users->is_array()) return users;
  JsonList tags;
  for (const JsonValue& row : users->get_array())
    if (const JsonMap* cells = row.if_object(); cells != nullptr && text_of(*cells, "user") == user)
      tags = list_of(*cells, "tags");
  return JsonValue(
      fmt::format("{{ok,{{user,{},{},[{{rabbit_auth_backend_internal,none}}]}}}}", name, erlang_atoms(tags)));
}

AdminResult reached_cluster_size(const Expression&, const RunCommand& run_command) {
  const AdminResult check = run_command({"check_target_cluster_size", {}});
  if (!check && check.error().kind != "check_failed") return check;
  return JsonValue(erlang_boolean(static_cast<bool>(check)));
}

AdminResult set_consumer_timeout(const Expression& expression, const RunCommand& run_command) {
  const std::string value = expression.number.empty() ? "undefined" : expression.number;
  const AdminResult set = run_command({"set_consumer_timeout", {{"milliseconds", value}}});
  return set ? AdminResult(JsonValue("ok")) : set;
}

AdminResult get_consumer_timeout(const Expression&, const RunCommand& run_command) {
  const AdminResult settings = run_command({"environment", {}});
  if (!settings || !settings->is_array()) return settings;
  for (const JsonValue& row : settings->get_array())
    if (const JsonMap* cells = row.if_object();
        cells != nullptr && text_of(*cells, "name") == "consumer_timeout" && text_of(*cells, "value") != "undefined")
      return JsonValue(fmt::format("{{ok,{}}}", text_of(*cells, "value")));
  return JsonValue("undefined");
}

using StatusTerm = std::string (*)(const JsonMap& status);

AdminResult term_of_status(std::string command, StatusTerm term, const RunCommand& run_command) {
  const AdminResult status = run_command({std::move(command), {}});
  return status && status->is_object() ? AdminResult(JsonValue(term(status->get_object()))) : status;
}

template <StatusTerm kTerm>
AdminResult of_process(const Expression&, const RunCommand& run_command) {
  return term_of_status("status", kTerm, run_command);
}

template <StatusTerm kTerm>
AdminResult of_cluster(const Expression&, const RunCommand& run_command) {
  return term_of_status("cluster_status", kTerm, run_command);
}

std::string node_term(const JsonMap& status) { return erlang_atom(text_of(status, "node")); }
std::string running_term(const JsonMap& status) { return erlang_boolean(flag_of(status, "app_running")); }
std::string version_term(const JsonMap& status) { return fmt::format("\"{}\"", text_of(status, "rabbitmq_version")); }
std::string name_term(const JsonMap& status) { return erlang_term(JsonValue(text_of(status, "cluster_name"))); }
std::string members_term(const JsonMap& status) { return erlang_atoms(list_of(status, "running_nodes")); }
std::string clustered_term(const JsonMap& status) {
  return erlang_boolean(list_of(status, "running_nodes").size() + list_of(status, "missing_nodes").size() > 1);
}

struct KnownExpression {
  std::string_view form;
  AdminResult (*answer)(const Expression&, const RunCommand&);
};

constexpr KnownExpression kKnownExpressions[] = {
    {"application:get_env(rabbit,consumer_timeout)", get_consumer_timeout},
    {"application:set_env(rabbit,consumer_timeout,Number)", set_consumer_timeout},
    {"application:set_env(rabbit,consumer_timeout,undefined)", set_consumer_timeout},
    {"application:unset_env(rabbit,consumer_timeout)", set_consumer_timeout},
    {"node()", of_process<node_term>},
    {"rabbit:is_running()", of_process<running_term>},
    {"rabbit_access_control:check_user_pass_login(Text,Text)", check_login},
    {"rabbit_db_cluster:is_clustered()", of_cluster<clustered_term>},
    {"rabbit_misc:version()", of_process<version_term>},
    {"rabbit_mnesia:cluster_nodes(running)", of_cluster<members_term>},
    {"rabbit_mnesia:is_clustered()", of_cluster<clustered_term>},
    {"rabbit_nodes:cluster_name()", of_cluster<name_term>},
    {"rabbit_nodes:is_running(node(),rabbit)", of_process<running_term>},
    {"rabbit_nodes:list_running()", of_cluster<members_term>},
    {"rabbit_nodes:reached_target_cluster_size()", reached_cluster_size},
};

}  // namespace

AdminResult evaluate(std::string_view expression, const RunCommand& run_command) {
  const Expression read = read_expression(expression);
  const auto* known = std::ranges::find(kKnownExpressions, read.form, &KnownExpression::form);
  // The expression may have the words "Text" and "Number" itself.
  const std::size_t texts = read.form.find("Text") == std::string::npos ? 0 : 2;
  const bool has_values = read.texts.size() == texts && read.form.ends_with("Number)") != read.number.empty();
  if (known != std::end(kKnownExpressions) && has_values) return known->answer(read, run_command);
  std::string message =
      "Warren does not run on Erlang. eval supports only these expressions, with Text as <<\"text\">>:";
  for (const KnownExpression& one : kKnownExpressions) message += fmt::format("\n  {}.", one.form);
  if (read.form.find("consumer_timeout") != std::string::npos)
    message += "\nThe command set_consumer_timeout takes a number of milliseconds, or undefined.";
  return manage::AdminError{std::move(message), manage::kUnavailable, "unknown_expression", {}};
}

}  // namespace warren::ctl
