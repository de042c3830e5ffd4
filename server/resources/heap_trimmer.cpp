#include "server/resources/heap_trimmer.hpp"

#include <malloc.h>

#include <algorithm>

#include "base/pool.hpp"
#include "server/resources/host_resources.hpp"

namespace warren::server {
namespace {

constexpr std::uint64_t kWorthTrimmingBytes = 16 << 20;
constexpr std::uint64_t kTrimChangeBytesMin = 4 << 20;
// A trim blocks threads that allocate, so the pause after it is this many times as long.
constexpr int kTrimPauseFactor = 20;
// On a busy host a trim seems slow, and publishers must not stay blocked by free memory for that reason.
constexpr std::chrono::nanoseconds kTrimPauseMax = std::chrono::seconds(2);
// The range in which glibc moves its M_TRIM_THRESHOLD.
constexpr std::uint64_t kKeptFreeBytesMin = 256 << 10;
constexpr std::uint64_t kKeptFreeBytesMax = 64 << 20;

// The free memory that may be kept for later allocations, in each of the places that keep some.
std::uint64_t kept_free_bytes(std::uint64_t limit_bytes) {
  return std::clamp(limit_bytes / 32, kKeptFreeBytesMin, kKeptFreeBytesMax);
}

}  // namespace

std::uint64_t HeapTrimmer::trim(std::uint64_t message_bytes, std::uint64_t limit_bytes) {
  limit_free_memory(limit_bytes);
  const std::uint64_t resident = memory_resident_bytes();
  const bool has_changed =
      resident > resident_bytes_ + kTrimChangeBytesMin || message_bytes + kTrimChangeBytesMin < message_bytes_;
  const bool is_over_limit = limit_bytes != 0 && resident > limit_bytes;
  pool::trim_spares(is_over_limit ? 0 : kept_free_bytes(limit_bytes));
  if (!is_over_limit && (resident < message_bytes + kWorthTrimmingBytes || !has_changed)) return resident;
  const auto begin = std::chrono::steady_clock::now();
  if (begin < next_trim_) return resident;
  ::malloc_trim(0);
  next_trim_ = begin + std::min((std::chrono::steady_clock::now() - begin) * kTrimPauseFactor, kTrimPauseMax);
  resident_bytes_ = memory_resident_bytes();
  message_bytes_ = message_bytes;
  return resident_bytes_;
}

// After large blocks were freed, glibc keeps up to 64 MiB at the end of each thread's heap, which malloc_trim() does
// not return. Under a low limit, that would hold the alarm for ever.
void HeapTrimmer::limit_free_memory(std::uint64_t limit_bytes) {
  const std::uint64_t bytes = kept_free_bytes(limit_bytes);
  if (limit_bytes == 0 || bytes == kept_bytes_ || (kept_bytes_ == 0 && bytes == kKeptFreeBytesMax)) return;
  kept_bytes_ = bytes;
  ::mallopt(M_TRIM_THRESHOLD, static_cast<int>(bytes));
  ::mallopt(M_MMAP_THRESHOLD, static_cast<int>(bytes / 2));
}

}  // namespace warren::server
