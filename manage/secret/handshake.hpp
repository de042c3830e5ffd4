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
// the peer may be anybody, so anything it says is used only in error messages, marked as unverified.
class PeerHandshake {
 public:
  // Creates the connecting side. `expected`: the peer's name, or empty for any. `lane`: the lane number, if the
  // connection is for a lane.
  PeerHandshake(Credentials self, cluster::ConnectionPurpose purpose, std::string expected, ShardIndex lane = 0);
  // Creates the accepting side.
  explicit PeerHandshake(Credentials self);

  struct Step {
    std::string send = {};                         // bytes to send, even if the handshake failed
    bool done = false;                             // the peer has proven that it knows the cluster secret
    std::optional<cluster::PeerError> error = {};  // why the handshake failed
    bool is_error_of_peer = false;                 // the error repeats the peer's rejection
    // If not empty, both directions switch to TLS with this pre-shared key after `send`. The connector is the TLS
    // client.
    Secret tls_key = {};
    std::string send_encrypted = {};
  };
  // Returns the bytes that the connecting side sends to begin the handshake.
  std::string first_bytes();
  Step on_preamble(std::string_view preamble);
  Step on_frame(cluster::PeerFrame kind, std::string_view payload);

  // The connecting side's Hello, which states the connection's purpose.
  const cluster::Hello& connector_hello() const { return transcript_.connector; }
  // The peer's name. Not authenticated until the handshake is done.
  const std::string& peer() const { return peer_hello().name; }
  // The cluster secret that the peer has proven to know. Requires: the handshake is done.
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
  // Returns this node's secret that matches the earliest of the peer's proofs, or an empty one if none matches.
  Secret find_proven_secret(std::string_view proofs);

  const Credentials self_;
  const bool connecting_;
  const std::string expected_;
  bool preamble_sent_ = false;
  AwaitedFrame awaited_ = AwaitedFrame::hello;
  cluster::HandshakeTranscript transcript_;
  Secret secret_;
};

}  // namespace warren::manage
