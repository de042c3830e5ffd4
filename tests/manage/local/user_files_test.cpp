#include "manage/local/user_files.hpp"

#include <doctest/doctest.h>

namespace warren::manage::user_files_test {

TEST_CASE("reading a file tells a missing one from an unreadable and an endless one") {
  CHECK(read_file_bytes("/no/such/file", 10).error().kind == FileError::Kind::missing);
  CHECK(read_file_bytes("/", 1 << 20).error().kind == FileError::Kind::unreadable);
  CHECK(read_file_bytes("/dev/zero", 1 << 20).error().text == "/dev/zero is larger than the limit of 1 MiB");
  CHECK(read_file_bytes("/dev/null", 0)->empty());
}

}  // namespace warren::manage::user_files_test
