#include "persist/crc32c.hpp"

#include <isa-l/crc.h>

#include <algorithm>
#include <cstddef>

namespace warren::persist {

std::uint32_t crc32c(std::uint32_t seed, std::string_view bytes) {
  // ISA-L takes the length as an int, and only reads through its pointer. It leaves the two inversions to the caller.
  constexpr std::size_t kPartBytesMax = 1 << 30;
  std::uint32_t state = ~seed;
  while (!bytes.empty()) {
    const std::size_t size = std::min(bytes.size(), kPartBytesMax);
    auto* part = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data()));
    state = crc32_iscsi(part, static_cast<int>(size), state);
    bytes.remove_prefix(size);
  }
  return ~state;
}

}  // namespace warren::persist
