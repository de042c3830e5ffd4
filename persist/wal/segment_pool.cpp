#include "persist/wal/segment_pool.hpp"

#include <utility>

#include "base/check.hpp"
#include "persist/wal/format.hpp"

namespace warren::persist {

Result<PooledFile, IoError> Preallocation::create(Directory& directory) const {
  auto file = directory.create(name, bytes);
  if (!file) return std::move(file.error());
  return PooledFile{name, std::move(*file)};
}

Result<PooledFile, IoError> SegmentPool::take() {
  while (!files_.empty()) {
    PooledFile pooled = std::move(files_.back());
    files_.pop_back();
    if (pooled.file != nullptr) return pooled;
    auto file = directory_->open(pooled.name);
    // Skip a file that cannot be opened; creating a new one may still succeed.
    if (!file) continue;
    pooled.file = std::move(*file);
    return pooled;
  }
  return create(settings_.segment_bytes);
}

Result<PooledFile, IoError> SegmentPool::create(std::uint64_t bytes) {
  if (delegates_files_)
    return preallocation_error_.value_or(
        IoError{IoErrorKind::failed, "cannot write the WAL: it has no usable file yet"});
  return Preallocation{next_name(), bytes}.create(*directory_);
}

void SegmentPool::put(PooledFile pooled, std::uint64_t bytes) {
  if (bytes != settings_.segment_bytes || files_.size() >= settings_.recycled_segments_max) return remove(pooled.name);
  files_.push_back(std::move(pooled));
  preallocation_error_.reset();
}

void SegmentPool::remove(const std::string& name) {
  if (delegates_files_)
    obsolete_.push_back(name);
  else
    (void)directory_->remove(name);
}

std::optional<Preallocation> SegmentPool::next_preallocation() {
  if (is_preallocating_ || !files_.empty() || settings_.recycled_segments_max == 0) return {};
  is_preallocating_ = true;
  return Preallocation{next_name(), settings_.segment_bytes};
}

void SegmentPool::add_preallocated(Result<PooledFile, IoError> made) {
  WARREN_CHECK(is_preallocating_, "a preallocated file was requested");
  is_preallocating_ = false;
  if (made)
    put(std::move(*made), settings_.segment_bytes);
  else
    preallocation_error_ = std::move(made.error());
}

std::string SegmentPool::next_name() {
  return segment_file_name({settings_.shard, static_cast<std::uint32_t>(next_file_number_++)});
}

}  // namespace warren::persist
