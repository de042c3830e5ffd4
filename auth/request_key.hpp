// Identifies an auth request. Requests with equal keys get the same answer from a backend.
#pragma once

#include <array>

#include "base/secret.hpp"
#include "broker/access/backend_request.hpp"

namespace warren::auth {

using RequestKey = std::array<unsigned char, 32>;

// Returns the HMAC-SHA256 of all fields that are sent to a backend, including the password. `key` is random and never
// leaves the process, so the result cannot be used to guess the password offline.
RequestKey key_of(const access::BackendRequest& request, const Secret& key);

}  // namespace warren::auth
