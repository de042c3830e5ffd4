// Settings of scheduled backups.
#pragma once

#include <cstdint>
#include <string>

namespace warren::server {

struct BackupSettings {
  std::string directory;  // backup.directory, with one subdirectory per backup; empty disables scheduled backups
  std::int64_t interval_s = 86'400;  // the time between scheduled backups; always positive
  std::uint32_t keep = 7;            // the number of backups to keep; at least 1

  friend bool operator==(const BackupSettings&, const BackupSettings&) = default;
};

}  // namespace warren::server
