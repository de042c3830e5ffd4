#include "manage/core/scrape_request.hpp"

#include <algorithm>

#include "base/text/url.hpp"

namespace warren::manage {
namespace {

void read_query(std::string_view query, ScrapeRequest& request) {
  while (!query.empty()) {
    const QueryField field = take_query_field(query);
    if (field.value.empty()) continue;
    if (field.name == "family") request.families.push_back(decode_form(field.value));
    if (field.name == "vhost") request.vhosts.push_back(decode_form(field.value));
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
