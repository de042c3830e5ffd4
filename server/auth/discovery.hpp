// Downloads and keeps the metadata of an OpenID provider.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "auth/oauth/provider.hpp"
#include "server/auth/http_client.hpp"

namespace warren::server {

// Caches an OpenID provider's metadata, and keeps using it while the provider is down. Requires: the HTTP client
// outlives it.
class Discovery {
 public:
  using Found = Result<auth::ProviderMetadata, std::string>;

  // Requires: `url` satisfies auth::is_http_url().
  Discovery(HttpClient& client, std::string url) : client_(client), url_(std::move(url)) {}

  // Passes the metadata to `done`, exactly once: immediately if the metadata is recent, and otherwise after a download,
  // which all callers share.
  void get(std::function<void(const Found&)> done);

 private:
  void on_download(const Result<HttpClient::Response, std::string>& response);

  HttpClient& client_;
  const std::string url_;
  std::optional<auth::ProviderMetadata> metadata_;
  Instant downloaded_at_ = 0;
  std::vector<std::function<void(const Found&)>> waiting_;  // the callbacks that wait for the running download
};

// Returns the body of a response with status 200, or an error that says why there is none.
Result<std::string_view, std::string> document_in(const Result<HttpClient::Response, std::string>& response);

}  // namespace warren::server
