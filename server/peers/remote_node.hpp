// The control connection to one peer, and the agreement on the batch stream with it.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "server/peers/end_probe.hpp"
#include "server/peers/peer_connection.hpp"
#include "server/peers/stream_agreement.hpp"
#include "server/peers/types.hpp"

namespace warren::server {

// Manages the control connection and the batch stream with one peer. Runs on the first shard's thread.
class RemoteNode {
 public:
  // Passes the results of the agreement to the lanes of all shards.
  struct StreamHandler {
    // Called when the peer has reset the batch stream, or its process has ended (`has_ended`).
    std::function<void(bool has_ended)> on_reset;
    std::function<void(const AgreedStream&)> on_agreed;
  };

  // Requires: `context` and `agreement` outlive this object, and close() is called before its destruction.
  RemoteNode(PeerContext& context, PeerAddress address, StreamAgreement& agreement, StreamHandler handler);

  const PeerAddress& address() const { return address_; }
  bool is_connected() const { return connection_->ready() != nullptr; }
  // Whether this new connection must come from a second process with the peer's name, because the connected process is
  // still alive on another host.
  bool is_from_second_process(const FrameSocket& socket) const;
  Refusal& refusal() { return connection_->refusal(); }
  // Why this node refused an unauthenticated peer that claimed this name. For display to operators only.
  Refusal& unverified_refusal() { return unverified_refusal_; }
  // Starts connecting. Also checks whether the port refuses connections, which shows that the node is not running.
  void start();
  // Updates the peer's address. Requires: `address` belongs to the same node.
  void update(const PeerAddress& address) { address_ = address; }
  // Takes over an authenticated connection.
  void set_socket(std::shared_ptr<FrameSocket> socket) { connection_->set_socket(std::move(socket)); }
  void send_control(std::string_view bytes);
  // Writes a control frame immediately, without calling any handler (FrameSocket::send_now()).
  void send_control_now(const FrameBytes& frame);
  // Ends the batch stream, and starts negotiating the next one. The caller must reset the lanes.
  void reset_stream();
  // Reconnects if the peer authenticated with a cluster secret that this node no longer accepts.
  void on_secrets_changed() { connection_->on_secrets_changed(); }
  void reconnect() { connection_->reconnect(); }
  void close();

 private:
  // Fills in the stream state's fields that StreamAgreement does not know.
  cluster::StreamState complete(cluster::StreamState state) const;
  void send_state(const cluster::StreamState& state);
  void on_connected(const cluster::StreamState& remote);
  void on_stream_state(const cluster::StreamState& remote);
  void open_lanes();
  void on_frame(cluster::PeerFrame kind, std::string_view payload);
  // Refuses the connected process if this control message shows that its version is too old. Returns whether it did.
  bool refuse_old_version(std::string_view control_message);
  void probe_port();

  PeerContext& context_;
  PeerAddress address_;
  const StreamHandler handler_;
  StreamAgreement& agreement_;
  std::shared_ptr<PeerConnection> connection_;
  std::uint64_t incarnation_ = 0;                           // the incarnation of the last connected process
  ShardIndex shards_ = 0;                                   // the shard count of the last connected process
  std::chrono::steady_clock::time_point last_received_at_;  // when the peer last sent a frame
  // Whether this node supports the connected process's version; nullopt until its first heartbeat.
  std::optional<bool> is_version_supported_;
  std::shared_ptr<EndProbe> probe_;
  bool is_closed_ = false;
  Refusal unverified_refusal_;
};

}  // namespace warren::server
