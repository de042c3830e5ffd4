// Memory for messages, pooled per thread.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::pool {

// Returns at least `bytes` of memory, aligned for any type. Small sizes come from free lists of this thread, so that a
// steady load does not touch the heap; large sizes come from the heap. Aborts when memory is exhausted.
void* allocate(std::size_t bytes);

// Frees memory. Requires: `bytes` is the size that was allocated. Any thread may free memory of another. Each thread
// keeps a bounded amount per size, all threads share 4 MiB more, and the rest returns to the heap.
void release(void* memory, std::size_t bytes);

// Returns memory of `new_bytes` with the contents of `memory`, which it releases. Large memory is often not copied.
// Requires: `bytes` is the size that was allocated, and at most `new_bytes`.
void* grow(void* memory, std::size_t bytes, std::size_t new_bytes);

// Large released blocks can be kept as *spares* for later allocations, because the system takes longer to provide fresh
// pages than to fill them. Call this periodically: it frees the spares that have been unused since the last call, and
// limits their total size to `bytes_max`. No spares are kept before the first call. Thread-safe.
void trim_spares(std::size_t bytes_max);

// Returns the bytes allocated and not yet released, over all threads. Thread-safe; the value may be slightly out of
// date.
std::int64_t live_bytes();

// A pool allocator for standard containers that allocate one node per message.
template <class Item>
struct Allocator {
  using value_type = Item;

  Allocator() = default;
  template <class Other>
  explicit Allocator(const Allocator<Other>&) {}

  Item* allocate(std::size_t count) { return static_cast<Item*>(pool::allocate(count * sizeof(Item))); }
  void deallocate(Item* items, std::size_t count) { release(items, count * sizeof(Item)); }
  friend bool operator==(const Allocator&, const Allocator&) = default;
};

}  // namespace warren::pool
