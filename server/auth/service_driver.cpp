#include "server/auth/service_driver.hpp"

#include <fmt/core.h>

#include <utility>

#include "server/clocks.hpp"

namespace warren::server {

namespace {

constexpr std::size_t kServiceAnswerBytesMax = 64 << 10;

}  // namespace

ServiceDriver::ServiceDriver(boost::asio::io_context& context, const HttpServiceSettings& settings)
    : settings_(settings),
      client_(context, {settings.request_timeout_ms, settings.connection_timeout_ms, kServiceAnswerBytesMax},
              settings.tls, "auth_http.ssl_options") {}

void ServiceDriver::ask(auth::BackendQueue::JobPtr job, ReplyHandler done) {
  const std::string& url = settings_.urls.of(job->request);
  const Secret form = auth::form_of(job->request);
  auto on_response = [this, &url, job, done = std::move(done),
                      started = read_instant()](const Result<HttpClient::Response, std::string>& response) {
    access::BackendReply reply = response ? auth::read_service_answer(job->request, response->status, response->body)
                                          : access::BackendReply::failure(response.error());
    if (response && reply.status == access::BackendReply::Status::failed)
      reply.reason.insert(0, auth::shown_url(url) + ": ");
    if (job->request.is_explained)
      reply.steps = {fmt::format("{} {}: {} ({} ms)", settings_.uses_post ? "POST" : "GET", auth::shown_url(url),
                                 response ? fmt::format("status {}", response->status) : "no response",
                                 read_instant() - started)};
    done(std::move(reply));
  };
  if (settings_.uses_post)
    client_.send(url, form, std::move(on_response));
  else
    client_.send(auth::with_query(url, form.reveal()), std::nullopt, std::move(on_response));
}

}  // namespace warren::server
