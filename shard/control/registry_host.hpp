// Runs the service registry on shard 0: feeds it committed log entries and the cluster's state, and submits its
// proposals to the controller.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/controller/controller.hpp"
#include "registry/node/registry.hpp"
#include "shard/events/event_publisher.hpp"
#include "shard/shard_io.hpp"
#include "shard/shard_settings.hpp"

namespace warren::shard {

// Connects the service registry to the controller. Requires: the constructor's arguments outlive this object.
class RegistryHost {
 public:
  using Writes = std::vector<broker::DefinitionWrite>;

  // The state of the shard that step() needs.
  struct Conditions {
    Now now;
    bool is_serving = false;
    bool has_alarm = false;
    // Publishes the registry's events. If null, events are dropped, because client publishes take priority.
    EventPublisher* events = nullptr;
    LogLines* log = nullptr;  // receives log lines; if null, nothing is logged
  };

  RegistryHost(const ShardSettings& settings, const broker::Catalog& catalog)
      : identity_(settings.identity), catalog_(catalog), registry_(settings.registry, store_) {}

  const registry::RegistryStore& store() const { return store_; }
  const registry::Registry& registry() const { return registry_; }

  // Loads the registry from the stored records. Requires: recovery has found no undecodable record.
  void restore(const cluster::RaftStateRecords& records);

  // ---- inputs; on_control() and on_admin_reply() return whether the input was for the registry ----

  void on(RegistryInputs& inputs);
  bool on_control(std::string_view bytes, Instant now);
  bool on_admin_reply(const cluster::AdminReply& reply);

  // ---- committed items; the returned Writes must be stored on disk ----

  // Applies a committed registry batch, and returns the writes to store. `commands`: the batch's decoded commands.
  Writes apply(const cluster::LogCommand& logged, const registry::Batch& batch,
               std::vector<registry::Command> commands);
  Writes on_catalog_changed(const broker::CatalogChanges& applied);
  void replace(registry::RegistryStore next);
  // Ends the registrations of deleted users. Must be called after a snapshot has replaced the catalog.
  void review_clients();

  // ---- the end of a step ----

  Instant deadline() const { return deadline_; }
  void tick(Instant now) { is_due_ |= now >= deadline_; }
  // Whether step() must be called. The shard skips it otherwise, so that unrelated inputs cost no registry work.
  bool is_due() const { return is_due_; }
  void step(const Conditions& conditions, cluster::Controller& controller);
  void collect_effects(ShardEffects& effects);

 private:
  registry::Connection process() const { return {identity_.self, identity_.incarnation}; }
  Writes take_changes(bool are_own);
  // Forwards the heartbeats of registered instances to the Raft leader, through other nodes if necessary. `leader` is
  // unset if this node cannot reach a leader with a majority.
  void send_beats(std::vector<registry::RecordId> beats, NodeId leader, const cluster::Controller& controller);

  const cluster::NodeIdentity& identity_;
  const broker::Catalog& catalog_;
  registry::RegistryStore store_;
  registry::Registry registry_;
  Instant deadline_ = kNever;
  bool is_due_ = true;
  std::vector<registry::Event> events_;  // events to publish, from batches that this node proposed
  // Heartbeats from other nodes, to relay to the leader; at most BeatReports::kReportedMax.
  std::vector<registry::RecordId> relayed_beats_;
  std::vector<registry::Output> outputs_;
  std::vector<std::pair<NodeId, std::string>> control_messages_;
};

}  // namespace warren::shard
