#include "manage/http/access.hpp"

#include <algorithm>

#include "manage/http/routes.hpp"
#include "manage/protocol/names.hpp"

namespace warren::manage {
namespace {

std::string_view missing_tag_reason(RequiredTag required) {
  switch (required) {
    case RequiredTag::monitoring: return "Not monitor user";
    case RequiredTag::policymaker: return kNotAuthorisedForObject;
    case RequiredTag::administrator: return "Not administrator user";
    case RequiredTag::none:
    case RequiredTag::management: break;
  }
  return "Not management user";
}

// A request for one vhost needs no question about the other ones.
std::set<std::string> permitted_vhosts(const ApiRequest& request, const broker::Catalog& catalog) {
  const JsonValue* only = request.path.if_contains("vhost");
  std::set<std::string> names;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if ((only == nullptr || *only->if_string() == vhost.name) && request.user->may_open(catalog, vhost))
      names.insert(vhost.name);
  });
  return names;
}

HttpResponse unknown_vhost_response(const Route& route) {
  if (route.without_vhost != nullptr) return route.without_vhost();
  if (route.method == "GET" || route.method == "DELETE") return not_found();
  return error_response(404, "not_found", "vhost_not_found");
}

}  // namespace

bool grants(const std::vector<std::string>& tags, RequiredTag required) {
  const auto has = [&](std::string_view tag) { return std::ranges::find(tags, tag) != tags.end(); };
  if (has("administrator")) return true;
  switch (required) {
    case RequiredTag::none:
    case RequiredTag::management: return has("management") || has("policymaker") || has("monitoring");
    case RequiredTag::policymaker: return has("policymaker");
    case RequiredTag::monitoring: return has("monitoring");
    case RequiredTag::administrator: break;
  }
  return false;
}

bool has_tag(const AdminContext& context, RequiredTag required) {
  return context.user->is_operator() || grants(context.user->principal()->tags(context.catalog), required);
}

std::string_view tag_name(RequiredTag tag) {
  switch (tag) {
    case RequiredTag::administrator: return "administrator";
    case RequiredTag::monitoring: return "monitoring";
    case RequiredTag::policymaker: return "policymaker";
    case RequiredTag::none:
    case RequiredTag::management: break;
  }
  return "management";
}

std::optional<HttpResponse> authorize(ApiRequest& request, const broker::Catalog& catalog) {
  const access::Principal& user = *request.user->principal();
  const std::vector<std::string> tags = user.tags(catalog);
  const Route& route = *request.route;
  const RequiredTag required = required_tag(route);
  if (!grants(tags, RequiredTag::management)) return not_authorised(missing_tag_reason(RequiredTag::management));
  if (!grants(tags, required)) return not_authorised(missing_tag_reason(required));
  request.caller = {std::string(user.name()), grants(tags, RequiredTag::monitoring)};
  if (!user.is_in_catalog()) request.caller.auth_backend = name_of(user.entry().authn.backend);
  if (!grants(tags, RequiredTag::administrator)) request.caller.vhosts = permitted_vhosts(request, catalog);
  if (const JsonValue* vhost = request.path.if_contains("vhost")) {
    const std::string_view name = *vhost->if_string();
    if (catalog.find_vhost(name) == nullptr) return unknown_vhost_response(route);
    const bool is_permitted = !request.caller.vhosts || request.caller.vhosts->contains(std::string(name)) ||
                              (route.is_open_to_monitors && request.caller.sees_all_clients);
    if (!is_permitted)
      return not_authorised(required == RequiredTag::policymaker ? kNotAuthorisedForObject
                                                                 : "User not authorised to access virtual host");
  }
  if (route.exists == nullptr) return std::nullopt;
  request.existed = route.exists(request.path, catalog);
  if (!request.existed && route.method != "PUT") return not_found();
  if (request.existed && request.creates_only)
    return error_response(412, "precondition_failed", "The object already exists");
  return std::nullopt;
}

std::optional<HttpResponse> check_restrictions(const ApiRequest& request, const AdminRules& rules) {
  const Route& route = *request.route;
  if (route.method == "GET") return std::nullopt;
  const bool is_operator_policy =
      route.path.starts_with("/api/operator-policies") || text_of(request.path, "component") == names::kOperatorPolicy;
  const bool is_member_change = route.path.find("/replicas/") != std::string_view::npos;
  if ((rules.locks_operator_policies && is_operator_policy) || (rules.locks_members && is_member_change))
    return error_response(405, "method_not_allowed", "Broker settings disallow this change; use warrenctl");
  return std::nullopt;
}

}  // namespace warren::manage
