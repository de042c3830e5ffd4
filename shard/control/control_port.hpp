// The way from a shard to the control plane of its node.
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
// Both change their shard in the same way: through its components (ShardParts), and through CatalogFollower.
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

// The inputs that drivers give only to shard 0, and that concern only the control plane.
using ControlInput = std::variant<ControlReceived, PortRefused, PeerConnected, RpcReceived, AdminProposal, SetServing,
                                  SetListeners, ForceRecovery, RegistryInputs, DiskMeasured>;

// Makes the queues and sessions of a shard follow its copy of the catalog. Shard implements it.
class CatalogFollower {
 public:
  // Carries out what a change of the catalog requires.
  virtual void follow(const CatalogActions& actions) = 0;
  // Replaces the catalog with a snapshot. `divergent`: the queues of this shard that may have divergent messages then.
  virtual void replace_catalog(const broker::CatalogImage& image, std::vector<DivergentQueue> divergent) = 0;
  // Returns whether they are other ones than the shard has known.
  virtual bool set_absent_peers(const cluster::AbsentPeers& absent) = 0;
  // Processes the batches that have waited for a newer catalog.
  virtual void release_held_batches() = 0;

 protected:
  ~CatalogFollower() = default;
};

// The components of the shard that a port uses. Requires: they outlive the port. They need not be constructed before
// it.
struct ShardParts {
  ShardSettings& settings;
  const Now& now;  // of the present step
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

// Functions with a default concern only the control plane itself, so the proxy has nothing to do for them.
class ControlPort {
 public:
  virtual ~ControlPort() = default;

  // Fills the catalog with the stored definitions, or with those of a new cluster. Must be the first call.
  virtual void restore_catalog() = 0;

  // ---- requests of the shard ----

  // The answer goes to the session that the proposal names.
  virtual void propose(broker::CatalogProposal proposal) = 0;
  // Keeps a message for the later bindings of an exchange of the type x-recent-history.
  virtual void store_history(broker::HistoryMessage message) = 0;
  // The clients of this shard that count against a limit have changed.
  virtual void report_clients(broker::session::ClientTotals totals) = 0;
  // After each measurement of the node's disk: the sizes of this shard's queues, and the room for further copies.
  virtual void report_space(cluster::QueueSizes sizes, std::uint64_t room_bytes) = 0;
  // The divergent messages with these keys have been replayed, so their records may be erased.
  virtual void report_replayed(std::vector<std::string> keys) = 0;
  // Logs an event that every shard notices, once for the node.
  virtual void warn_once(std::string) {}

  // ---- inputs of the shard ----

  // Takes the parts of a batch from another shard of this node that go to or come from the control plane.
  virtual void on_batch(ShardBatch& batch) = 0;
  virtual void on_input(ControlInput) {}
  // Precedes the timers of the shard.
  virtual void on_tick() {}
  virtual void on_shutdown() {}
  virtual void on_wal_durable() {}
  // The WAL or the store may have begun or ceased to fail. The alarms of the shard say so already.
  virtual void on_storage_health() {}
  virtual void on_alarms_changed(Alarms::Change) {}
  // The catalog is up to date for the first time, and the queues are about to start.
  virtual void on_queues_starting() {}
  // The batches to and from this node must start afresh on all shards.
  virtual void reset_connection(NodeId) {}

  // ---- the phases of a step, in this order ----

  virtual void begin_step() {}
  virtual void after_input() {}
  // Applies committed entries and runs the registry. Returns whether it has done anything; then the shard delivers the
  // resulting messages, and calls it again.
  virtual bool run() { return false; }
  // Returns true, and reports the reason in the effects, if the process must end at once. The shard then adds nothing.
  virtual bool report_fatal_error(ShardEffects&) const { return false; }
  virtual void end_step(ShardEffects&) {}
  virtual Instant deadline() const { return kNever; }

  // ---- state ----

  // Whether the cluster may have given this node's queues to other nodes without its knowledge. They must rest then.
  virtual bool may_have_lost_queues() const { return false; }
  // After on_shutdown(): whether the other nodes know of the stop, or need not.
  virtual bool has_left(Instant) const { return true; }
  // Whether the driver has been asked to accept clients.
  virtual bool is_serving() const { return false; }
  // Null before the first step, too.
  virtual const cluster::Controller* controller() const { return nullptr; }
  virtual const RegistryHost* registry() const { return nullptr; }
};

// Returns the control plane for shard 0, and a proxy for every other one.
std::unique_ptr<ControlPort> make_control_port(const ShardParts& parts);

}  // namespace warren::shard
