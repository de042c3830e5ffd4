#include "persist/disk/disk_file.hpp"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <utility>

#include "tests/persist/disk/temporary_directory.hpp"
#include "tests/persist/memory_directory.hpp"

namespace warren::disk_file_test {

using namespace warren::persist;

TEST_CASE("a full device returns no_space") {
  DiskFile file("/dev/full", FileDescriptor(::open("/dev/full", O_RDWR)));
  const IoResult outcome = file.write(0, "x");
  REQUIRE_FALSE(outcome.ok());
  CHECK(outcome.error().kind == IoErrorKind::no_space);
  CHECK(outcome.error().message == "cannot write /dev/full: No space left on device");
}

TEST_CASE("failed writes, fsyncs and reads return errors") {
  DiskFile file("closed", FileDescriptor());
  CHECK(file.write(0, "x").error().message == "cannot write closed: Bad file descriptor");
  CHECK(file.sync().error().message == "cannot fsync closed: Bad file descriptor");
  char byte;
  CHECK(file.read(0, &byte, 1).error().message == "cannot read closed: Bad file descriptor");
  CHECK(file.fill(1).error().message == "cannot allocate space for closed: Bad file descriptor");
  CHECK(file.size() == 0);
}

TEST_CASE("start_writeback changes no bytes and reports no errors") {
  const TemporaryDirectory directory;
  const std::string path = directory.path() + "/file";
  DiskFile file(path, FileDescriptor(::open(path.c_str(), O_RDWR | O_CREAT, 0600)));
  REQUIRE(file.write(0, "some bytes").ok());
  file.start_writeback(0, 10);
  file.start_writeback(5000, 10);
  CHECK(file.size() == 10);
  CHECK(file.sync().ok());
  std::string back(10, ' ');
  CHECK(*file.read(0, back.data(), 10) == 10);
  CHECK(back == "some bytes");
  DiskFile("closed", FileDescriptor()).start_writeback(0, 10);
}

TEST_CASE("write_pieces joins more pieces than one system call accepts") {
  const TemporaryDirectory directory;
  const std::string path = directory.path() + "/file";
  DiskFile file(path, FileDescriptor(::open(path.c_str(), O_RDWR | O_CREAT, 0600)));
  const std::string_view kinds[] = {"a", "", "bcd"};
  std::vector<std::string_view> pieces;
  std::string expected(7, '\0');
  for (int i = 0; i < 2500; ++i) expected += pieces.emplace_back(kinds[i % 3]);
  REQUIRE(file.write_pieces(7, pieces).ok());
  std::string back(file.size(), ' ');
  CHECK(*file.read(0, back.data(), back.size()) == expected.size());
  CHECK(back == expected);
  DiskFile full("/dev/full", FileDescriptor(::open("/dev/full", O_RDWR)));
  CHECK(full.write_pieces(0, pieces).error().kind == IoErrorKind::no_space);
}

TEST_CASE("a descriptor is closed once") {
  int number = -1;
  {
    FileDescriptor first(::open("/dev/null", O_RDONLY));
    REQUIRE(first.is_open());
    number = first.number();
    const FileDescriptor second(std::move(first));
    CHECK(second.number() == number);
    CHECK(::fcntl(number, F_GETFD) != -1);
  }
  CHECK(::fcntl(number, F_GETFD) == -1);
}

TEST_CASE("a full disk, a used up quota and a limited file size return no_space, other errors do not") {
  CHECK(errno_error("write", "x", ENOSPC).kind == IoErrorKind::no_space);
  CHECK(errno_error("write", "x", EDQUOT).kind == IoErrorKind::no_space);
  CHECK(errno_error("write", "x", EFBIG).kind == IoErrorKind::no_space);
  CHECK(errno_error("write", "x", EIO).kind == IoErrorKind::failed);
  CHECK(errno_error("write", "x", EIO).message == "cannot write x: Input/output error");
}

TEST_CASE("zeros are written up to the given size, and fsynced in parts") {
  constexpr std::size_t kSynced = 4 << 20;
  constexpr std::size_t kBytes = kSynced + 100;
  MemoryDirectory directory;
  const auto file = directory.create("file", kBytes + 1);
  REQUIRE(file.value()->write(0, std::string(kBytes + 1, 'x')).ok());
  REQUIRE(write_zeros(*file.value(), kBytes).ok());
  CHECK(directory.bytes("file").find('x') == kBytes);
  directory.lose_power();
  CHECK(directory.bytes("file").find('x') == kSynced);
}

TEST_CASE("a large file gets all its space at once, and reads as zeros") {
  constexpr std::uint64_t kBytes = 5 << 20;
  const TemporaryDirectory directory;
  const std::string path = directory.path() + "/file";
  DiskFile file(path, FileDescriptor(::open(path.c_str(), O_RDWR | O_CREAT, 0600)));
  REQUIRE(file.fill(kBytes).ok());
  CHECK(file.size() == kBytes);
  CHECK(file.allocated_bytes() >= kBytes);
  std::string bytes(kBytes, 'x');
  CHECK(file.read(0, bytes.data(), kBytes).value() == kBytes);
  CHECK(bytes.find_first_not_of('\0') == std::string::npos);
}

TEST_CASE("an interrupted system call is repeated") {
  int calls = 0;
  errno = 0;
  const int result = retry_on_eintr([&] {
    errno = EINTR;
    return ++calls < 3 ? -1 : 7;
  });
  CHECK(result == 7);
  CHECK(calls == 3);
}

}  // namespace warren::disk_file_test
