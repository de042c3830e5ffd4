#include "server/peers/stream_agreement.hpp"

#include <algorithm>

namespace warren::server {

cluster::StreamState StreamAgreement::state() const {
  cluster::StreamState state;
  state.incarnation = incarnation_;
  state.stream_id = stream_id_;
  state.peer_incarnation = peer_incarnation_;
  state.round = round_;
  return state;
}

void StreamAgreement::on_new_connection() {
  round_ = 0;
  is_round_open_ = true;
}

void StreamAgreement::reset() {
  peer_incarnation_ = 0;
  ++round_;
  is_round_open_ = true;
}

StreamAgreement::Outcome StreamAgreement::on_state(const cluster::StreamState& remote) {
  Outcome outcome;
  if (remote.round < round_ || (remote.round == round_ && !is_round_open_)) return outcome;
  if (remote.round > round_) {
    round_ = remote.round;
    outcome.reply = state();
  }
  is_round_open_ = false;
  outcome.is_agreed = true;
  const bool is_same_peer = peer_incarnation_ == remote.incarnation;
  if (is_same_peer && remote.peer_incarnation == incarnation_ && remote.stream_id == stream_id_) return outcome;
  // A peer that has never learnt of the stream has accepted no lane for it. Nothing is lost then: what waits for those
  // lanes can be sent in the new stream.
  const bool was_unused = is_same_peer && remote.stream_id < stream_id_;
  outcome.was_reset = is_established() && !was_unused;
  outcome.has_peer_ended = outcome.was_reset && !is_same_peer;
  stream_id_ = std::max(stream_id_, remote.stream_id) + 1;
  peer_incarnation_ = remote.incarnation;
  return outcome;
}

}  // namespace warren::server
