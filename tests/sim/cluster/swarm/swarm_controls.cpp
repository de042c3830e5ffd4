// The operator of the mix `controls`, who updates, pauses and resumes queues.
#include <string>
#include <vector>

#include "broker/queue/control_arguments.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// A queue with a lower rate might not become empty before the end of the run.
constexpr double kDrainingRateMin = 50;
constexpr Micros kReleaseMax = 25 * kSecond;

}  // namespace

bool SwarmWork::use_controls(Member& at) {
  if (features_.prefers("update_queue") && shared_.rng.one_in(3)) {
    update(at);
    return true;
  }
  if (!features_.prefers("pause_queue") || !shared_.rng.one_in(3)) return false;
  const broker::QueueDefinition* queue = any_queue(at, false);
  if (queue == nullptr) return false;
  const bool pauses = !queue->is_paused() && shared_.rng.one_in(2);
  world_.sim_.log("{} is asked to {} {}", at.identity.name, pauses ? "pause" : "resume", queue->name);
  ++shared_.counts[pauses ? "chosen: pause_queue" : "chosen: resume_queue"];
  propose(at, broker::SetPaused{queue->ref.id, pauses ? 1u : 0u});
  return true;
}

void SwarmWork::update(Member& at) {
  const broker::QueueDefinition* queue = any_queue(at, false);
  if (queue == nullptr) return;
  const amqp::Table changes = features_.make_update(*queue);
  world_.sim_.log("{} is asked to update {}: {}", at.identity.name, queue->name, amqp::print(changes));
  ++shared_.counts["chosen: update_queue"];
  for (swarm::QueueHistory& one : history_.queues)
    if (one.declaration.name == queue->name) one.updates.push_back(changes);
  propose(at, broker::UpdateQueue{queue->ref.id, changes});
}

bool SwarmWork::release_controls() {
  const auto are_released = [this] {
    const Member* leader = world_.leader();
    if (leader == nullptr) return false;
    std::vector<broker::Command> commands;
    for (const swarm::QueueHistory& one : history_.queues) {
      const broker::QueueDefinition* queue = swarm::find_queue(leader->shard->catalog(), one.declaration.name);
      if (queue == nullptr) continue;
      if (queue->is_paused()) commands.push_back(broker::SetPaused{queue->ref.id, 0});
      if (broker::delivery_rate_of(*queue).value_or(kDrainingRateMin) < kDrainingRateMin)
        commands.push_back(
            broker::UpdateQueue{queue->ref.id, {{{std::string(broker::kDeliveryRateArgument), kDrainingRateMin}}}});
    }
    for (const broker::Command& command : commands) propose(*world_.members_[leader->index], command);
    return commands.empty();
  };
  if (!features_.uses_controls()) return true;
  if (!world_.wait_for(kReleaseMax, are_released) && !world_.sim_.failed())
    world_.sim_.fail("an operator can resume every queue", "one is still paused, or has its former rate");
  return !world_.sim_.failed();
}

}  // namespace warren::sim::multi_node
