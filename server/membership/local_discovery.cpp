#include "server/membership/local_discovery.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "manage/local/run_directory.hpp"

namespace warren::server {
namespace {

// Returns the start time of the process in ticks since boot, or 0 if unknown. It distinguishes the process from a later
// one with the same pid.
std::uint64_t process_start_time(std::int64_t pid) {
  constexpr int kFieldsBefore = 19;  // after the name, which may contain anything
  std::ifstream file(fmt::format("/proc/{}/stat", pid));
  std::string line;
  std::string field;
  std::getline(file, line);
  const std::size_t name_end = line.rfind(") ");
  if (name_end == std::string::npos) return 0;
  std::istringstream fields(line.substr(name_end + 2));
  for (int i = 0; i < kFieldsBefore; ++i) fields >> field;
  std::uint64_t ticks = 0;
  fields >> ticks;
  return ticks;
}

// Reads the host, port and pid with which a node's file begins. Returns false if it has none.
bool read_address(std::istream& file, LocalNode& node) {
  std::getline(file, node.host);
  return static_cast<bool>(file >> node.port >> node.pid);
}

constexpr std::string_view kSuffix = ".cluster";
constexpr std::size_t kNodesMax = 256;

}  // namespace

void register_node(const std::string& run_dir, const LocalNode& node) {
  const std::string path = run_dir + "/" + node.name + std::string(kSuffix);
  const std::string new_path = fmt::format("{}.{}", path, node.pid);
  {
    std::ofstream file(new_path, std::ios::trunc);
    file << fmt::format("{}\n{}\n{}\n{}\n{}\n", node.host, node.port, node.pid, node.cluster_name,
                        process_start_time(node.pid));
    if (!file) return;
  }
  std::error_code error;
  std::filesystem::rename(new_path, path, error);
}

void unregister_node(const std::string& run_dir, const std::string& name) {
  const std::string path = run_dir + "/" + name + std::string(kSuffix);
  LocalNode node;
  std::ifstream file(path);
  if (!read_address(file, node) || node.pid != ::getpid()) return;
  std::error_code error;
  std::filesystem::remove(path, error);
}

std::vector<LocalNode> registered_nodes(const std::string& run_dir) {
  std::vector<LocalNode> nodes;
  std::error_code error;
  for (std::filesystem::directory_iterator at(run_dir, error), end; !error && at != end; at.increment(error)) {
    const std::string file_name = at->path().filename().string();
    if (!file_name.ends_with(kSuffix) || nodes.size() >= kNodesMax) continue;
    LocalNode node;
    node.name = file_name.substr(0, file_name.size() - kSuffix.size());
    std::ifstream file(at->path());
    if (!read_address(file, node)) continue;
    file.ignore(1, '\n');
    std::getline(file, node.cluster_name);
    std::uint64_t began = 0;
    file >> began;
    if (manage::is_process_running(node.pid) && (began == 0 || began == process_start_time(node.pid)))
      nodes.push_back(std::move(node));
  }
  return nodes;
}

cluster::SeedAddress resolve_seed(const std::string& named, const std::string& run_dir, std::uint16_t default_port) {
  cluster::SeedAddress address = cluster::parse_seed(named);
  if (address.port != 0) return address;
  address.port = default_port;
  for (const LocalNode& node : registered_nodes(run_dir))
    if (node.name == named) address = {node.host, node.port};
  return address;
}

}  // namespace warren::server
