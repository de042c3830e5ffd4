// Writes the files of the data directory that are neither in the WAL nor in the store.
#pragma once

#include <string>

#include "base/result.hpp"
#include "shard/shard_io.hpp"

namespace warren::server {

// Describes `errno` after a failed call: "cannot create PATH: No space left on device".
std::string file_error(const char* what, const std::string& path);

// Replaces the file atomically with one that only its owner can read. The new name is durable after sync_directory().
// Returns an error that names the file.
Result<Done, std::string> replace_file(const std::string& path, const std::string& text);
void sync_directory(const std::string& path);

// Durably saves the definitions that a split brain has discarded, or logs why that failed.
void save_discarded_definitions(const shard::SavedFile& file);
// Logs each file of discarded definitions that is still in the directory, so that `doctor` reports it after a restart.
void report_discarded_definitions(const std::string& data_dir);

}  // namespace warren::server
