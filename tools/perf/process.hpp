// Resources that a process of this machine has used so far.
#pragma once

#include <cstdint>

namespace warren::perf {

struct ProcessUse {
  double cpu_s = 0;
  std::uint64_t resident_bytes = 0;
};

// Returns a process's resource use; all zero for pid 0 and for a process that cannot be read.
ProcessUse use_of(int pid);

// CPU time of this process.
double own_cpu_s();

}  // namespace warren::perf
