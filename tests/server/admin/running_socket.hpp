// A control socket with its own thread, and clients for it.
#pragma once

#include <doctest/doctest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "manage/local/run_directory.hpp"
#include "server/admin/control_socket.hpp"
#include "tools/ctl/node/socket_client.hpp"

namespace warren::server::testing {

// The socket of node "a@h" in its own run directory.
class RunningSocket {
 public:
  explicit RunningSocket(RequestHandler on_request) : socket_(context_, std::move(on_request)) {
    REQUIRE(::mkdtemp(directory_.data()) != nullptr);
    REQUIRE(socket_.open(directory_, "a@h").empty());
    thread_ = std::thread([this] { context_.run(); });
  }
  ~RunningSocket() {
    boost::asio::post(context_, [this] {
      socket_.close();
      context_.stop();
    });
    thread_.join();
    ::rmdir(directory_.c_str());
  }

  const std::string& directory() const { return directory_; }
  ctl::SocketNodeClient client() const { return {"a@h", {directory_}}; }

 private:
  std::string directory_ = "/tmp/control_test.XXXXXX";
  boost::asio::io_context context_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_guard_{context_.get_executor()};
  ControlSocket socket_;
  std::thread thread_;
};

// A client that can violate the protocol.
class RawClient {
 public:
  explicit RawClient(const RunningSocket& node) : socket_(::socket(AF_UNIX, SOCK_STREAM, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    const std::string path = manage::socket_path(node.directory(), "a@h");
    std::memcpy(address.sun_path, path.data(), path.size());
    REQUIRE(::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  }
  ~RawClient() { ::close(socket_); }

  void send(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent <= 0) return;
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
  }
  // Returns the next line, or an empty string if the connection is closed.
  std::string read_line() {
    std::string text;
    for (char c = 0; ::recv(socket_, &c, 1, 0) == 1 && c != '\n';) text += c;
    return text;
  }

 private:
  int socket_;
};

}  // namespace warren::server::testing
