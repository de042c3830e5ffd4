#include "manage/reference/reference.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "manage/core/arguments.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/access.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/subjects.hpp"
#include "manage/reference/openapi.hpp"

namespace warren::manage {
namespace {

constexpr std::string_view kGenerated =
    "<!-- Generated from the operations in manage/ by describe-operations. Do not edit. -->";

constexpr std::string_view kCommandsIntroduction = R"(# Commands

`warrenctl COMMAND` administers the node on this machine, and `warrenctl --node NAME COMMAND` administers another node. Anyone who can open
a node's control socket can run every command. With `--url http://USER:PASSWORD@HOST:PORT`, the user needs the `administrator` tag; the
[HTTP API route](http-api.md) listed under a command may require a less privileged tag.

The same binary also runs as `rabbitmqctl`, `rabbitmq-diagnostics`, `rabbitmq-plugins`, `rabbitmq-queues`, `rabbitmq-streams` and
`rabbitmq-upgrade`. `warrenctl help COMMAND` shows an example and all options, such as `--formatter json`. The default virtual host is `/`.
List commands print a warning to standard error if a node did not respond.
)";

constexpr std::string_view kApiIntroduction = R"(# HTTP API

The HTTP API listens on port 15672 by default and uses Basic authentication. Names in a path are percent-encoded: the virtual host `/` is `%2F`.

    curl -u guest:guest -X PUT http://localhost:15672/api/queues/%2F/orders -d '{"durable": true}'

- Each route requires a user tag. `administrator` includes all tags; `monitoring` and `policymaker` include `management`.
  Users who are not administrators also need permissions in the virtual host named in the path.
- A request body is a JSON object. Booleans can also be passed in the query string, as in `?if-empty=true`. A string is accepted in place
  of a number, a boolean or a list (`"a,b"`), and an empty list in place of an object.
- List routes accept `?columns=a,b` and `?sort=a`. The lists of queues, exchanges, virtual hosts, connections and channels also support
  pagination with `?page=1&page_size=100`.
- A list includes at most 150,000 samples per counter; the queue list is exempt. `get` stops fetching messages after 64 MiB.
- Routes that publish return status 503 during a memory or disk alarm. Imports also return 503 during a memory alarm.
- The `x-unanswered-nodes` header lists the nodes that did not respond, whose rows are missing from the response.
- Errors return a status of 400 or above, with the body `{"error": ..., "reason": ...}`.
- Requests and responses match RabbitMQ 3.13, except for the [listed differences](limitations.md#http-api).
- [openapi.json](openapi.json) describes the same routes and their field types in OpenAPI 3.1 format, for use with client generators.
)";

// ---- Markdown ----

// "`a`, `b`"
std::string code_list(const std::vector<std::string_view>& names) {
  return fmt::format("`{}`", fmt::join(names, "`, `"));
}

std::string route_text(const Route& route) { return fmt::format("`{} {}`", route.method, route.path); }

// Empty: the operation is no command.
std::string command_section(const Operation& operation) {
  if (!operation.is_command) return {};
  std::string text =
      fmt::format("\n### {}\n\n{}.\n\n    warrenctl {}\n", operation.name, operation.meaning, command_usage(operation));
  std::string items;
  for (const Option& option : operation.options)
    items += fmt::format("- `{}`: {}\n", option_usage(option), option.meaning);
  if (!std::empty(operation.columns)) items += fmt::format("- Columns: {}\n", code_list(command_columns(operation)));
  if (!std::empty(operation.shown))
    items += fmt::format("- Shown by default: {}\n", code_list(default_columns(operation)));
  if (operation.app == AppState::stopped) items += "- Requires a stopped broker: run `stop_app` first\n";
  if (!std::empty(operation.routes))
    items += fmt::format("- HTTP API (requires the `{}` tag): [{}](http-api.md#{})\n", tag_name(operation.required_tag),
                         route_text(*operation.routes.begin()), operation.name);
  return items.empty() ? text : text + '\n' + items;
}

std::string_view type_name(ValueType type) {
  switch (type) {
    case ValueType::text: return "string";
    case ValueType::boolean: return "boolean";
    case ValueType::integer: return "integer";
    case ValueType::list: return "list of strings";
    case ValueType::object: return "object";
    case ValueType::json:
    case ValueType::any: break;
  }
  return "JSON value";
}

// Whether a client sends the parameter in the body of one of the routes. The server adds "reason".
bool is_in_body(const Operation& operation, std::string_view name) {
  const auto sets = [name](const Route& route) {
    return route.path.find(fmt::format("{{{}}}", name)) != std::string_view::npos;
  };
  const auto takes = [name](const Route& route) {
    return route.method != "GET" && route.body_argument.empty() && !route.preset.starts_with(fmt::format("{}=", name));
  };
  return name != "reason" && std::ranges::none_of(operation.routes, sets) &&
         std::ranges::any_of(operation.routes, takes);
}

std::string parameter_item(const Operation& operation, const Parameter& parameter) {
  const auto option = std::ranges::find(operation.options, parameter.name, &Option::name);
  return fmt::format("- `{}` ({}{}){}\n", parameter.api_name.empty() ? parameter.name : parameter.api_name,
                     type_name(parameter.type), parameter.is_required ? ", required" : "",
                     option == operation.options.end() ? "" : fmt::format(": {}", option->meaning));
}

// Empty: the operation has no route.
std::string api_section(const Operation& operation) {
  if (std::empty(operation.routes)) return {};
  std::string text = fmt::format("\n### {}\n\n{}.", operation.name, operation.meaning);
  if (operation.is_command) text += fmt::format(" Command: [{0}](commands.md#{0}).", operation.name);
  text += "\n\n| route | tag |\n| --- | --- |\n";
  for (const Route& route : routes())
    if (route.operation == &operation)
      text += fmt::format("| {} | {} |\n", route_text(route), tag_name(required_tag(route)));
  std::string items;
  for (const Parameter& parameter : parameters_of(operation))
    if (is_in_body(operation, parameter.name)) items += parameter_item(operation, parameter);
  if (!items.empty()) text += "\nArguments:\n\n" + items;
  std::vector<std::string_view> fields;
  for (const ColumnSpec& column : operation.columns)
    if (!column.field.empty()) fields.push_back(column.field);
  return fields.empty() ? text : text + fmt::format("\nFields: {}\n", code_list(fields));
}

// The anchor that MkDocs and GitHub give to a heading.
std::string anchor_of(std::string_view heading) {
  std::string anchor = lower_case(heading);
  std::erase(anchor, ',');
  std::ranges::replace(anchor, ' ', '-');
  return anchor;
}

// A list of the subjects, and then the sections of each one's operations. A subject without sections is left out.
std::string sections_by_subject(std::string (*section_of)(const Operation&)) {
  std::string contents = "\nSubjects:\n\n";
  std::string text;
  for (const HelpSubject& subject : help_subjects()) {
    std::string sections;
    for (const std::string_view name : subject.operations())
      if (const Operation* operation = find_operation(name)) sections += section_of(*operation);
    if (sections.empty()) continue;
    contents += fmt::format("- [{}](#{})\n", subject.title, anchor_of(subject.title));
    text += fmt::format("\n## {}\n{}", subject.title, sections);
  }
  return contents + text;
}

// ---- C++ ----

// JSON and C++ escape the characters of these texts in the same way.
std::string literal(std::string_view text) { return to_json(JsonValue(text)); }

std::string literals(const std::vector<std::string_view>& texts) {
  std::string list;
  for (const std::string_view text : texts) list += literal(text) + ", ";
  return list;
}

std::string row_source(const Operation& row) {
  std::string text =
      fmt::format("    {{.name = {}, .meaning = {}, .arguments = {{", literal(row.name), literal(row.meaning));
  for (const Argument& one : row.arguments)
    text += fmt::format("{{{}, Presence{{{}}}}}, ", literal(one.name), static_cast<int>(one.presence));
  text += "}, .options = {";
  for (const Option& one : row.options)
    text += fmt::format("{{{}, {}, {}, {}}}, ", literal(one.name), int{one.letter}, literal(one.value),
                        literal(one.meaning));
  return text + fmt::format(
                    "}}, .takes_vhost = {}, .shape = ResultShape{{{}}}, .banner = {}, .timeout_s = {}, "
                    ".columns = {{{}}}, .shown = {{{}}}, .run = kRunByTool}},\n",
                    row.takes_vhost, static_cast<int>(row.shape), literal(row.banner), row.timeout_s,
                    literals(command_columns(row)), literals(row.shown));
}

}  // namespace

std::vector<ReferencePage> reference_pages() {
  const std::string commands =
      fmt::format("{}\n{}{}", kGenerated, kCommandsIntroduction, sections_by_subject(command_section));
  const std::string api = fmt::format("{}\n{}{}", kGenerated, kApiIntroduction, sections_by_subject(api_section));
  return {{"docs/reference/commands.md", commands},
          {"docs/reference/http-api.md", api},
          {"docs/reference/openapi.json", openapi_text()}};
}

std::string command_table_source() {
  std::string text =
      "// Generated from the operations in manage/ by describe-operations.\n#include \"tools/ctl/commands.hpp\"\n\n"
      "namespace warren::manage {\nconst Operation kNodeCommands[] = {\n";
  for (const Operation& operation : operations())
    if (operation.is_command) text += row_source(operation);
  return text +
         "};\n}\n\nstd::span<const warren::manage::Operation> warren::ctl::node_commands() { return "
         "manage::kNodeCommands; }\n";
}

}  // namespace warren::manage
