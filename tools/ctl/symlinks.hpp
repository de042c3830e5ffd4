// Protects warrenctl, when root runs it, from symlinks that the node's user has put into its own directories.
#pragma once

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <string>

namespace warren::ctl {

// Returns the flag for open(2) that keeps root from following `path` if it is another user's symlink, or zero.
inline int symlink_guard(const std::string& path) {
  struct stat about {};
  const bool is_link_of_root = ::lstat(path.c_str(), &about) == 0 && S_ISLNK(about.st_mode) && about.st_uid == 0;
  return ::geteuid() == 0 && !is_link_of_root ? O_NOFOLLOW : 0;
}

}  // namespace warren::ctl
