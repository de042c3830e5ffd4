// The variables that protect a node: its first user, its cluster secret, TLS and authentication. Such a variable takes
// effect or stops the start, because a notice in the log would leave the node open while its operator believes
// otherwise. The exception is Bitnami's names for the first user, which may describe another user (bitnami.hpp).
#pragma once

#include <string>

#include "server/settings/environment.hpp"

namespace warren::server {

// Applies the environment variables that set credentials. Returns an error message, or an empty string. Requires: the
// configuration files have been applied.
std::string apply_credentials(Environment& environment, Settings& settings);
// Looks for variables and Erlang arguments that request a security feature which the node would not provide. Returns an
// error message, or an empty string. Requires: the configuration files have been applied.
std::string check_protection(Environment& environment, const Settings& settings);

}  // namespace warren::server
