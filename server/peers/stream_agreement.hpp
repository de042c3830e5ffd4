// How two processes agree on the batch stream between them (docs/internals/lanes.md). No sockets here.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/peer_protocol.hpp"

namespace warren::server {

// Negotiates the batch stream with one peer. A stream lasts while both processes run and neither resets it. Its id is
// higher than that of every earlier one.
//
// The two processes agree in *rounds* on their control connection. In a round, each sends its state once, and both
// compute the result from the same two states. Every connection begins with round 0, and each reset begins a new round.
// A side that has begun a later round ignores earlier rounds, so a round may end for only one side; the next round
// repairs that.
class StreamAgreement {
 public:
  // `incarnation` is the random number that identifies this process.
  explicit StreamAgreement(std::uint64_t incarnation) : incarnation_(incarnation) {}

  // Returns a StreamState with the fields that the agreement manages: both incarnations, the stream id and the round.
  cluster::StreamState state() const;
  bool is_established() const { return peer_incarnation_ != 0; }

  // on_new_connection() begins round 0, and reset() ends the stream and begins a new round. After either call, the
  // caller must send state() on the connection.
  void on_new_connection();
  void reset();

  struct Outcome {
    std::optional<cluster::StreamState> reply;  // a state that the caller must send to the peer, if any
    bool is_agreed = false;                     // a round has ended, and the lanes may connect
    bool was_reset = false;                     // the former stream is lost, with everything in flight
    bool has_peer_ended = false;                // the stream is lost because the peer has restarted
  };
  // Handles the peer's state. Requires: it arrived on the current connection.
  Outcome on_state(const cluster::StreamState& remote);

 private:
  std::uint64_t incarnation_;
  std::uint64_t stream_id_ = 0;         // the id of the last established stream
  std::uint64_t peer_incarnation_ = 0;  // the peer's incarnation in the established stream; 0 after a reset
  std::uint64_t round_ = 0;
  bool is_round_open_ = false;  // the peer's state for the current round has not arrived yet
};

}  // namespace warren::server
