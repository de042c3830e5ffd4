#include "manage/secret/random.hpp"

#include <unistd.h>

#include <algorithm>

#include "base/check.hpp"

namespace warren::manage {

// Asks the kernel directly, because initializing OpenSSL's generator would slow down every start.
std::string random_bytes(std::size_t count) {
  constexpr std::size_t kBytesPerCall = 256;  // the limit of getentropy()
  std::string bytes(count, '\0');
  for (std::size_t done = 0; done < count; done += kBytesPerCall) {
    const bool is_filled = ::getentropy(bytes.data() + done, std::min(kBytesPerCall, count - done)) == 0;
    WARREN_CHECK(is_filled, "the system provides random bytes");
  }
  return bytes;
}

}  // namespace warren::manage
