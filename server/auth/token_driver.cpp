#include "server/auth/token_driver.hpp"

#include <fmt/format.h>

#include <boost/asio/post.hpp>
#include <chrono>
#include <stdexcept>
#include <utility>

#include "manage/local/user_files.hpp"
#include "server/clocks.hpp"

namespace warren::server {
namespace {

using access::BackendReply;

// advanced.config can have the key itself.
auth::SigningKey read_signing_key(const std::string& id, std::string_view value) {
  const bool is_key = value.starts_with('{') || value.find("-----BEGIN") != value.npos;
  const FileContent text = is_key ? FileContent(std::string(value))
                                  : manage::read_user_text(std::string(value), manage::kSettingsFileBytesMax);
  if (!text) throw std::runtime_error(fmt::format("auth_oauth2.signing_keys.{}: {}", id, text.error().text));
  Result<auth::SigningKey, std::string> key = auth::SigningKey::from_text(*text);
  if (!key) throw std::runtime_error(fmt::format("auth_oauth2.signing_keys.{}: {}", id, key.error()));
  return std::move(*key);
}

// The backend stores no permissions, so it receives only authentication requests, and access::Login sends none without
// a token.
std::string_view token_in(const access::BackendRequest& request) {
  return std::get<access::UserQuestion>(request.question).password->reveal();
}

}  // namespace

TokenDriver::TokenDriver(boost::asio::io_context& context, const OauthSettings& settings, HttpClient& client,
                         std::function<void(const std::string&)> on_download)
    : settings_(settings),
      client_(client),
      on_download_(std::move(on_download)),
      issuers_(settings.accepted_issuers),
      timer_(context) {
  if (const std::string error = auth::load_signature_library(); !error.empty()) throw std::runtime_error(error);
  for (const auto& [id, value] : settings.signing_keys) own_keys_.emplace(id, read_signing_key(id, value.reveal()));
  if (settings.provider.keys_url.empty() && !settings.provider.issuer.empty()) {
    discovery_.emplace(client, settings.metadata_url(settings.provider.issuer));
    issuers_.push_back(settings.provider.issuer);
  }
  if (has_provider()) download_at(read_instant());
}

// ---- tokens ----

std::optional<BackendReply> TokenDriver::answer_at_once(const access::BackendRequest& request) {
  const Result<auth::SignedToken, std::string> token = auth::split_token(token_in(request), settings_.tokens);
  if (!token) return BackendReply::refusal(token.error());
  if (const auth::SigningKey* key = find_key(token->key_id)) return verify(*token, *key, request.is_explained);
  if (has_provider()) return std::nullopt;
  return refuse_unknown_key(request);
}

const auth::SigningKey* TokenDriver::find_key(std::string_view id) const {
  for (const auth::SigningKeys* keys : {&own_keys_, &provider_keys_})
    if (const auto found = keys->find(id); found != keys->end()) return &found->second;
  return nullptr;
}

BackendReply TokenDriver::verify(const auth::SignedToken& token, const auth::SigningKey& key, bool is_explained) const {
  if (const auto verified = key.verify(token); !verified) return BackendReply::refusal(verified.error());
  auth::Trace trace(is_explained);
  trace.add("the signature ({}) matches key '{}'", token.algorithm, token.key_id);
  Result<access::Identity, std::string> user =
      auth::read_claims(token, settings_.tokens, issuers_, read_clocks().wall_ms(), trace);
  BackendReply reply = user ? BackendReply{.status = BackendReply::Status::granted, .identity = std::move(*user)}
                            : BackendReply::refusal(user.error());
  reply.steps = trace.take();
  return reply;
}

BackendReply TokenDriver::refuse_unknown_key(const access::BackendRequest& request) const {
  std::vector<std::string_view> known;
  for (const auth::SigningKeys* keys : {&own_keys_, &provider_keys_})
    for (const auto& entry : *keys) known.push_back(entry.first);
  const std::string id = auth::split_token(token_in(request), settings_.tokens)->key_id;
  const std::string reason = fmt::format(
      "the token requires signing key '{:.100}'{}, but the known keys are [{:.500}]", id,
      id == settings_.tokens.default_key ? " (auth_oauth2.default_key, used for tokens without a key ID)" : "",
      fmt::format("{}", fmt::join(known, ", ")));
  if (download_error_.empty()) return BackendReply::refusal(reason);
  return BackendReply::failure(fmt::format("{}: {}", reason, download_error_));
}

void TokenDriver::ask(auth::BackendQueue::JobPtr job, ReplyHandler done) {
  job_ = std::move(job);
  on_job_done_ = std::move(done);
  boost::asio::post(timer_.get_executor(), [this] { continue_job(); });
}

void TokenDriver::continue_job() {
  if (job_ == nullptr) return;
  std::optional<BackendReply> reply = answer_at_once(job_->request);
  if (!reply && is_downloading_) return;
  if (!reply && download_began_at_ < job_->asked_at) return download_at(download_began_at_ + kBetweenDownloads_ms);
  const auth::BackendQueue::JobPtr job = std::exchange(job_, nullptr);
  std::exchange(on_job_done_, nullptr)(reply ? *std::move(reply) : refuse_unknown_key(job->request));
}

// ---- keys ----

void TokenDriver::download_at(Instant time) {
  timer_.expires_at(std::chrono::steady_clock::time_point(std::chrono::milliseconds(time)));
  timer_.async_wait([this](boost::system::error_code error) {
    if (!error && !is_downloading_) download();
  });
}

void TokenDriver::download() {
  is_downloading_ = true;
  download_began_at_ = read_instant();
  if (!discovery_) return download_keys(settings_.provider.keys_url, {});
  discovery_->get([this](const Discovery::Found& found) {
    if (!found) return end_download(found.error());
    if (found->keys_url.empty()) return end_download("the provider's metadata is missing 'jwks_uri'");
    download_keys(found->keys_url, found->issuer);
  });
}

void TokenDriver::download_keys(const std::string& url, std::string issuer) {
  client_.send(
      url, std::nullopt,
      [this, url, issuer = std::move(issuer)](const Result<HttpClient::Response, std::string>& response) {
        const Result<std::string_view, std::string> text = document_in(response);
        Result<auth::SigningKeys, std::string> keys =
            text ? auth::read_key_set(*text, settings_.tokens.default_key) : text.error();
        if (!keys)
          return end_download(fmt::format("cannot read the keys at {}: {}", auth::shown_url(url), keys.error()));
        provider_keys_ = std::move(*keys);
        if (discovery_) issuers_.back() = issuer;
        // An empty set is a fault too, but it has withdrawn the former keys.
        end_download(provider_keys_.empty() ? "the provider publishes no RSA or ECDSA signing key" : "");
      });
}

void TokenDriver::end_download(std::string error) {
  is_downloading_ = false;
  download_error_ = std::move(error);
  on_download_(download_error_);
  download_at(read_instant() + (download_error_.empty() ? kRefreshAfter_ms : kRetryAfter_ms));
  continue_job();
}

}  // namespace warren::server
