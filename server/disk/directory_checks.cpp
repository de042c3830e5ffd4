#include "server/disk/directory_checks.hpp"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <system_error>

namespace warren::server {

bool is_in_private_tmp(const std::string& path) {
  std::ifstream file("/proc/self/mountinfo");
  std::error_code ignored;
  return is_in_private_tmp(
      std::filesystem::weakly_canonical(std::filesystem::absolute(path, ignored), ignored).string(),
      std::string(std::istreambuf_iterator<char>(file), {}));
}

bool is_in_private_tmp(std::string_view path, const std::string& mounts) {
  const std::string directory = std::string(path).append("/");
  std::size_t longest = 0;
  bool is_private = false;
  std::istringstream lines(mounts);
  for (std::string line; std::getline(lines, line);) {
    std::string id, parent, device, root, point;
    std::istringstream(line) >> id >> parent >> device >> root >> point;
    // The innermost and latest mount counts.
    if (point.size() < longest || !directory.starts_with(point + "/")) continue;
    longest = point.size();
    is_private = root.find("/systemd-private-") != std::string::npos && point.ends_with("/tmp");
  }
  return is_private;
}

}  // namespace warren::server
