#include "server/admin/startup_socket.hpp"

#include <doctest/doctest.h>

#include "tests/persist/disk/temporary_folder.hpp"
#include "tools/ctl/node/socket_client.hpp"

namespace warren::startup_socket_test {

struct StartingNode {
  static node::Settings named(std::string name) {
    node::Settings settings;
    settings.name = std::move(name);
    return settings;
  }
  bool accepts(const char* operation) {
    constexpr int kTimeout_ms = 200;
    const auto result = ctl::SocketNodeClient("a@h", {run_dir.path()}).send_request({operation, {}}, kTimeout_ms);
    return result.ok() && result->ok();
  }

  persist::TemporaryFolder run_dir;
  server::StartupSocket socket{named("a@h"), run_dir.path()};
};

TEST_CASE_FIXTURE(StartingNode, "a node that reads its data accepts no command that it would forget") {
  CHECK_FALSE(accepts("force_boot"));
  CHECK_FALSE(accepts("stop_app"));
  CHECK_FALSE(socket.is_forced());
}

TEST_CASE_FIXTURE(StartingNode, "force_boot ends the wait for other nodes") {
  socket.set_status("node b@h", {"b@h"});
  CHECK(ctl::SocketNodeClient("a@h", {run_dir.path()}).send_request({"force_boot", {}}, 30'000).value().ok());
  CHECK(socket.is_forced());
}

}  // namespace warren::startup_socket_test
