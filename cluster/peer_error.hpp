// The error of a failed connection or request to another node.
#pragma once

#include <cstdint>
#include <string>

namespace warren::cluster {

struct PeerError {
  // The causes that a node or warrenctl handles specially.
  enum class Kind : std::uint8_t {
    other,
    tls_required,    // only one side uses TLS
    secrets_differ,  // the two sides have no cluster secret in common
    second_process,  // a live node of the same name is already connected, so the new process may be a clone
  };

  std::string text;  // the error message for logs and operators; never empty
  Kind kind = Kind::other;
};

}  // namespace warren::cluster
