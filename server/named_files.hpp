// Checks that the files named in the settings can be read as they would be at startup.
#pragma once

#include <string>
#include <vector>

#include "server/settings/settings.hpp"

namespace warren::server {

// Checks the files that the settings name. Returns at most one error message for each TLS section in use, one for the
// authentication backends, and one for the definitions.
std::vector<std::string> check_named_files(const Settings& settings);

// Returns why the TLS files of `changed` would make the next start fail, or an empty string. Skips sections that
// `running` also uses, because TlsServer already watches their files.
std::string check_changed_tls(const Settings& changed, const Settings& running);

// Returns an error message if a TLS listener has no certificate setting, which no file could make up for; otherwise
// an empty string.
std::string check_certificate_settings(const Settings& settings);

}  // namespace warren::server
