// TLS 1.3 with a pre-shared key, for connections to the cluster port (decision 23).
#pragma once

#include <openssl/types.h>

#include "base/secret.hpp"

namespace warren::manage {

// Returns a TLS context for both clients and servers, which accepts no certificate and resumes no session. The caller
// owns it.
SSL_CTX* new_psk_context();

// Copies the pre-shared key into a session created from new_psk_context(). Requires: the handshake has not begun.
void set_psk(SSL* session, const Secret& key);

}  // namespace warren::manage
