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

constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();

// Returns the limit that one cgroup sets by itself, given its directory; kUnlimited: none.
using LimitReader = std::uint64_t (*)(const std::string& directory);

// The file holds a number, or "max" or -1 for no limit.
std::uint64_t read_limit(const std::string& file) {
  std::int64_t limit = 0;
  return std::ifstream(file) >> limit && limit >= 0 ? static_cast<std::uint64_t>(limit) : kUnlimited;
}

// A cgroup may use `quota` microseconds of CPU time in each `period`. Rounds up.
std::uint64_t cores_of(std::uint64_t quota, std::uint64_t period) {
  if (quota == kUnlimited || period == 0 || period == kUnlimited) return kUnlimited;
  return std::max<std::uint64_t>(1, (quota + period - 1) / period);
}

// Returns the lowest limit of a cgroup and its ancestors. In a container the path may be one of the host; then the root
// of the mount is the container's own cgroup.
std::uint64_t least_limit(const std::string& root, std::string path, LimitReader read) {
  std::uint64_t least = kUnlimited;
  while (true) {
    if (path == "/") path.clear();
    least = std::min(least, read(root + path));
    if (path.empty()) return least;
    path.erase(std::min(path.rfind('/'), path.size()));
  }
}

// Returns the lowest limit that one controller has in any cgroup of the process.
std::uint64_t cgroup_limit(std::istream& groups, const std::string& mount, const std::string& controller,
                           LimitReader version_1, LimitReader version_2) {
  std::uint64_t least = kUnlimited;
  for (std::string line; std::getline(groups, line);) {
    // "0::/a/b" in version 2; "9:memory:/a/b", with the names of controllers, in version 1.
    const std::size_t controllers = line.find(':') + 1;
    const std::size_t path = line.find(':', controllers) + 1;
    if (controllers == 0 || path == 0) continue;
    const std::string names = ',' + line.substr(controllers, path - controllers - 1) + ',';
    if (names == ",,")
      for (const char* root : {"", "/unified"})
        least = std::min(least, least_limit(mount + root, line.substr(path), version_2));
    else if (names.find(',' + controller + ',') != std::string::npos)
      least = std::min(least, least_limit(mount + '/' + controller, line.substr(path), version_1));
  }
  return least;
}

// Returns a column of /proc/self/statm, counted from 0.
std::uint64_t statm_bytes(int column) {
  std::ifstream file("/proc/self/statm");
  std::uint64_t pages = 0;
  for (int read = 0; read <= column; ++read) file >> pages;
  return pages * page_bytes();
}

}  // namespace

std::uint64_t memory_total_bytes() {
  const std::uint64_t machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * page_bytes();
  std::ifstream summary("/proc/meminfo");
  std::ifstream groups("/proc/self/cgroup");
  return std::min({machine, listed_memory_bytes(summary), cgroup_memory_limit_bytes(groups, "/sys/fs/cgroup")});
}

std::uint64_t listed_memory_bytes(std::istream& summary) {
  std::string name;
  std::uint64_t kibibytes = 0;
  return summary >> name >> kibibytes && name == "MemTotal:" ? kibibytes << 10 : kUnlimited;
}

std::uint64_t cgroup_memory_limit_bytes(std::istream& groups, const std::string& mount) {
  const auto version_1 = [](const std::string& directory) { return read_limit(directory + "/memory.limit_in_bytes"); };
  const auto version_2 = [](const std::string& directory) { return read_limit(directory + "/memory.max"); };
  return cgroup_limit(groups, mount, "memory", version_1, version_2);
}

std::uint64_t cgroup_cores_limit(std::istream& groups, const std::string& mount) {
  const auto version_1 = [](const std::string& directory) {
    return cores_of(read_limit(directory + "/cpu.cfs_quota_us"), read_limit(directory + "/cpu.cfs_period_us"));
  };
  const auto version_2 = [](const std::string& directory) {
    std::uint64_t quota = 0;
    std::uint64_t period = 0;
    return std::ifstream(directory + "/cpu.max") >> quota >> period ? cores_of(quota, period) : kUnlimited;
  };
  return cgroup_limit(groups, mount, "cpu", version_1, version_2);
}

std::uint64_t memory_resident_bytes() { return statm_bytes(1); }

std::uint64_t memory_mapped_bytes() { return statm_bytes(2); }

std::uint64_t disk_free_bytes(const std::string& directory) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(directory, error);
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
  std::ifstream groups("/proc/self/cgroup");
  const std::uint64_t allowed = std::max(1, CPU_COUNT(&set));
  return static_cast<unsigned>(std::min(allowed, cgroup_cores_limit(groups, "/sys/fs/cgroup")));
}

}  // namespace warren::server
