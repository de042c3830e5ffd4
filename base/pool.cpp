#include "base/pool.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <utility>
#include <vector>

#include "base/check.hpp"
#include "base/limits.hpp"

namespace warren::pool {
namespace {

constexpr std::size_t kStep = 64;
constexpr std::size_t kPooledBytesMax = 4096;
constexpr std::size_t kClasses = kPooledBytesMax / kStep;
constexpr std::size_t kKeptBytesPerClass = 512 << 10;
// The shortest publishes that share a size class take more than half of it on the wire. One read of them therefore
// finds all its memory in the pool.
static_assert(kKeptBytesPerClass >= 2 * limits::kReadBytesMax);

struct FreeBlock {
  FreeBlock* next;
};

void free_all(FreeBlock* head) {
  while (head != nullptr) std::free(std::exchange(head, head->next));
}

// Passes batches of free blocks from threads that release messages to threads that allocate them, with one lock per
// batch (the depot of Bonwick and Adams, "Magazines and Vmem"). The heap would take one lock per message on both sides.
class Depot {
 public:
  static constexpr std::size_t blocks_per_batch(std::size_t index) { return kBatchBytes / (index * kStep); }

  ~Depot() {
    for (const Batch& batch : batches_) free_all(batch.head);
  }

  // When the depot is full, its oldest batch returns to the heap.
  void put(std::size_t index, FreeBlock* head) {
    std::unique_lock lock(mutex_);
    FreeBlock* const oldest = batches_.size() == kBatchesMax ? remove(batches_.begin()) : nullptr;
    batches_.push_back({index, head});
    ++counts_[index];
    lock.unlock();
    free_all(oldest);
  }

  // Returns the newest batch of this size class, or null.
  FreeBlock* take(std::size_t index) {
    if (counts_[index].load(std::memory_order_relaxed) == 0) return nullptr;
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(batches_.rbegin(), batches_.rend(), index, &Batch::index);
    return found == batches_.rend() ? nullptr : remove(std::prev(found.base()));
  }

 private:
  static constexpr std::size_t kBatchBytes = 64 << 10;
  static constexpr std::size_t kBatchesMax = 64;
  static_assert(kBatchBytes < kKeptBytesPerClass);

  struct Batch {
    std::size_t index;  // of its size class
    FreeBlock* head;
  };

  FreeBlock* remove(std::vector<Batch>::iterator at) {
    const Batch batch = *at;
    batches_.erase(at);
    --counts_[batch.index];
    return batch.head;
  }

  std::mutex mutex_;
  std::vector<Batch> batches_;                                     // the oldest first
  std::array<std::atomic<std::uint32_t>, kClasses + 1> counts_{};  // of batches, by size class
};
constinit Depot depot;

// See trim_spares().
class Spares {
 public:
  static constexpr std::size_t kBlockBytesMin = 256 << 10;

  // The size of the block for an allocation. Long ones have eight sizes for each power of two, so that a spare fits
  // similar messages. The pages at the end are never touched.
  static std::size_t block_bytes(std::size_t bytes) {
    if (bytes < kBlockBytesMin) return bytes;
    const std::size_t step = std::bit_floor(bytes) / 8;
    return (bytes + step - 1) / step * step;
  }

  ~Spares() { trim(0); }

  // Returns the newest spare for this allocation, or null.
  void* take(std::size_t bytes) {
    if (bytes < kBlockBytesMin) return nullptr;
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(spares_.rbegin(), spares_.rend(), block_bytes(bytes), &Spare::bytes);
    if (found == spares_.rend()) return nullptr;
    void* const memory = found->memory;
    total_bytes_ -= found->bytes;
    spares_.erase(std::prev(found.base()));
    return memory;
  }

  // False: there is no room for it.
  bool put(void* memory, std::size_t bytes) {
    if (bytes < kBlockBytesMin) return false;
    const std::lock_guard lock(mutex_);
    if (total_bytes_ + block_bytes(bytes) > bytes_max_) return false;
    total_bytes_ += spares_.emplace_back(Spare{memory, block_bytes(bytes)}).bytes;
    return true;
  }

  void trim(std::size_t bytes_max) {
    std::unique_lock lock(mutex_);
    bytes_max_ = bytes_max;
    std::vector<Spare> freed;
    for (Spare& spare : std::exchange(spares_, {})) {
      const bool stays = !std::exchange(spare.is_old, true) && total_bytes_ <= bytes_max;
      (stays ? spares_ : freed).push_back(spare);
      if (!stays) total_bytes_ -= spare.bytes;
    }
    lock.unlock();
    for (const Spare& spare : freed) std::free(spare.memory);
  }

 private:
  struct Spare {
    void* memory = nullptr;
    std::size_t bytes = 0;
    bool is_old = false;  // it was here at the last trim()
  };

  std::mutex mutex_;
  std::vector<Spare> spares_;    // the oldest first
  std::size_t total_bytes_ = 0;  // at most bytes_max_
  std::size_t bytes_max_ = 0;
};
constinit Spares spares;

// Bytes that one thread has allocated minus those it has released; negative if it releases memory of other threads.
// Each thread writes only its own counter, which needs no locked instruction. Threads beyond the last counter share it.
struct alignas(64) Counter {
  std::atomic<std::int64_t> bytes{0};
};
constexpr std::size_t kCounters = 256;
std::array<Counter, kCounters> counters;
std::atomic<std::size_t> counters_assigned{0};

void count(std::int64_t bytes) {
  thread_local const std::size_t mine = counters_assigned.fetch_add(1);
  if (mine + 1 >= kCounters) {
    counters.back().bytes.fetch_add(bytes, std::memory_order_relaxed);
    return;
  }
  std::atomic<std::int64_t>& counter = counters[mine].bytes;
  counter.store(counter.load(std::memory_order_relaxed) + bytes, std::memory_order_relaxed);
}

// Free lists of one thread. The destructor returns them to the heap when the thread ends.
struct FreeLists {
  std::array<FreeBlock*, kClasses + 1> heads{};
  std::array<std::size_t, kClasses + 1> counts{};

  ~FreeLists() {
    for (FreeBlock* head : heads) free_all(head);
  }

  // Requires: the list is empty. False: so is the depot.
  [[gnu::noinline]] bool take_batch(std::size_t index) {
    heads[index] = depot.take(index);
    if (heads[index] != nullptr) counts[index] = Depot::blocks_per_batch(index);
    return heads[index] != nullptr;
  }

  // Requires: the list has more than a batch.
  [[gnu::noinline]] void put_batch(std::size_t index) {
    const std::size_t blocks = Depot::blocks_per_batch(index);
    FreeBlock* last = heads[index];
    for (std::size_t i = 1; i < blocks; ++i) last = last->next;
    counts[index] -= blocks;
    depot.put(index, std::exchange(heads[index], std::exchange(last->next, nullptr)));
  }
};

FreeLists& lists() {
  thread_local FreeLists mine;
  return mine;
}

std::size_t size_class(std::size_t bytes) { return (bytes + kStep - 1) / kStep; }

void* allocate_from_heap(std::size_t bytes) {
  void* memory = std::malloc(bytes);
  WARREN_CHECK(memory != nullptr, "memory for a message is available");
  return memory;
}

[[gnu::noinline]] void* allocate_large(std::size_t bytes) {
  void* const spare = spares.take(bytes);
  return spare != nullptr ? spare : allocate_from_heap(Spares::block_bytes(bytes));
}

[[gnu::noinline]] void release_large(void* memory, std::size_t bytes) {
  if (!spares.put(memory, bytes)) std::free(memory);
}

}  // namespace

void* allocate(std::size_t bytes) {
  count(static_cast<std::int64_t>(bytes));
  if (bytes > kPooledBytesMax) return allocate_large(bytes);
  const std::size_t index = size_class(bytes);
  FreeLists& mine = lists();
  if (mine.heads[index] == nullptr && !mine.take_batch(index)) return allocate_from_heap(index * kStep);
  FreeBlock* head = mine.heads[index];
  mine.heads[index] = head->next;
  --mine.counts[index];
  // The next block may have been unused for long. It gets into the CPU's cache while this one is filled.
  if (const auto* next = reinterpret_cast<const char*>(head->next))
    for (std::size_t at = 0; at < index * kStep; at += kStep) __builtin_prefetch(next + at, 1);
  return head;
}

void release(void* memory, std::size_t bytes) {
  count(-static_cast<std::int64_t>(bytes));
  const std::size_t index = size_class(bytes);
  FreeLists& mine = lists();
  if (bytes > kPooledBytesMax) return release_large(memory, bytes);
  if ((mine.counts[index] + 1) * index * kStep > kKeptBytesPerClass) mine.put_batch(index);
  FreeBlock* block = static_cast<FreeBlock*>(memory);
  block->next = mine.heads[index];
  mine.heads[index] = block;
  ++mine.counts[index];
}

void* grow(void* memory, std::size_t bytes, std::size_t new_bytes) {
  if (bytes <= kPooledBytesMax) {
    void* const larger = std::memcpy(allocate(new_bytes), memory, bytes);
    release(memory, bytes);
    return larger;
  }
  count(static_cast<std::int64_t>(new_bytes - bytes));
  if (void* const spare = spares.take(new_bytes)) {
    std::memcpy(spare, memory, bytes);
    release_large(memory, bytes);
    return spare;
  }
  void* const larger = std::realloc(memory, Spares::block_bytes(new_bytes));
  WARREN_CHECK(larger != nullptr, "memory for a message is available");
  return larger;
}

void trim_spares(std::size_t bytes_max) { spares.trim(bytes_max); }

std::int64_t live_bytes() {
  std::int64_t sum = 0;
  for (const Counter& counter : counters) sum += counter.bytes.load(std::memory_order_relaxed);
  return sum;
}

}  // namespace warren::pool
