// Reads the clocks of this machine.
#pragma once

#include <chrono>
#include <cstdint>
#include <ctime>

#include "base/time.hpp"

namespace warren::server {

inline Instant read_instant() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(steady_clock::now().time_since_epoch()).count();
}

inline Now read_clocks() {
  using namespace std::chrono;
  const std::int64_t wall_ms = duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
  return {read_instant(), wall_ms / 1000, static_cast<std::int32_t>(wall_ms % 1000)};
}

// The CPU time that the calling thread has used. Takes a system call.
inline std::chrono::nanoseconds thread_cpu_time() {
  ::timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace warren::server
