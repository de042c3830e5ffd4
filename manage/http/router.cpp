// Finds the route of a request, and runs it.
#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "manage/http/counts/rates.hpp"
#include "manage/http/pages.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/url_encoding.hpp"

namespace warren::manage {
namespace {

// Removes and returns the text up to the next slash.
std::string_view take_segment(std::string_view& path) {
  const std::size_t end = path.find('/');
  const std::string_view segment = path.substr(0, end);
  path = end == std::string_view::npos ? std::string_view() : path.substr(end + 1);
  return segment;
}

std::optional<std::vector<std::string>> decode_path(std::string_view path) {
  std::vector<std::string> segments;
  while (!path.empty()) {
    std::optional<std::string> segment = decode_percent(take_segment(path));
    if (!segment) return std::nullopt;
    segments.push_back(*std::move(segment));
  }
  return segments;
}

// Returns the arguments in the path, or none if it does not have this pattern.
std::optional<JsonMap> match_path(std::string_view pattern, const std::vector<std::string>& segments) {
  JsonMap arguments;
  for (const std::string& segment : segments) {
    if (pattern.empty()) return std::nullopt;
    const std::string_view wanted = take_segment(pattern);
    if (wanted.starts_with('{'))
      arguments[wanted.substr(1, wanted.size() - 2)] = segment;
    else if (wanted != segment)
      return std::nullopt;
  }
  if (!pattern.empty()) return std::nullopt;
  return arguments;
}

// The columns of the operation that the fields of the route need.
JsonList columns_of(const Route& route, const Operation& operation) {
  JsonList columns;
  for (const ApiField& field : route.fields)
    if (std::ranges::find(operation.columns.all, field.column) != operation.columns.all.end())
      columns.emplace_back(field.column);
  return columns;
}

bool has_option(const Operation& operation, std::string_view name) {
  return std::ranges::find(operation.options, name, &Option::name) != operation.options.end();
}

bool has_columns_argument(const Operation& operation) {
  return std::ranges::find(operation.arguments, "columns", &Argument::name) != operation.arguments.end();
}

}  // namespace

RequiredTag required_tag(const Route& route) {
  if (route.tag != RequiredTag::none) return route.tag;
  // Every user of the API may check the health of a node, but not with commands.
  if (route.path.starts_with("/api/health/")) return RequiredTag::management;
  return route.run != nullptr ? RequiredTag::management : find_operation(route.operation)->required_tag;
}

Result<ApiRequest, HttpResponse> find_route(std::span<const Route> routes, std::string_view method,
                                            std::string_view target) {
  std::string_view rest = target;
  const std::size_t end = target.find('?');
  const auto segments = decode_path(rest.substr(0, end));
  if (!segments) return bad_request("invalid percent-encoding in the path");
  const std::string_view query = end == std::string_view::npos ? std::string_view() : target.substr(end + 1);
  std::string allow;
  for (const Route& route : routes) {
    std::optional<JsonMap> arguments = match_path(route.path, *segments);
    if (!arguments) continue;
    const std::string_view wanted = method == "HEAD" ? "GET" : method;
    if (route.method == wanted)
      return ApiRequest{.route = &route,
                        .path = *std::move(arguments),
                        .query = parse_query(query),
                        .query_text = std::string(query)};
    allow += fmt::format("{}{}", allow.empty() ? "" : ", ", route.method == "GET" ? "HEAD, GET" : route.method);
  }
  if (allow.empty()) {
    std::optional<HttpResponse> page =
        method == "GET" || method == "HEAD" ? find_page(routes, rest.substr(0, end)) : std::nullopt;
    return page ? *std::move(page) : not_found();
  }
  return HttpResponse{.status = method == "OPTIONS" ? 200u : 405u, .allow = allow + ", OPTIONS"};
}

RequestStep first_step(const ApiRequest& request, const AdminContext& context) {
  if (request.route->run != nullptr) return request.route->run(request, context);
  Result<AdminRequest, AdminError> found = operation_request(request);
  if (!found) return AdminResult(std::move(found.error()));
  const Operation& operation = *find_operation(request.route->operation);
  if (has_columns_argument(operation)) found->arguments["columns"] = columns_of(*request.route, operation);
  if (has_option(operation, "global") && (!request.path.contains("vhost") || !has_columns_argument(operation)))
    found->arguments["global"] = true;
  return counted_step(request, *std::move(found), context);
}

HttpResponse respond(const ApiRequest& request, const AdminResult& result) {
  return request.route->respond == nullptr ? respond_value(request, result) : request.route->respond(request, result);
}

}  // namespace warren::manage
