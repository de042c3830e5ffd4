// Checks the files that settings name, as a start would read them.
#pragma once

#include <string>
#include <vector>

#include "server/settings/settings.hpp"

namespace warren::server {

// Returns a message for each section of TLS settings that is in use, for the backends of logins, and for the
// definitions, if their files cannot be used.
std::vector<std::string> check_named_files(const Settings& settings);

// Returns why the TLS files of `changed` would stop the next start; empty: they would not. Reads no files of sections
// that `running` uses too, because TlsServer follows these.
std::string check_changed_tls(const Settings& changed, const Settings& running);

// Returns an error message if a TLS listener has no certificate setting, which no file could make up for; otherwise
// an empty string.
std::string check_certificate_settings(const Settings& settings);

}  // namespace warren::server
