// The node's part of the management UI's single sign-on. It stores nothing of a login, so any node can continue one.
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

// Lives on the thread for logins. Requires: the constructor's references outlive it.
class SignOn {
 public:
  // Clients need no login for these steps.
  static constexpr std::size_t kRunningMax = 256;
  static constexpr std::size_t kRunningPerAddressMax = 32;

  SignOn(const LoginSettings& settings, HttpClient& client)
      : settings_(settings), client_(client), discovery_(client, settings.sign_on.metadata_url) {}

  // Calls `done` once. Requires: the step is `start` or `token`.
  void run(const SignOnRequest& request, SignOnHandler done);

 private:
  // With the endpoints of the settings.
  auth::ProviderMetadata completed(auth::ProviderMetadata provider) const;
  manage::HttpResponse start(const auth::ProviderMetadata& provider, const JsonMap& fields) const;
  void redeem(const auth::ProviderMetadata& provider, const JsonMap& fields, SignOnHandler done);

  const LoginSettings& settings_;
  HttpClient& client_;
  Discovery discovery_;
  std::multiset<std::string> running_;  // the address of each step
};

}  // namespace warren::server
