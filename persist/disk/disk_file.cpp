#include "persist/disk/disk_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <system_error>
#include <vector>

namespace warren::persist {

FileDescriptor::~FileDescriptor() {
  if (number_ >= 0) ::close(number_);
}

IoError errno_error(std::string_view what, std::string_view path, int error) {
  const bool full = error == ENOSPC || error == EDQUOT || error == EFBIG;
  return {full ? IoErrorKind::no_space : IoErrorKind::failed,
          fmt::format("cannot {} {}: {}", what, path, std::system_category().message(error))};
}

IoResult DiskFile::write(std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t done = retry_on_eintr(
        [&] { return ::pwrite(file_.number(), bytes.data(), bytes.size(), static_cast<off_t>(offset)); });
    if (done < 0) return errno_error("write", path_, errno);
    if (done == 0) return errno_error("write", path_, EIO);
    bytes.remove_prefix(static_cast<std::size_t>(done));
    offset += static_cast<std::uint64_t>(done);
  }
  return Done{};
}

IoResult DiskFile::write_pieces(std::uint64_t offset, std::span<const std::string_view> pieces) {
  std::vector<iovec> vectors;
  while (!pieces.empty()) {
    const std::span<const std::string_view> next = pieces.first(std::min<std::size_t>(pieces.size(), IOV_MAX));
    pieces = pieces.subspan(next.size());
    vectors.clear();
    for (const std::string_view piece : next) vectors.push_back({const_cast<char*>(piece.data()), piece.size()});
    const ssize_t done = retry_on_eintr([&] {
      return ::pwritev(file_.number(), vectors.data(), static_cast<int>(vectors.size()), static_cast<off_t>(offset));
    });
    if (done < 0) return errno_error("write", path_, errno);
    // After a short write, write() completes the rest or reports the cause.
    auto written = static_cast<std::size_t>(done);
    for (const std::string_view piece : next) {
      const std::size_t skipped = std::min(written, piece.size());
      written -= skipped;
      if (IoResult outcome = write(offset + skipped, piece.substr(skipped)); !outcome) return outcome;
      offset += piece.size();
    }
  }
  return Done{};
}

IoResult DiskFile::sync() {
  if (retry_on_eintr([&] { return ::fdatasync(file_.number()); }) != 0) return errno_error("fsync", path_, errno);
  return Done{};
}

void DiskFile::start_writeback(std::uint64_t offset, std::uint64_t bytes) {
  // Does not wait for the disk. Errors are reported by sync().
  (void)::sync_file_range(file_.number(), static_cast<off_t>(offset), static_cast<off_t>(bytes), SYNC_FILE_RANGE_WRITE);
}

Result<std::uint64_t, IoError> DiskFile::read(std::uint64_t offset, char* to, std::uint64_t bytes) {
  std::uint64_t got = 0;
  while (got < bytes) {
    const ssize_t done = retry_on_eintr(
        [&] { return ::pread(file_.number(), to + got, bytes - got, static_cast<off_t>(offset + got)); });
    if (done < 0) return errno_error("read", path_, errno);
    if (done == 0) break;
    got += static_cast<std::uint64_t>(done);
  }
  return got;
}

std::uint64_t DiskFile::size() const {
  struct stat status {};
  return ::fstat(file_.number(), &status) == 0 ? static_cast<std::uint64_t>(status.st_size) : 0;
}

void DiskFile::preallocate(std::uint64_t offset, std::uint64_t bytes) {
  (void)::fallocate(file_.number(), 0, static_cast<off_t>(offset), static_cast<off_t>(bytes));
}

void DiskFile::deallocate(std::uint64_t offset, std::uint64_t bytes) {
  (void)::fallocate(file_.number(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset),
                    static_cast<off_t>(bytes));
}

std::uint64_t DiskFile::allocated_bytes() const {
  constexpr std::uint64_t kBlockBytes = 512;  // the unit of st_blocks on every file system
  struct stat status {};
  return ::fstat(file_.number(), &status) == 0 ? static_cast<std::uint64_t>(status.st_blocks) * kBlockBytes : 0;
}

IoResult DiskFile::fill(std::uint64_t bytes) {
  constexpr std::uint64_t kSmallFileBytes = 4 << 20;
  if (bytes == 0) return Done{};
  int error = 0;
  do error = ::posix_fallocate(file_.number(), 0, static_cast<off_t>(bytes));
  while (error == EINTR);
  // File systems without posix_fallocate() allocate the space, or report its lack, during the writes.
  if (error != 0 && error != EOPNOTSUPP && error != EINVAL) return errno_error("allocate space for", path_, error);
  return error != 0 || bytes <= kSmallFileBytes ? write_zeros(*this, bytes) : Done{};
}

IoResult write_zeros(File& file, std::uint64_t bytes) {
  constexpr std::uint64_t kBytesPerWrite = 64 << 10;
  constexpr std::uint64_t kBytesPerSync = 2 << 20;
  const std::vector<char> zeros(std::min(bytes, kBytesPerWrite));
  for (std::uint64_t done = 0; done < bytes; done += kBytesPerWrite) {
    IoResult outcome = done != 0 && done % kBytesPerSync == 0 ? file.sync() : Done{};
    if (outcome) outcome = file.write(done, {zeros.data(), std::min(kBytesPerWrite, bytes - done)});
    if (!outcome) return outcome;
  }
  return Done{};
}

}  // namespace warren::persist
