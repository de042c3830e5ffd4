#include "server/auth/backend_tls.hpp"

#include <stdexcept>
#include <utility>

#include "server/clocks.hpp"

namespace warren::server {

BackendTls::BackendTls(BackendTlsSettings settings, std::string section)
    : settings_(std::move(settings)), section_(std::move(section)), read_at_(read_instant()) {
  TlsContext::ReadResult read = TlsContext::read(settings_.options, section_);
  if (!read) throw std::runtime_error(read.error());
  context_ = std::move(*read);
}

std::unique_ptr<TlsSession> BackendTls::begin_session(int socket, const std::string& host) {
  constexpr Instant kReadAgain_ms = 60'000;
  const std::lock_guard lock(mutex_);
  if (const Instant now = read_instant(); now - read_at_ >= kReadAgain_ms) {
    read_at_ = now;
    if (TlsContext::ReadResult read = TlsContext::read(settings_.options, section_)) context_ = std::move(*read);
  }
  auto session = std::make_unique<TlsSession>(*context_, TlsSide::connecting, socket);
  const std::string& expected = settings_.options.server_name.empty() ? host : settings_.options.server_name;
  if (settings_.checks_host && !session->expect_server(expected)) return nullptr;
  return session;
}

}  // namespace warren::server
