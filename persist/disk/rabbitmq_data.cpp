#include "persist/disk/rabbitmq_data.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>

namespace warren::persist {
namespace {

bool has_rabbitmq_data(const std::filesystem::path& folder) {
  // A node that uses Khepri has no schema of Mnesia.
  constexpr const char* kMarkers[] = {"schema.DAT", "cluster_nodes.config", "msg_stores"};
  std::error_code ignored;
  return std::ranges::any_of(kMarkers, [&](const char* name) { return exists(folder / name, ignored); });
}

std::string find_rabbitmq_data(const std::string& folder) {
  if (has_rabbitmq_data(folder)) return folder;
  for (const std::string& base : {folder, folder + "/mnesia"}) {
    std::error_code error;
    for (std::filesystem::directory_iterator at(base, error), end; !error && at != end; at.increment(error))
      if (has_rabbitmq_data(at->path())) return at->path();
  }
  return {};
}

}  // namespace

IoResult refuse_rabbitmq_data(const std::string& folder) {
  const std::string found = find_rabbitmq_data(folder);
  if (found.empty()) return Done{};
  return IoError{IoErrorKind::failed,
                 found +
                     " contains RabbitMQ data, which Warren neither reads nor changes. Give Warren an empty directory "
                     "or volume, and migrate the definitions and messages as described in docs/guides/migration.md"};
}

}  // namespace warren::persist
