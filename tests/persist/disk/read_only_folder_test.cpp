#include "persist/disk/read_only_folder.hpp"

#include <doctest/doctest.h>

#include "tests/persist/disk/temporary_folder.hpp"

namespace warren::read_only_folder_test {

using namespace warren::persist;

TEST_CASE("files can be listed and read, but not changed") {
  const persist::TemporaryFolder place;
  persist::write_file(place.file("b"), "some bytes");
  persist::write_file(place.file("a"), "");
  ReadOnlyFolder folder(place.file(""));
  const auto names = folder.list();
  REQUIRE(names.ok());
  CHECK(*names == std::vector<std::string>{"a", "b"});
  auto file = folder.open("b");
  REQUIRE(file.ok());
  CHECK((*file)->size() == 10);
  char bytes[20];
  CHECK(*(*file)->read(5, bytes, sizeof bytes) == 5);
  CHECK(std::string_view(bytes, 5) == "bytes");
  CHECK_FALSE((*file)->write(0, "x").ok());
  CHECK_FALSE(folder.create("c", 1).ok());
  CHECK_FALSE(folder.rename("b", "c").ok());
  CHECK_FALSE(folder.remove("b").ok());
  CHECK_FALSE(folder.open("c").ok());
  CHECK(place.file_count() == 2);
  CHECK(persist::read_file(place.file("b")) == "some bytes");
}

TEST_CASE("a missing directory is an error") {
  ReadOnlyFolder folder("/nowhere/at/all");
  CHECK_FALSE(folder.list().ok());
  CHECK_FALSE(folder.open("a").ok());
}

}  // namespace warren::read_only_folder_test
