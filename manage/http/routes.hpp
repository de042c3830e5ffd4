// The routes of the HTTP API. Each is part of the row of its operation, which also has its arguments, the required tag
// and the fields of its objects.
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
  // A segment such as {name} is the argument of that name, or selects the rows with that value in that field.
  std::string_view path;
  HttpResponse (*respond)(const ApiRequest&, const AdminResult&) = nullptr;  // null: respond_value
  // Whether the object of the path exists. If so, PUT has status 204 instead of 201; if not, other methods have status
  // 404. Requires: the vhost in the path exists.
  bool (*exists)(const JsonMap& path, const broker::Catalog&) = nullptr;
  // Runs in place of the handler, and has the whole request. A listing that may be long (lists/) finds only the rows
  // that path and page select.
  RequestStep (*list)(const ApiRequest&, const AdminContext&) = nullptr;
  std::string_view preset = {};         // arguments that the route fixes, in the format of a query
  std::string_view defaults = {};       // likewise but as JSON, for those that the request does not have
  std::string_view body_argument = {};  // gets the body as text; empty: the body is a JSON object of arguments
  RequiredTag tag = RequiredTag::none;  // none: that of the operation
  bool is_strict = false;  // unknown names in body and query are errors, so that a mistyped filter selects nothing
  bool is_open_to_monitors = false;           // the tag `monitoring` replaces permissions in the vhost of the path
  HttpResponse (*without_vhost)() = nullptr;  // the response if the vhost of the path does not exist; null: status 404
  std::string_view absent_reason = {};        // of status 404 after POST; empty: the text of the error
  bool issues_token = false;                  // see ApiRequest::login_token
  bool ends_login = false;                    // that of ApiRequest::login_end_s
  bool runs_on_node = false;                  // the member {node} runs the command, with only the preset
  std::string_view id = {};                   // in the OpenAPI file; empty: it follows from operation and path
  const Operation* operation = nullptr;       // set by routes_of()
};

// From where tools download RabbitMQ's script. Unless the server has it, find_route() says where to get it.
inline constexpr std::string_view kRabbitmqadminPath = "/cli/rabbitmqadmin";

// The routes of the operations, in the order of their paths. A fixed segment comes before a {name}, and so wins over
// it. Requires: the operations outlive the result.
std::vector<Route> routes_of(std::span<const Operation> operations);
// The routes of all operations.
std::span<const Route> routes();

// The id of the vhost in the path, for Route::exists.
VhostId vhost_in_path(const JsonMap& path, const broker::Catalog& catalog);

// For Route::exists: whether {node} is a member of the cluster.
bool node_exists(const JsonMap& path, const broker::Catalog& catalog);

// Returns the command that another node must run for the request; none: this one, named `self`, runs it.
std::optional<OperationRequest> forwarded_command(const ApiRequest& request, std::string_view self);

// The tag that a user needs for the route.
RequiredTag required_tag(const Route& route);

// `target`: the path of a request, and perhaps a query. Segments are percent-decoded one by one, so that a name can
// contain a slash. Returns the error response if there is no such path or method, the response to OPTIONS, and pages.
Result<ApiRequest, HttpResponse> find_route(std::span<const Route> routes, std::string_view method,
                                            std::string_view target);

// The first step of the request. Lists ask for the columns that have fields. Requires: authorize() permits it.
RequestStep first_step(const ApiRequest& request, const AdminContext& context);
// Whether respond() may take more than some milliseconds.
bool takes_long_to_respond(const ApiRequest& request, const AdminResult& result);
// `unanswered`: the nodes whose rows are missing from the result.
HttpResponse respond(const ApiRequest& request, const AdminResult& result,
                     const std::vector<std::string>& unanswered = {});

}  // namespace warren::manage
