// Builds a fresh LMDB environment from the files of the store's index, whatever their state is.
//
// Only records with a correct checksum reach the new environment, so it inherits nothing of the files' own structure:
// no damaged page, and no damaged list of free pages.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "persist/file.hpp"
#include "persist/store/lmdb_environment.hpp"

namespace warren::persist {

inline constexpr std::array<std::string_view, 2> kIndexNames{"index-0.mdb", "index-1.mdb"};

enum class IndexFileStatus : std::uint8_t {
  missing,
  damaged,   // corrupt, unreadable, or torn by a power failure
  outdated,  // intact, but it missed the last commit because of a crash
  current,
};

struct LoadedIndex {
  std::unique_ptr<LmdbEnvironment> environment;  // the loaded records, in an in-memory environment
  std::array<IndexFileStatus, 2> files{};
  bool has_loss = false;  // both files are damaged, and records are missing or outdated
};

// Loads the newest intact file. If there is none, it collects the intact records of both. Changes nothing. Errors: the
// files are of another version (IoErrorKind::foreign), or a file that may be the only intact one cannot be read.
// Requires: `directory` is the directory at `path`.
Result<LoadedIndex, IoError> load_index(Directory& directory, const std::string& path);

}  // namespace warren::persist
