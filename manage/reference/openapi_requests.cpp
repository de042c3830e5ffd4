// Describes from where arguments_of() and the listings take the values of a request.
#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "manage/core/arguments.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/reference/openapi_parts.hpp"

namespace warren::manage {
namespace {

// A parameter that manage/http reads itself, so that no row declares it.
struct SharedParameter {
  std::string_view name;
  ValueType type;
  std::string_view meaning;
  AcceptedValues accepted = {};
  std::string_view place = "query";
};

constexpr AcceptedValues kSampleSeconds = integers_from(1, UINT32_MAX);

constexpr SharedParameter kSharedParameters[] = {
    {"columns", ValueType::text, "comma-separated list of fields to return; a.b selects field b inside a"},
    {"sort", ValueType::text, "the field to sort by"},
    {"sort_reverse", ValueType::boolean, "reverses the sort order"},
    {"page", ValueType::integer, "the page number; if given, the response is a page object instead of a list",
     integers_from(1, INT32_MAX)},
    {"page_size", ValueType::integer, "the number of objects per page (default: 100)", integers_from(1, kPageSizeMax)},
    {"name", ValueType::text, "with page: only objects whose name contains this string (case-insensitive)"},
    {"use_regex", ValueType::boolean, "treats name as a regular expression"},
    {"disable_stats", ValueType::boolean, "omits queue statistics"},
    {"enable_queue_totals", ValueType::boolean, "with disable_stats: still includes message counts"},
    {"download", ValueType::text, "the file name under which a browser saves the response"},
    {"lengths_age", ValueType::integer, "with lengths_incr: adds queue length samples covering this many seconds",
     kSampleSeconds},
    {"lengths_incr", ValueType::integer, "the sampling interval, in seconds", kSampleSeconds},
    {"msg_rates_age", ValueType::integer,
     "with msg_rates_incr: adds message counter samples covering this many seconds", kSampleSeconds},
    {"msg_rates_incr", ValueType::integer, "the sampling interval, in seconds", kSampleSeconds},
    {"data_rates_age", ValueType::integer, "with data_rates_incr: adds byte counter samples covering this many seconds",
     kSampleSeconds},
    {"data_rates_incr", ValueType::integer, "the sampling interval, in seconds", kSampleSeconds},
    {"node_stats_age", ValueType::integer,
     "with node_stats_incr: adds node resource samples covering this many seconds", kSampleSeconds},
    {"node_stats_incr", ValueType::integer, "the sampling interval, in seconds", kSampleSeconds},
    {"x-vhost", ValueType::text, "only objects in this virtual host", {}, "header"},
    {"if-none-match", ValueType::text, "*: fail with status 412 if the object already exists", {}, "header"},
    {"x-reason", ValueType::text, "the reason to report to the clients", {}, "header"},
};

// The kinds of counters in the objects of an operation; see manage/http/rates.hpp.
struct SampledKind {
  std::string_view operation;
  std::string_view kind;
};

constexpr SampledKind kSampledKinds[] = {
    {"get_channel", "msg_rates"},    {"get_connection", "data_rates"}, {"get_overview", "lengths"},
    {"get_overview", "msg_rates"},   {"list_channels", "msg_rates"},   {"list_connections", "data_rates"},
    {"list_exchanges", "msg_rates"}, {"list_nodes", "node_stats"},     {"list_queues", "lengths"},
    {"list_queues", "msg_rates"},    {"list_vhosts", "lengths"},       {"list_vhosts", "msg_rates"},
    {"list_vhosts", "data_rates"}};

std::vector<std::string> shared_parameter_names(const Route& route) {
  const Operation& operation = *route.operation;
  const BodyForm form = body_form(route);
  const bool is_list = form == BodyForm::list || form == BodyForm::paged_list;
  std::vector<std::string> names;
  if (is_list || form == BodyForm::object) names.emplace_back("columns");
  if (is_list) names.insert(names.end(), {"sort", "sort_reverse"});
  if (form == BodyForm::paged_list) names.insert(names.end(), {"page", "page_size", "name", "use_regex"});
  if (is_list && operation.name == "list_queues") names.insert(names.end(), {"disable_stats", "enable_queue_totals"});
  if (operation.name == "export_definitions") names.emplace_back("download");
  for (const SampledKind& sampled : kSampledKinds)
    if (sampled.operation == operation.name)
      names.insert(names.end(), {fmt::format("{}_age", sampled.kind), fmt::format("{}_incr", sampled.kind)});
  const bool has_vhosts = std::ranges::count(operation.columns, "vhost", &ColumnSpec::field) != 0;
  if (is_list && has_vhosts && route.path.find("{vhost}") == std::string_view::npos) names.emplace_back("x-vhost");
  if (std::ranges::count(operation.arguments, "reason", &Argument::name) != 0) names.emplace_back("x-reason");
  if (route.method == "PUT" && route.exists != nullptr) names.emplace_back("if-none-match");
  return names;
}

// The parameters of the operation that path and route leave to the client.
std::vector<Parameter> open_parameters(const Route& route) {
  if (route.list != nullptr || route.runs_on_node) return {};
  const QueryParameters preset = parse_query(route.preset);
  std::vector<Parameter> open = parameters_of(*route.operation);
  std::erase_if(open, [&](const Parameter& parameter) {
    const auto has_it = [segment = fmt::format("{{{}}}", parameter.name)](const Route& one) {
      return one.path.find(segment) != std::string_view::npos;
    };
    // An optional one in the path of another route, such as the destination of a binding, is the purpose of that route.
    const bool is_in_path =
        parameter.is_required ? has_it(route) : std::ranges::any_of(route.operation->routes, has_it);
    const bool is_set_by_server =
        parameter.name == "reason" || parameter.name == "columns" || parameter.name == "global";
    return is_in_path || is_set_by_server || preset.contains(parameter.name) || parameter.name == route.body_argument;
  });
  return open;
}

// Only booleans can stand in the query. They are described there if the route usually has no body of arguments.
bool belongs_in_query(const Route& route, const Parameter& parameter) {
  const bool lacks_body = route.method == "GET" || route.method == "DELETE" || !route.body_argument.empty();
  return parameter.type == ValueType::boolean && lacks_body && !route.is_strict;
}

std::string dashed_name(const Parameter& parameter) {
  std::string name(parameter.api_name.empty() ? parameter.name : parameter.api_name);
  std::ranges::replace(name, '_', '-');
  return name;
}

FieldKind field_kind_of(ValueType type) {
  switch (type) {
    case ValueType::text: return FieldKind::text;
    case ValueType::boolean: return FieldKind::boolean;
    case ValueType::integer: return FieldKind::integer;
    case ValueType::list: return FieldKind::texts;
    case ValueType::object: return FieldKind::object;
    case ValueType::json:
    case ValueType::any: break;
  }
  return FieldKind::json;
}

JsonMap value_schema(ValueType type, const AcceptedValues& accepted) {
  JsonMap schema = kind_schema(accepted.kind.value_or(field_kind_of(type)));
  if (!accepted.words.empty()) schema["enum"] = split_list(accepted.words);
  if (accepted.least) schema["minimum"] = *accepted.least;
  if (accepted.most) schema["maximum"] = *accepted.most;
  return schema;
}

// A segment that is no argument selects rows by a text.
JsonMap segment_schema(const Route& route, std::string_view name) {
  const std::vector<Parameter> all = parameters_of(*route.operation);
  const auto found = std::ranges::find(all, name, &Parameter::name);
  return found == all.end() ? kind_schema(FieldKind::text) : value_schema(found->type, found->accepted);
}

JsonList path_parameters(const Route& route, std::string_view shown_path) {
  const std::vector<std::string_view> own = path_segments(route.path);
  const std::vector<std::string_view> shown = path_segments(shown_path);
  JsonList described;
  for (std::size_t at = 0; at < own.size(); ++at)
    if (const std::string_view name = parameter_in(own[at]); !name.empty())
      described.push_back(JsonMap{{"name", parameter_in(shown[at])},
                                  {"in", "path"},
                                  {"required", true},
                                  {"schema", segment_schema(route, name)}});
  return described;
}

JsonMap parameter_schema(const Route& route, const Parameter& parameter) {
  JsonMap schema = value_schema(parameter.type, parameter.accepted);
  const auto& options = route.operation->options;
  const QueryParameters defaults = parse_query(route.defaults);
  // The meaning of an option names the default of the command, which is not that of such a route.
  if (const auto given = defaults.find(parameter.name); given != defaults.end())
    schema["default"] = *read_json(given->second);
  else if (const auto option = std::ranges::find(options, parameter.name, &Option::name); option != options.end())
    schema["description"] = option->meaning;
  return schema;
}

JsonMap body_with_schema(JsonMap schema, bool is_required) {
  return {{"required", is_required},
          {"content", JsonMap{{"application/json", JsonMap{{"schema", std::move(schema)}}}}}};
}

}  // namespace

JsonList openapi_parameters(const Route& route, std::string_view shown_path) {
  JsonList described = path_parameters(route, shown_path);
  for (const Parameter& parameter : open_parameters(route))
    if (belongs_in_query(route, parameter))
      described.push_back(
          JsonMap{{"name", dashed_name(parameter)}, {"in", "query"}, {"schema", parameter_schema(route, parameter)}});
  for (const std::string& name : shared_parameter_names(route)) described.push_back(component_link("parameters", name));
  return described;
}

JsonMap openapi_request_body(const Route& route) {
  if (route.method == "GET") return {};
  if (!route.body_argument.empty())
    return body_with_schema({{"type", "object"}, {"description", fmt::format("the {}", route.body_argument)}}, true);
  JsonMap properties;
  JsonList required;
  for (const Parameter& parameter : open_parameters(route)) {
    if (belongs_in_query(route, parameter)) continue;
    const std::string name = parameter.api_name.empty() ? std::string(parameter.name) : dashed_name(parameter);
    properties[name] = parameter_schema(route, parameter);
    if (parameter.is_required) required.emplace_back(name);
  }
  if (properties.empty()) return {};
  JsonMap schema{{"type", "object"}, {"properties", std::move(properties)}};
  if (!required.empty()) schema["required"] = required;
  if (route.is_strict) schema["additionalProperties"] = false;
  return body_with_schema(std::move(schema), !required.empty());
}

JsonMap openapi_shared_parameters() {
  JsonMap shared;
  for (const SharedParameter& one : kSharedParameters)
    shared[one.name] = JsonMap{{"name", one.name},
                               {"in", one.place},
                               {"description", one.meaning},
                               {"schema", value_schema(one.type, one.accepted)}};
  return shared;
}

}  // namespace warren::manage
