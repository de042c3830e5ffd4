// Counts the messages between nodes at rest, per declaration and per failover (docs/guides/scaling.md).
#include <algorithm>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kWindow = 5 * kSecond;
constexpr long kQueues = 100;
constexpr Micros kNever_us = 1000 * kSecond;

broker::SetPolicy two_replicas() {
  broker::PolicyDefinition policy;
  policy.name = policy.pattern = "m";
  policy.definition.set("ha-mode", "exactly");
  policy.definition.set("ha-params", std::int64_t{2});
  policy.definition.set("ha-sync-mode", "automatic");
  return {"/", std::move(policy)};
}

broker::DeclareQueue durable_queue(const Member& owner, std::string name) {
  broker::QueueDefinition queue;
  queue.vhost = owner.shard->catalog().find_vhost("/")->id;
  queue.name = std::move(name);
  queue.durable = true;
  queue.owner = owner.identity.self;
  return {std::move(queue)};
}

}  // namespace

// All are disc nodes with one shard and the default settings.
Outcome World::count_messages() {
  for (const auto& member : members_) member->identity.kind = broker::NodeKind::disc;
  group_ = {};
  shards_max_ = 1;
  trigger_each_ = 0;
  scenario_ = Scenario::failovers;  // all nodes join
  storage_plan_.disk.latency_max = kMilli;
  network_.set_delays(kMilli, 0);
  form_by_operator();
  if (std::string why; !converge(&why)) sim_.fail("the cluster forms", "{}", why);
  if (sim_.failed()) return {sim_.violations(), sim_.story(), {}};

  const auto sent_in = [&](Micros time) {
    const long before = messages_sent_;
    run_until(sim_.now + time);
    return messages_sent_ - before;
  };
  // Subtracts the messages that the cluster sends at rest after the action.
  const auto cost_of = [&](const auto& action) {
    const Micros end = sim_.now + kWindow;
    const long before = messages_sent_;
    action();
    run_until(end);
    const long sent = messages_sent_ - before;
    return sent - sent_in(kWindow);
  };
  Member& owner = **std::ranges::find_if(members_, [&](const auto& member) { return member.get() != leader(); });
  const auto declare_queues = [&](std::string_view prefix) {
    for (long number = 0; number < kQueues; ++number) {
      feed(owner, shard::AdminProposal{++requests_, "", durable_queue(owner, fmt::format("{}{}", prefix, number))});
      run_until(sim_.now + kWindow / kQueues / 2);
    }
  };

  feed(owner, shard::AdminProposal{++requests_, "", two_replicas()});
  run_until(sim_.now + kWindow);
  std::map<std::string, long> counts;
  counts["at rest, per second"] = sent_in(kWindow) * kSecond / kWindow;
  counts["per declaration"] = cost_of([&] { declare_queues("q"); }) / kQueues;
  cost_of([&] { declare_queues("m"); });
  counts[fmt::format("per failover of {} queues", kQueues)] =
      cost_of([&] { crash(owner, CrashKind::process, kNever_us); });
  return {sim_.violations(), sim_.story(), std::move(counts)};
}

}  // namespace warren::sim::multi_node
