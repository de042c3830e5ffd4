#include "server/admin/startup_socket.hpp"

#include <doctest/doctest.h>

#include "manage/core/operation_table.hpp"
#include "manage/protocol/operation.hpp"
#include "tests/persist/disk/temporary_directory.hpp"
#include "tools/ctl/node/socket_client.hpp"

namespace warren::startup_socket_test {

struct StartingNode {
  static server::Settings named(std::string name) {
    server::Settings settings;
    settings.name = std::move(name);
    return settings;
  }
  auto send(std::string_view operation, int timeout_ms = 30'000) {
    return ctl::SocketNodeClient("a@h", {run_dir.path()}).send_request({std::string(operation), {}}, timeout_ms);
  }
  // The client repeats a request to a starting node until its timeout.
  bool accepts(std::string_view operation) {
    const auto result = send(operation, 200);
    return result.ok() && result->ok();
  }

  persist::TemporaryDirectory run_dir;
  server::StartupSocket socket{named("a@h"), run_dir.path()};
};

TEST_CASE_FIXTURE(StartingNode, "a node that reads its data accepts no command that it would forget") {
  CHECK_FALSE(accepts("force_boot"));
  CHECK_FALSE(accepts("stop_app"));
  CHECK_FALSE(socket.is_forced());
}

TEST_CASE_FIXTURE(StartingNode, "force_boot ends the wait for other nodes") {
  socket.set_status("node b@h", {"b@h"});
  CHECK(send("force_boot").value().ok());
  CHECK(socket.is_forced());
}

TEST_CASE_FIXTURE(StartingNode, "stop_app holds beyond the search for a cluster, unless a later command cancels it") {
  socket.set_status("node b@h", {"b@h"});
  CHECK(send("stop_app").value().ok());
  SUBCASE("no later command") { CHECK_FALSE(socket.end_search()); }
  SUBCASE("start_app") {
    CHECK(send("start_app").value().error().kind == "waiting");
    CHECK(socket.end_search());
  }
  SUBCASE("force_boot") {
    CHECK(send("force_boot").value().ok());
    CHECK(socket.end_search());
  }
  CHECK_FALSE(accepts("stop_app"));
}

TEST_CASE_FIXTURE(StartingNode, "a waiting node responds to every operation, and doctor says what it waits for") {
  socket.set_status("node b@h", {"b@h"});
  for (const manage::Operation& operation : manage::operations())
    if (operation.name != "stop") CHECK_MESSAGE(send(operation.name).ok(), operation.name);
  CHECK(to_json(send("doctor").value().value()).find("It is waiting for node b@h") != std::string::npos);
}

}  // namespace warren::startup_socket_test
