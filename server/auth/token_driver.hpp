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

// A token with a known key needs no provider. One with an unknown key waits for the next download of the keys.
// Requires: the constructor's references outlive it.
class TokenDriver final : public BackendDriver {
 public:
  // Anyone can send tokens with unknown keys, which must not flood the provider.
  static constexpr Instant kBetweenDownloads_ms = 5000;
  // Then a key that the provider has withdrawn ends.
  static constexpr Instant kRefreshAfter_ms = 3'600'000;
  static constexpr Instant kRetryAfter_ms = 30'000;

  // Starts the first download, and calls `on_download` after each with its error; empty: none. Throws
  // std::runtime_error if a key of the settings cannot be used.
  TokenDriver(boost::asio::io_context& context, const OauthSettings& settings, HttpClient& client,
              std::function<void(const std::string& error)> on_download);

  // All tokens wait for the same download, so it is enough that the first one does.
  auth::BackendQueue::Limits queue_limits() const override { return {1, kBetweenDownloads_ms + kBackendTimeout_ms}; }
  std::optional<access::BackendReply> answer_at_once(const access::BackendRequest& request) override;
  void ask(auth::BackendQueue::JobPtr job, ReplyHandler done) override;

 private:
  bool has_provider() const { return discovery_ || !settings_.provider.keys_url.empty(); }
  // Null: the key is unknown.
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
  std::optional<Discovery> discovery_;  // none: the settings name the keys or their URL
  auth::SigningKeys own_keys_;          // of the settings
  auth::SigningKeys provider_keys_;     // of the last download that has succeeded
  std::vector<std::string> issuers_;    // the accepted ones; empty: any
  boost::asio::steady_timer timer_;     // starts the next download
  bool is_downloading_ = false;
  Instant download_began_at_ = -kBetweenDownloads_ms;  // of the last one, which may still run
  std::string download_error_;                         // of the last one that has ended
  auth::BackendQueue::JobPtr job_;                     // null: none waits
  ReplyHandler on_job_done_;
};

}  // namespace warren::server
