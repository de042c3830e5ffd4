#include "server/auth/sign_on.hpp"

#include <fmt/core.h>

#include <utility>

#include "base/base64.hpp"
#include "base/limits.hpp"
#include "manage/secret/random.hpp"
#include "server/auth/sealing.hpp"
#include "server/log.hpp"

namespace warren::server {
namespace {

// The page shows only this, because the reason may describe the node's network.
manage::HttpResponse provider_failure(const std::string& reason) {
  log({"single sign-on failed: " + reason, LogLevel::warning, LogCategory::connection});
  return manage::error_response(502, "bad_gateway",
                                "The request to the identity provider failed. See the node's log for details.");
}

std::string unguessable_text() {
  constexpr std::size_t kBytes = 32;  // RFC 7636, 7.1
  return encode_base64url(manage::random_bytes(kBytes));
}

}  // namespace

void SignOn::run(const SignOnRequest& request, SignOnHandler done) {
  if (running_.size() >= kRunningMax || running_.count(request.address) >= kRunningPerAddressMax)
    return done(manage::error_response(503, "service_unavailable", "too many logins are in progress; try again"));
  Result<JsonValue, std::string> body = read_json(request.body.reveal());
  if (!body || !body->is_object()) return done(manage::bad_request("the body must be a JSON object"));
  const SignOnHandler respond = [this, place = running_.insert(request.address),
                                 done = std::move(done)](manage::HttpResponse response) {
    running_.erase(place);
    done(std::move(response));
  };
  discovery_.get(
      [this, step = request.step, fields = std::move(body->get_object()), respond](const Discovery::Found& found) {
        if (!found) return respond(provider_failure(found.error()));
        const auth::ProviderMetadata provider = completed(*found);
        if (provider.authorization_url.empty() || provider.token_url.empty())
          return respond(
              provider_failure("the provider's metadata is missing 'authorization_endpoint' or 'token_endpoint'"));
        step == SignOnStep::start ? respond(start(provider, fields)) : redeem(provider, fields, respond);
      });
}

auth::ProviderMetadata SignOn::completed(auth::ProviderMetadata provider) const {
  using Metadata = auth::ProviderMetadata;
  for (const auto url : {&Metadata::authorization_url, &Metadata::token_url, &Metadata::end_session_url})
    if (const std::string& given = settings_.oauth.provider.*url; !given.empty()) provider.*url = given;
  return provider;
}

// Browsers compute hashes only on secure pages, so the node makes the challenge.
manage::HttpResponse SignOn::start(const auth::ProviderMetadata& provider, const JsonMap& fields) const {
  // The response repeats the URI, and percent-encoding can triple its length.
  constexpr std::size_t kRedirectUriBytesMax = limits::kEchoedBytesMax / 4;
  if (text_of(fields, "redirect_uri").size() > kRedirectUriBytesMax)
    return manage::bad_request(fmt::format("redirect_uri must not be longer than {} bytes", kRedirectUriBytesMax));
  const auth::SignOnAttempt attempt{unguessable_text(), unguessable_text()};
  const std::string url =
      auth::authorization_url(provider, settings_.sign_on.client, attempt, text_of(fields, "redirect_uri"));
  return {.body = to_json(JsonMap{{"url", url}, {"state", attempt.state}, {"verifier", attempt.verifier.reveal()}})};
}

void SignOn::redeem(const auth::ProviderMetadata& provider, const JsonMap& fields, SignOnHandler done) {
  const auth::SignOnClient& own = settings_.sign_on.client;
  client_.send(
      provider.token_url, auth::token_form(own, fields),
      [&own, provider, done = std::move(done)](const Result<HttpClient::Response, std::string>& response) {
        if (!response) return done(provider_failure(response.error()));
        const auto tokens = auth::read_token_response(response->status, response->body, provider, own);
        if (tokens) return done({.body = to_json(*tokens)});
        if (response->status >= 500) return done(provider_failure(tokens.error()));
        done(manage::error_response(401, "not_authorized", tokens.error()));
      },
      auth::token_origin(own, fields));
}

}  // namespace warren::server
