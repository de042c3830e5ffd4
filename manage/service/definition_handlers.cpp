// Operations on parameters, and on all definitions together.
#include <fmt/core.h>

#include <algorithm>
#include <iterator>

#include "broker/catalog/checks.hpp"
#include "broker/catalog/policies/policy_checks.hpp"
#include "manage/definitions/export.hpp"
#include "manage/listings/catalog_rows.hpp"
#include "manage/service/request_step.hpp"

namespace warren::manage {
namespace {

// The components of RabbitMQ's plugins whose parameters are stored.
constexpr std::string_view kComponents[] = {"federation-upstream", "federation-upstream-set", "shovel"};

RequestStep propose_parameter(broker::SetParameter parameter, std::string_view json) {
  const Result<JsonValue, std::string> value = read_json(json);
  if (!value)
    return AdminResult(AdminError{"JSON decoding error. Reason: " + value.error(), kUnavailable, "bad_json", {}});
  parameter.value = to_json(*value);
  if (const auto error = broker::check_parameter(parameter)) return AdminResult(admin_error(*error));
  return propose(std::move(parameter));
}

RequestStep propose_clear(const broker::Parameters& parameters, broker::ClearParameter parameter) {
  if (broker::find_parameter(parameters, parameter.component, parameter.name) == nullptr)
    return AdminResult(AdminError{"Parameter does not exist", kUnavailable, "no_such_parameter", {}});
  return propose(std::move(parameter));
}

RequestStep set_parameter(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  const std::string component = text_in(arguments, "component");
  if (std::ranges::find(kComponents, component) == std::end(kComponents))
    return AdminResult(admin_error(broker::validation_failed(fmt::format("component {} not found", component))));
  return propose_parameter({vhost_in(arguments), component, text_in(arguments, "name"), {}},
                           text_of(arguments, "value"));
}

RequestStep clear_parameter(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  const std::string vhost = vhost_in(arguments);
  return propose_clear(context.catalog.parameters(context.catalog.find_vhost(vhost)->id),
                       {vhost, text_in(arguments, "component"), text_in(arguments, "name")});
}

RequestStep list_parameters(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = unknown_vhost(arguments, context)) return AdminResult(std::move(*failure));
  return AdminResult(rows_of_vhosts(arguments, context, [&context](std::string_view vhost) {
    return parameter_rows(context.catalog, context.catalog.find_vhost(vhost)->id);
  }));
}

RequestStep set_global_parameter(const JsonMap& arguments, const AdminContext&) {
  return propose_parameter({{}, {}, text_in(arguments, "name"), {}}, text_of(arguments, "value"));
}

RequestStep clear_global_parameter(const JsonMap& arguments, const AdminContext& context) {
  return propose_clear(context.catalog.parameters(VhostId()), {{}, {}, text_in(arguments, "name")});
}

RequestStep list_global_parameters(const JsonMap&, const AdminContext& context) {
  return AdminResult(parameter_rows(context.catalog, VhostId()));
}

std::optional<AdminError> check_format(const JsonMap& arguments) {
  const std::string_view format = text_of(arguments, "format");
  if (format.empty() || format == "json") return std::nullopt;
  return AdminError{fmt::format("definitions have the format json, not {}", format), kUsage, "bad_argument", {}};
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
  return NodeCommandStep{ImportFile{text_in(arguments, "definitions"), std::string(vhost), context.salt}};
}

constexpr Handler kDefinitionHandlers[] = {
    {"set_parameter", set_parameter},
    {"clear_parameter", clear_parameter},
    {"list_parameters", list_parameters},
    {"set_global_parameter", set_global_parameter},
    {"clear_global_parameter", clear_global_parameter},
    {"list_global_parameters", list_global_parameters},
    {"export_definitions", run_export},
    {"import_definitions", run_import},
};

}  // namespace

std::span<const Handler> definition_handlers() { return kDefinitionHandlers; }

}  // namespace warren::manage
