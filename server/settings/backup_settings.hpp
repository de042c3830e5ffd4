// Settings of scheduled backups.
#pragma once

#include <cstdint>
#include <string>

namespace warren::server {

struct BackupSettings {
  std::string directory;             // has a directory for each backup; empty: the node makes none by itself
  std::int64_t interval_s = 86'400;  // positive
  std::uint32_t keep = 7;            // at least one

  friend bool operator==(const BackupSettings&, const BackupSettings&) = default;
};

}  // namespace warren::server
