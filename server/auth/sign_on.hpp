// The server side of the management UI's single sign-on. It is stateless, so any node can continue a sign-on.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "base/text/json.hpp"
#include "manage/http/http_response.hpp"
#include "server/auth/discovery.hpp"
#include "server/http/http_site.hpp"

namespace warren::server {

// Runs the steps of a single sign-on, on the authentication thread. Requires: the constructor's references outlive it.
class SignOn {
 public:
  // Limits the concurrent steps, because unauthenticated clients can start them.
  static constexpr std::size_t kRunningMax = 256;
  static constexpr std::size_t kRunningPerAddressMax = 32;

  SignOn(const LoginSettings& settings, HttpClient& client)
      : settings_(settings), client_(client), discovery_(client, settings.sign_on.metadata_url) {}

  // Runs one step of a sign-on, and calls `done` once. Requires: the step is `start` or `token`.
  void run(const SignOnRequest& request, SignOnHandler done);

 private:
  // Returns the provider's metadata, with the configured endpoints applied.
  auth::ProviderMetadata completed(auth::ProviderMetadata provider) const;
  manage::HttpResponse start(const auth::ProviderMetadata& provider, const JsonMap& fields) const;
  void redeem(const auth::ProviderMetadata& provider, const JsonMap& fields, SignOnHandler done);

  const LoginSettings& settings_;
  HttpClient& client_;
  Discovery discovery_;
  std::multiset<std::string> running_;  // the client address of each running step
};

}  // namespace warren::server
