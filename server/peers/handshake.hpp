// Mutual authentication of two nodes with the cluster secret. No sockets here: frames in, frames out.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/secret.hpp"
#include "cluster/peer_protocol.hpp"

namespace warren::server {

class TlsContext;
// Returns the context for the next connection; null: it is in plain text.
using CurrentTls = std::function<std::shared_ptr<const TlsContext>()>;

struct PeerIdentity {
  std::string name;
  Secret secret;
  CurrentTls tls = [] { return nullptr; };
};

// One side of a handshake (cluster/peer_protocol.hpp).
class PeerHandshake {
 public:
  // The connecting side. `expected`: the peer's name; empty: any.
  PeerHandshake(PeerIdentity self, cluster::ConnectionPurpose purpose, std::string expected);
  // The accepting side.
  explicit PeerHandshake(PeerIdentity self);

  struct Step {
    std::string send = {};   // even with a refusal
    bool done = false;       // the peer has proven the secret
    std::string error = {};  // not empty: the handshake failed for this reason
  };
  // Returns the first bytes of the connecting side.
  std::string first_bytes();
  Step on_preamble(std::string_view preamble);
  Step on_frame(cluster::PeerFrame kind, std::string_view payload);

  cluster::ConnectionPurpose purpose() const { return transcript_.connector.purpose; }
  // Not authenticated until the handshake is done.
  const std::string& peer() const { return connecting_ ? transcript_.acceptor.name : transcript_.connector.name; }

 private:
  enum class AwaitedFrame : std::uint8_t { hello, proof, nothing };

  Step on_hello(std::string_view payload);
  Step on_proof(std::string_view payload);
  Step failed_step(std::string message) const;
  std::string proof_of(bool acceptor);

  const PeerIdentity self_;
  const bool connecting_;
  const std::string expected_;
  bool preamble_sent_ = false;  // the preamble was sent
  AwaitedFrame awaited_ = AwaitedFrame::hello;
  cluster::HandshakeTranscript transcript_;
};

}  // namespace warren::server
