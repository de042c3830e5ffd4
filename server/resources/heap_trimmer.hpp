// Returns free heap memory to the system, so that resident memory falls when the node frees memory.
#pragma once

#include <chrono>
#include <cstdint>

namespace warren::server {

// Returns free heap memory to the operating system. Requires: there is one instance per process, and one thread uses
// it.
class HeapTrimmer {
 public:
  // Trims the heap if that is worth the time, and returns the resident memory of the process. Free memory never holds
  // the process above `limit_bytes` for long. `message_bytes`: the memory of all messages.
  std::uint64_t trim(std::uint64_t message_bytes, std::uint64_t limit_bytes);

 private:
  void limit_free_memory(std::uint64_t limit_bytes);

  std::uint64_t resident_bytes_ = 0;  // the resident memory after the last trim
  // The memory of all messages at the last trim.
  std::uint64_t message_bytes_ = 0;
  std::chrono::steady_clock::time_point next_trim_;  // the earliest time for the next trim
  std::uint64_t kept_bytes_ = 0;                     // the free memory that the allocator may keep; 0 for its default
};

}  // namespace warren::server
