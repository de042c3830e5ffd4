// Opens the files of a directory that another Unix user controls, as when root runs warrenctl on a node's data.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <string>

#include "persist/disk/disk_file.hpp"

namespace warren::persist {

// Like open(2), but never waits, and opens only regular files. Root also refuses what the directory's owner may have
// planted to reach another file: a symlink that root has not created, and a file with several hard links, unless it
// only reads one of that owner's files. The result is not open after an error, which is in errno; EPERM is a refusal.
FileDescriptor open_guarded(const std::string& path, int flags, mode_t mode = 0);

// Returns at most `bytes_max` bytes from the beginning of such a file. None after an error, which is in errno.
std::optional<std::string> read_guarded(const std::string& path, std::size_t bytes_max);

// Whether this process is root, and the path is a symlink that root has not created. For directories.
bool may_be_planted_symlink(const std::string& path);

// Describes an error of these functions.
std::string describe_open_error(int number);

}  // namespace warren::persist
