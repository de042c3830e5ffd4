#include "manage/http/pages.hpp"

#include <fmt/core.h>

#include <string>

#include "manage/http/routes.hpp"
#include "manage/web/assets.hpp"

namespace warren::manage {
namespace {

struct Redirect {
  std::string_view from;
  std::string_view to;
};
constexpr Redirect kRedirects[] = {{"/api", "/api/index.html"}, {"/cli", "/cli/index.html"}};

constexpr std::string_view kToolsText =
    "<p>The program <code>warrenctl --url http://USER:PASSWORD@HOST:PORT</code> administers this node over HTTP. "
    "<code>rabbitmqadmin</code> works too; it is not served here.</p>";

std::string_view tag_text(RequiredTag tag) {
  switch (tag) {
    case RequiredTag::administrator: return "administrator";
    case RequiredTag::monitoring: return "monitoring";
    case RequiredTag::policymaker: return "policymaker";
    case RequiredTag::none:
    case RequiredTag::management: break;
  }
  return "management";
}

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
  std::string text = "<table><tr><th>Method</th><th>Path</th><th>Tag of the user</th></tr>\n";
  for (const Route& route : routes)
    text += fmt::format("<tr><td>{}</td><td>{}</td><td>{}</td></tr>\n", route.method, route.path,
                        tag_text(required_tag(route)));
  return text + "</table>";
}

}  // namespace

std::optional<HttpResponse> find_page(std::span<const Route> routes, std::string_view path) {
  // The port for metrics has other routes, which the web interface cannot use.
  if (routes.data() == manage::routes().data())
    for (const WebAsset& asset : web_assets())
      if (asset.path == path)
        return HttpResponse{
            .body = std::string(asset.content), .content_type = asset.content_type, .is_immutable = asset.is_immutable};
  // Behind a path prefix. Relative links need the slash.
  if (path.empty()) return HttpResponse{.status = 301, .location = "/"};
  if (path == "/api/index.html") return page("HTTP API", reference(routes));
  if (path == "/cli/index.html") return page("Command-line tools", kToolsText);
  if (path.ends_with('/')) path.remove_suffix(1);
  for (const Redirect& redirect : kRedirects)
    if (path == redirect.from) return HttpResponse{.status = 301, .location = std::string(redirect.to)};
  return std::nullopt;
}

}  // namespace warren::manage
