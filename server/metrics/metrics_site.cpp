#include "server/metrics/metrics_site.hpp"

#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "manage/core/exposition.hpp"
#include "manage/protocol/exit_codes.hpp"

namespace warren::server {
namespace {

// Scrapes in progress at the same time. Each needs up to 30 MB if the node has 100,000 queues.
constexpr long kScrapesMax = 8;
// So that one client cannot keep all others from scraping.
constexpr long kScrapesPerAddressMax = kScrapesMax / 2;

manage::HttpResponse respond_metrics(const manage::ApiRequest&, const manage::AdminResult& result) {
  if (result) return {.content_type = manage::Exposition::kContentType};
  const bool is_busy = result.error().code == manage::kTemporary;
  return {.status = is_busy ? 503u : 404u, .body = result.error().message, .content_type = "text/plain"};
}

const manage::Operation kScrape{
    .name = "scrape_metrics",
    .meaning = "Returns the node's metrics in Prometheus format",
    .is_command = false,
    .app = manage::AppState::any,
    .run = nullptr,  // the site responds itself
    .required_tag = manage::RequiredTag::monitoring,
    .routes = {{"GET", "", respond_metrics}, {"GET", "/{registry}", respond_metrics}, {"GET", "/", respond_metrics}}};

// Writes a piece each time that the client has taken the former one.
TextReader reader_of(manage::MetricSamples samples, std::shared_ptr<const bool> slot) {
  const auto exposition = std::make_shared<manage::Exposition>(std::move(samples));
  return [exposition, slot = std::move(slot)](const TextPartHandler& next) {
    TextPart part;
    part.is_last = !exposition->write_piece(part.text);
    next(std::move(part));
  };
}

// Answers the requests of a site.
class MetricsResponder {
 public:
  MetricsResponder(manage::MetricRegistry by_default, SampleCollector collect)
      : by_default_(by_default), collect_(std::move(collect)) {}

  void respond(const std::string& address, const manage::ApiRequest& request, const HttpResultHandler& answer) {
    std::optional<manage::ScrapeRequest> scrape =
        manage::read_scrape_request(text_of(request.path, "registry"), request.query_text, by_default_);
    if (!scrape) return answer({.result = manage::AdminError{"Unknown Registry", manage::kNoUser, "not_found", {}}});
    std::erase_if(slots_, [](const auto& entry) { return entry.second.use_count() == 1; });
    long scrapes = 0;
    for (const auto& [other, slot] : slots_) scrapes += slot.use_count() - 1;
    const auto& slot = slots_.try_emplace(address, std::make_shared<const bool>(true)).first->second;
    if (scrapes >= kScrapesMax || slot.use_count() > kScrapesPerAddressMax)
      return answer({.result = manage::AdminError{"too many scrapes are in progress", manage::kTemporary, "busy", {}}});
    collect_(*std::move(scrape),
             [answer, slot](manage::MetricSamples samples) { answer({.rest = reader_of(std::move(samples), slot)}); });
  }

 private:
  const manage::MetricRegistry by_default_;
  const SampleCollector collect_;
  std::map<std::string, std::shared_ptr<const bool>> slots_;  // by client address; each scrape has a reference
};

}  // namespace

HttpSite metrics_site(const HttpListenerSettings& http, const MetricsSettings& settings, SampleCollector collect,
                      HttpRequestHandler log_in) {
  static const std::vector<manage::Route> kRoutes = manage::routes_of({&kScrape, 1});
  HttpSite site;
  site.routes = kRoutes;
  site.settings = http;
  site.settings.path_prefix = settings.path;
  if (settings.needs_login) site.on_login = std::move(log_in);
  // Prometheus also asks for OpenMetrics, but always accepts text.
  site.accepts = {};
  const auto responder = std::make_shared<MetricsResponder>(
      settings.per_object ? manage::MetricRegistry::per_object : manage::MetricRegistry::aggregated,
      std::move(collect));
  site.on_request = [responder](const HttpCaller& caller, const std::shared_ptr<manage::ApiRequest>& request,
                                const HttpResultHandler& answer) {
    responder->respond(caller.origin.address, *request, answer);
  };
  return site;
}

}  // namespace warren::server
