// The HTTP site with the metrics for Prometheus.
#pragma once

#include <functional>

#include "server/http/http_site.hpp"
#include "server/metrics/metrics_scraper.hpp"
#include "server/settings/listener_settings.hpp"

namespace warren::server {

// Collects the metrics for one scrape, and passes them to the handler on any thread.
using SampleCollector = std::function<void(manage::ScrapeRequest, SamplesHandler)>;

// Builds the HTTP site that Prometheus scrapes. `log_in` authenticates clients, as HttpSite::on_login; it is not called
// if the settings require no authentication.
HttpSite metrics_site(const HttpListenerSettings& http, const MetricsSettings& settings, SampleCollector collect,
                      HttpRequestHandler log_in);

}  // namespace warren::server
