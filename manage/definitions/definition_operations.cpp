// Operations on parameters, and on all definitions together.
#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/catalog/checks.hpp"
#include "broker/catalog/policies/policy_checks.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/definitions/export.hpp"
#include "manage/http/access.hpp"
#include "manage/http/api_rows.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/names.hpp"
#include "shovel/definitions/definitions.hpp"

namespace warren::manage {
namespace {

RequestStep propose_parameter(broker::SetParameter parameter, const JsonValue& value) {
  parameter.value = to_json(value);
  if (const auto error = broker::check_parameter(parameter)) return AdminResult(admin_error(*error));
  return propose(std::move(parameter));
}

AdminError no_such_parameter() { return {"Parameter does not exist", kUnavailable, "no_such_parameter", {}}; }

RequestStep propose_clear(const broker::Parameters& parameters, broker::ClearParameter parameter) {
  if (parameter.component == shovel::kMigrationComponent ||
      broker::find_parameter(parameters, parameter.component, parameter.name) == nullptr)
    return AdminResult(no_such_parameter());
  return propose(std::move(parameter));
}

// Limits and operator policies restrict policymakers, who may change the other parameters.
bool is_restriction(std::string_view component) {
  return component == names::kVhostLimits || component == names::kOperatorPolicy;
}

RequestStep not_administrator() { return refuse("Not administrator user", kUnavailable, "not_authorised"); }

// The import knows which parameters are other definitions in Warren.
RequestStep import_parameter(std::string_view list, JsonMap parameter, const AdminContext& context) {
  JsonMap file;
  file[list].emplace_array().emplace_back(std::move(parameter));
  return NodeCommandStep{ImportFile{to_json(file), {}, context.salt}};
}

RequestStep set_restriction(JsonMap arguments, const AdminContext& context) {
  if (!has_tag(context, RequiredTag::administrator)) return not_administrator();
  arguments["vhost"] = vhost_in(arguments);
  return import_parameter("parameters", std::move(arguments), context);
}

RequestStep set_parameter(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  const std::string component = text_in(arguments, "component");
  if (is_restriction(component)) return set_restriction(arguments, context);
  if (!shovel::is_link_component(component))
    return AdminResult(admin_error(broker::validation_failed(fmt::format("component {} not found", component))));
  broker::SetParameter command{.vhost = vhost_in(arguments),
                               .component = component,
                               .name = text_in(arguments, "name"),
                               .value = {},
                               .author = shovel::author_for(*context.user->principal(), context.catalog)};
  JsonValue value = arguments.at("value");
  if (value.is_string()) value = parsed_value(value);  // rabbitmqadmin sends JSON in a text
  if (is_long_json(value)) return AdminResult(admin_error(broker::validation_failed("the value is too long")));
  if (const std::string error = shovel::prepare_parameter(command, value, context.catalog, context.salt);
      !error.empty())
    return AdminResult(admin_error(broker::validation_failed(error)));
  return propose_parameter(std::move(command), value);
}

bool parameter_exists(const JsonMap& path, const broker::Catalog& catalog) {
  const VhostId vhost = vhost_in_path(path, catalog);
  const std::string_view component = text_of(path, "component");
  const std::string_view name = text_of(path, "name");
  if (component == names::kVhostLimits)
    return name == names::kLimits && catalog.vhost(vhost)->limits != broker::VhostLimits{};
  if (component == names::kOperatorPolicy)
    return catalog.find_policy(vhost, broker::PolicyKind::operators, name) != nullptr;
  return broker::find_parameter(catalog.parameters(vhost), component, name) != nullptr;
}

RequestStep clear_restriction(JsonMap arguments, const AdminContext& context) {
  if (!has_tag(context, RequiredTag::administrator)) return not_administrator();
  const std::string vhost = vhost_in(arguments);
  arguments["vhost"] = vhost;
  if (!parameter_exists(arguments, context.catalog)) return AdminResult(no_such_parameter());
  if (text_of(arguments, "component") == names::kVhostLimits) return propose(broker::SetVhostLimits{vhost, {}});
  return propose(broker::ClearPolicy{vhost, broker::PolicyKind::operators, text_in(arguments, "name")});
}

RequestStep clear_parameter(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  if (is_restriction(text_of(arguments, "component"))) return clear_restriction(arguments, context);
  const std::string vhost = vhost_in(arguments);
  return propose_clear(context.catalog.parameters(context.catalog.find_vhost(vhost)->id),
                       {vhost, text_in(arguments, "component"), text_in(arguments, "name")});
}

// Reduces each URI to its address and vhost. A text that has JSON is treated as that.
void hide_passwords(JsonValue& value) {
  if (JsonList* list = value.if_array())
    for (JsonValue& one : *list) hide_passwords(one);
  if (JsonMap* map = value.if_object())
    for (auto& one : *map) hide_passwords(one.value());
  if (!value.is_string()) return;
  const std::string_view text = value.get_string();
  if (text.find("://") == std::string_view::npos) return;
  if (Result<JsonValue, std::string> inner = read_trusted_json(text)) {
    hide_passwords(*inner);
    value = to_json(*inner);
    return;
  }
  const Result<shovel::Uri, std::string> uri = shovel::read_uri(text, {});
  value = uri ? uri->shown : "(hidden)";
}

RequestStep list_parameters(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  const bool hides_passwords = flag_of(arguments, "hide_passwords");
  return list_in_vhosts(arguments, context, [=](const broker::Catalog& catalog, const broker::VhostDefinition& vhost) {
    JsonList rows = parameter_rows(catalog, vhost.id);
    if (hides_passwords)
      for (JsonValue& row : rows) hide_passwords(row.as_object()["value"]);
    return rows;
  });
}

// The federation links of all vhosts depend on the identity of the cluster.
bool may_change_global_parameter(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view name = text_of(arguments, "name");
  return (name != names::kClusterName && name != names::kClusterId) || has_tag(context, RequiredTag::administrator);
}

RequestStep set_global_parameter(const JsonMap& arguments, const AdminContext& context) {
  if (!may_change_global_parameter(arguments, context)) return not_administrator();
  if (text_of(arguments, "name") == names::kClusterName)
    return import_parameter("global_parameters", arguments, context);
  return propose_parameter({{}, {}, text_in(arguments, "name"), {}}, arguments.at("value"));
}

bool global_parameter_exists(const JsonMap& path, const broker::Catalog& catalog) {
  if (text_of(path, "name") == names::kClusterName) return !catalog.cluster_name().empty();
  return broker::find_parameter(catalog.parameters(VhostId()), {}, text_of(path, "name")) != nullptr;
}

RequestStep clear_global_parameter(const JsonMap& arguments, const AdminContext& context) {
  if (!may_change_global_parameter(arguments, context)) return not_administrator();
  if (text_of(arguments, "name") == names::kClusterName && !context.catalog.cluster_name().empty())
    return propose(broker::SetClusterName{});
  return propose_clear(context.catalog.parameters(VhostId()), {{}, {}, text_in(arguments, "name")});
}

RequestStep list_global_parameters(const JsonMap&, const AdminContext& context) {
  return AdminResult(parameter_rows(context.catalog, VhostId()));
}

std::optional<AdminError> check_format(const JsonMap& arguments) {
  const std::string_view format = text_of(arguments, "format");
  if (format.empty() || format == "json") return std::nullopt;
  return AdminError{
      fmt::format("the only supported definitions format is json, not {}", format), kUsage, "bad_argument", {}};
}

RequestStep run_export(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = check_format(arguments)) return AdminResult(std::move(*failure));
  const std::string_view name = text_of(arguments, "vhost");
  if (!name.empty() && context.catalog.find_vhost(name) == nullptr) return AdminResult(no_such_vhost(name));
  return TextStep{export_source(context.catalog, std::string(name))};
}

RequestStep run_import(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = check_format(arguments)) return AdminResult(std::move(*failure));
  const std::string_view vhost = text_of(arguments, "vhost");
  if (!vhost.empty() && context.catalog.find_vhost(vhost) == nullptr) return AdminResult(no_such_vhost(vhost));
  return NodeCommandStep{ImportFile{.json = text_in(arguments, "definitions"),
                                    .vhost = std::string(vhost),
                                    .salt = context.salt,
                                    .is_balanced = flag_of(arguments, "balanced"),
                                    .returns_counts = true}};
}

constexpr Option kOnlyVhost{"vhost", 'p', "vhost", "only this virtual host; the file omits the virtual host name"};
constexpr Option kFileFormat{.name = "format", .value = "format", .meaning = "the file format; only json is supported"};

const Operation kDefinitionOperations[] = {
    {.name = "set_parameter",
     .meaning = "Sets a runtime parameter of a component, as JSON",
     .arguments = {{"component"}, {"name"}, {"value", Presence::required, ValueType::json}},
     .takes_vhost = true,
     .banner = "Setting runtime parameter \"{name}\" for component \"{component}\" to \"{value}\" in vhost "
               "\"{vhost}\" ...",
     .run = set_parameter,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"PUT", "/api/parameters/{component}/{vhost}/{name}", respond_put, parameter_exists}}},
    {.name = "clear_parameter",
     .meaning = "Deletes a runtime parameter",
     .arguments = {{"component"}, {"name"}},
     .takes_vhost = true,
     .banner = "Clearing runtime parameter \"{name}\" for component \"{component}\" on vhost \"{vhost}\" ...",
     .run = clear_parameter,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"DELETE", "/api/parameters/{component}/{vhost}/{name}"}}},
    {.name = "list_parameters",
     .meaning = "Lists the runtime parameters of a virtual host",
     .options = {{.name = "global", .meaning = "include all virtual hosts"},
                 {.name = "hide_passwords", .meaning = "show URIs without their credentials and query parameters"}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing runtime parameters for vhost \"{vhost}\" ...",
     .columns = {api_only("vhost"), "component", "name", json_column({"value", "value", parsed_value})},
     .run = list_parameters,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"GET", "/api/parameters", respond_plain_list},
                {"GET", "/api/parameters/{component}", respond_plain_list},
                {"GET", "/api/parameters/{component}/{vhost}", respond_plain_list},
                {"GET", "/api/parameters/{component}/{vhost}/{name}", respond_object}}},
    {.name = "set_global_parameter",
     .meaning = "Sets a global runtime parameter, as JSON",
     .arguments = {{"name"}, {"value", Presence::required, ValueType::json}},
     .banner = "Setting global runtime parameter \"{name}\" to \"{value}\" ...",
     .run = set_global_parameter,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"PUT", "/api/global-parameters/{name}", respond_put, global_parameter_exists}}},
    {.name = "clear_global_parameter",
     .meaning = "Deletes a global runtime parameter",
     .arguments = {{"name"}},
     .banner = "Clearing global runtime parameter \"{name}\" ...",
     .run = clear_global_parameter,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"DELETE", "/api/global-parameters/{name}"}}},
    {.name = "list_global_parameters",
     .meaning = "Lists the global runtime parameters",
     .shape = ResultShape::rows,
     .banner = "Listing global runtime parameters ...",
     .columns = {"name", json_column({"value", "value", parsed_value})},
     .run = list_global_parameters,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"GET", "/api/global-parameters", respond_plain_list},
                {"GET", "/api/global-parameters/{name}", respond_object}}},
    {.name = "export_definitions",
     .meaning =
         "Exports users, virtual hosts, queues and all other definitions to a JSON file; '-' means standard output",
     .arguments = {{"file", Presence::optional}},
     .options = {kOnlyVhost, kFileFormat},
     .shape = ResultShape::text,
     .run = run_export,
     .routes = {{"GET", "/api/definitions", respond_definitions},
                {.method = "GET",
                 .path = "/api/definitions/{vhost}",
                 .respond = respond_definitions,
                 .without_vhost = vhost_is_invalid},
                {"GET", "/api/all-configuration", respond_definitions}}},
    // In a request, `definitions` is the content of the file.
    {.name = "import_definitions",
     .meaning = "Imports a Warren or RabbitMQ definitions file; reads standard input if no file is given",
     .arguments = {{"definitions", Presence::optional}},
     .options = {kOnlyVhost,
                 kFileFormat,
                 {.name = "balanced", .meaning = "distribute the new queues across the nodes"},
                 {.name = "skip_if_unchanged",
                  .meaning = "accepted for compatibility; identical objects are always left unchanged"}},
     .adds = Adds::definitions,
     .run = run_import,
     .routes =
         {{.method = "POST", .path = "/api/definitions", .respond = respond_import, .body_argument = "definitions"},
          {.method = "POST",
           .path = "/api/definitions/{vhost}",
           .respond = respond_import,
           .body_argument = "definitions"},
          {.method = "POST",
           .path = "/api/all-configuration",
           .respond = respond_import,
           .body_argument = "definitions"}}},
};

}  // namespace

std::span<const Operation> definition_operations() { return kDefinitionOperations; }

}  // namespace warren::manage
