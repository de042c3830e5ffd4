#include "server/resources/host_resources.hpp"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <istream>
#include <limits>
#include <system_error>

namespace warren::server {
namespace {

std::uint64_t page_bytes() { return static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)); }

// Returns the lowest limit of a cgroup and its ancestors. In a container the path may be one of the host; then the root
// of the mount is the container's own cgroup.
std::uint64_t least_limit(const std::string& root, std::string path, const char* file) {
  std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
  while (true) {
    if (path == "/") path.clear();
    // The file holds a number or "max".
    std::ifstream group(root + path + '/' + file);
    if (std::uint64_t limit = 0; group >> limit) least = std::min(least, limit);
    if (path.empty()) return least;
    path.erase(std::min(path.rfind('/'), path.size()));
  }
}

}  // namespace

std::uint64_t memory_total_bytes() {
  const std::uint64_t machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * page_bytes();
  std::ifstream groups("/proc/self/cgroup");
  return std::min(machine, cgroup_memory_limit_bytes(groups, "/sys/fs/cgroup"));
}

std::uint64_t cgroup_memory_limit_bytes(std::istream& groups, const std::string& mount) {
  std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
  for (std::string line; std::getline(groups, line);) {
    // "0::/a/b" in version 2; "9:memory:/a/b", with the names of controllers, in version 1.
    const std::size_t controllers = line.find(':') + 1;
    const std::size_t path = line.find(':', controllers) + 1;
    if (controllers == 0 || path == 0) continue;
    const std::string names = ',' + line.substr(controllers, path - controllers - 1) + ',';
    if (names == ",,")
      for (const char* root : {"", "/unified"})
        least = std::min(least, least_limit(mount + root, line.substr(path), "memory.max"));
    else if (names.find(",memory,") != std::string::npos)
      least = std::min(least, least_limit(mount + "/memory", line.substr(path), "memory.limit_in_bytes"));
  }
  return least;
}

std::uint64_t memory_resident_bytes() {
  std::ifstream file("/proc/self/statm");
  std::uint64_t size = 0;
  std::uint64_t resident = 0;
  file >> size >> resident;
  return resident * page_bytes();
}

std::uint64_t disk_free_bytes(const std::string& folder) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(folder, error);
  return error ? 0 : space.available;
}

std::uint64_t boot_id() {
  std::ifstream file("/proc/sys/kernel/random/boot_id");
  std::string text;
  std::getline(file, text);
  return std::hash<std::string>{}(text) | 1;
}

unsigned cores() {
  cpu_set_t set;
  CPU_ZERO(&set);
  if (::sched_getaffinity(0, sizeof set, &set) != 0) return 1;
  return std::max(1, CPU_COUNT(&set));
}

}  // namespace warren::server
