#include "tools/ctl/node/find_node.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

namespace warren::ctl {
namespace {

struct Directory {
  Directory() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  ~Directory() { (void)std::system(("rm -rf " + path).c_str()); }
  void add(const std::string& file, std::string_view text = "") const { std::ofstream(path + "/" + file) << text; }
  std::string path = "/tmp/find_node_test.XXXXXX";
};

const char* no_environment(const char*) { return nullptr; }
const char* environment_with_node(const char* name) {
  return std::string_view(name) == "WARREN_NODENAME" ? "env@h" : nullptr;
}

}  // namespace

TEST_CASE("the node is the named one, else that of the environment, else the only one, else the default") {
  const Directory directory;
  CHECK(resolve_node_name("a@h", false, environment_with_node, {directory.path}) == "a@h");
  CHECK(resolve_node_name("", false, environment_with_node, {directory.path}) == "env@h");
  CHECK(resolve_node_name("", false, no_environment, {directory.path}) == manage::default_node_name());
  directory.add("only@h.sock");
  CHECK(resolve_node_name("", false, no_environment, {directory.path}) == "only@h");
  directory.add("other@h.sock");
  CHECK(resolve_node_name("", false, no_environment, {directory.path}) == manage::default_node_name());
}

TEST_CASE("a name without a host gets that of this machine") {
  const Directory directory;
  const std::string default_name = manage::default_node_name();
  const std::string host = default_name.substr(default_name.find('@') + 1);
  const std::string short_host = host.substr(0, host.find('.'));
  CHECK(resolve_node_name("w1", false, no_environment, {directory.path}) == "w1@" + short_host);
  CHECK(resolve_node_name("w1", true, no_environment, {directory.path}) == "w1@" + host);
  CHECK(resolve_node_name("rabbit", false, no_environment, {directory.path}) == "rabbit@" + short_host);
  directory.add(default_name + ".sock");
  CHECK(resolve_node_name("rabbit", false, no_environment, {directory.path}) == default_name);
  directory.add("rabbit@" + host + ".sock");
  CHECK(resolve_node_name("rabbit", false, no_environment, {directory.path}) == "rabbit@" + host);
}

TEST_CASE("a node's directory has its socket or its pid file") {
  const Directory first, second;
  second.add("a@h.sock");
  second.add("b@h.pid", "1");
  CHECK(find_run_directory("a@h", {first.path, second.path}) == second.path);
  CHECK(find_run_directory("b@h", {first.path, second.path}) == second.path);
  CHECK(find_run_directory("c@h", {first.path, second.path}).empty());
}

TEST_CASE("diagnostics list every check and its result") {
  const Directory directory;
  const std::string absent = diagnostics("b@h", "No such file or directory", {directory.path});
  CHECK(
      absent.starts_with("Error: unable to perform an operation on node 'b@h'. Please see diagnostics information and "
                         "suggestions below.\n"));
  CHECK(absent.find("DIAGNOSTICS\n===========\n\nattempted to contact: [b@h]\n") != std::string::npos);
  CHECK(absent.find("not running at all") != std::string::npos);
  directory.add("b@h.sock");
  directory.add("b@h.pid", "2147483647");
  const std::string dead = diagnostics("b@h", "Connection refused", {directory.path});
  CHECK(dead.find("b@h.sock: Connection refused\n") != std::string::npos);
  CHECK(dead.find("process 2147483647") != std::string::npos);
  CHECK(dead.find("not running at all") != std::string::npos);
}

TEST_CASE("a directory is closed if it exists and the user may not enter it") {
  const Directory directory;
  CHECK(find_closed_directory({directory.path, directory.path + "/absent"}).empty());
  REQUIRE(::chmod(directory.path.c_str(), 0) == 0);
  const std::string expected = ::getuid() == 0 ? std::string() : directory.path;
  CHECK(find_closed_directory({directory.path}) == expected);
  CHECK(::chmod(directory.path.c_str(), 0700) == 0);
  const std::string text = permission_error("a@h", directory.path);
  CHECK(text.find("permission denied") != std::string::npos);
  CHECK(text.find(directory.path + ", which belongs to user ") != std::string::npos);
}

}  // namespace warren::ctl
