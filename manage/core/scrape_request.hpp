// Parses Prometheus scrape requests.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warren::manage {

enum class MetricRegistry : std::uint8_t {
  aggregated,  // sums over all objects of the node
  per_object,  // a series for each object
  detailed,    // a series for each object, for the requested families only
};

struct ScrapeRequest {
  MetricRegistry registry = MetricRegistry::aggregated;
  std::vector<std::string> families = {};  // the metric families to report; used only by the detailed registry
  std::vector<std::string> vhosts = {};    // detailed registry only: the vhosts to report, or empty for all

  bool wants_family(std::string_view family) const;
  bool wants_vhost(std::string_view vhost) const;
};

// Parses a scrape's URL. `registry` is the part of the path after "/metrics/", either "per-object" or "detailed"; if it
// is empty, `by_default` applies. `query` is the part after '?', such as "family=queue_metrics&vhost=%2F". Returns
// nullopt for an unknown registry.
std::optional<ScrapeRequest> read_scrape_request(std::string_view registry, std::string_view query,
                                                 MetricRegistry by_default = MetricRegistry::aggregated);

}  // namespace warren::manage
