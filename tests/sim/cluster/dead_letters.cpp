// Dead letters: a confirmed persistent message is in its queue, on its way, or in the queue that gets the dead letters.
#include <algorithm>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kDeadLettersMax = 20 * kSecond;
constexpr Micros kDeadLettersCheckEach = 100 * kMilli;

}  // namespace

// The two sides of a partition deliver independently, and dead letters of transient messages never have the redelivered
// flag: these repeats are allowed.
void ClusterChecks::got_dead_letter(std::size_t number, bool redelivered, std::uint64_t generation) {
  Publish& publish = publishes_[number];
  ++counts["dead letters got"];
  publish.dead_letter_marked |= redelivered;
  const bool again = std::exchange(publish.dead_letter_got_in, generation) == generation && generation != kMinority &&
                     !publish.transient;
  if (!again || publish.dead_letter_marked) return;
  const bool may_have_forgotten =
      counts["nodes lost power"] != 0 || (counts["disks filled"] != 0 && counts["nodes were killed"] != 0);
  if (!may_have_forgotten)
    sim_.fail("repeated dead letters are marked redelivered", "message {} of {} came twice", number,
              entities_[publish.queue].name);
}

// Waits until no queue has messages that it must still dead-letter. Messages that clients have not acked do not count.
void World::wait_for_dead_letters() {
  if (sim_.failed()) return;
  std::string waits_for;
  const auto arrived = [&] {
    const Member* first = leader();
    const broker::VhostDefinition* vhost = first == nullptr ? nullptr : first->shard->catalog().find_vhost("/");
    if (vhost == nullptr) return waits_for = "a leader", false;
    return std::ranges::none_of(checks_.entities(), [&](const Entity& entity) {
      if (!entity.dead_letters) return false;
      const broker::QueueDefinition* queue = first->shard->catalog().find_queue(vhost->id, entity.name);
      const Member* owner = queue == nullptr ? nullptr : running(queue->owner);
      if (owner == nullptr || !owner->host_of(*queue).has(queue->ref.id)) return false;
      waits_for = entity.name;
      const broker::QueueStats source = owner->host_of(*queue).queue(queue->ref.id).stats();
      return source.ready != 0 || source.unconfirmed_dead != 0;
    });
  };
  const Micros until = sim_.now + kDeadLettersMax;
  // Unacked messages of closed sessions are on their way back to the queues.
  do run_until(sim_.now + kDeadLettersCheckEach);
  while (!arrived() && sim_.now < until && !sim_.failed());
  if (!sim_.failed() && !arrived()) sim_.fail("dead letters arrive", "not all of {} have", waits_for);
}

}  // namespace warren::sim::multi_node
