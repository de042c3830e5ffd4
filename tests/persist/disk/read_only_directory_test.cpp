#include "persist/disk/read_only_directory.hpp"

#include <doctest/doctest.h>

#include "tests/persist/disk/temporary_directory.hpp"

namespace warren::read_only_directory_test {

using namespace warren::persist;

TEST_CASE("files can be listed and read, but not changed") {
  const persist::TemporaryDirectory place;
  persist::write_file(place.file("b"), "some bytes");
  persist::write_file(place.file("a"), "");
  ReadOnlyDirectory directory(place.file(""));
  const auto names = directory.list();
  REQUIRE(names.ok());
  CHECK(*names == std::vector<std::string>{"a", "b"});
  auto file = directory.open("b");
  REQUIRE(file.ok());
  CHECK((*file)->size() == 10);
  char bytes[20];
  CHECK(*(*file)->read(5, bytes, sizeof bytes) == 5);
  CHECK(std::string_view(bytes, 5) == "bytes");
  CHECK_FALSE((*file)->write(0, "x").ok());
  CHECK_FALSE(directory.create("c", 1).ok());
  CHECK_FALSE(directory.rename("b", "c").ok());
  CHECK_FALSE(directory.remove("b").ok());
  CHECK_FALSE(directory.open("c").ok());
  CHECK(place.file_count() == 2);
  CHECK(persist::read_file(place.file("b")) == "some bytes");
}

TEST_CASE("a missing directory is an error") {
  ReadOnlyDirectory directory("/nowhere/at/all");
  CHECK_FALSE(directory.list().ok());
  CHECK_FALSE(directory.open("a").ok());
}

}  // namespace warren::read_only_directory_test
