// Resources of this machine, and their use by this process.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <string>

namespace warren::server {

// Returns the memory that the process may use: the machine's total, or less if a container or cgroup limits it.
std::uint64_t memory_total_bytes();

// Returns the total memory from the text of /proc/meminfo, or the maximum value if it is missing. An LXC container
// shows its limit only there.
std::uint64_t listed_memory_bytes(std::istream& summary);

// Returns the lowest memory limit of the process's cgroups and their ancestors, for cgroup v1 and v2, or the maximum
// value if there is none. `groups`: the text of /proc/self/cgroup. `mount`: where cgroups are mounted.
std::uint64_t cgroup_memory_limit_bytes(std::istream& groups, const std::string& mount);
// Returns the lowest CPU quota of the process's cgroups and their ancestors, rounded up to whole cores. The parameters
// are those of cgroup_memory_limit_bytes().
std::uint64_t cgroup_cores_limit(std::istream& groups, const std::string& mount);

std::uint64_t memory_resident_bytes();
// Returns the file-backed part of the resident memory.
std::uint64_t memory_mapped_bytes();

// Returns the space available to the process on the file system of the directory, or 0 on error.
std::uint64_t disk_free_bytes(const std::string& directory);

// Identifies this boot of the operating system. Never 0.
std::uint64_t boot_id();

// Returns the number of usable cores: those that the process may run on, or fewer under a cgroup CPU quota.
unsigned cores();

}  // namespace warren::server
