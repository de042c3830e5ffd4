#include "base/shared_bytes.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <mutex>

#include "base/bytes.hpp"
#include "base/hash.hpp"
#include "base/pool.hpp"

namespace warren {
namespace {

struct Slot {
  std::mutex mutex;
  std::weak_ptr<const SharedBytes> latest;
};
constinit std::array<Slot, 1024> slots;
constinit std::atomic<std::size_t> bytes_in_memory{0};

// Hashes the size and a few samples, the first and the last bytes among them: a hash of all bytes would cost more than
// the copy that it may save.
Slot& slot_of(std::string_view contents) {
  constexpr std::size_t kSampleBytes = 32;
  constexpr std::size_t kGaps = 4;
  const std::size_t last = contents.size() > kSampleBytes ? contents.size() - kSampleBytes : 0;
  std::uint64_t hash = contents.size();
  for (std::size_t i = 0; i <= kGaps; ++i)
    hash = broker::hash_text(contents.substr(last * i / kGaps, kSampleBytes), hash);
  return slots[hash % slots.size()];
}

}  // namespace

SharedBytes::SharedBytes(std::size_t bytes) : data_(static_cast<char*>(pool::allocate(bytes))), size_(bytes) {
  bytes_in_memory.fetch_add(bytes, std::memory_order_relaxed);
}

SharedBytes::~SharedBytes() {
  bytes_in_memory.fetch_sub(size_, std::memory_order_relaxed);
  pool::release(data_, size_);
}

void SharedBytes::grow(std::size_t bytes) {
  data_ = static_cast<char*>(pool::grow(data_, size_, bytes));
  bytes_in_memory.fetch_add(bytes - size_, std::memory_order_relaxed);
  size_ = bytes;
}

// The lock is held during the copy, because threads often get the same contents at the same moment.
SharedBytesRef intern_bytes(std::string_view contents) {
  Slot& slot = slot_of(contents);
  const std::lock_guard lock(slot.mutex);
  if (SharedBytesRef found = slot.latest.lock(); found != nullptr && found->view() == contents) return found;
  auto copy = std::make_shared<SharedBytes>(contents.size());
  write_bytes(copy->data(), contents);
  slot.latest = copy;
  return copy;
}

SharedBytesRef intern_bytes(SharedBytesRef filled) {
  Slot& slot = slot_of(filled->view());
  const std::lock_guard lock(slot.mutex);
  if (SharedBytesRef found = slot.latest.lock(); found != nullptr && found->view() == filled->view()) return found;
  slot.latest = filled;
  return filled;
}

void offer_bytes(const SharedBytesRef& bytes) {
  Slot& slot = slot_of(bytes->view());
  const std::lock_guard lock(slot.mutex);
  slot.latest = bytes;
}

std::size_t shared_bytes_in_memory() { return bytes_in_memory.load(std::memory_order_relaxed); }

}  // namespace warren
