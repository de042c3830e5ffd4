#include "server/admin/control_socket.hpp"

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <memory>
#include <utility>

#include "manage/local/run_directory.hpp"
#include "manage/protocol/limits.hpp"
#include "server/admin/control_connection.hpp"

namespace warren::server {

namespace asio = boost::asio;
using asio::local::stream_protocol;
using boost::system::error_code;

namespace {

constexpr std::chrono::milliseconds kControlAcceptRetry{100};
constexpr mode_t kOwnerOnlyUmask = 0177;

bool is_listening(asio::io_context& context, const std::string& path) {
  stream_protocol::socket probe(context);
  error_code error;
  probe.connect(stream_protocol::endpoint(path), error);
  return !error;
}

}  // namespace

ControlSocket::ControlSocket(asio::io_context& context, RequestHandler on_request)
    : context_(context),
      on_request_(std::move(on_request)),
      acceptor_(context),
      retry_timer_(context),
      client_count_(std::make_shared<std::size_t>(0)),
      alive_(std::make_shared<bool>(true)) {}

ControlSocket::~ControlSocket() {
  *alive_ = false;
  close();
  if (!pid_path_.empty() && !keep_pid_file_) ::unlink(pid_path_.c_str());
}

std::string ControlSocket::open(const std::string& directory, const std::string& node) {
  if (!manage::is_valid_node_name(node)) return fmt::format("invalid node name '{}'", node);
  const std::string path = manage::socket_path(directory, node);
  if (path.size() > manage::kSocketPathBytesMax)
    return fmt::format(
        "the control socket path {} is too long (limit: {} bytes); set WARREN_RUN_DIR to a "
        "shorter directory",
        path, manage::kSocketPathBytesMax);
  if (is_listening(context_, path)) return fmt::format("node {} is already running: it is listening on {}", node, path);
  ::unlink(path.c_str());
  if (std::string why = listen(path); !why.empty()) return why;
  path_ = path;
  pid_path_ = manage::pid_path(directory, node);
  if (!manage::write_pid(pid_path_)) {
    close();
    return fmt::format("cannot write the pid file next to {}", path);
  }
  accept();
  return {};
}

std::string ControlSocket::listen(const std::string& path) {
  error_code error;
  acceptor_.open(stream_protocol(), error);
  const mode_t before = ::umask(kOwnerOnlyUmask);
  if (!error) acceptor_.bind(stream_protocol::endpoint(path), error);
  ::umask(before);
  if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
  if (!error) return {};
  error_code ignored;
  acceptor_.close(ignored);
  return fmt::format("cannot open the control socket {}: {}", path, error.message());
}

void ControlSocket::close() {
  if (path_.empty()) return;
  error_code ignored;
  acceptor_.close(ignored);
  retry_timer_.cancel();
  ::unlink(path_.c_str());
  path_.clear();
}

void ControlSocket::accept() {
  acceptor_.async_accept([this, alive = alive_](error_code error, stream_protocol::socket socket) {
    if (!*alive || error == asio::error::operation_aborted || path_.empty()) return;
    const bool full = *client_count_ >= manage::limits::kPendingRequestsMax;
    if (!error && !full) std::make_shared<ControlConnection>(std::move(socket), on_request_, client_count_)->start();
    if (!error) return accept();
    // Probably out of file descriptors.
    retry_timer_.expires_after(kControlAcceptRetry);
    retry_timer_.async_wait([this, alive](error_code cancelled) {
      if (*alive && !cancelled) accept();
    });
  });
}

}  // namespace warren::server
