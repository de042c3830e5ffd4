// Identifies the requests that a backend would answer alike.
#pragma once

#include <array>

#include "base/secret.hpp"
#include "broker/access/backend_request.hpp"

namespace warren::auth {

using RequestKey = std::array<unsigned char, 32>;

// Returns the HMAC-SHA256 of everything that a backend learns from the request, the password too. `key` is random and
// stays in the process, so that the result allows no search for the password.
RequestKey key_of(const access::BackendRequest& request, const Secret& key);

}  // namespace warren::auth
