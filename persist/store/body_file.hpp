// The file with the large values of the store.
//
// A value begins at a page and fills whole pages. Small values that were written together share a page. Pages are only
// written as a whole, and only while no value is in them, so an interrupted write damages no older value. The file has
// no structure of its own: the store's index records the location and the checksum of each value.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/spliced_bytes.hpp"
#include "persist/file.hpp"
#include "persist/store/free_pages.hpp"

namespace warren::persist {

struct BodyLocation {
  std::uint64_t offset = 0;
  std::uint32_t bytes = 0;
  std::uint32_t checksum = 0;

  bool operator==(const BodyLocation&) const = default;
};

class BodyFile {
 public:
  // Opens the file if it exists, and treats all its pages as free.
  static Result<BodyFile, IoError> open(Directory& directory);

  // Marks the pages of these values as used. If two values overlap, so that one must be stale, it marks nothing and
  // returns both. Requires: nothing was added so far.
  using Overlap = std::pair<BodyLocation, BodyLocation>;
  std::optional<Overlap> restore(std::vector<BodyLocation> values);

  // Assigns a location in the file to a value, which can be read after the next successful flush(). Requires: `value`
  // stays unchanged until that flush has returned, because it is not copied.
  BodyLocation add(const SplicedBytes& value);
  // Makes all added values durable. After an error, the caller must release() those values.
  IoResult flush();
  // Frees the space of a value.
  void release(const BodyLocation& value);

  // Reads a value into `value`. Returns IoErrorKind::corrupt if the checksum does not match. May run on another thread,
  // concurrently with the other functions.
  IoResult read(const BodyLocation& at, ByteBuffer& value) const;
  // Copies a corrupt value to a file damaged-bodies-<offset>. Returns the error for the log, which names that file.
  IoError quarantine(const BodyLocation& value) const;

  // Returns free pages to the file system.
  void return_free_space();
  // Free space inside the file that has not been returned to the file system.
  std::uint64_t reusable_bytes() const;

 private:
  explicit BodyFile(Directory& directory) : directory_(&directory) {}
  void stage(std::uint64_t page, const SplicedBytes& value);
  void stage_next(std::string_view piece);
  void write_staged();
  IoResult write_staged_pieces();
  void finish_shared_page();

  Directory* directory_;
  std::unique_ptr<File> file_;  // the open file; null until something is written
  FreePages pages_;
  std::unordered_map<std::uint64_t, std::uint32_t> values_in_page_;  // value count of each shared page

  // The page to which small values are added until the next flush.
  std::optional<std::uint64_t> shared_page_;
  SplicedBytes shared_bytes_;
  // The contents of finished pages of small values, kept until the next flush.
  std::vector<SplicedBytes> finished_shared_pages_;
  // The pieces that wait to be written, which are contiguous in the file.
  std::vector<std::string_view> staged_;
  std::uint64_t staged_bytes_ = 0;
  std::uint64_t staged_offset_ = 0;
  std::optional<IoError> write_error_;  // first write error since the last flush
};

}  // namespace warren::persist
