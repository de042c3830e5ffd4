// Recognises directories that would look usable to the node, but lose data.
#pragma once

#include <string>
#include <string_view>

namespace warren::server {

// Whether the path is in a temporary directory that systemd has given to this service alone (PrivateTmp), and deletes
// when the service stops. The path need not exist.
bool is_in_private_tmp(const std::string& path);
// Whether the path is in a systemd PrivateTmp directory, according to `mounts`. Requires: the path is canonical.
// `mounts` is the text of /proc/self/mountinfo.
bool is_in_private_tmp(std::string_view path, const std::string& mounts);

}  // namespace warren::server
