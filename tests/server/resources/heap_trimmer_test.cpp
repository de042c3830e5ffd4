#include "server/resources/heap_trimmer.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "server/resources/host_resources.hpp"

namespace warren::heap_trimmer_test {

using namespace warren::server;

// The allocators of sanitizers keep freed memory.
#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define WARREN_HAS_OTHER_ALLOCATOR
#endif
#endif

#ifndef WARREN_HAS_OTHER_ALLOCATOR
TEST_CASE("free memory between live blocks returns to the system") {
  constexpr std::uint64_t kFreedBytes = 64 << 20;
  constexpr std::size_t kBlockBytes = 64 << 10;
  std::vector<std::string> blocks(kFreedBytes / kBlockBytes * 2, std::string(kBlockBytes, 'x'));
  for (std::size_t i = 0; i < blocks.size(); i += 2) std::string().swap(blocks[i]);
  const std::uint64_t before = memory_resident_bytes();
  CHECK(HeapTrimmer().trim(0, 0) < before - kFreedBytes / 2);
}
#endif

}  // namespace warren::heap_trimmer_test
