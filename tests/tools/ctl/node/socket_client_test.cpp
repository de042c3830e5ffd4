#include "tools/ctl/node/socket_client.hpp"

#include <doctest/doctest.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <fstream>
#include <string>
#include <thread>

#include "tests/server/admin/running_socket.hpp"

namespace warren::ctl {

using server::ResultHandler;
using server::testing::RunningSocket;

TEST_CASE("a node without a socket and a pid file is unreachable at once") {
  SocketNodeClient node_client("absent@h", {"/tmp/nowhere"});
  auto result = node_client.send_request({"ping", {}}, -1);
  REQUIRE_FALSE(result.ok());
  CHECK(result.error().kind == ConnectError::Kind::unreachable);
  CHECK(result.error().why.find("attempted to contact: [absent@h]") != std::string::npos);
  CHECK_FALSE(node_client.pid());
}

TEST_CASE("a node of another machine is reached through a node of this one") {
  RunningSocket node([](const manage::OperationRequest& request, const ResultHandler& answer) {
    if (request.node == "far@h") return answer(JsonValue("from far@h"));
    answer(manage::AdminError{"no route", manage::kUnavailable, manage::kNotForwarded, {}});
  });
  auto result = SocketNodeClient("far@h", {node.directory()}).send_request({"ping", {}}, 20'000);
  REQUIRE(result.ok());
  CHECK(**result == JsonValue("from far@h"));
  result = SocketNodeClient("lost@h", {node.directory()}).send_request({"ping", {}}, 20'000);
  REQUIRE_FALSE(result.ok());
  CHECK(result.error().kind == ConnectError::Kind::unreachable);
  CHECK(result.error().why.find(" * node a@h on this machine: no route\n") != std::string::npos);
}

TEST_CASE("the client waits for a running node without a socket") {
  RunningSocket node([](manage::OperationRequest, ResultHandler) {});
  std::ofstream(manage::pid_path(node.directory(), "b@h")) << ::getpid();
  SocketNodeClient node_client("b@h", {node.directory()});
  const std::int64_t began_ms = node_client.now_ms();
  auto result = node_client.send_request({"ping", {}}, 250);
  REQUIRE_FALSE(result.ok());
  CHECK(result.error().kind == ConnectError::Kind::timed_out);
  CHECK(node_client.now_ms() - began_ms >= 250);
  ::unlink(manage::pid_path(node.directory(), "b@h").c_str());
}

TEST_CASE("the request is sent again to a node that replaces its socket before it reads it") {
  RunningSocket node([](manage::OperationRequest, ResultHandler) {});
  std::ofstream(manage::pid_path(node.directory(), "b@h")) << ::getpid();
  const std::string path = manage::socket_path(node.directory(), "b@h");
  const int listener = ::socket(AF_UNIX, SOCK_STREAM, 0);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  REQUIRE(::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  REQUIRE(::listen(listener, 1) == 0);
  std::thread replacing([&] {
    const int client = ::accept(listener, nullptr, nullptr);
    pollfd request{client, POLLIN, 0};
    ::poll(&request, 1, -1);
    ::close(listener);
    ::unlink(path.c_str());
    ::close(client);
  });
  SocketNodeClient node_client("b@h", {node.directory()});
  auto result = node_client.send_request({"ping", {}}, 250);
  replacing.join();
  REQUIRE_FALSE(result.ok());
  CHECK(result.error().kind == ConnectError::Kind::timed_out);
  ::unlink(manage::pid_path(node.directory(), "b@h").c_str());
}

TEST_CASE("a long response arrives completely") {
  RunningSocket node(
      [](manage::OperationRequest, ResultHandler answer) { answer(JsonValue(std::string(3 << 20, 'x'))); });
  auto result = node.client().send_request({"big", {}}, 20'000);
  REQUIRE(result.ok());
  CHECK((*result)->if_string()->size() == 3u << 20);
}

}  // namespace warren::ctl
