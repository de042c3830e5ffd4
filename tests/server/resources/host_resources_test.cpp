#include "server/resources/host_resources.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <limits>
#include <sstream>
#include <string>
#include <vector>

namespace warren::host_resources_test {

using namespace warren::server;

TEST_CASE("the machine has cores and memory, and this process uses some memory") {
  CHECK(cores() >= 1);
  CHECK(memory_resident_bytes() > 100'000);
  CHECK(memory_total_bytes() > memory_resident_bytes());
}

TEST_CASE("resident memory includes new pages") {
  const std::uint64_t before = memory_resident_bytes();
  constexpr std::size_t kBytes = 64 << 20;
  std::vector<char> used(kBytes);
  std::memset(used.data(), 1, used.size());
  CHECK(memory_resident_bytes() > before + kBytes / 2);
  CHECK(used.back() == 1);
}

namespace {

// A tree of cgroups with the limits that a test sets.
class CgroupTree {
 public:
  CgroupTree() {
    char name[] = "/tmp/groups-XXXXXX";
    REQUIRE(::mkdtemp(name) != nullptr);
    root_ = name;
  }
  ~CgroupTree() { std::filesystem::remove_all(root_); }

  void set(const std::string& file, const std::string& text) const {
    const std::filesystem::path path = root_ + file;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }
  std::uint64_t limit(const std::string& groups) const {
    std::istringstream text(groups);
    return cgroup_memory_limit_bytes(text, root_);
  }
  std::uint64_t cores(const std::string& groups) const {
    std::istringstream text(groups);
    return cgroup_cores_limit(text, root_);
  }

 private:
  std::string root_;
};

constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();

}  // namespace

TEST_CASE("the lowest memory limit of all cgroup v2 levels counts") {
  const CgroupTree groups;
  CHECK(groups.limit("0::/system.slice/warren.service\n") == kNoLimit);
  groups.set("/system.slice/warren.service/memory.max", "max");
  CHECK(groups.limit("0::/system.slice/warren.service\n") == kNoLimit);
  groups.set("/system.slice/memory.max", "1000");
  CHECK(groups.limit("0::/system.slice/warren.service\n") == 1000);
  groups.set("/system.slice/warren.service/memory.max", "500");
  CHECK(groups.limit("0::/system.slice/warren.service\n") == 500);
  CHECK(groups.limit("0::/\n") == kNoLimit);
}

TEST_CASE("memory limits of cgroup v1 count too, even if the path is one of the host") {
  const CgroupTree groups;
  groups.set("/memory/memory.limit_in_bytes", "700");
  CHECK(groups.limit("5:cpu,cpuacct:/docker/1\n4:memory:/docker/1\n0::/docker/1\n") == 700);
  groups.set("/memory/docker/1/memory.limit_in_bytes", "600");
  CHECK(groups.limit("4:memory:/docker/1\n") == 600);
  CHECK(groups.limit("4:cpu:/docker/1\nnonsense\n") == kNoLimit);
}

TEST_CASE("the total of /proc/meminfo is read in bytes") {
  std::istringstream summary("MemTotal:         524288 kB\nMemFree:          100000 kB\n");
  CHECK(server::listed_memory_bytes(summary) == 512 << 20);
  std::istringstream empty;
  CHECK(server::listed_memory_bytes(empty) == kNoLimit);
}

TEST_CASE("a CPU quota counts as whole cores, in both versions of cgroups") {
  const CgroupTree groups;
  groups.set("/pod/cpu.max", "max 100000");
  CHECK(groups.cores("0::/pod/node\n") == kNoLimit);
  groups.set("/pod/cpu.max", "250000 100000");
  CHECK(groups.cores("0::/pod/node\n") == 3);
  groups.set("/cpu/cpu.cfs_period_us", "100000");
  groups.set("/cpu/cpu.cfs_quota_us", "-1");
  CHECK(groups.cores("5:cpu,cpuacct:/docker/1\n") == kNoLimit);
  groups.set("/cpu/cpu.cfs_quota_us", "2000");
  CHECK(groups.cores("5:cpu,cpuacct:/docker/1\n") == 1);
}

}  // namespace warren::host_resources_test
