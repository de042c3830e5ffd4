#include "server/http/http_server.hpp"

#include <fmt/core.h>

#include <boost/asio/post.hpp>
#include <filesystem>
#include <fstream>
#include <utility>

#include "server/event_loop.hpp"
#include "server/log.hpp"

namespace warren::server {
namespace {

constexpr std::uintmax_t kScriptBytesMax = 1 << 20;

// Empty: the file cannot be read, or is too long.
std::string read_script(const std::string& path) {
  std::error_code error;
  const std::uintmax_t bytes = std::filesystem::file_size(path, error);
  if (error || bytes > kScriptBytesMax) return {};
  std::string text(bytes, '\0');
  std::ifstream file(path, std::ios::binary);
  return file.read(text.data(), static_cast<std::streamsize>(bytes)) ? text : std::string();
}

}  // namespace

HttpServer::HttpServer(boost::asio::io_context& context) : context_(context), work_(context.get_executor()) {}

HttpServer::~HttpServer() {
  context_.stop();
  if (thread_.joinable()) thread_.join();
}

std::vector<std::string> HttpServer::add(HttpSite site, const std::string& section) {
  std::vector<std::string> errors;
  if (const std::string& path = site.settings.rabbitmqadmin_file; !path.empty()) {
    site.rabbitmqadmin = read_script(path);
    if (site.rabbitmqadmin.empty())
      errors.push_back(fmt::format("admin: management.rabbitmqadmin: {} is not a readable file of 1 to {} bytes", path,
                                   kScriptBytesMax));
  }
  const auto shared = std::make_shared<const HttpSite>(std::move(site));
  const auto quota = std::make_shared<HttpQuota>(shared->settings.body_bytes_max);
  quotas_.push_back(quota);
  for (const ListenerSettings& where : shared->settings.listeners)
    if (std::string why = open(shared, quota, where, section); !why.empty()) errors.push_back(std::move(why));
  return errors;
}

std::string HttpServer::open(const std::shared_ptr<const HttpSite>& site, const std::shared_ptr<HttpQuota>& quota,
                             const ListenerSettings& where, const std::string& section) {
  SiteListener added{where, {}, {}, {}, section, site->starts_on_loopback ? "127.0.0.1" : where.address};
  if (where.tls) {
    auto opened = TlsServer::open(context_, site->settings.tls, section);
    if (!opened) return std::move(opened.error());
    added.tls = *std::move(opened);
  }
  added.listener = std::make_unique<HttpListener>(context_, site, quota, added.tls);
  added.is_deferred = site->starts_on_loopback;
  const auto open_on_loopback = [&](const std::string& address) {
    auto listener = std::make_unique<HttpListener>(context_, site, quota, added.tls);
    std::string why = listener->open(address, where.port);
    if (why.empty()) added.on_loopback.push_back(std::move(listener));
    return why;
  };
  std::string why =
      added.is_deferred ? open_on_loopback(added.open_address) : added.listener->open(where.address, where.port);
  if (!why.empty()) return why;
  if (added.is_deferred) open_on_loopback("::1");  // fails on a host without IPv6
  listeners_.push_back(std::move(added));
  return {};
}

void HttpServer::leave_loopback(std::function<void()> done) {
  boost::asio::post(context_, [this, done = std::move(done)] {
    for (SiteListener& one : listeners_) {
      if (!std::exchange(one.is_deferred, false)) continue;
      for (const std::unique_ptr<HttpListener>& first : one.on_loopback) first->share_port();
      const std::string why = one.listener->open(one.where.address, one.where.port, true);
      if (!why.empty()) log(fault_line(LastingFault::listener_failed, why));
      const std::lock_guard lock(mutex_);
      if (why.empty()) one.open_address = one.where.address;
    }
    done();
  });
}

std::vector<ListenerSettings> HttpServer::addresses(std::string_view section) const {
  const std::lock_guard lock(mutex_);
  std::vector<ListenerSettings> all;
  for (const SiteListener& one : listeners_)
    if (one.section == section && !one.open_address.empty())
      all.push_back({one.open_address, one.where.port, one.where.tls});
  return all;
}

void HttpServer::describe(manage::ProcessStatus& status) const {
  for (const std::shared_ptr<const HttpQuota>& quota : quotas_) {
    const HttpQuota::Counts counts = quota->counts();
    status.http_requests_waiting += counts.waiting;
    status.http_requests_rejected += counts.rejected;
  }
}

void HttpServer::start() {
  thread_ = std::thread([this] { run_client_loop(context_, "HTTP connection"); });
}

void HttpServer::close() {
  boost::asio::post(context_, [this] {
    for (SiteListener& one : listeners_) {
      one.listener->close();
      one.on_loopback.clear();
      one.is_deferred = false;
      const std::lock_guard lock(mutex_);
      one.open_address.clear();
    }
  });
}

void HttpServer::reload_certificates() {
  for (const SiteListener& one : listeners_)
    if (one.tls) boost::asio::post(context_, [tls = one.tls] { tls->reload(); });
}

const TlsServer* HttpServer::tls_at(std::uint16_t port) const {
  for (const SiteListener& one : listeners_)
    if (one.where.port == port) return one.tls.get();
  return nullptr;
}

}  // namespace warren::server
