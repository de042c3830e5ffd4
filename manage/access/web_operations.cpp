// Operations for the management UI: its login, the state of the nodes, and what its forms may offer.
#include <utility>

#include "broker/access/rights.hpp"
#include "broker/queue/arguments.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/definitions/known_keys.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/nodes/cluster_report.hpp"
#include "manage/topology/policy_preview.hpp"

namespace warren::manage {
namespace {

bool has_local_password(const access::Principal& user) {
  return !user.is_operator() && user.entry().authn.backend == access::Backend::internal;
}

// Every page shows these, so they must need no query. The last alarms of a node that is down have no effect.
JsonList node_states(const ClusterStatus& status) {
  JsonList nodes;
  for (const MemberStatus& member : status.members)
    nodes.emplace_back(
        JsonMap{{"name", member.name},
                {"state", member_state(member)},
                {"alarms", member.is_reachable ? JsonList(member.alarms.begin(), member.alarms.end()) : JsonList()}});
  return nodes;
}

RequestStep get_login(const JsonMap&, const AdminContext& context) {
  if (context.user->is_operator()) return refuse("the request is not authenticated as a user", kUsage, "no_user");
  const access::Principal& user = *context.user->principal();
  const ClusterStatus status = context.cluster_status();
  JsonList permissions;
  context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    const auto may = [&](access::Permission right) {
      return access::may_have_permission(user, context.catalog, vhost, right);
    };
    if (context.user->may_open(context.catalog, vhost))
      permissions.emplace_back(JsonMap{{"vhost", vhost.name},
                                       {"configure", may(access::Permission::configure)},
                                       {"read", may(access::Permission::read)}});
  });
  const std::vector<std::string> tags = user.tags(context.catalog);
  return AdminResult(JsonValue(JsonMap{{"name", user.name()},
                                       {"tags", JsonList(tags.begin(), tags.end())},
                                       {"has_local_password", has_local_password(user)},
                                       {"permissions", std::move(permissions)},
                                       {"cluster_name", status.cluster_name},
                                       {"node", context.node},
                                       {"version", WARREN_VERSION},
                                       {"nodes", node_states(status)},
                                       {"has_majority", status.no_majority.empty()},
                                       {"has_disc_node", context.catalog.cluster_state().has_disc_node},
                                       {"is_decommissioned", context.condition.is_decommissioned},
                                       {"has_registry", has_registry(context) && user.has_catalog_permissions()}}));
}

RequestStep change_login(const JsonMap&, const AdminContext&) { return AdminResult(JsonValue()); }

// A copy of the cookie must end too. If the catalog cannot change now, the node repeats the command later
// (server/admin/pending_logouts.hpp). For an external user, of whom the catalog keeps nothing, only the browser's own
// cookie ends.
RequestStep log_out(const ApiRequest& request, const AdminContext& context) {
  const access::Principal& user = *context.user->principal();
  if (request.login_end_s == 0 || !context.app_running || !user.is_in_catalog()) return AdminResult(JsonValue());
  const broker::EndLogin command{user.account(), static_cast<std::uint64_t>(request.login_end_s)};
  return NodeCommandStep{.command = ChangeCatalog{command},
                         .resume = [](const AdminResult&, const AdminContext&) { return AdminResult(JsonValue()); }};
}

HttpResponse respond_cookie(const ApiRequest& request, const AdminResult& result) {
  HttpResponse response = respond_value(request, result);
  response.login_token = request.login_token;
  return response;
}

RequestStep change_own_password(const JsonMap& arguments, const AdminContext& context) {
  if (!has_local_password(*context.user->principal()))
    return refuse("the password of this user is not stored in the cluster", kUsage, "no_user");
  JsonMap of_user = arguments;
  of_user["username"] = context.user->principal()->account();
  return first_step(*find_operation("change_password"), std::move(of_user), context);
}

// A cookie is not enough, because a browser may have been left open. Without one, the login has checked the present
// password, with its limits for wrong guesses.
RequestStep require_present_password(const ApiRequest& request, const AdminContext& context) {
  if (request.login_end_s != 0)
    return refuse("the request must authenticate with the current password, not a login cookie", kUnavailable,
                  "not_authorised");
  Result<JsonMap, AdminError> arguments = arguments_of(request);
  if (!arguments) return AdminResult(std::move(arguments.error()));
  return first_step(*request.route->operation, *std::move(arguments), context);
}

RequestStep get_rights(const JsonMap& arguments, const AdminContext& context) {
  using access::Permission;
  if (auto unknown = unknown_vhost(arguments, context)) return AdminResult(std::move(*unknown));
  const broker::VhostDefinition& vhost = *context.catalog.find_vhost(vhost_in(arguments));
  const auto resource = flag_of(arguments, "exchange") ? access::Resource::exchange : access::Resource::queue;
  const auto may = [&](Permission right) {
    return context.user->may(context.catalog, {vhost.id, vhost.name, resource, right, text_of(arguments, "name")});
  };
  return AdminResult(JsonValue(JsonMap{
      {"configure", may(Permission::configure)}, {"write", may(Permission::write)}, {"read", may(Permission::read)}}));
}

RequestStep list_exchange_sources(const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return AdminResult(std::move(*unknown));
  const std::string vhost = vhost_in(arguments);
  const std::string target = text_in(arguments, "exchange");
  CatalogScan scan{queues_in(context.catalog, vhost), exchanges_in(context.catalog, vhost)};
  scan.on_queue = [target](CatalogScan& self, const broker::QueueDefinition& queue, const AdminContext& now) {
    if (queue.is_hidden() || queue.is_delayed()) return;
    const auto policy = now.catalog.policy_of(queue.ref.id);
    const auto dead_letter = broker::settings_of(queue, policy ? &policy->settings : nullptr).dead_letter;
    if (dead_letter && dead_letter->exchange == target)
      self.rows.push_back({queue.name, {{"kind", "queue"}, {"name", queue.name}}});
  };
  scan.on_exchange = [target](CatalogScan& self, const broker::Exchange& exchange, const AdminContext& now) {
    const broker::ExchangeDefinition& definition = exchange.definition;
    const auto policy = now.catalog.policy_of(exchange);
    const amqp::Value* alternate = alternate_under(definition, policy);
    if (alternate != nullptr && alternate->text() != nullptr && *alternate->text() == target)
      self.rows.push_back({definition.name, {{"kind", "exchange"}, {"name", definition.name}}});
  };
  return run_scan(std::move(scan), context);
}

RequestStep get_known_keys(const JsonMap&, const AdminContext&) { return AdminResult(JsonValue(known_keys())); }

const Operation kWebOperations[] = {
    {.name = "change_login",
     .meaning = "Logs in to the management UI by setting a cookie for the request's credentials, or logs out",
     .is_command = false,
     .app = AppState::any,
     .run = change_login,
     .required_tag = RequiredTag::management,
     .routes =
         {{.method = "POST", .path = "/api/web-login", .respond = respond_cookie, .issues_token = true, .id = "log_in"},
          {.method = "DELETE",
           .path = "/api/web-login",
           .respond = respond_cookie,
           .list = log_out,
           .ends_login = true,
           .id = "log_out"}}},
    {.name = "get_login",
     .meaning = "Shows the authenticated user, the responding node, and the state and alarms of every node",
     .is_command = false,
     .app = AppState::any,
     .run = get_login,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/web-login"}}},
    {.name = "change_own_password",
     .meaning = "Changes the authenticated user's password; requires the current password rather than a login cookie",
     .arguments = {{"password"}},
     .is_command = false,
     .run = change_own_password,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "PUT", .path = "/api/web-login/password", .list = require_present_password}}},
    {.name = "get_rights",
     .meaning = "Shows the authenticated user's configure, write and read permissions for a queue or exchange name",
     .arguments = {{"name"}},
     .options = {{"exchange", 0, {}, "the name refers to an exchange, which a backend may treat differently"}},
     .takes_vhost = true,
     .is_command = false,
     .app = AppState::any,
     .run = get_rights,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/rights/{vhost}/{name}"}}},
    {.name = "list_exchange_sources",
     .meaning = "Lists the queues that dead-letter to an exchange, and the exchanges whose alternate exchange it is",
     .arguments = {{"exchange"}},
     .takes_vhost = true,
     .is_command = false,
     .shape = ResultShape::rows,
     .columns = {"kind", "name"},
     .run = list_exchange_sources,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/exchanges/{vhost}/{exchange}/sources", respond_value}}},
    {.name = "get_known_keys",
     .meaning = "Lists the supported queue arguments, exchange arguments and policy keys, with types and descriptions",
     .is_command = false,
     .app = AppState::any,
     .run = get_known_keys,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/known-keys"}}},
};

}  // namespace

std::span<const Operation> web_operations() { return kWebOperations; }

}  // namespace warren::manage
