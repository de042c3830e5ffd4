// The HTTP site with the metrics for Prometheus.
#pragma once

#include <functional>

#include "server/http/http_site.hpp"
#include "server/metrics/metrics_scraper.hpp"
#include "server/settings/listener_settings.hpp"

namespace warren::server {

// Collects the values of a scrape and passes them on, from any thread.
using SampleCollector = std::function<void(manage::ScrapeRequest, SamplesHandler)>;

// `log_in`: see HttpSite::on_login. It is not called if the settings require no authentication.
HttpSite metrics_site(const HttpListenerSettings& http, const MetricsSettings& settings, SampleCollector collect,
                      HttpRequestHandler log_in);

}  // namespace warren::server
