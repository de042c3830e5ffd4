// The TLS context of a server's listeners. It watches its files, so a renewed certificate needs no restart.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "manage/protocol/status.hpp"
#include "server/settings/tls_settings.hpp"
#include "server/transport/tls_context.hpp"

namespace warren::server {

// A certificate that a server presents or trusts.
struct CertificateInfo {
  std::string file;
  std::string subject;  // such as "CN=server,O=company"
  std::chrono::sys_seconds expires_at;
};

// Holds a server's current TLS context, and reloads it when its files change. Existing connections keep the context
// with which they began. Functions run on the thread of the io_context, unless noted otherwise.
class TlsServer : public std::enable_shared_from_this<TlsServer> {
 public:
  // Reads the files, and reads them again when they have changed. `section` is the prefix of the setting names, such as
  // "ssl_options". The error is a message for the operator that names the setting and its file.
  static Result<std::shared_ptr<TlsServer>, std::string> open(boost::asio::io_context& context,
                                                              const TlsSettings& settings, const std::string& section);
  // Like the other open(), but for incoming and outgoing connections between nodes.
  static Result<std::shared_ptr<TlsServer>, std::string> open(boost::asio::io_context& context, const TlsFiles& files);

  // Returns the context for new connections. Callable from any thread.
  std::shared_ptr<const TlsContext> context() const;
  // Returns all certificates currently loaded from certfile and cacertfile. Callable from any thread.
  std::vector<CertificateInfo> certificates() const;
  // Returns the certificates' expiry times, for the health checks and metrics of `listener`. Callable from any thread.
  manage::ListenerCertificates expiries(manage::Listener listener) const;

  // Reads the files now. If they are invalid, logs the reason and keeps the previous context.
  void reload();
  // Called by a timer. Reloads changed files once they have been stable since the previous call, because several files
  // may be replaced one after another.
  void check_files();

  // Do not call directly; use open().
  TlsServer(boost::asio::io_context& context, TlsSettings settings, std::string section,
            std::function<TlsContext::ReadResult()> read);

 private:
  using FileStates = std::vector<std::int64_t>;

  Result<std::shared_ptr<TlsServer>, std::string> start();
  FileStates read_file_states() const;
  void check_later(std::chrono::seconds delay);

  const TlsSettings settings_;
  const std::string section_;
  const std::function<TlsContext::ReadResult()> read_;
  boost::asio::steady_timer timer_;
  FileStates loaded_files_;
  FileStates seen_files_;
  mutable std::mutex mutex_;  // guards the members below
  std::shared_ptr<const TlsContext> context_;
  std::string reload_error_;  // the error of the last reload; empty if it succeeded
};

}  // namespace warren::server
