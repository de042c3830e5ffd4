#include "tests/sim/cluster/delayed/delay_work.hpp"

#include <algorithm>

#include "broker/exchange/types/delayed_exchange.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kDelaysSettleMax = 120 * kSecond;

const broker::Exchange* find_delay_exchange(const Member& at) {
  const broker::VhostDefinition* vhost = at.shard->catalog().find_vhost("/");
  return vhost == nullptr ? nullptr : at.shard->catalog().find_exchange(vhost->id, kDelayExchange);
}

bool has_delay_targets(const Member& at) {
  const broker::Exchange* exchange = find_delay_exchange(at);
  return exchange != nullptr && exchange->outgoing_count == kDelayTargets.size();
}

}  // namespace

DelayWork::DelayWork(World& world, std::uint64_t seed)
    : world_(world), rng_(seed), checks_(world.sim_, world.losses_) {}

void DelayWork::start() {
  std::string why;
  if (rng_.one_in(2) || !world_.converge(&why)) return;
  const Member& first = *world_.members_.front();
  const VhostId vhost = first.shard->catalog().find_vhost("/")->id;
  propose(broker::DeclareExchange{{.id = {},
                                   .vhost = vhost,
                                   .name = std::string(kDelayExchange),
                                   .type = std::string(broker::kDelayedExchangeType),
                                   .durable = true,
                                   .arguments = {{{"x-delayed-type", "fanout"}}}}});
  declare_target(vhost, kDelayTargets[0], {});
  declare_target(vhost, kDelayTargets[1], {{{"x-max-length", std::int64_t{4}}, {"x-overflow", "reject-publish"}}});
  if (!world_.converge(&why) || !first.up() || !has_delay_targets(first)) return;
  for (std::size_t target = 0; target < kDelayTargets.size(); ++target)
    world_.connections_.push_back(&clients_.emplace_back(world_.sim_, checks_, target, rng_.next()));
}

void DelayWork::propose(broker::Command command) {
  world_.feed(*world_.members_.front(), shard::AdminProposal{++world_.requests_, "operator", std::move(command)});
  world_.run_until(world_.sim_.now + 200 * kMilli);
}

void DelayWork::declare_target(VhostId vhost, std::string_view name, amqp::Table arguments) {
  broker::DeclareQueue declare;
  declare.queue.vhost = vhost;
  declare.queue.name = name;
  declare.queue.type = broker::QueueType::quorum;
  declare.queue.durable = true;
  const Member& any = world_.any();
  declare.queue.owner = (any.member && any.disc() ? any : *world_.members_.front()).identity.self;
  declare.queue.declared_on = static_cast<ShardIndex>(rng_.below(3));
  declare.queue.arguments = std::move(arguments);
  propose(std::move(declare));
  propose(broker::Bind{vhost, std::string(kDelayExchange), broker::DestinationKind::queue, std::string(name), {}, {}});
}

// A process may end before its disk has the reading that follows a step, and sees no step before its queues start.
void DelayWork::observe(const Member& member) {
  WallClock& clock = clocks_[member.index];
  const Micros step = std::max<Micros>(member.wall_offset - std::exchange(clock.offset, member.wall_offset), 0);
  clock.gain += step;
  clock.all_gains += step;
  if (std::exchange(clock.process, member.identity.incarnation) != member.identity.incarnation)
    checks_.allow_clock_gain(std::exchange(clock.gain, 0));
  else if (!member.serving)
    checks_.allow_clock_gain(step);
}

void DelayWork::on_damage(const Member& member) { checks_.allow_clock_gain(clocks_[member.index].all_gains); }

std::string DelayWork::unsettled() const {
  if (std::string missing = checks_.missing(); !missing.empty()) return missing;
  if (world_.leader() == nullptr) return "there is no leader";
  const broker::QueueDefinition& queue = find_delay_exchange(*world_.leader())->delayed_queue->definition;
  const Member* owner = world_.running(queue.owner);
  if (owner == nullptr || !owner->host_of(queue).has(queue.ref.id)) return "the exchange has no owner";
  const std::uint64_t held = owner->host_of(queue).queue(queue.ref.id).stats().ready;
  return held == 0 ? "" : fmt::format("the exchange holds {} messages", held);
}

void DelayWork::check_end() {
  if (clients_.empty() || world_.sim_.failed()) return;
  for (DelayClient& client : clients_) {
    client.stop_publishing();
    if (client.connected()) world_.disconnect(client);
  }
  // A queue is deleted with its last member.
  const bool is_excused = !has_delay_targets(*world_.leader());
  ++world_.checks_.counts[is_excused ? "delayed exchanges excused" : "delayed exchanges checked"];
  world_.checks_.counts["delayed messages"] += static_cast<long>(checks_.published());
  if (!is_excused && !world_.wait_for(kDelaysSettleMax, [this] { return unsettled().empty(); }) &&
      !world_.sim_.failed())
    world_.sim_.fail("every confirmed delayed message arrives", "{}", unsettled());
}

}  // namespace warren::sim::multi_node
