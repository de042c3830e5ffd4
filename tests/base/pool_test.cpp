#include "base/pool.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <set>
#include <thread>
#include <utility>
#include <vector>

namespace warren::pool_test {

TEST_CASE("live_bytes() counts memory between allocate() and release()") {
  const std::int64_t before = pool::live_bytes();
  void* small = pool::allocate(100);
  void* large = pool::allocate(100'000);
  CHECK(pool::live_bytes() - before == 100'100);
  pool::release(small, 100);
  CHECK(pool::live_bytes() - before == 100'000);
  pool::release(large, 100'000);
  CHECK(pool::live_bytes() == before);
}

TEST_CASE("allocated blocks are aligned, have their full size and do not overlap") {
  std::vector<std::pair<unsigned char*, std::size_t>> blocks;
  for (std::size_t bytes = 1; bytes <= 5000; bytes += 37) {
    auto* block = static_cast<unsigned char*>(pool::allocate(bytes));
    CHECK(reinterpret_cast<std::uintptr_t>(block) % alignof(std::max_align_t) == 0);
    std::memset(block, static_cast<int>(bytes % 251), bytes);
    blocks.emplace_back(block, bytes);
  }
  for (const auto& [block, bytes] : blocks) {
    CHECK(block[0] == bytes % 251);
    CHECK(block[bytes - 1] == bytes % 251);
    pool::release(block, bytes);
  }
}

TEST_CASE("released small blocks are reused") {
  void* first = pool::allocate(200);
  pool::release(first, 200);
  void* second = pool::allocate(220);  // same size class
  CHECK(second == first);
  pool::release(second, 220);
}

TEST_CASE("a released long block serves the next allocation of a similar size, also one that grows") {
  constexpr std::size_t kBytes = 1'000'000;
  pool::trim_spares(4 * kBytes);
  void* const first = pool::allocate(kBytes);
  pool::release(first, kBytes);
  pool::trim_spares(4 * kBytes);
  void* const similar = pool::allocate(kBytes + 1000);
  CHECK(similar == first);
  std::memset(similar, 1, kBytes + 1000);
  void* const shorter = std::memset(pool::allocate(kBytes / 2), 7, kBytes / 2);
  pool::release(similar, kBytes + 1000);
  char* const grown = static_cast<char*>(pool::grow(shorter, kBytes / 2, kBytes));
  CHECK(static_cast<void*>(grown) == first);
  CHECK((grown[0] == 7 && grown[kBytes / 2 - 1] == 7));
  pool::release(grown, kBytes);
  pool::trim_spares(0);
}

TEST_CASE("one thread can release memory that another has allocated") {
  const std::int64_t before = pool::live_bytes();
  std::vector<void*> blocks;
  for (int i = 0; i < 10'000; ++i) blocks.push_back(pool::allocate(64));
  std::thread other([&] {
    for (void* block : blocks) pool::release(block, 64);
  });
  other.join();
  CHECK(pool::live_bytes() == before);
}

TEST_CASE("a thread gets the blocks that another thread has released beyond its own share") {
  std::set<void*> blocks;
  for (int i = 0; i < 1000; ++i) blocks.insert(pool::allocate(3000));
  for (void* block : blocks) pool::release(block, 3000);
  std::thread([&] {
    void* block = pool::allocate(3000);
    CHECK(blocks.contains(block));
    pool::release(block, 3000);
  }).join();
}

}  // namespace warren::pool_test
