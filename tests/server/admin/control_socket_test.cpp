#include "server/admin/control_socket.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <future>

#include "manage/local/run_directory.hpp"
#include "tests/server/admin/running_socket.hpp"

namespace warren::server::testing {

TEST_CASE("a request gets its response") {
  RunningSocket node([](manage::OperationRequest request, ResultHandler answer) {
    CHECK(request.operation == "ping");
    answer(JsonValue("Ping succeeded"));
  });
  auto result = node.client().send_request({"ping", {}}, 5000);
  REQUIRE(result.ok());
  CHECK(**result == JsonValue("Ping succeeded"));
}

TEST_CASE("only the owner can use the socket, and socket and pid file disappear with the node") {
  std::string socket, pid_file;
  {
    RunningSocket node([](manage::OperationRequest, ResultHandler) {});
    socket = manage::socket_path(node.directory(), "a@h");
    pid_file = manage::pid_path(node.directory(), "a@h");
    struct stat facts;
    REQUIRE(::stat(socket.c_str(), &facts) == 0);
    CHECK((facts.st_mode & 0777) == 0600);
    CHECK(manage::read_pid(pid_file) == std::optional<std::int64_t>(::getpid()));
    CHECK(node.client().pid() == std::optional<std::int64_t>(::getpid()));
  }
  CHECK(::access(socket.c_str(), F_OK) != 0);
  CHECK(::access(pid_file.c_str(), F_OK) != 0);
}

TEST_CASE("the socket of a dead node is replaced, that of a running node is not") {
  boost::asio::io_context context;
  RunningSocket node([](manage::OperationRequest, ResultHandler) {});
  ControlSocket second(context, [](manage::OperationRequest, ResultHandler) {});
  CHECK(second.open(node.directory(), "a@h").find("already running") != std::string::npos);
  const std::string left_behind = manage::socket_path(node.directory(), "b@h");
  std::ofstream(left_behind) << "";
  CHECK(second.open(node.directory(), "b@h").empty());
}

TEST_CASE("open() returns the reason of a failure") {
  boost::asio::io_context context;
  ControlSocket socket(context, [](manage::OperationRequest, ResultHandler) {});
  CHECK(socket.open("/proc/nowhere", "a@h").find("cannot open the control socket /proc/nowhere/a@h.sock") == 0);
  CHECK(socket.open("/tmp", "a/h") == "invalid node name 'a/h'");
  CHECK(socket.open("/tmp/" + std::string(100, 'x'), "a@h").find("too long") != std::string::npos);
}

TEST_CASE("a slow response does not delay other clients") {
  std::promise<ResultHandler> slow;
  RunningSocket node([&](manage::OperationRequest request, ResultHandler answer) {
    if (request.operation == "slow")
      slow.set_value(std::move(answer));
    else
      answer(JsonValue(1));
  });
  CHECK(node.client().send_request({"slow", {}}, 50).error().kind == ctl::ConnectError::Kind::timed_out);
  CHECK(node.client().send_request({"fast", {}}, 5000).ok());
  const ResultHandler answer = slow.get_future().get();
  answer(JsonValue(2));  // the client has disconnected
  answer(JsonValue(3));
  CHECK(node.client().send_request({"fast", {}}, 5000).ok());
}

}  // namespace warren::server::testing
