// The routes of the HTTP API. Each route is part of its operation's row, which also defines the arguments, the required
// tag and the response fields.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "manage/core/request_step.hpp"
#include "manage/http/api_request.hpp"
#include "manage/http/http_response.hpp"
#include "manage/protocol/operation.hpp"

namespace warren::manage {

struct Route {
  std::string_view method;
  // The URL path. A segment such as {name} supplies the argument of that name, or selects the rows whose field of that
  // name matches.
  std::string_view path;
  // Builds the response from the result; if null, respond_value() does.
  HttpResponse (*respond)(const ApiRequest&, const AdminResult&) = nullptr;
  // Whether the object that the path names exists. If so, PUT returns status 204 instead of 201; if not, other methods
  // return status 404. Requires: the vhost in the path exists.
  bool (*exists)(const JsonMap& path, const broker::Catalog&) = nullptr;
  // If set, runs instead of the handler, with access to the whole request. Long listings (lists/) use this to build
  // only the rows that the path and page select.
  RequestStep (*list)(const ApiRequest&, const AdminContext&) = nullptr;
  std::string_view preset = {};    // arguments that the route fixes, as a query string
  std::string_view defaults = {};  // default values of absent arguments, as JSON
  // The argument that receives the raw body; if empty, the body is a JSON object of arguments.
  std::string_view body_argument = {};
  RequiredTag tag = RequiredTag::none;  // the user tag that the route requires; `none` means the operation's tag
  bool is_strict = false;  // rejects unknown names in the body and query, so that a mistyped filter is not ignored
  bool is_open_to_monitors = false;  // the `monitoring` tag grants access without permissions in the path's vhost
  HttpResponse (*without_vhost)() = nullptr;  // the response if the path's vhost does not exist; if null, status 404
  std::string_view absent_reason = {};        // the reason of a 404 response to POST; if empty, the error's message
  bool issues_token = false;  // a request with a password receives a login token (ApiRequest::login_token)
  bool ends_login = false;    // the route logs the user out, invalidating the request's login cookie
  // The command runs on the node that {node} in the path names, with only the preset arguments.
  bool runs_on_node = false;
  std::string_view id = {};              // the OpenAPI operationId; if empty, derived from the operation and path
  const Operation* operation = nullptr;  // the operation to which the route belongs; set by routes_of()
};

// The path from which tools download rabbitmqadmin. If the server lacks the script, find_route() says where to get it.
inline constexpr std::string_view kRabbitmqadminPath = "/cli/rabbitmqadmin";

// Returns the routes of the operations, sorted by path. A fixed segment sorts before a {name} segment, and so is
// matched first. Requires: the operations outlive the result.
std::vector<Route> routes_of(std::span<const Operation> operations);
// The routes of all operations.
std::span<const Route> routes();

// The id of the vhost in the path, for Route::exists.
VhostId vhost_in_path(const JsonMap& path, const broker::Catalog& catalog);

// For Route::exists: whether {node} is a member of the cluster.
bool node_exists(const JsonMap& path, const broker::Catalog& catalog);

// Returns the command to forward to another node, or nullopt if this node, named `self`, runs the request.
std::optional<OperationRequest> forwarded_command(const ApiRequest& request, std::string_view self);

// The tag that a user needs for the route.
RequiredTag required_tag(const Route& route);

// Matches a request to a route. `target`: the path and optional query. Segments are percent-decoded one by one, so that
// a name can contain a slash. Returns a finished response instead for an unknown path or method, for OPTIONS, and for
// static pages.
Result<ApiRequest, HttpResponse> find_route(std::span<const Route> routes, std::string_view method,
                                            std::string_view target);

// Returns the request's first step. Listings query the columns that map to API fields. Requires: authorize() permits
// the request.
RequestStep first_step(const ApiRequest& request, const AdminContext& context);
// Whether respond() may take more than a few milliseconds for this result.
bool takes_long_to_respond(const ApiRequest& request, const AdminResult& result);
// Builds the response to a result. `unanswered`: the nodes whose rows are missing from it.
HttpResponse respond(const ApiRequest& request, const AdminResult& result,
                     const std::vector<std::string>& unanswered = {});

}  // namespace warren::manage
