#include "manage/core/scrape_request.hpp"

#include <doctest/doctest.h>

namespace warren::manage {

TEST_CASE("the path names the registry") {
  CHECK(read_scrape_request("", "")->registry == MetricRegistry::aggregated);
  CHECK(read_scrape_request("", "", MetricRegistry::per_object)->registry == MetricRegistry::per_object);
  CHECK(read_scrape_request("per-object", "")->registry == MetricRegistry::per_object);
  CHECK(read_scrape_request("detailed", "")->registry == MetricRegistry::detailed);
  CHECK_FALSE(read_scrape_request("other", ""));
}

TEST_CASE("families and vhosts of the detailed registry are read from the query") {
  const auto request = read_scrape_request("detailed", "family=a&vhost=%2F&&x&family=&family=b&vhost=one+two&queue=q");
  REQUIRE(request);
  CHECK(request->families == std::vector<std::string>{"a", "b"});
  CHECK(request->vhosts == std::vector<std::string>{"/", "one two"});
  CHECK(request->wants_family("b"));
  CHECK_FALSE(request->wants_family("c"));
  CHECK(request->wants_vhost("/"));
  CHECK_FALSE(request->wants_vhost("other"));
  CHECK(read_scrape_request("per-object", "vhost=a")->wants_vhost("other"));
}

}  // namespace warren::manage
