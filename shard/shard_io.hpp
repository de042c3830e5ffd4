// Inputs and effects of a shard: the interface between the state machine and its driver.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "base/log_line.hpp"
#include "base/out_of_line.hpp"
#include "base/record_tags.hpp"
#include "base/spliced_bytes.hpp"
#include "base/time.hpp"
#include "broker/session/client_address.hpp"
#include "broker/session/output.hpp"
#include "broker/session/session_request.hpp"
#include "cluster/controller/controller_effects.hpp"
#include "cluster/controller/status/node_status.hpp"
#include "cluster/membership/membership_service.hpp"
#include "manage/core/shard_query.hpp"
#include "registry/requests.hpp"
#include "shard/shard_batch.hpp"
#include "shard/storage/store_jobs.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::broker::session {
class Session;
}

namespace warren::shard {

// ---- inputs ----

// A client connected. The driver assigns the id; its upper bits hold the shard, so it is unique within the node.
struct ClientConnected {
  SessionId session;
  broker::session::ClientAddress peer;
};

// Bytes from a client, valid for this step only.
struct ClientBytes {
  SessionId session;
  std::string_view bytes;
};

// The socket accepted all bytes of a WriteSocket. `emptied` returns that write's buffer for reuse.
struct ClientBytesSent {
  SessionId session;
  std::size_t bytes = 0;
  broker::session::Output emptied;
};

// The socket was full, and has now accepted some more bytes of a WriteSocket.
struct PartlySent {
  SessionId session;
};

// The socket is closed, by either side.
struct ClientDisconnected {
  SessionId session;
};

// The client has closed its socket, although input may still be unread. Answers ShardEffects::socket_checks.
struct ClientHungUp {
  SessionId session;
};

// An authentication or authorization backend has replied to a SessionRequest.
struct BackendReplied {
  SessionId session;
  access::RequestId id = 0;
  access::BackendReplyPtr reply;  // the backend's reply; never null
};

// Deletes a session out of line, so that the many users of this header do not depend on a session's internals.
struct SessionDeleter {
  void operator()(broker::session::Session* session) const;
};

// A session arrives from another shard, or returns because that shard refused it. The driver has already moved the
// socket to this shard, with reading enabled.
struct SessionMoved {
  std::unique_ptr<broker::session::Session, SessionDeleter> session;
  Revision revision;                      // catalog revision of the shard that the session left
  std::size_t former_shard_sessions = 0;  // number of sessions that remain on the shard that this session left
  bool is_returned = false;               // the target shard refused the session and sent it back
};

// A batch from another shard of this node.
struct BatchReceived {
  ShardBatch batch;
};

// The time of ShardEffects::wake_at_ms has come.
struct Tick {};

struct ResourceLimits {
  std::uint64_t memory_high_watermark_bytes = 0;
  std::uint64_t disk_free_limit_bytes = 0;
};
struct ResourceUsage {
  std::uint64_t memory_used_bytes = 0;  // resident memory of the process
  std::uint64_t disk_free_bytes = 0;
  std::optional<ResourceLimits> limits = {};  // if set, these replace the current limits
  std::uint64_t connections = 0;              // clients connected to this node
  bool descriptors_short = false;             // no file descriptors are left, so new clients are refused
  std::uint64_t message_bytes = 0;            // memory of all messages of this node
};

// The node shuts down: the shard closes its clients and refuses new ones.
struct Shutdown {};

// WAL writes up to and including `write` are durable. `buffers` returns emptied write buffers for reuse.
struct WalDurable {
  WriteNumber write = 0;
  std::vector<ByteBuffer> buffers = {};
  std::int64_t latency_us = 0;  // the disk's latency; see persist::GroupCommit
};

// The last WAL write that the driver accepted has started a new segment.
struct WalSegmentStarted {
  std::uint64_t segment = 0;
  std::uint64_t position = 0;  // LSN of the segment's start
};

// Writing to the WAL has started to fail, or succeeds again.
struct WalHealth {
  bool writable = true;
  std::string error = {};
};

// The measured responsiveness of this node's disk. For the controller shard; while the status is changing, it is sent
// at least once per heartbeat.
struct DiskMeasured {
  cluster::DiskStatus status;
};

// ---- from other nodes ----

// A message from another node's controller. For the controller shard.
struct ControlReceived {
  NodeId from;
  std::string bytes;
};

// A batch from a shard of another node, or several batches joined into one (wire/received_batches.hpp). Batches between
// the same two shards keep their order. Batches from different shards do not, even if those are on the same node.
struct PeerBatchReceived {
  NodeId from;
  ShardBatch batch;
};

// The batch stream with `node` was reset. Sent to every shard. Batches that the shard sent before this input may be
// lost. The shard receives no further batches that the peer sent before the peer's own PeerReset.
struct PeerReset {
  NodeId node;
  bool ended = true;  // the node's process has ended; false: it runs and still has its queues
};

// The connection to a peer was closed, and the peer's port refuses a new connection, so the process with this
// incarnation has probably ended. For the controller shard.
struct PortRefused {
  NodeId node;
  std::uint64_t incarnation = 0;
};

// A peer's process, identified by its incarnation, has connected. For the controller shard.
struct PeerConnected {
  NodeId node;
  std::uint64_t incarnation = 0;
};

// An RPC from another node, which may not be a member of the cluster. The shard responds with an RpcReply. For the
// controller shard.
struct RpcReceived {
  std::uint64_t rpc_id = 0;
  std::string request;
};

// ---- from operators; for the controller shard unless stated otherwise ----

// Changes the catalog. The shard responds with an AdminReply.
struct AdminProposal {
  cluster::AdminRequestId request = 0;
  std::string user;  // the requesting user; may be empty, as for an operator on the node's host
  broker::Command command;
  bool is_by_user = true;  // false for the broker's own changes, which do not decide a split brain
};

// Starts or stops serving clients. The shard sets ShardEffects::serving once every shard and node knows of the change.
struct SetServing {
  bool on = true;
};

// Closes all clients and refuses new ones, or accepts them again. Sent to all other shards when the controller shard
// sets ShardEffects::refuse_clients.
struct RefuseClients {
  bool on = true;
};

// Restarts the controller with this node as its only member, because the other members will not return with their
// state.
struct ForceRecovery {};

// Requests a consistent snapshot of the definitions and the registry, taken no earlier than now. The shard reads them
// over several steps, and responds with ShardEffects::snapshot. One response answers all earlier requests.
struct TakeSnapshot {};

// Sets the node's current listeners, which it announces in its heartbeats.
struct SetListeners {
  std::vector<cluster::ListenerInfo> listeners;
};

// Sets the node's consumer_timeout; 0 disables the timeout. Sent to every shard.
struct SetConsumerTimeout {
  std::int64_t timeout_ms = 0;
};

// A query about this shard's queues or sessions. The shard responds with a QueryResult. For every shard.
struct RunQuery {
  std::uint64_t query_id = 0;
  manage::ShardQuery query;
};

// Requests to the service registry, from its clients and from operators. The shard responds with
// ShardEffects::registry_outputs.
struct RegistryInputs {
  std::vector<registry::Input> inputs;
};

// All inputs of a shard. StoreJobDone and ChunkReply (storage/store_jobs.hpp) answer the shard's store requests.
using ShardInputVariant =
    std::variant<ClientConnected, ClientBytes, ClientBytesSent, PartlySent, ClientDisconnected, ClientHungUp,
                 BackendReplied, SessionMoved, BatchReceived, Tick, ResourceUsage, Shutdown, WalDurable,
                 WalSegmentStarted, WalHealth, DiskMeasured, StoreJobDone, ChunkReply, ControlReceived,
                 PeerBatchReceived, PeerReset, PortRefused, PeerConnected, RpcReceived, AdminProposal, SetServing,
                 RefuseClients, ForceRecovery, TakeSnapshot, SetListeners, SetConsumerTimeout, RunQuery,
                 RegistryInputs>;
using ShardInput = OutOfLine<ShardInputVariant>;

// ---- effects ----

// Write these bytes, then report ClientBytesSent. A session has at most one write in progress.
struct WriteSocket {
  SessionId session;
  broker::session::Output output;
};

// Start or stop reading from this socket. Reading is enabled for a new socket.
struct SetReading {
  SessionId session;
  bool on = true;
};

// Close the socket after its pending writes are sent, or immediately if `at_once` is set. Then report
// ClientDisconnected.
struct CloseSocket {
  SessionId session;
  bool at_once = false;
};

// Move the session's socket to the shard `to`, and pass `input` to that shard. No write is in progress. If the socket
// is already closed, report ClientDisconnected to that shard after `input`.
struct MoveSession {
  SessionId session;
  ShardIndex to = 0;
  SessionMoved input;
};

struct SendToShard {
  ShardIndex to = 0;
  ShardBatch batch;
};

struct QueryResult {
  std::uint64_t query_id = 0;
  manage::Rows rows;
};

// A batch for a shard of another node. The receiver takes `to` modulo the number of its shards.
struct SendToPeer {
  NodeId node;
  ShardIndex to = 0;
  ShardBatch batch;
};

// A file for the driver to write (see ShardEffects::saved_file).
struct SavedFile {
  std::string path;
  std::string contents;
};

// The I/O that the driver must perform after a step. Effects of one kind on one socket keep their order, and writes
// come before a close. The driver appends to the WAL before anything else: whatever is sent to a client must be in the
// WAL, though it may not be durable yet.
struct ShardEffects {
  // A file that preserves the definitions which `wal_writes` erase. The driver must make it durable first.
  std::optional<SavedFile> saved_file;
  // At most one write, to append to the WAL. Its first persist::kBatchHeaderBytes are reserved for the batch header.
  // Writes are numbered from 1; the driver reports WalDurable.
  std::vector<SplicedBytes> wal_writes;
  bool wal_needs_sync = true;  // whether to fsync the WAL write promptly; false if nothing waits for it
  // Roughly how many clients wait for this write's fsync; see WalTracker::awaited_items().
  std::uint64_t wal_awaited_items = 0;
  std::vector<StoreJob> jobs;               // at most one store job; the driver responds with StoreJobDone
  std::vector<broker::ChunkRequest> loads;  // chunks to read; the driver responds to each with ChunkReply
  std::uint64_t free_before_segment = 0;    // older WAL segments may be recycled; 0: no change
  std::vector<WriteSocket> writes;
  std::vector<SetReading> readings;
  // Unread sockets to check for a disconnect; the driver may respond with ClientHungUp.
  std::vector<SessionId> socket_checks;
  std::vector<CloseSocket> closes;
  std::vector<MoveSession> moves;
  // Requests to authentication or authorization backends; the driver responds with BackendReplied.
  std::vector<broker::session::SessionRequest> backend_requests;
  std::vector<SendToShard> shard_batches;
  std::vector<SendToPeer> peer_batches;
  std::vector<std::pair<NodeId, std::string>> control_messages;  // encoded messages for other nodes' controllers
  std::optional<std::vector<broker::NodeDefinition>> peers;      // all other nodes, if the list has changed
  std::vector<NodeId> peer_resets;                               // nodes whose batch streams must be reset
  std::vector<cluster::AdminReply> admin_replies;
  std::vector<cluster::RpcReply> rpc_replies;
  std::vector<QueryResult> query_results;
  std::vector<registry::Output> registry_outputs;
  raft::SnapshotBytes snapshot;  // an encoded cluster::ControllerSnapshot, in response to TakeSnapshot; or null
  std::optional<bool> serving;   // whether the node accepts clients; set only by the controller shard
  // If set, send RefuseClients to all other shards; set only by the controller shard.
  std::optional<bool> refuse_clients;
  LogLines log;
  std::string fatal_error;  // if not empty, the driver must end the process with this error; there are no other effects
  Instant wake_at_ms = kNever;
  bool is_raft_unsynced = false;  // Raft messages rely on WAL writes that are not fsynced, as on a ram node

  // Drops outgoing Raft messages that rely on unsynced WAL writes. The driver must call this after appending, for as
  // long as the WAL is failing: the last writes then exist only in memory, so a restart would forget the votes and acks
  // in them.
  void on_wal_failing() {
    std::erase_if(control_messages, [this](const auto& message) {
      return is_raft_unsynced && message.second.starts_with(static_cast<char>(ControlTag::raft_messages));
    });
  }

  void clear() {
    peer_batches.clear();
    control_messages.clear();
    peers.reset();
    peer_resets.clear();
    admin_replies.clear();
    rpc_replies.clear();
    query_results.clear();
    registry_outputs.clear();
    snapshot.reset();
    saved_file.reset();
    serving.reset();
    refuse_clients.reset();
    wal_writes.clear();
    jobs.clear();
    loads.clear();
    free_before_segment = 0;
    writes.clear();
    readings.clear();
    socket_checks.clear();
    closes.clear();
    moves.clear();
    backend_requests.clear();
    shard_batches.clear();
    log.clear();
    fatal_error.clear();
    wake_at_ms = kNever;
  }
};

}  // namespace warren::shard

extern template struct warren::OutOfLine<warren::shard::ShardInputVariant>;
