// How two processes agree on the batch stream between them (docs/internals/lanes.md). No sockets here.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/peer_protocol.hpp"

namespace warren::server {

// A stream lasts while both processes run and neither resets it. Its id is higher than that of every earlier one.
//
// The two agree in *rounds* on their control connection. In a round each sends its state once, and computes the result
// from the same two states. Every connection begins with round 0, and a reset begins a further one. A side that has
// begun a later round ignores the earlier ones, so a round may end for one side only; the next one repairs that.
class StreamAgreement {
 public:
  // `incarnation`: this process's incarnation.
  explicit StreamAgreement(std::uint64_t incarnation) : incarnation_(incarnation) {}

  // Returns the fields that belong to the agreement: both incarnations, the stream id and the round.
  cluster::StreamState state() const;
  bool is_established() const { return peer_incarnation_ != 0; }

  // After each of these two, the caller must send state() on the connection.
  void on_new_connection();
  void reset();

  struct Outcome {
    std::optional<cluster::StreamState> reply;  // if set, the caller must send it
    bool is_agreed = false;                     // a round has ended, and the lanes may connect
    bool was_reset = false;                     // the former stream is lost, with everything in flight
    bool has_peer_ended = false;                // the stream is lost because the peer has restarted
  };
  // Handles the peer's state. Requires: it arrived on the current connection.
  Outcome on_state(const cluster::StreamState& remote);

 private:
  std::uint64_t incarnation_;
  std::uint64_t stream_id_ = 0;         // the id of the last established stream
  std::uint64_t peer_incarnation_ = 0;  // the peer's incarnation in that stream; 0 after a reset
  std::uint64_t round_ = 0;
  bool is_round_open_ = false;  // the peer's state for the current round has not arrived yet
};

}  // namespace warren::server
