// Snapshots: taking, sending in parts, installing (paper, 7).
#include <algorithm>
#include <utility>

#include "cluster/raft/limits.hpp"
#include "cluster/raft/raft.hpp"

namespace warren::raft {

void Raft::on(SnapshotTaken& input) {
  log_.end_snapshot_request();
  const std::size_t size = input.bytes ? input.bytes->size() : 0;
  const bool useful = input.index > snapshot().last.index && input.index <= applied_ && log().term_at(input.index);
  if (!useful || size > limits::kSnapshotBytesMax) return;
  log_.compact(input.index, std::move(input.bytes), settings_.trailing_entries);
}

void Raft::start_snapshot(NodeId to, Peer& peer) {
  peer.outgoing_snapshot = snapshot();
  peer.progress.start_snapshot(snapshot().last.index);
  send_snapshot(to, peer, false);
}

// Sends the next part. A heartbeat carries no bytes; its response says which part is missing.
void Raft::send_snapshot(NodeId to, Peer& peer, bool heartbeat) {
  Progress& progress = peer.progress;
  if (heartbeat) progress.on_snapshot_heartbeat();
  if (!heartbeat && !progress.can_send()) return;
  const Snapshot& snapshot = peer.outgoing_snapshot;
  InstallSnapshot piece{snapshot.last, encode(snapshot.configuration), snapshot.size(), progress.snapshot_offset(), {}};
  if (!heartbeat && snapshot.bytes) piece.bytes = snapshot.bytes->substr(piece.offset, limits::kSnapshotPartBytes);
  progress.on_sent(snapshot.last.index);
  send(to, std::move(piece));
}

void Raft::handle(const MessageHeader& header, SnapshotResponse& response) {
  Peer* found = on_response(header);
  if (found == nullptr) return;
  Peer& peer = *found;
  Progress& progress = peer.progress;
  const bool current = progress.state() == Progress::State::snapshot && response.index == progress.snapshot_index();
  if (!current || response.received > peer.outgoing_snapshot.size()) return;
  if (progress.on_snapshot_response(response.received)) send_snapshot(header.from, peer, false);
}

void Raft::handle(const MessageHeader& header, InstallSnapshot& piece) {
  if (role_ == Role::leader) return;  // a term has only one leader
  accept_leader(header.from);
  if (contradicts_committed(piece.last)) diverged_in_ = state_.term;
  if (diverged_in_ == state_.term) return;
  if (log().contains(piece.last)) commit_ = std::max(commit_, piece.last.index);
  if (piece.last.index <= commit_) {
    incoming_snapshot_ = {};
    return send_after_persist(header.from, AppendResponse{true, commit_, {}});
  }
  if (!incoming_snapshot_.add(piece)) return;
  if (!incoming_snapshot_.is_complete())
    return send_after_persist(header.from, SnapshotResponse{piece.last.index, incoming_snapshot_.received()});
  log_.install(incoming_snapshot_.take());
  outbox_.on_log_replaced();
  commit_ = piece.last.index;
  send_after_persist(header.from, AppendResponse{true, commit_, {}});
}

}  // namespace warren::raft
