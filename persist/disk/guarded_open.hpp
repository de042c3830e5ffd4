// Opens the files of a directory that another Unix user controls, as when root runs warrenctl on a node's data.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <string>

#include "persist/disk/disk_file.hpp"

namespace warren::persist {

// Like open(2), but never blocks, and opens only regular files. When run as root, it also refuses links that the
// directory's owner may have planted to reach another file: symlinks that root has not created, and files with several
// hard links. The latter may still be read if they belong to that owner. On an error, the result is not open and errno
// is set; EPERM means a refusal.
FileDescriptor open_guarded(const std::string& path, int flags, mode_t mode = 0);

// Opens a file like open_guarded(), and returns at most its first `bytes_max` bytes. On an error, returns nullopt and
// sets errno.
std::optional<std::string> read_guarded(const std::string& path, std::size_t bytes_max);

// Whether this process is root, and the path is a symlink that root has not created. Use it to check directories.
bool may_be_planted_symlink(const std::string& path);

// Describes an errno value that open_guarded() or read_guarded() has set.
std::string describe_open_error(int number);

}  // namespace warren::persist
