// Mutual authentication of two nodes with the cluster secret. No sockets here: frames in, frames out.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/secret.hpp"
#include "cluster/peer_protocol.hpp"
#include "manage/secret/secret.hpp"

namespace warren::manage {

// The name and the secrets of one side, which is a node or warrenctl.
struct Credentials {
  std::string name;
  CurrentSecrets secrets;
};

// One side of a handshake (cluster/peer_protocol.hpp). It succeeds if the two nodes have a secret in common.
class PeerHandshake {
 public:
  // The connecting side. `expected`: the peer's name; empty: any. `lane`: its number, if that is the purpose.
  PeerHandshake(Credentials self, cluster::ConnectionPurpose purpose, std::string expected, ShardIndex lane = 0);
  // The accepting side.
  explicit PeerHandshake(Credentials self);

  struct Step {
    std::string send = {};                         // even with a refusal
    bool done = false;                             // the peer has proven the secret
    std::optional<cluster::PeerError> error = {};  // why the handshake failed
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
  Step failed_step(cluster::PeerError error) const;
  std::string proof_of(bool acceptor, const Secret& secret);
  // Returns the secret of this node that fits the earliest of the peer's proofs; empty: none fits.
  Secret find_proven_secret(std::string_view proofs);

  const Credentials self_;
  const bool connecting_;
  const std::string expected_;
  bool preamble_sent_ = false;  // the preamble was sent
  AwaitedFrame awaited_ = AwaitedFrame::hello;
  cluster::HandshakeTranscript transcript_;
  Secret secret_;
};

}  // namespace warren::manage
