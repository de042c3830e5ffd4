#include "server/transport/tls_server.hpp"

#include <fmt/core.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <sys/stat.h>

#include <ctime>
#include <utility>

#include "server/log.hpp"
#include "server/transport/tls_names.hpp"

namespace warren::server {
namespace {

constexpr std::chrono::seconds kCheckInterval{10};
constexpr std::chrono::seconds kSettlingTime{1};

CertificateInfo describe_certificate(const std::string& file, const X509* certificate) {
  return {file, distinguished_name(X509_get_subject_name(certificate)), expiry_time(certificate)};
}

std::string date_text(std::chrono::sys_seconds time) {
  const std::time_t seconds = time.time_since_epoch().count();
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  return fmt::format("{}-{:02}-{:02} {}:{:02}:{:02}", parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday,
                     parts.tm_hour, parts.tm_min, parts.tm_sec);
}

}  // namespace

TlsServer::TlsServer(boost::asio::io_context& context, TlsSettings settings, std::string section,
                     std::function<TlsContext::ReadResult()> read)
    : settings_(std::move(settings)), section_(std::move(section)), read_(std::move(read)), timer_(context) {}

Result<std::shared_ptr<TlsServer>, std::string> TlsServer::open(boost::asio::io_context& context,
                                                                const TlsSettings& settings,
                                                                const std::string& section) {
  return std::make_shared<TlsServer>(context, settings, section, [=] { return TlsContext::read(settings, section); })
      ->start();
}

Result<std::shared_ptr<TlsServer>, std::string> TlsServer::open(boost::asio::io_context& context,
                                                                const TlsFiles& files) {
  TlsSettings watched;
  watched.certificate_file = files.certificate;
  watched.key_file = files.key;
  watched.ca_file = files.authorities;
  return std::make_shared<TlsServer>(context, watched, "cluster.ssl_options", [=] { return TlsContext::read(files); })
      ->start();
}

Result<std::shared_ptr<TlsServer>, std::string> TlsServer::start() {
  loaded_files_ = read_file_states();
  TlsContext::ReadResult loaded = read_();
  if (!loaded) return std::move(loaded.error());
  context_ = *std::move(loaded);
  check_later(kCheckInterval);
  return shared_from_this();
}

std::shared_ptr<const TlsContext> TlsServer::context() const {
  const std::lock_guard lock(mutex_);
  return context_;
}

std::vector<CertificateInfo> TlsServer::certificates() const {
  const std::shared_ptr<const TlsContext> current = context();
  SSL_CTX* const raw = current->get();
  std::vector<CertificateInfo> all{describe_certificate(settings_.certificate_file, SSL_CTX_get0_certificate(raw))};
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(raw, &chain);
  for (int i = 0; i < sk_X509_num(chain); ++i)
    all.push_back(describe_certificate(settings_.certificate_file, sk_X509_value(chain, i)));
  STACK_OF(X509_OBJECT)* const trusted = X509_STORE_get0_objects(SSL_CTX_get_cert_store(raw));
  for (int i = 0; i < sk_X509_OBJECT_num(trusted); ++i)
    if (const X509* const certificate = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(trusted, i)))
      all.push_back(describe_certificate(settings_.ca_file, certificate));
  return all;
}

manage::ListenerCertificates TlsServer::expiries(manage::Listener listener) const {
  manage::ListenerCertificates found{std::move(listener), settings_.certificate_file, settings_.ca_file, {}, {}};
  for (const CertificateInfo& certificate : certificates())
    (certificate.file == settings_.ca_file ? found.ca_expiries : found.certificate_expiries)
        .push_back({certificate.expires_at.time_since_epoch().count(), date_text(certificate.expires_at)});
  const std::lock_guard lock(mutex_);
  found.reload_error = reload_error_;
  return found;
}

void TlsServer::reload() {
  loaded_files_ = read_file_states();
  TlsContext::ReadResult loaded = read_();
  {
    const std::lock_guard lock(mutex_);
    reload_error_ = loaded ? std::string() : loaded.error();
    if (loaded) context_ = *loaded;
  }
  if (!loaded)
    return log(
        {fmt::format("tls: {}: files not reloaded, the previous files remain in use: {}", section_, loaded.error()),
         LogLevel::error});
  log(fmt::format("tls: {}: files reloaded: new connections use {}", section_, settings_.certificate_file));
}

void TlsServer::check_files() {
  FileStates current = read_file_states();
  const bool settled = current == std::exchange(seen_files_, current);
  if (current != loaded_files_ && settled) reload();
  check_later(current == loaded_files_ ? kCheckInterval : kSettlingTime);
}

// Returns numbers that differ after a change of a file. A missing file has zeros.
TlsServer::FileStates TlsServer::read_file_states() const {
  FileStates states;
  for (const std::string& path :
       {settings_.certificate_file, settings_.key_file, settings_.ca_file, settings_.dh_file}) {
    struct stat file {};
    if (::stat(path.c_str(), &file) != 0) file = {};
    for (const std::int64_t number : {static_cast<std::int64_t>(file.st_ino), std::int64_t{file.st_size},
                                      std::int64_t{file.st_mtim.tv_sec}, std::int64_t{file.st_mtim.tv_nsec}})
      states.push_back(number);
  }
  return states;
}

void TlsServer::check_later(std::chrono::seconds delay) {
  timer_.expires_after(delay);
  timer_.async_wait([alive = weak_from_this()](boost::system::error_code cancelled) {
    if (const std::shared_ptr<TlsServer> self = alive.lock(); self && !cancelled) self->check_files();
  });
}

}  // namespace warren::server
