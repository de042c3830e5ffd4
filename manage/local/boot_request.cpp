#include "manage/local/boot_request.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <sstream>

#include "base/limits.hpp"
#include "persist/disk/guarded_open.hpp"

namespace warren::manage {
namespace {

std::string boot_request_path(const std::string& data_dir) { return data_dir + "/force_load"; }

}  // namespace

std::optional<BootRequest> read_boot_request(const std::string& data_dir) {
  const std::string path = boot_request_path(data_dir);
  // An empty file that root has created need not be readable.
  if (::access(path.c_str(), F_OK) != 0) return std::nullopt;
  BootRequest request;
  std::ifstream file(path);
  for (std::string line; request.forgotten.size() < warren::limits::kNodesMax && std::getline(file, line);) {
    std::istringstream words(line);
    std::string key;
    ForgottenNode node;
    if (words >> key >> node.id.value >> node.incarnation && key == "forget") request.forgotten.push_back(node);
  }
  return request;
}

// Root may run this in a directory of the node's user, who must be able to read the file, and could plant a link.
Result<Done, std::string> add_boot_request(const std::string& data_dir, const BootRequest& request) {
  constexpr mode_t kReadableByAll = 0644;
  std::string text;
  for (const ForgottenNode& node : request.forgotten)
    text += fmt::format("forget {} {}\n", node.id.value, node.incarnation);
  const std::string path = boot_request_path(data_dir);
  const persist::FileDescriptor file =
      persist::open_guarded(path, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW, kReadableByAll);
  const bool is_written = file.is_open() && ::fchmod(file.number(), kReadableByAll) == 0 &&
                          ::write(file.number(), text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                          ::fsync(file.number()) == 0;
  if (is_written) return Done{};
  return fmt::format("cannot write {}: {}", path, persist::describe_open_error(errno));
}

void remove_boot_request(const std::string& data_dir) { ::unlink(boot_request_path(data_dir).c_str()); }

}  // namespace warren::manage
