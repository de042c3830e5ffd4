#include "manage/local/run_directory.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>

namespace warren::manage {
namespace {

struct Directory {
  Directory() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  ~Directory() { (void)std::system(("rm -rf " + path).c_str()); }
  std::string path = "/tmp/run_directory_test.XXXXXX";
};

void touch(const std::string& path, std::string_view text = "") { std::ofstream(path) << text; }

}  // namespace

TEST_CASE("a configured run directory is the only one") {
  CHECK(run_directories([](const char* name) -> const char* {
          return std::string_view(name) == "WARREN_RUN_DIR" ? "/r" : nullptr;
        }) == std::vector<std::string>{"/r"});
}

TEST_CASE("without configuration the directories of the system, of the user and in /tmp are searched") {
  const std::vector<std::string> directories = run_directories([](const char* name) -> const char* {
    return std::string_view(name) == "XDG_RUNTIME_DIR" ? "/run/user/7" : nullptr;
  });
  CHECK(directories ==
        std::vector<std::string>{"/run/warren", "/run/user/7/warren", "/tmp/warren-" + std::to_string(::getuid())});
}

TEST_CASE("a run directory is created for its owner only, and the first writable one is used") {
  const Directory directory;
  const std::string made = directory.path + "/run";
  CHECK(make_run_directory({"/proc/nowhere/run", made, directory.path}) == made);
  struct stat facts;
  REQUIRE(::stat(made.c_str(), &facts) == 0);
  CHECK((facts.st_mode & 0777) == 0700);
  CHECK(make_run_directory({made}) == made);
  CHECK(make_run_directory({"/proc/nowhere/run"}).empty());
}

TEST_CASE("a directory in /tmp that other users can write is not trusted") {
  const std::string directory = "/tmp/warren-test-" + std::to_string(::getpid());
  REQUIRE(::mkdir(directory.c_str(), 0700) == 0);
  CHECK(is_private(directory));
  REQUIRE(::chmod(directory.c_str(), 0777) == 0);
  CHECK_FALSE(is_private(directory));
  CHECK(make_run_directory({directory}).empty());
  CHECK(nodes_in(directory).empty());
  REQUIRE(::rmdir(directory.c_str()) == 0);
  REQUIRE(::symlink("/tmp", directory.c_str()) == 0);
  CHECK_FALSE(is_private(directory));
  ::unlink(directory.c_str());
  CHECK_FALSE(is_private(directory));
}

TEST_CASE("node names must be valid file names") {
  for (const char* good : {"warren@localhost", "a", "w-1@h.example.org"}) CHECK(is_valid_node_name(good));
  for (const char* bad : {"", "a/b", "..", ".hidden", "a b", "a\nb"}) CHECK_FALSE(is_valid_node_name(bad));
  CHECK_FALSE(is_valid_node_name(std::string(200, 'x')));
}

TEST_CASE("nodes are found by their sockets") {
  const Directory directory;
  touch(socket_path(directory.path, "b@h"));
  touch(socket_path(directory.path, "a@h"));
  touch(pid_path(directory.path, "c@h"));
  CHECK(nodes_in(directory.path) == std::vector<std::string>{"a@h", "b@h"});
  CHECK(nodes_in(directory.path + "/nowhere").empty());
}

TEST_CASE("a pid file is read, and an invalid one is rejected") {
  const Directory directory;
  const std::string path = directory.path + "/x.pid";
  CHECK_FALSE(read_pid(path));
  touch(path, "123\n");
  CHECK(*read_pid(path) == 123);
  touch(path, "-5");
  CHECK_FALSE(read_pid(path));
  touch(path, "abc");
  CHECK_FALSE(read_pid(path));
}

TEST_CASE("this process runs, and an impossible one does not") {
  CHECK(is_process_running(::getpid()));
  CHECK_FALSE(is_process_running(0x7fffffff));
}

}  // namespace warren::manage
