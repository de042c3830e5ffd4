#include "server/metrics/metrics_site.hpp"

#include "tests/server/http/running_listener.hpp"

namespace warren::server::testing {
namespace {

void collect_nothing(manage::ScrapeRequest request, const SamplesHandler& done) {
  manage::MetricSamples samples(std::move(request));
  samples.add_node({});
  done(std::move(samples));
}

std::string response_to(const RunningListener& listener, const std::string& path, const std::string& headers = {}) {
  return listener.send_request("GET " + path + " HTTP/1.1\r\nHost: h\r\nConnection: close\r\n" + headers + "\r\n");
}

bool contains(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

struct MetricsFixture {
  explicit MetricsFixture(const MetricsSettings& settings = {}) {
    listener.emplace(std::make_shared<const HttpSite>(metrics_site({}, settings, collect_nothing, echo)));
  }
  std::optional<RunningListener> listener;
};

}  // namespace

TEST_CASE("metrics need no login, and are text for every client") {
  const MetricsFixture fixture;
  for (const char* path : {"/metrics", "/metrics/"}) {
    const std::string response = response_to(*fixture.listener, path, "Accept: application/openmetrics-text\r\n");
    CHECK(response.starts_with("HTTP/1.1 200 OK\r\n"));
    CHECK(contains(response, "Content-Type: text/plain; version=0.0.4"));
    CHECK(contains(response, "rabbitmq_endpoint=\"aggregated\""));
    CHECK(response.ends_with("\r\n0\r\n\r\n"));
  }
}

TEST_CASE("the path selects the registry, and the query its families") {
  const MetricsFixture fixture;
  CHECK(contains(response_to(*fixture.listener, "/metrics/per-object"), "rabbitmq_endpoint=\"per-object\""));
  const std::string detailed =
      response_to(*fixture.listener, "/metrics/detailed?family=node_metrics&family=connection_churn_metrics");
  CHECK(contains(detailed, "\nrabbitmq_detailed_process_max_fds 0\n"));
  CHECK(contains(detailed, "\nrabbitmq_detailed_queues_created_total 0\n"));
}

TEST_CASE("an unknown registry has status 404") {
  const MetricsFixture fixture;
  const std::string response = response_to(*fixture.listener, "/metrics/other");
  CHECK(response.starts_with("HTTP/1.1 404"));
  CHECK(response.ends_with("Unknown Registry"));
  CHECK(response_to(*fixture.listener, "/").starts_with("HTTP/1.1 404"));
}

TEST_CASE("path, default registry and login can be configured") {
  const MetricsFixture fixture({"/m", true, true});
  const auto login = [](const std::string& password) {
    return "Authorization: " + manage::encode_basic_credentials({"guest", password}) + "\r\n";
  };
  CHECK(contains(response_to(*fixture.listener, "/m", login("let me in")), "rabbitmq_endpoint=\"per-object\""));
  CHECK(response_to(*fixture.listener, "/m", login("wrong")).starts_with("HTTP/1.1 401"));
  CHECK(response_to(*fixture.listener, "/m").starts_with("HTTP/1.1 401"));
  CHECK(response_to(*fixture.listener, "/metrics", login("let me in")).starts_with("HTTP/1.1 404"));
}

TEST_CASE("the number of scrapes in progress is limited") {
  std::vector<std::pair<manage::ScrapeRequest, SamplesHandler>> pending;
  const auto collect = [&](manage::ScrapeRequest request, SamplesHandler done) {
    pending.emplace_back(std::move(request), std::move(done));
  };
  const HttpSite site = metrics_site({}, {}, collect, nullptr);
  int busy = 0;
  const auto request = std::make_shared<manage::ApiRequest>();
  const auto scrape = [&] {
    site.on_request({}, request, [&](const HttpResult& found) { busy += found.result ? 0 : 1; });
  };
  for (int i = 0; i < 20; ++i) scrape();
  CHECK(busy > 0);
  CHECK(pending.size() + busy == 20);
  pending.clear();
  busy = 0;
  scrape();
  CHECK(busy == 0);
}

}  // namespace warren::server::testing
