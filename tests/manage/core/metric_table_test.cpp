#include "manage/core/metric_table.hpp"

#include <doctest/doctest.h>

#include <set>

namespace warren::manage {

TEST_CASE("only counters end with _total, and every metric has a description") {
  for (const std::span<const Metric> table : {info_metrics(), metrics(), cluster_metrics()})
    for (const Metric& metric : table) {
      CAPTURE(metric.name);
      CHECK(metric.name.ends_with("_total") == (metric.type == MetricType::counter));
      CHECK_FALSE(metric.help.empty());
    }
}

TEST_CASE("a metric is in a family only once") {
  std::set<std::pair<std::string_view, std::string_view>> found;
  for (const Metric& metric : metrics()) CHECK(found.insert({metric.family, metric.name}).second);
}

}  // namespace warren::manage
