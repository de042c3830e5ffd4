// The backend `oauth2`: verifies tokens, and keeps the keys of their provider up to date.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "auth/oauth/signing_key.hpp"
#include "server/auth/backend_driver.hpp"
#include "server/auth/discovery.hpp"

namespace warren::server {

// Verifies OAuth 2 tokens. A token signed with a known key is verified without contacting the provider. A token with an
// unknown key waits for the next download of the keys. Requires: the constructor's references outlive it.
class TokenDriver final : public BackendDriver {
 public:
  // The minimum time between downloads, so that tokens with unknown keys cannot flood the provider.
  static constexpr Instant kBetweenDownloads_ms = 5000;
  // Keys are downloaded again after this time, so that a key which the provider has withdrawn stops working.
  static constexpr Instant kRefreshAfter_ms = 3'600'000;
  static constexpr Instant kRetryAfter_ms = 30'000;

  // Starts the first download. After each download, calls `on_download` with its error, which is empty on success.
  // Throws std::runtime_error if a configured key cannot be used.
  TokenDriver(boost::asio::io_context& context, const OauthSettings& settings, HttpClient& client,
              std::function<void(const std::string& error)> on_download);

  // All tokens wait for the same download, so one running job is enough.
  auth::BackendQueue::Limits queue_limits() const override { return {1, kBetweenDownloads_ms + kBackendTimeout_ms}; }
  std::optional<access::BackendReply> answer_at_once(const access::BackendRequest& request) override;
  void ask(auth::BackendQueue::JobPtr job, ReplyHandler done) override;

 private:
  bool has_provider() const { return discovery_ || !settings_.provider.keys_url.empty(); }
  // Returns null if the key is unknown.
  const auth::SigningKey* find_key(std::string_view id) const;
  access::BackendReply verify(const auth::SignedToken& token, const auth::SigningKey& key, bool is_explained) const;
  access::BackendReply refuse_unknown_key(const access::BackendRequest& request) const;
  // Answers the waiting job, unless it needs a download that begins after its arrival.
  void continue_job();

  void download_at(Instant time);
  void download();
  void download_keys(const std::string& url, std::string issuer);
  void end_download(std::string error);

  const OauthSettings& settings_;
  HttpClient& client_;
  const std::function<void(const std::string&)> on_download_;
  // Fetches the provider's metadata; nullopt if the settings name the keys or their URL.
  std::optional<Discovery> discovery_;
  auth::SigningKeys own_keys_;        // the keys from the settings
  auth::SigningKeys provider_keys_;   // the keys from the last successful download
  std::vector<std::string> issuers_;  // the accepted issuers; empty accepts any
  boost::asio::steady_timer timer_;   // starts the next download
  bool is_downloading_ = false;
  Instant download_began_at_ = -kBetweenDownloads_ms;  // the start of the latest download, which may still be running
  std::string download_error_;                         // the error of the last finished download
  auth::BackendQueue::JobPtr job_;                     // the job that waits for a download, if any
  ReplyHandler on_job_done_;
};

}  // namespace warren::server
