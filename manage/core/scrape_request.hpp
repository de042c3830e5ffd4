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
  std::vector<std::string> families = {};  // the families to report; detailed registry only
  std::vector<std::string> vhosts = {};    // detailed registry only: the vhosts to report, or empty for all

  bool wants_family(std::string_view family) const;
  bool wants_vhost(std::string_view vhost) const;
};

// `registry`: the part of the path after "/metrics/": "per-object" or "detailed"; empty: `by_default`. `query`: the
// part after '?', such as "family=queue_metrics&vhost=%2F". Returns nullopt for an unknown registry.
std::optional<ScrapeRequest> read_scrape_request(std::string_view registry, std::string_view query,
                                                 MetricRegistry by_default = MetricRegistry::aggregated);

}  // namespace warren::manage
