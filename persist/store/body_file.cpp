#include "persist/store/body_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "persist/crc32c.hpp"
#include "persist/wal/quarantine.hpp"

namespace warren::persist {
namespace {

constexpr std::string_view kName = "bodies";
constexpr std::uint64_t kBodyPageBytes = 4096;
constexpr std::uint64_t kSmallBytesMax = kBodyPageBytes / 2;
constexpr std::uint64_t kStagedBytesMax = 512 << 10;
constexpr std::uint64_t kEarlyWritebackBytesMin = 256 << 10;
constexpr char kPadding[kBodyPageBytes] = {};
static_assert(kStagedBytesMax % kBodyPageBytes == 0, "pages are written as a whole");

bool is_small(const BodyLocation& value) { return value.bytes <= kSmallBytesMax; }

std::uint64_t pages_for(std::uint64_t bytes) { return (bytes + kBodyPageBytes - 1) / kBodyPageBytes; }

// A file that is growing fast takes its space in advance, in proportion to its size.
std::uint64_t preallocated_bytes(std::uint64_t file_bytes) {
  constexpr std::uint64_t kMax = 16 << 20;
  return std::min(kMax, file_bytes / 8 / kStagedBytesMax * kStagedBytesMax);
}

IoError corrupt_error(const BodyLocation& value) {
  return {IoErrorKind::corrupt,
          fmt::format("{} bytes at offset {} of the store's file {} are corrupt", value.bytes, value.offset, kName)};
}

}  // namespace

Result<BodyFile, IoError> BodyFile::open(Directory& directory) {
  BodyFile bodies(directory);
  const auto names = directory.list();
  if (!names) return names.error();
  if (!std::ranges::binary_search(*names, kName)) return bodies;
  auto file = directory.open(kName);
  if (!file) return std::move(file.error());
  bodies.file_ = std::move(*file);
  bodies.pages_.grow(pages_for(bodies.file_->size()));
  return bodies;
}

std::optional<BodyFile::Overlap> BodyFile::restore(std::vector<BodyLocation> values) {
  std::ranges::sort(values, {}, &BodyLocation::offset);
  FreePages pages;
  std::unordered_map<std::uint64_t, std::uint32_t> values_in_page;
  for (std::size_t i = 0; i < values.size(); ++i) {
    const std::uint64_t first = values[i].offset / kBodyPageBytes;
    if (is_small(values[i]) && ++values_in_page[first] > 1) continue;
    if (first < pages.end()) return Overlap(values[i - 1], values[i]);
    pages.grow(first);
    pages.take_at_end(is_small(values[i]) ? 1 : pages_for(values[i].bytes));
  }
  pages.grow(std::max(pages.end(), pages_.end()));
  pages_ = std::move(pages);
  values_in_page_ = std::move(values_in_page);
  return std::nullopt;
}

BodyLocation BodyFile::add(const SplicedBytes& value) {
  BodyLocation at{0, static_cast<std::uint32_t>(value.size()), 0};
  value.for_each_piece([&](std::string_view piece) { at.checksum = crc32c(at.checksum, piece); });
  if (!is_small(at)) {
    const std::uint64_t first = pages_.take(pages_for(value.size()));
    at.offset = first * kBodyPageBytes;
    stage(first, value);
    return at;
  }
  // A page never becomes full, so that an empty value does not begin behind it.
  if (shared_page_ && shared_bytes_.size() + value.size() >= kBodyPageBytes) finish_shared_page();
  if (!shared_page_) shared_page_ = pages_.take(1);
  ++values_in_page_[*shared_page_];
  at.offset = *shared_page_ * kBodyPageBytes + shared_bytes_.size();
  value.for_each_piece([&](std::string_view piece) { shared_bytes_.buffer().append(piece); });
  return at;
}

void BodyFile::finish_shared_page() {
  if (!shared_page_) return;
  stage(*shared_page_, finished_shared_pages_.emplace_back(std::exchange(shared_bytes_, {})));
  shared_page_.reset();
}

// Collects contiguous pages, so that they are written at once. A long value is written in parts.
void BodyFile::stage(std::uint64_t page, const SplicedBytes& value) {
  if (value.size() == 0) return;
  const std::uint64_t offset = page * kBodyPageBytes;
  if (offset != staged_offset_ + staged_bytes_) write_staged();
  if (staged_.empty()) staged_offset_ = offset;
  value.for_each_piece([this](std::string_view piece) { stage_next(piece); });
  stage_next({kPadding, pages_for(value.size()) * kBodyPageBytes - value.size()});
}

void BodyFile::stage_next(std::string_view piece) {
  while (!piece.empty()) {
    if (staged_bytes_ == kStagedBytesMax) write_staged();
    const std::string_view part = staged_.emplace_back(piece.substr(0, kStagedBytesMax - staged_bytes_));
    staged_bytes_ += part.size();
    piece.remove_prefix(part.size());
  }
}

void BodyFile::write_staged() {
  if (!staged_.empty() && !write_error_)
    if (IoResult outcome = write_staged_pieces(); !outcome) write_error_ = std::move(outcome.error());
  staged_offset_ += std::exchange(staged_bytes_, 0);
  staged_.clear();
}

IoResult BodyFile::write_staged_pieces() {
  if (!file_) {
    auto file = directory_->create(kName, 0);
    if (!file) return std::move(file.error());
    file_ = std::move(*file);
  }
  if (staged_bytes_ >= kEarlyWritebackBytesMin && staged_offset_ + staged_bytes_ > file_->size()) {
    // The pages behind the staged ones become free pages, whose space return_free_space() returns to the disk.
    file_->preallocate(staged_offset_, staged_bytes_ + preallocated_bytes(staged_offset_));
    pages_.grow(std::max(pages_.end(), file_->size() / kBodyPageBytes));
  }
  IoResult outcome = file_->write_pieces(staged_offset_, staged_);
  // The disk works while the next pages are staged, and flush() has less to wait for.
  if (staged_bytes_ >= kEarlyWritebackBytesMin) file_->start_writeback(staged_offset_, staged_bytes_);
  return outcome;
}

IoResult BodyFile::flush() {
  finish_shared_page();
  write_staged();
  finished_shared_pages_.clear();
  if (std::optional<IoError> error = std::exchange(write_error_, std::nullopt)) return *std::move(error);
  return file_ ? file_->sync() : Done{};
}

void BodyFile::release(const BodyLocation& value) {
  const std::uint64_t first = value.offset / kBodyPageBytes;
  if (!is_small(value)) return pages_.give(first, pages_for(value.bytes));
  const auto count = values_in_page_.find(first);
  if (--count->second != 0) return;
  values_in_page_.erase(count);
  pages_.give(first, 1);
}

IoResult BodyFile::read(const BodyLocation& at, ByteBuffer& value) const {
  value.clear();
  if (file_) {
    const auto got = file_->read(at.offset, value.extend(at.bytes), at.bytes);
    if (!got) return got.error();
    if (*got == at.bytes && crc32c(0, value.view()) == at.checksum) return Done{};
  }
  return corrupt_error(at);
}

IoError BodyFile::quarantine(const BodyLocation& value) const {
  IoError error = corrupt_error(value);
  const std::string name = fmt::format("damaged-{}-{}", kName, value.offset);
  const IoResult copied = quarantine_bytes(*directory_, kName, value.offset, value.bytes, name);
  error.message += copied ? "; copied to " + name : "; not copied: " + copied.error().message;
  return error;
}

void BodyFile::return_free_space() {
  if (!file_) return;
  pages_.for_each_run([this](std::uint64_t first, std::uint64_t pages) {
    file_->deallocate(first * kBodyPageBytes, pages * kBodyPageBytes);
  });
}

std::uint64_t BodyFile::reusable_bytes() const {
  if (!file_) return 0;
  const std::uint64_t used = (pages_.end() - pages_.free()) * kBodyPageBytes;
  const std::uint64_t allocated = file_->allocated_bytes();
  return std::min(pages_.free() * kBodyPageBytes, allocated - std::min(used, allocated));
}

}  // namespace warren::persist
