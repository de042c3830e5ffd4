// The zip in which Nacos exports and imports configuration values.
//
// Each value is a file "GROUP/NAME". The file ".metadata.yml" lists their types and applications. Nacos 1 writes
// ".meta.yml" instead, which lists only the applications.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "registry/model.hpp"

namespace warren::manage {

// Limits on the number and total size of the unpacked files.
inline constexpr std::size_t kArchiveFilesMax = 20'000;
inline constexpr std::size_t kArchiveBytesMax = 32 << 20;

struct ConfigArchive {
  // The configuration values, with UTF-8 content. Their vhosts and checksums are not set.
  std::vector<registry::Value> values = {};
  std::vector<std::string> other_files = {};  // the names of files that are not configuration values
};

// Unpacks a Nacos zip archive. Like write_config_archive(), it may take a second, and its error is a human-readable
// message.
Result<ConfigArchive, std::string> read_config_archive(std::string_view zip);
struct PackedArchive {
  std::string zip;
};
// Packs the values into a Nacos zip archive. Fails if read_config_archive() would refuse the result.
Result<PackedArchive, std::string> write_config_archive(std::span<const registry::ValuePtr> values);

}  // namespace warren::manage
