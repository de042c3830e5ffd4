// The node's part of the management UI's single sign-on. It stores nothing of a login, so any node can continue one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "base/text/json.hpp"
#include "manage/http/http_response.hpp"
#include "server/http/http_site.hpp"
#include "server/logins/discovery.hpp"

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
  logins::ProviderMetadata completed(logins::ProviderMetadata provider) const;
  manage::HttpResponse start(const logins::ProviderMetadata& provider, const JsonMap& fields) const;
  void redeem(const logins::ProviderMetadata& provider, const JsonMap& fields, SignOnHandler done);

  const LoginSettings& settings_;
  HttpClient& client_;
  Discovery discovery_;
  std::multiset<std::string> running_;  // the address of each step
};

}  // namespace warren::server
