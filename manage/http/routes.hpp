// The routes of the HTTP API. Each maps a method and a path to an operation and describes its response, so a new one is
// a row of routes(). Arguments, their check and the required tag come from the operation.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "broker/catalog/catalog.hpp"
#include "manage/http/api_request.hpp"
#include "manage/http/http_response.hpp"
#include "manage/protocol/operation.hpp"
#include "manage/service/request_step.hpp"

namespace warren::manage {

// A value in the API's objects, and the column of the operation that has it.
struct ApiField {
  std::string_view name;  // "a.b": b within the object a
  std::string_view column;
  JsonValue (*convert)(const JsonValue&) = nullptr;  // null: the value as it is
  bool is_optional = false;                          // left out if the value is null
};

struct Route {
  std::string_view method;
  std::string_view path;            // a segment such as {name} is the argument of that name
  std::string_view operation = {};  // empty: see `run`
  HttpResponse (*respond)(const ApiRequest&, const AdminResult&) = nullptr;  // null: respond_value
  std::span<const ApiField> fields = {};                                     // of lists
  // Whether the object of a PUT exists: then the status is 204 instead of 201.
  bool (*exists)(const JsonMap& path, const broker::Catalog&) = nullptr;
  // Instead of an operation, for what only the HTTP API has.
  RequestStep (*run)(const ApiRequest&, const AdminContext&) = nullptr;
  RequiredTag tag = RequiredTag::none;  // none: that of the operation; management with `run`
  bool takes_text = false;              // the body is not read as JSON
  bool is_strict = false;  // unknown names in body and query are errors, so that a mistyped filter selects nothing

  // For the log: the operation, or method and path.
  std::string name() const {
    return operation.empty() ? std::string(method).append(" ").append(path) : std::string(operation);
  }
};
std::span<const Route> routes();

// The tag that a user needs for the route.
RequiredTag required_tag(const Route& route);

// `target`: the path of a request, and perhaps a query. Segments are percent-decoded one by one, so that a name can
// contain a slash. Returns the error response if there is no such path or method, the response to OPTIONS, and pages.
Result<ApiRequest, HttpResponse> find_route(std::span<const Route> routes, std::string_view method,
                                            std::string_view target);

// The first step of the request. Lists ask for the columns of the route's fields. Requires: authorize() permits it.
RequestStep first_step(const ApiRequest& request, const AdminContext& context);
HttpResponse respond(const ApiRequest& request, const AdminResult& result);

}  // namespace warren::manage
