// Runs the steps of the controller's components: gives them control messages, periodic updates and each other's
// effects.
#pragma once

#include <string_view>
#include <utility>

#include "cluster/controller/components.hpp"
#include "cluster/controller/controller_effects.hpp"

namespace warren::cluster {

// Routes inputs to the controller's components. Each call carries out all effects of its steps before it returns.
class Dispatcher {
 public:
  // Runs the components' initial steps. Requires: `parts` outlives the dispatcher.
  Dispatcher(Components& parts, Instant now);

  template <class Component, class Input>
  void step(Component& component, Input&& input, Instant now) {
    StepEffects effects(parts_.proposals.pending().last_seq());
    component.step(std::forward<Input>(input), parts_.view(), now, effects);
    carry_out(effects, now);
  }
  void step_raft(raft::Input input, Instant now);
  // Handles a control message from another node. Every message counts as a sign of life.
  void on_control(NodeId from, std::string_view bytes, Instant now);
  void tick(Instant now);
  // Begins the log of a new generation with this encoded ControllerSnapshot.
  void start_generation(raft::SnapshotBytes snapshot, Instant now);

  // When tick() updates the components next.
  Instant next_update_at() const { return next_update_at_; }
  // Returns and clears the accumulated effects that the shard must carry out.
  ControllerEffects take_effects() { return std::exchange(effects_, {}); }
  bool has_effects() const { return !effects_.empty(); }
  bool has_committed_items() const { return !effects_.committed.empty(); }
  // Returns and clears the committed items, and leaves the other effects. If no items are queued, asks Raft for the
  // next committed item.
  std::vector<CommittedItem> take_committed(Instant now);
  // Call it when the committed entries up to `index` are applied to the catalog.
  void on_batch_applied(raft::Index index, Instant now);

 private:
  void carry_out(StepEffects& effects, Instant now);
  void follow(const FollowGeneration& input, Instant now);
  void on_log_replaced(const LogReplaced& input, Instant now);
  void on(const raft::RoleChanged& event, Instant now);

  void receive(NodeId from, EncodedRaftMessage& encoded, Instant now);
  void receive(NodeId from, MembershipRequest& request, Instant now);
  void receive(NodeId from, Heartbeat& heartbeat, Instant now);
  template <class Message>
  void receive(NodeId from, Message& message, Instant now);

  Components& parts_;
  Instant next_update_at_ = 0;
  ControllerEffects effects_;
};

}  // namespace warren::cluster
