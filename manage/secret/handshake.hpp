// Mutual authentication of two nodes with the cluster secret, and their agreement on encryption. No sockets here:
// frames in, frames out.
#pragma once

#include <cstdint>
#include <functional>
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
  // A connection is encrypted if either side wants that.
  bool wants_encryption = true;
  // Whether a peer of version 0.6.0, which cannot encrypt, is still accepted. Called on any thread.
  std::function<bool()> accepts_old_peers = [] { return true; };
};

// One side of a handshake (cluster/peer_protocol.hpp). It succeeds if the two nodes have a secret in common. Until then
// the peer may be anybody, so its words only become the text of an error, which marks them as unverified.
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
    bool is_error_of_peer = false;                 // the error repeats the peer's rejection
    // Not empty: after `send`, both directions continue over TLS with this pre-shared key. The connector is the client.
    Secret tls_key = {};
    std::string send_encrypted = {};
  };
  // Returns the first bytes of the connecting side.
  std::string first_bytes();
  Step on_preamble(std::string_view preamble);
  Step on_frame(cluster::PeerFrame kind, std::string_view payload);

  // Says what the connection is for.
  const cluster::Hello& connector_hello() const { return transcript_.connector; }
  // Not authenticated until the handshake is done.
  const std::string& peer() const { return peer_hello().name; }
  // The one that the peer has proven. Requires: the handshake is done.
  const Secret& secret() const { return secret_; }

 private:
  enum class AwaitedFrame : std::uint8_t { hello, proof, confirmation, nothing };

  Step on_hello(std::string_view payload);
  Step on_proof(std::string_view payload);
  Step on_confirmation();
  Step on_rejection(std::string_view payload) const;
  bool must_refuse_old_peer() const;
  const cluster::Hello& peer_hello() const { return connecting_ ? transcript_.acceptor : transcript_.connector; }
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
