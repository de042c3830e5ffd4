#include "persist/disk/disk_directory.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>

#include <string>
#include <vector>

#include "tests/persist/disk/temporary_directory.hpp"
#include "tests/persist/wal/random_wal.hpp"

namespace warren::disk_directory_test {

using namespace warren::persist;

TEST_CASE("missing directories are created, existing ones are opened") {
  TemporaryDirectory temporary;
  const std::string path = temporary.path() + "/a/b/c";
  CHECK(DiskDirectory::open(path).ok());
  CHECK(DiskDirectory::open(path + "/").ok());
  auto directory = DiskDirectory::open(path);
  REQUIRE(directory.ok());
  CHECK((*directory)->list().value().empty());
}

TEST_CASE("opening fails with the path if a file has the name of a directory") {
  TemporaryDirectory temporary;
  auto directory = DiskDirectory::open(temporary.path());
  REQUIRE(directory.ok());
  REQUIRE((*directory)->create("file", 10).ok());
  const auto refused = DiskDirectory::open(temporary.path() + "/file/below");
  REQUIRE_FALSE(refused.ok());
  CHECK(refused.error().kind == IoErrorKind::failed);
  CHECK(refused.error().message == "cannot create the directory " + temporary.path() + "/file/below: Not a directory");
}

TEST_CASE("a new file has allocated space and only zeros") {
  TemporaryDirectory temporary;
  auto directory = DiskDirectory::open(temporary.path());
  REQUIRE(directory.ok());
  auto file = (*directory)->create("3.0", 3'000'000);
  REQUIRE(file.ok());
  CHECK((*file)->size() == 3'000'000);
  std::string bytes(3'000'100, 'x');
  CHECK((*file)->read(0, bytes.data(), bytes.size()).value() == 3'000'000);
  CHECK(bytes.find_first_not_of('\0') == 3'000'000);
  struct stat status {};
  REQUIRE(::stat((temporary.path() + "/3.0").c_str(), &status) == 0);
  CHECK(status.st_blocks * 512 >= 3'000'000);
  const auto again = (*directory)->create("3.0", 10);
  REQUIRE_FALSE(again.ok());
  CHECK(again.error().message == "cannot create " + temporary.path() + "/3.0: File exists");
}

TEST_CASE("files are written, read, listed in order, renamed and removed") {
  TemporaryDirectory temporary;
  auto opened = DiskDirectory::open(temporary.path());
  REQUIRE(opened.ok());
  Directory& directory = **opened;
  REQUIRE(directory.create("b", 100).ok());
  REQUIRE(directory.create("a", 100).ok());
  auto file = directory.open("b");
  REQUIRE(file.ok());
  CHECK((*file)->write(90, "0123456789abc").ok());
  CHECK((*file)->sync().ok());
  CHECK((*file)->size() == 103);
  char bytes[10];
  CHECK((*file)->read(95, bytes, sizeof bytes).value() == 8);
  CHECK(std::string(bytes, 8) == "56789abc");
  CHECK((*file)->read(200, bytes, sizeof bytes).value() == 0);
  CHECK(directory.list().value() == std::vector<std::string>{"a", "b"});
  CHECK(directory.rename("b", "a").ok());
  CHECK(directory.list().value() == std::vector<std::string>{"a"});
  CHECK(directory.open("a").value()->size() == 103);
  CHECK(directory.remove("a").ok());
  CHECK(directory.list().value().empty());
  CHECK(directory.remove("a").error().message == "cannot remove " + temporary.path() + "/a: No such file or directory");
  CHECK(directory.rename("a", "b").error().message ==
        "cannot rename " + temporary.path() + "/a: No such file or directory");
  CHECK(directory.open("a").error().message == "cannot open " + temporary.path() + "/a: No such file or directory");
}

TEST_CASE("a file without enough space is not left behind") {
  TemporaryDirectory temporary;
  auto directory = DiskDirectory::open(temporary.path());
  REQUIRE(directory.ok());
  const auto refused = (*directory)->create("huge", std::uint64_t{1} << 60);
  REQUIRE_FALSE(refused.ok());
  CHECK((*directory)->list().value().empty());
}

TEST_CASE("a WAL works on a real file system") {
  TemporaryDirectory temporary;
  std::vector<std::string> written;
  for (int life = 0; life < 3; ++life) {
    auto directory = DiskDirectory::open(temporary.path());
    REQUIRE(directory.ok());
    WalWriter writer = open_writer(**directory, small_settings(65'536));
    for (int i = 0; i < 30; ++i) {
      written.push_back(numbered_payload(life * 30 + i, 3000));
      append(writer, written.back());
    }
    sync(writer);
    CHECK(writer.durable_lsn() == writer.next_lsn());
    CHECK(read_all(**directory).payloads == written);
  }
}

TEST_CASE("a directory can be locked again after its lock is released") {
  TemporaryDirectory temporary;
  {
    const auto lock = DirectoryLock::take(temporary.path());
    REQUIRE(lock.ok());
    const auto second = DirectoryLock::take(temporary.path());
    REQUIRE_FALSE(second.ok());
    CHECK(second.error().message ==
          "the data directory " + temporary.path() +
              " is in use by another running node: stop that node, or configure another directory for this node");
  }
  CHECK(DirectoryLock::take(temporary.path()).ok());
}

TEST_CASE("a missing directory cannot be locked") {
  const auto lock = DirectoryLock::take("/nowhere/at/all");
  REQUIRE_FALSE(lock.ok());
  CHECK(lock.error().message == "cannot open /nowhere/at/all/lock: No such file or directory");
}

}  // namespace warren::disk_directory_test
