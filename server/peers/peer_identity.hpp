// The credentials with which a node connects to its peers, and accepts them.
#pragma once

#include <functional>
#include <memory>

#include "manage/secret/handshake.hpp"

namespace warren::server {

class TlsContext;
// Returns the TLS context for the next connection, or null if the node has no certificate.
using CurrentTls = std::function<std::shared_ptr<const TlsContext>()>;

struct PeerIdentity : manage::Credentials {
  CurrentTls tls = [] { return nullptr; };
};

}  // namespace warren::server
