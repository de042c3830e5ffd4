#include "tools/ctl/node/socket_client.hpp"

#include <fmt/core.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>
#include <thread>

#include "manage/protocol/limits.hpp"
#include "tools/ctl/node/find_node.hpp"

namespace warren::ctl {
namespace {

using manage::AdminResult;

constexpr std::int64_t kRestartWaitMax_ms = 10'000;
// After reset or join_cluster a node closes its cluster port for a moment, which looks like one that is down.
constexpr std::int64_t kPortWaitMax_ms = 3000;
constexpr std::int64_t kRestartPollInterval_ms = 100;

class Descriptor {
 public:
  explicit Descriptor(int number) : number_(number) {}
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }
  int number() const { return number_; }

 private:
  int number_;
};

// Returns 0 or the error number.
int connect_to(int socket, const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() > manage::kSocketPathBytesMax) return ENAMETOOLONG;
  std::memcpy(address.sun_path, path.data(), path.size());
  return ::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ? 0 : errno;
}

ConnectError broken_connection(std::string_view why) {
  return {ConnectError::Kind::broken, fmt::format("the connection to the node was lost before it responded: {}", why)};
}

bool send_all(int socket, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

// Waits until the socket is readable. False: timeout.
bool await_readable(NodeClient& clock, int socket, std::int64_t until_ms) {
  for (;;) {
    const std::int64_t left = until_ms < 0 ? -1 : std::max<std::int64_t>(0, until_ms - clock.now_ms());
    pollfd wanted{socket, POLLIN, 0};
    const int found = ::poll(&wanted, 1, static_cast<int>(std::min<std::int64_t>(left, 1 << 30)));
    if (found > 0) return true;
    if (found == 0 && left >= 0 && clock.now_ms() >= until_ms) return false;
  }
}

// Returns no line if the node closed the connection before it read the request.
Result<std::optional<std::string>, ConnectError> read_line(NodeClient& clock, int socket, std::int64_t until_ms) {
  std::string line;
  std::array<char, 64 << 10> part;
  for (;;) {
    if (!await_readable(clock, socket, until_ms)) return ConnectError{ConnectError::Kind::timed_out, {}};
    const ssize_t got = ::recv(socket, part.data(), part.size(), 0);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == ECONNRESET && line.empty()) return std::optional<std::string>();
    if (got <= 0) return broken_connection(got == 0 ? "the node closed it" : std::strerror(errno));
    const std::string_view bytes(part.data(), static_cast<std::size_t>(got));
    const std::size_t end = bytes.find('\n');
    line += bytes.substr(0, end);
    if (end != std::string_view::npos) return std::optional(std::move(line));
    if (line.size() > manage::limits::kResponseBytesMax)
      return broken_connection(
          fmt::format("the response is too long (limit: {} MiB)", manage::limits::kResponseBytesMax >> 20));
  }
}

}  // namespace

Result<AdminResult, ConnectError> SocketNodeClient::send_request(const manage::OperationRequest& request,
                                                                 std::int64_t timeout_ms) {
  if (find_run_directory(node_, directories_).empty()) {
    if (auto answer = send_through_others(request, timeout_ms)) return *std::move(answer);
    if (port_ && find_closed_directory(directories_).empty()) return send_to_port(request, timeout_ms);
  }
  std::string encoded = manage::encode_request(request);
  // The node would close the connection before it has read the request.
  if (const std::size_t limit = manage::request_bytes_max(encoded); encoded.size() > limit)
    return AdminResult(manage::AdminError{
        fmt::format("the request is too long: the limit is {} bytes", limit), manage::kUsage, {}, {}});
  encoded += '\n';
  const std::int64_t began_ms = now_ms();
  const std::int64_t until_ms = timeout_ms < 0 ? -1 : began_ms + timeout_ms;
  for (;;) {
    const Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const std::string directory = find_run_directory(node_, directories_);
    const int error = directory.empty() ? ENOENT : connect_to(socket.number(), manage::socket_path(directory, node_));
    if (error == 0) {
      const bool late = now_ms() - began_ms >= kRestartWaitMax_ms || (until_ms >= 0 && now_ms() >= until_ms);
      std::optional<std::string> line;
      if (send_all(socket.number(), encoded)) {
        auto read = read_line(*this, socket.number(), until_ms);
        if (!read) return std::move(read.error());
        line = *std::move(read);
      }
      // A starting node replaces its socket.
      if (!line && late) return broken_connection("the node did not read the request");
      if (line) {
        auto answer = manage::decode_result(*line);
        if (!answer) return broken_connection(answer.error());
        const bool again = !*answer && answer->error().kind == manage::kStarting;
        if (!again || late) return std::move(*answer);
      }
      pause_ms(kRestartPollInterval_ms);
      continue;
    }
    const std::string closed = error == EACCES     ? manage::socket_path(directory, node_)
                               : directory.empty() ? find_closed_directory(directories_)
                                                   : std::string();
    if (!closed.empty()) return ConnectError{ConnectError::Kind::denied, permission_error(node_, closed)};
    const auto process = directory.empty() ? std::nullopt : manage::read_pid(manage::pid_path(directory, node_));
    const bool returns = (error == ENOENT || error == ECONNREFUSED) && process && is_running(*process);
    if (!returns || now_ms() - began_ms >= kRestartWaitMax_ms)
      return ConnectError{ConnectError::Kind::unreachable, diagnostics(node_, std::strerror(error), directories_)};
    if (until_ms >= 0 && now_ms() >= until_ms) return ConnectError{ConnectError::Kind::timed_out, {}};
    pause_ms(kRestartPollInterval_ms);
  }
}

std::optional<Result<AdminResult, ConnectError>> SocketNodeClient::send_through_others(manage::OperationRequest request,
                                                                                       std::int64_t timeout_ms) {
  request.node = node_;
  std::string reasons;
  for (const std::string& directory : directories_)
    for (const std::string& name : manage::nodes_in(directory)) {
      auto answer = SocketNodeClient(name, {directory}).send_request(request, timeout_ms);
      if (!answer && answer.error().kind == ConnectError::Kind::unreachable) continue;
      if (!answer && answer.error().kind == ConnectError::Kind::denied) continue;
      const bool is_final = !answer || *answer || answer->error().kind != manage::kNotForwarded;
      if (is_final) return answer;
      reasons += fmt::format(" * node {} on this machine: {}\n", name, answer->error().message);
    }
  if (reasons.empty()) return std::nullopt;
  return ConnectError{ConnectError::Kind::unreachable, diagnostics(node_, {}, directories_) + reasons};
}

// A node that restarts may close the connection after the request, so that it is unknown whether that has run. So a
// ping, which may be repeated, goes first.
Result<AdminResult, ConnectError> SocketNodeClient::send_to_port(manage::OperationRequest request,
                                                                 std::int64_t timeout_ms) {
  request.node = node_;
  const std::int64_t began_ms = now_ms();
  std::int64_t wait_ms = kPortWaitMax_ms;
  for (;; pause_ms(kRestartPollInterval_ms)) {
    const Result<AdminResult, ConnectError> pong = call_cluster_port(*port_, {"ping", {}, node_}, timeout_ms);
    if (pong) return call_cluster_port(*port_, request, timeout_ms);
    const auto& [kind, why, is_starting] = pong.error();
    if (kind == ConnectError::Kind::timed_out) return pong;
    if (kind == ConnectError::Kind::denied)
      return ConnectError{ConnectError::Kind::denied,
                          fmt::format("Error: unable to perform an operation on node '{}': {}.\n\nRun this command "
                                      "with that node's Erlang cookie (see --erlang-cookie).\n",
                                      node_, why)};
    // A node that has answered runs, and gets as much time as at its control socket.
    if (is_starting) wait_ms = kRestartWaitMax_ms;
    if (now_ms() - began_ms >= (timeout_ms < 0 ? wait_ms : std::min(timeout_ms, wait_ms)))
      return ConnectError{ConnectError::Kind::unreachable,
                          diagnostics(node_, {}, directories_) +
                              fmt::format(" * cluster port {}:{}: {}\n", port_->host, port_->port, why)};
  }
}

// Asks the system which process listens, because the pid file may be outdated.
std::optional<std::int64_t> SocketNodeClient::pid() {
  const std::string directory = find_run_directory(node_, directories_);
  if (directory.empty()) return std::nullopt;
  const Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int error = connect_to(socket.number(), manage::socket_path(directory, node_));
  // For a moment, a node that restarts after reset or join_cluster has no socket, or one that does not listen.
  if (error == ENOENT || error == ECONNREFUSED) {
    const std::optional<std::int64_t> process = manage::read_pid(manage::pid_path(directory, node_));
    return process && is_running(*process) ? process : std::nullopt;
  }
  ucred peer{};
  socklen_t bytes = sizeof peer;
  if (error != 0 || ::getsockopt(socket.number(), SOL_SOCKET, SO_PEERCRED, &peer, &bytes) != 0 || peer.pid <= 0)
    return std::nullopt;
  return peer.pid;
}

std::optional<std::int64_t> SocketNodeClient::read_pid(const std::string& file) { return manage::read_pid(file); }

bool SocketNodeClient::is_running(std::int64_t process) { return manage::is_process_running(process); }

std::int64_t SocketNodeClient::now_ms() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

void SocketNodeClient::pause_ms(std::int64_t time_ms) {
  std::this_thread::sleep_for(std::chrono::milliseconds(time_ms));
}

}  // namespace warren::ctl
