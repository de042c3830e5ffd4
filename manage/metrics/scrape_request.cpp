#include "manage/metrics/scrape_request.hpp"

#include <algorithm>
#include <utility>

#include "base/text/url.hpp"

namespace warren::manage {
namespace {

void read_parameter(std::string_view parameter, ScrapeRequest& request) {
  const std::size_t equals = parameter.find('=');
  if (equals == std::string_view::npos) return;
  const std::string_view name = parameter.substr(0, equals);
  std::string value = decode_form(parameter.substr(equals + 1));
  if (value.empty()) return;
  if (name == "family") request.families.push_back(std::move(value));
  if (name == "vhost") request.vhosts.push_back(std::move(value));
}

void read_query(std::string_view query, ScrapeRequest& request) {
  while (!query.empty()) {
    const std::size_t end = std::min(query.find('&'), query.size());
    read_parameter(query.substr(0, end), request);
    query.remove_prefix(std::min(end + 1, query.size()));
  }
}

bool contains(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

}  // namespace

bool ScrapeRequest::wants_family(std::string_view family) const { return contains(families, family); }

bool ScrapeRequest::wants_vhost(std::string_view vhost) const { return vhosts.empty() || contains(vhosts, vhost); }

std::optional<ScrapeRequest> read_scrape_request(std::string_view registry, std::string_view query,
                                                 MetricRegistry by_default) {
  if (registry.empty()) return ScrapeRequest{by_default};
  if (registry == "per-object") return ScrapeRequest{MetricRegistry::per_object};
  if (registry != "detailed") return std::nullopt;
  ScrapeRequest request{MetricRegistry::detailed};
  read_query(query, request);
  return request;
}

}  // namespace warren::manage
