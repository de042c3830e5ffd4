// TLS 1.3 with a pre-shared key, for connections to the cluster port (decision 23).
#pragma once

#include <openssl/types.h>

#include "base/secret.hpp"

namespace warren::manage {

// Returns a context for both sides, which accepts no certificate and resumes no session. The caller owns it.
SSL_CTX* new_psk_context();

// Gives a session of such a context a copy of its key. Requires: the handshake has not begun.
void set_psk(SSL* session, const Secret& key);

}  // namespace warren::manage
