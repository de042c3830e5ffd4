// Mutual authentication of two nodes with the cluster secret. No sockets here: frames in, frames out.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/secret.hpp"
#include "cluster/peer_protocol.hpp"
#include "server/peers/secret.hpp"

namespace warren::server {

class TlsContext;
// Returns the context for the next connection; null: it is in plain text.
using CurrentTls = std::function<std::shared_ptr<const TlsContext>()>;

struct PeerIdentity {
  std::string name;
  CurrentSecrets secrets;
  CurrentTls tls = [] { return nullptr; };
};

// One side of a handshake (cluster/peer_protocol.hpp). It succeeds if the two nodes have a secret in common.
class PeerHandshake {
 public:
  // The connecting side. `expected`: the peer's name; empty: any. `lane`: its number, if that is the purpose.
  PeerHandshake(PeerIdentity self, cluster::ConnectionPurpose purpose, std::string expected, ShardIndex lane = 0);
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

  // Says what the connection is for.
  const cluster::Hello& connector_hello() const { return transcript_.connector; }
  // Not authenticated until the handshake is done.
  const std::string& peer() const { return connecting_ ? transcript_.acceptor.name : transcript_.connector.name; }
  // The one that the peer has proven. Requires: the handshake is done.
  const Secret& secret() const { return secret_; }

 private:
  enum class AwaitedFrame : std::uint8_t { hello, proof, nothing };

  Step on_hello(std::string_view payload);
  Step on_proof(std::string_view payload);
  Step failed_step(std::string message) const;
  std::string proof_of(bool acceptor, const Secret& secret);
  // Returns the secret of this node that fits the earliest of the peer's proofs; empty: none fits.
  Secret find_proven_secret(std::string_view proofs);

  const PeerIdentity self_;
  const bool connecting_;
  const std::string expected_;
  bool preamble_sent_ = false;  // the preamble was sent
  AwaitedFrame awaited_ = AwaitedFrame::hello;
  cluster::HandshakeTranscript transcript_;
  Secret secret_;
};

}  // namespace warren::server
