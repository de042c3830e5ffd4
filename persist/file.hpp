// The file system interface of the WAL. `persist/disk` implements it for POSIX; the simulator and tests have their own.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "persist/io_error.hpp"

namespace warren::persist {

// An open file. Used by one thread at a time, except that sync() and read() may run concurrently with write().
class File {
 public:
  virtual ~File() = default;

  // Writes all bytes or returns an error; after an error an unknown part of the range contains the new bytes. Not
  // durable before sync().
  virtual IoResult write(std::uint64_t offset, std::string_view bytes) = 0;
  // Writes the pieces one after another, as write() does.
  virtual IoResult write_pieces(std::uint64_t offset, std::span<const std::string_view> pieces) {
    std::string joined;
    for (const std::string_view piece : pieces) joined.append(piece);
    return write(offset, joined);
  }
  // Makes everything durable that was written before the call.
  virtual IoResult sync() = 0;
  // Starts writing these bytes to the disk, so that the next sync() takes less time. Guarantees nothing and reports no
  // errors.
  virtual void start_writeback(std::uint64_t offset, std::uint64_t bytes) {
    (void)offset;
    (void)bytes;
  }
  // Reads up to `bytes` bytes; fewer only at the end of the file.
  virtual Result<std::uint64_t, IoError> read(std::uint64_t offset, char* to, std::uint64_t bytes) = 0;
  virtual std::uint64_t size() const = 0;
  // Allocates disk space for these bytes in advance, which makes writing them cheaper. The file grows to include them,
  // and its new bytes are zeros. Guarantees nothing and reports no errors.
  virtual void preallocate(std::uint64_t offset, std::uint64_t bytes) {
    (void)offset;
    (void)bytes;
  }
  // Returns the space of these bytes to the disk, if the file system can. The file keeps its size; the bytes are lost.
  virtual void deallocate(std::uint64_t offset, std::uint64_t bytes) {
    (void)offset;
    (void)bytes;
  }
  // The space that the file takes on the disk.
  virtual std::uint64_t allocated_bytes() const { return size(); }
};

// A directory of files. Names are plain, without separators.
class Directory {
 public:
  virtual ~Directory() = default;

  // Opens an existing file.
  virtual Result<std::unique_ptr<File>, IoError> open(std::string_view name) = 0;
  // Creates a file of this size, with allocated space and zeroed bytes, and fsyncs it: later writes neither grow the
  // file nor fail for lack of space. Leaves no file behind after an error.
  virtual Result<std::unique_ptr<File>, IoError> create(std::string_view name, std::uint64_t bytes) = 0;
  // Renames a file, replacing `to`. The change is durable on return.
  virtual IoResult rename(std::string_view from, std::string_view to) = 0;
  virtual IoResult remove(std::string_view name) = 0;
  // Returns the names of all files, sorted.
  virtual Result<std::vector<std::string>, IoError> list() = 0;
};

}  // namespace warren::persist
