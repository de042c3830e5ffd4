#include "manage/http/routes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/text/url.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/access.hpp"
#include "manage/http/http_format.hpp"
#include "manage/http/lists/client_list.hpp"
#include "manage/http/lists/counted_list.hpp"
#include "manage/http/rates.hpp"
#include "manage/http/responses.hpp"
#include "manage/protocol/names.hpp"
#include "manage/web/assets.hpp"

namespace warren::manage {
namespace {

// ---- paths ----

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

// The path without the names in its braces. '{' follows all letters.
std::string shape_of(const Route& route) {
  std::string key;
  for (std::string_view rest = route.path; !rest.empty();) {
    const std::string_view segment = take_segment(rest);
    key.append(segment.starts_with('{') ? "{" : segment).append("/");
  }
  return key;
}

// Equal paths have the order of the methods in the header Allow.
std::string sort_key_of(const Route& route) {
  return shape_of(route) + (route.method == "GET" ? " 1" : route.method == "DELETE" ? " 3" : " 2");
}

// ---- pages beside the API, for browsers; they need no login ----

struct Redirect {
  std::string_view from;
  std::string_view to;
};
constexpr Redirect kRedirects[] = {{"/api", "/api/index.html"}, {"/cli", "/cli/index.html"}};

constexpr std::string_view kToolsText =
    "<p>Use <code>warrenctl --url http://USER:PASSWORD@HOST:PORT</code> to administer this node over HTTP. RabbitMQ's "
    "<a href=\"rabbitmqadmin\">rabbitmqadmin</a> works too.</p>";
constexpr std::string_view kNoRabbitmqadmin =
    "rabbitmqadmin is not part of Warren. Get it from "
    "https://raw.githubusercontent.com/rabbitmq/rabbitmq-server/v3.13.7/deps/rabbitmq_management/bin/rabbitmqadmin. "
    "To serve it here, set management.rabbitmqadmin to the path of that file";

HttpResponse page(std::string_view title, std::string_view content) {
  HttpResponse response;
  response.content_type = "text/html; charset=utf-8";
  response.body = fmt::format(
      "<!DOCTYPE html>\n<html lang=\"en\"><head><title>{0}</title></head><body><h1>{0}</h1>\n{1}\n"
      "</body></html>\n",
      title, content);
  return response;
}

// A table of all routes.
std::string reference(std::span<const Route> routes) {
  std::string text = "<table><tr><th>Method</th><th>Path</th><th>Required user tag</th></tr>\n";
  for (const Route& route : routes)
    text += fmt::format("<tr><td>{}</td><td>{}</td><td>{}</td></tr>\n", route.method, route.path,
                        tag_name(required_tag(route)));
  return text + "</table>";
}

// Returns the response to GET for a path outside the API; none: there is no such page.
std::optional<HttpResponse> find_page(std::span<const Route> routes, std::string_view path) {
  // The port for metrics has other routes, which the management UI cannot use.
  if (routes.data() == manage::routes().data())
    for (const WebAsset& asset : web_assets())
      if (asset.path == path)
        return HttpResponse{
            .body = std::string(asset.content), .content_type = asset.content_type, .is_immutable = asset.is_immutable};
  // Behind a path prefix. Relative links need the slash.
  if (path.empty()) return HttpResponse{.status = 301, .location = "/"};
  if (path == "/api/index.html") return page("HTTP API", reference(routes));
  if (path == "/cli/index.html") return page("Command-line tools", kToolsText);
  if (path == kRabbitmqadminPath) return error_response(404, "not_found", kNoRabbitmqadmin);
  if (path.ends_with('/')) path.remove_suffix(1);
  for (const Redirect& redirect : kRedirects)
    if (path == redirect.from) return HttpResponse{.status = 301, .location = std::string(redirect.to)};
  return std::nullopt;
}

// ---- listings ----

// Adds what a command would say with its columns and with --global.
void add_listing_arguments(const ApiRequest& request, JsonMap& arguments) {
  const Operation& operation = *request.route->operation;
  const bool selects_columns =
      std::ranges::find(operation.arguments, "columns", &Argument::name) != operation.arguments.end();
  JsonList columns;
  for (const ColumnSpec& column : operation.columns)
    if (!column.field.empty() && (column.is_in_command || !selects_columns)) columns.emplace_back(column.name);
  if (!columns.empty()) arguments["columns"] = std::move(columns);
  const bool has_global = std::ranges::find(operation.options, "global", &Option::name) != operation.options.end();
  if (has_global && (!request.path.contains("vhost") || !selects_columns)) arguments["global"] = true;
}

// Clients compare RabbitMQ's words for an absent object. None: the text of the error stays, such as that for a queue
// whose node is down, for warrenctl, or for the port of the metrics.
std::optional<HttpResponse> absent_object_response(const Route& route, const AdminError& error) {
  if (route.respond == respond_operation || !route.path.starts_with("/api/")) return std::nullopt;
  if (error.is_inaccessible) return std::nullopt;
  if (route.method == "GET" || route.method == "DELETE") return not_found();
  if (route.absent_reason.empty()) return std::nullopt;
  return error_response(404, "not_found", route.absent_reason);
}

}  // namespace

std::vector<Route> routes_of(std::span<const Operation> operations) {
  std::multimap<std::string, Route> by_key;
  for (const Operation& operation : operations)
    for (const Route& route : operation.routes)
      by_key.emplace(sort_key_of(route), route)->second.operation = &operation;
  std::vector<Route> sorted;
  for (const auto& [key, route] : by_key) sorted.push_back(route);
  return sorted;
}

std::span<const Route> routes() {
  static const std::vector<Route> kAll = routes_of(operations());
  return kAll;
}

VhostId vhost_in_path(const JsonMap& path, const broker::Catalog& catalog) {
  return catalog.find_vhost(text_of(path, "vhost"))->id;
}

bool node_exists(const JsonMap& path, const broker::Catalog& catalog) {
  return catalog.find_node(text_of(path, "node")) != nullptr;
}

std::optional<OperationRequest> forwarded_command(const ApiRequest& request, std::string_view self) {
  if (!request.route->runs_on_node || text_of(request.path, "node") == self) return std::nullopt;
  OperationRequest command{std::string(request.route->operation->name), {}, text_in(request.path, "node")};
  for (const auto& [name, word] : parse_query(request.route->preset)) command.arguments[name] = word;
  return command;
}

RequiredTag required_tag(const Route& route) {
  return route.tag == RequiredTag::none ? route.operation->required_tag : route.tag;
}

Result<ApiRequest, HttpResponse> find_route(std::span<const Route> routes, std::string_view method,
                                            std::string_view target) {
  std::string_view rest = target;
  const std::size_t end = target.find('?');
  const auto segments = decode_path(rest.substr(0, end));
  if (!segments) return bad_request("invalid percent-encoding in the path");
  const std::string_view query = end == std::string_view::npos ? std::string_view() : target.substr(end + 1);
  std::string allow;
  const Route* first = nullptr;
  for (const Route& route : routes) {
    std::optional<JsonMap> arguments = match_path(route.path, *segments);
    if (!arguments) continue;
    // "users/bulk-delete" is not the path of a user, whatever the method is.
    if (first != nullptr && shape_of(route) != shape_of(*first)) break;
    first = &route;
    const std::string_view wanted = method == "HEAD" ? "GET" : method;
    if (route.method == wanted)
      return ApiRequest{.route = &route,
                        .path = std::move(*arguments),
                        .query = parse_query(query),
                        .query_text = std::string(query)};
    allow += fmt::format("{}{}", allow.empty() ? "" : ", ", route.method == "GET" ? "HEAD, GET" : route.method);
  }
  if (allow.empty()) {
    std::optional<HttpResponse> page = find_page(routes, rest.substr(0, end));
    // The default check of HAProxy is "OPTIONS /".
    if (method == "OPTIONS" && (page || target == "/" || target == "*"))
      return HttpResponse{.allow = "HEAD, GET, OPTIONS"};
    if (method != "GET" && method != "HEAD") page.reset();
    return page ? *std::move(page) : not_found();
  }
  return HttpResponse{.status = method == "OPTIONS" ? 200u : 405u, .allow = allow + ", OPTIONS"};
}

RequestStep first_step(const ApiRequest& request, const AdminContext& context) {
  const Route& route = *request.route;
  const Result<SampleRanges, std::string> samples = sample_ranges(request);
  if (!samples) return refuse(samples.error(), kUsage, "bad_request");
  if (route.list != nullptr) return route.list(request, context);
  Result<JsonMap, AdminError> arguments = arguments_of(request);
  if (!arguments) return AdminResult(std::move(arguments.error()));
  add_listing_arguments(request, *arguments);
  if (is_counted_list(request)) return counted_list_step(request, std::move(*arguments), *samples, context);
  RequestStep step = first_step(*route.operation, std::move(*arguments), context);
  // A command of warrenctl has the same result as on the control socket.
  auto* rows = route.path == kOperationsPath ? nullptr : std::get_if<ShardQueryStep>(&step);
  if (rows == nullptr) return step;
  rows->query.samples = *samples;
  return is_client_list(request) ? client_list_step(request, std::move(*rows)) : std::move(step);
}

bool takes_long_to_respond(const ApiRequest& request, const AdminResult& result) {
  return request.query.contains("use_regex") || is_long(result);
}

HttpResponse respond(const ApiRequest& request, const AdminResult& result, const std::vector<std::string>& unanswered) {
  const Route& route = *request.route;
  // warrenctl reads only the body.
  if (route.respond == respond_operation && !unanswered.empty())
    return respond_operation(request, mark_incomplete(result, unanswered));
  HttpResponse response = route.respond == nullptr ? respond_value(request, result) : route.respond(request, result);
  if (response.status == 404 && !result)
    if (std::optional<HttpResponse> fixed = absent_object_response(route, result.error())) response = *std::move(fixed);
  response.unanswered = fmt::format("{}", fmt::join(unanswered, ", "));
  return response;
}

}  // namespace warren::manage
