// Operations that say which features of RabbitMQ a node has.
#include <fmt/core.h>

#include <utility>

#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/nodes/feature_rows.hpp"

namespace warren::manage {
namespace {

RequestStep list_feature_flags(const JsonMap& arguments, const AdminContext& context) {
  return AdminResult(feature_flag_rows(columns_in(arguments), context.catalog));
}

RequestStep enable_feature_flag(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view name = text_of(arguments, "name");
  for (const Feature& feature : kFeatures)
    if (name == "all" || name == feature.name)
      if (auto error = check_supported(feature, context.catalog)) return AdminResult(*std::move(error));
  if (name == "all" || is_feature_flag(name)) return AdminResult(JsonValue());
  return AdminResult(AdminError{
      fmt::format("The feature flag '{}' is not supported by this node", name), kUnavailable, "unsupported", {}});
}

RequestStep list_deprecated_features(const JsonMap& arguments, const AdminContext& context) {
  return AdminResult(deprecated_feature_rows(context.catalog, flag_of(arguments, "used"), columns_in(arguments)));
}

RequestStep list_nothing(const JsonMap&, const AdminContext&) { return AdminResult(JsonList{}); }

bool node_exists(const JsonMap& path, const broker::Catalog& catalog) {
  return catalog.find_node(text_of(path, "node")) != nullptr;
}

// Tools of RabbitMQ look for the main script of its pages.
RequestStep list_extensions(const JsonMap&, const AdminContext&) {
  return AdminResult(JsonList{JsonMap{{"javascript", "dispatcher.js"}}});
}

const Operation kFeatureOperations[] = {
    {.name = "list_feature_flags",
     .meaning = "Lists Warren's feature flags and the RabbitMQ feature flags that it supports",
     .arguments = {{"columns", Presence::rest}},
     .shape = ResultShape::rows,
     .banner = "Listing feature flags ...",
     .columns = {"name", "state", "stability", "provided_by", "desc", "doc_url"},
     .shown = {"name", "state"},
     .run = list_feature_flags,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/feature-flags", respond_plain_list}}},
    {.name = "enable_feature_flag",
     .meaning = "Checks that a feature flag, or 'all', is enabled; flags are enabled automatically once all nodes "
                "support them",
     .arguments = {{"name"}},
     .options = {{.name = "opt_in", .meaning = "accepted for compatibility; has no effect"},
                 {.name = "experimental", .meaning = "accepted for compatibility; has no effect"}},
     .banner = "Enabling feature flag \"{name}\" ...",
     .run = enable_feature_flag,
     .routes = {{"PUT", "/api/feature-flags/{name}/enable"}}},
    {.name = "list_deprecated_features",
     .meaning = "Lists the features that RabbitMQ has deprecated; Warren still supports them",
     .arguments = {{"columns", Presence::rest}},
     .options = {{.name = "used", .meaning = "list only the features that this cluster uses"}},
     .shape = ResultShape::rows,
     .banner = "Listing deprecated features ...",
     .columns = {"name", "deprecation_phase", "state", "provided_by", "desc", "doc_url"},
     .shown = {"name", "deprecation_phase", "state"},
     .run = list_deprecated_features,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/deprecated-features", respond_plain_list},
                {.method = "GET",
                 .path = "/api/deprecated-features/used",
                 .respond = respond_plain_list,
                 .preset = "used=true"}}},
    {.name = "list_extensions",
     .meaning = "Returns the name of the main script of RabbitMQ's management UI, which some tools look for",
     .is_command = false,
     .app = AppState::any,
     .run = list_extensions,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/extensions"}}},
    {.name = "list_auth_attempt_sources",
     .meaning = "Returns an empty list: Warren does not track authentication attempts by source address",
     .is_command = false,
     .app = AppState::any,
     .run = list_nothing,
     .required_tag = RequiredTag::monitoring,
     .routes = {{"GET", "/api/auth/attempts/{node}/source", respond_plain_list, node_exists}}},
};

}  // namespace

std::span<const Operation> feature_operations() { return kFeatureOperations; }

}  // namespace warren::manage
