#include "persist/disk/rabbitmq_data.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>

namespace warren::persist {
namespace {

bool has_rabbitmq_data(const std::filesystem::path& directory) {
  // A node that uses Khepri has no schema of Mnesia.
  constexpr const char* kMarkers[] = {"schema.DAT", "cluster_nodes.config", "msg_stores"};
  std::error_code ignored;
  return std::ranges::any_of(kMarkers, [&](const char* name) { return exists(directory / name, ignored); });
}

std::string find_rabbitmq_data(const std::string& directory) {
  if (has_rabbitmq_data(directory)) return directory;
  for (const std::string& base : {directory, directory + "/mnesia"}) {
    std::error_code error;
    for (std::filesystem::directory_iterator at(base, error), end; !error && at != end; at.increment(error))
      if (has_rabbitmq_data(at->path())) return at->path();
  }
  return {};
}

}  // namespace

IoResult refuse_rabbitmq_data(const std::string& directory) {
  const std::string found = find_rabbitmq_data(directory);
  if (found.empty()) return Done{};
  return IoError{IoErrorKind::failed,
                 found +
                     " contains RabbitMQ data, which Warren neither reads nor changes. Give Warren an empty directory "
                     "or volume, and migrate the definitions and messages as described in docs/guides/migration.md"};
}

}  // namespace warren::persist
