// Files of a POSIX file system: descriptors, errors of system calls, and the interface of persist/file.hpp.
#pragma once

#include <cerrno>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "persist/file.hpp"

namespace warren::persist {

// Owns a file descriptor. Movable.
class FileDescriptor {
 public:
  explicit FileDescriptor(int number = -1) : number_(number) {}
  FileDescriptor(FileDescriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  FileDescriptor& operator=(FileDescriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~FileDescriptor();

  int number() const { return number_; }
  bool is_open() const { return number_ >= 0; }

 private:
  int number_;
};

// Returns the error "cannot <what> <path>: <text of the error>". Requires: `error` is an errno.
IoError errno_error(std::string_view what, std::string_view path, int error);

// Repeats a system call while a signal interrupts it.
template <class Call>
auto retry_on_eintr(Call call) {
  for (;;)
    if (const auto result = call(); result != -1 || errno != EINTR) return result;
}

class DiskFile : public File {
 public:
  // `path` is used in error messages.
  DiskFile(std::string path, FileDescriptor file) : path_(std::move(path)), file_(std::move(file)) {}

  IoResult write(std::uint64_t offset, std::string_view bytes) override;
  IoResult write_pieces(std::uint64_t offset, std::span<const std::string_view> pieces) override;
  IoResult sync() override;
  void start_writeback(std::uint64_t offset, std::uint64_t bytes) override;
  Result<std::uint64_t, IoError> read(std::uint64_t offset, char* to, std::uint64_t bytes) override;
  std::uint64_t size() const override;
  void preallocate(std::uint64_t offset, std::uint64_t bytes) override;
  void deallocate(std::uint64_t offset, std::uint64_t bytes) override;
  std::uint64_t allocated_bytes() const override;

  // Allocates `bytes` of disk space, which reads as zeros. Only a small file is also overwritten with write_zeros(),
  // because the caller waits. Not durable before sync().
  IoResult fill(std::uint64_t bytes);

 private:
  std::string path_;
  FileDescriptor file_;
};

// Overwrites the first bytes of a file with zeros. A later fsync of a few bytes is then faster, because the file system
// has no extents to update. Calls fsync every 2 MiB, so that fsyncs of other files never wait for more, but not after
// the last bytes.
IoResult write_zeros(File& file, std::uint64_t bytes);

}  // namespace warren::persist
