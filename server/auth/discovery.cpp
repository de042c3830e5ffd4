#include "server/auth/discovery.hpp"

#include <fmt/core.h>

#include <utility>

#include "server/clocks.hpp"

namespace warren::server {

void Discovery::get(std::function<void(const Found&)> done) {
  constexpr Instant kRecent_ms = 300'000;
  if (metadata_ && read_instant() - downloaded_at_ < kRecent_ms) return done(*metadata_);
  waiting_.push_back(std::move(done));
  if (waiting_.size() == 1) client_.send(url_, std::nullopt, std::bind_front(&Discovery::on_download, this));
}

void Discovery::on_download(const Result<HttpClient::Response, std::string>& response) {
  const Result<std::string_view, std::string> text = document_in(response);
  Found found = text ? auth::read_provider_metadata(*text, url_) : Found(text.error());
  if (found) {
    metadata_ = *found;
    downloaded_at_ = read_instant();
  } else if (metadata_) {
    found = *metadata_;
  } else {
    found = fmt::format("cannot read the metadata at {}: {}", auth::shown_url(url_), found.error());
  }
  for (const auto& done : std::exchange(waiting_, {})) done(found);
}

Result<std::string_view, std::string> document_in(const Result<HttpClient::Response, std::string>& response) {
  if (!response) return response.error();
  if (response->status != 200) return fmt::format("the provider responded with status {}", response->status);
  return std::string_view(response->body);
}

}  // namespace warren::server
