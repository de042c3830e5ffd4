// The interface through which a shard reaches the control plane of its node.
//
// A node has one control plane: the controller with its Raft log, the registry, and the decisions about other nodes. It
// runs on the thread of shard 0, but Shard does not know which shard it is. It calls a ControlPort, of which there
// are two kinds:
//
//   shard 0        Shard --ControlPort--> ControlPlane
//                                           |      ^
//                 catalog changes, state of |      | proposals, reports
//                 other nodes               v      |
//   other shards   Shard --ControlPort--> ControlProxy
//
// ControlPlane and ControlProxy both act on their shard through its components (ShardParts) and CatalogFollower.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "base/rng.hpp"
#include "shard/catalog_replica.hpp"
#include "shard/shard_io.hpp"
#include "shard/shard_settings.hpp"
#include "shard/status/alarms.hpp"

namespace warren::cluster {
class Controller;
}

namespace warren::shard {

class FlowControl;
class InternalPublishers;
class RegistryHost;
class SessionHost;
class ShardQueries;
class ShardSender;
struct PendingMessages;

// The shard inputs that drivers give only to shard 0, and that concern only the control plane.
using ControlInput = std::variant<ControlReceived, PortRefused, PeerConnected, RpcReceived, AdminProposal, SetServing,
                                  SetListeners, ForceRecovery, TakeSnapshot, RegistryInputs, DiskMeasured>;

// Makes the queues and sessions of a shard follow its copy of the catalog. Shard implements it.
class CatalogFollower {
 public:
  // Updates the shard's queues and sessions as a catalog change requires.
  virtual void follow(const CatalogActions& actions) = 0;
  // Replaces the catalog with a snapshot. `divergent`: the queues of this shard that may hold messages accepted only in
  // the generation that the snapshot discards.
  virtual void replace_catalog(const broker::CatalogImage& image, std::vector<DivergentQueue> divergent) = 0;
  // Tells the shard which peers are unreachable or considered failed. Returns whether that differs from before.
  virtual bool set_peer_states(const broker::PeerStates& peers) = 0;
  // Tells the shard its node's ClusterState, which determines what the node may do.
  virtual void set_cluster_state(const broker::ClusterState& cluster_state) = 0;
  // Processes the batches from other shards that were held back until this shard's catalog caught up with the sender's.
  virtual void release_held_batches() = 0;

 protected:
  ~CatalogFollower() = default;
};

// The shard components that a ControlPort uses. Requires: they outlive the port. They may be constructed after the
// port.
struct ShardParts {
  ShardSettings& settings;
  const Now& now;  // the time of the current step
  Rng& rng;
  CatalogReplica& replica;
  CatalogFollower& follower;
  PendingMessages& pending;
  ShardSender& sender;
  WalTracker& wal_tracker;
  SessionHost& sessions;
  InternalPublishers& publishers;
  ShardQueries& queries;
  FlowControl& flow;
};

// A shard's interface to the control plane. Functions with a default implementation matter only on shard 0, which runs
// the control plane; the proxy on the other shards does not override them.
class ControlPort {
 public:
  virtual ~ControlPort() = default;

  // Fills the catalog with the stored definitions, or with those of a new cluster. Must be the first call.
  virtual void restore_catalog() = 0;

  // ---- requests of the shard ----

  // Proposes a catalog change. The reply goes to the session named in the proposal.
  virtual void propose(broker::CatalogProposal proposal) = 0;
  // Stores a message in the history of an x-recent-history exchange, for bindings that are created later.
  virtual void store_history(broker::HistoryMessage message) = 0;
  // Reports this shard's new counts of the clients that are subject to a limit.
  virtual void report_clients(broker::session::ClientTotals totals) = 0;
  // Reports the sizes of this shard's queues and the disk space available for new replicas. Called after each
  // measurement of the node's disk.
  virtual void report_space(cluster::QueueSizes sizes, std::uint64_t room_bytes) = 0;
  // Reports that divergent messages have been republished, so that the DivergentQueue records with these keys may be
  // erased.
  virtual void report_replayed(std::vector<std::string> keys) = 0;
  // Reports that a user was served while the catalog belonged to this generation (cluster::LogGeneration::is_used).
  virtual void report_use(std::uint64_t generation) = 0;
  // Logs a warning about an event that every shard notices. Only shard 0 writes it, so it appears once per node.
  virtual void warn_once(std::string) {}

  // ---- inputs of the shard ----

  // Handles the parts of a batch from another local shard that are addressed to, or sent by, the control plane.
  virtual void on_batch(ShardBatch& batch) = 0;
  virtual void on_input(ControlInput) {}
  // Called on each tick, before the shard runs its own timers.
  virtual void on_tick() {}
  virtual void on_shutdown() {}
  virtual void on_wal_durable() {}
  // Called when WAL or store writes may have started or stopped failing. The shard's alarms are already updated.
  virtual void on_storage_health() {}
  virtual void on_alarms_changed(Alarms::Change) {}
  // Called when the catalog is up to date for the first time, just before the queues start.
  virtual void on_queues_starting() {}
  // Resets the batch stream to and from the given peer, on all shards of this node.
  virtual void reset_connection(NodeId) {}

  // ---- the phases of a step, in this order ----

  virtual void begin_step() {}
  virtual void after_input() {}
  // Applies committed entries and runs the registry. Returns whether it did any work; if so, the shard delivers the
  // resulting messages and calls run() again.
  virtual bool run() { return false; }
  // Returns true, and puts the reason into the effects, if the process must exit immediately. The shard then adds no
  // other effects.
  virtual bool report_fatal_error(ShardEffects&) const { return false; }
  virtual void end_step(ShardEffects&) {}
  virtual Instant deadline() const { return kNever; }

  // ---- state ----

  // Whether the cluster may have reassigned this node's queues to other nodes without this node knowing. If so, the
  // queues must pause.
  virtual bool may_have_lost_queues() const { return false; }
  // After on_shutdown(): whether the process may exit, because the other nodes know that this node is stopping or there
  // is no need to wait for them any longer.
  virtual bool has_left(Instant) const { return true; }
  // Whether the driver has been asked to accept clients.
  virtual bool is_serving() const { return false; }
  // The node's controller and registry. Both are null on shards other than 0; controller() is also null before the
  // first step.
  virtual const cluster::Controller* controller() const { return nullptr; }
  virtual const RegistryHost* registry() const { return nullptr; }
};

// Returns the control plane for shard 0, and a proxy for every other one.
std::unique_ptr<ControlPort> make_control_port(const ShardParts& parts);

}  // namespace warren::shard
