// Chooses the next action of a client: at random by weight while faults last, then cleanup.
#include <iterator>

#include "tests/sim/client/client.hpp"

namespace warren::sim {
namespace {

// Publishes in a row by one action.
constexpr std::uint64_t kBurstMax = 12;

}  // namespace

void Client::act() {
  if (phase_ != Phase::working) return act_after_faults();
  // The broker closes a connection without heartbeats.
  if (plan_.heartbeat_s != 0 && rng_.one_in(400)) unresponsive_until_ = sim_.now + 3 * plan_.heartbeat_s * kSecond;
  if (plan_.lazy) world_.set_reading(socket_, rng_.one_in(12));
  const Weights& weights = plan_.weights;
  const std::uint64_t rare = 4000;
  if (rng_.below(rare) < weights.die) return die();
  if (rng_.below(rare) < weights.close_connection) return close_connection();
  if (channels_.size() < plan_.channels_max && (channels_.empty() || rng_.one_in(4))) return open_channel();
  if (Channel* channel = random_channel()) act_on(*channel);
}

Channel* Client::random_channel() {
  if (channels_.empty()) return nullptr;
  Channel& channel = std::next(channels_.begin(), static_cast<std::ptrdiff_t>(rng_.below(channels_.size())))->second;
  return channel.usable() ? &channel : nullptr;
}

QueueIndex Client::random_queue() { return static_cast<QueueIndex>(rng_.below(topology_.queues.size())); }

void Client::act_on(Channel& channel) {
  const Weights& weights = plan_.weights;
  // These methods may be sent while the channel waits for a reply: the broker defers them.
  const bool waiting = !channel.idle();
  if (waiting && !rng_.one_in(3)) return;
  if (waiting) sim_.marks.hit(Mark::requests_deferred);
  std::uint64_t draw = rng_.below(weights.publish + weights.ack + weights.requeue);
  const std::uint64_t others = weights.get + weights.consume + weights.cancel + weights.recover + weights.declare +
                               weights.remove + weights.purge + weights.commit + weights.close_channel +
                               weights.send_invalid;
  const auto pick = [&draw](std::uint32_t weight) {
    if (draw < weight) return true;
    draw -= weight;
    return false;
  };
  if (!waiting) draw = rng_.below(weights.publish + weights.ack + weights.requeue + others);
  if (pick(weights.publish)) {
    for (std::uint64_t burst = 1 + rng_.below(kBurstMax); burst > 0; --burst) publish(channel);
    return;
  }
  if (pick(weights.ack)) return ack_some(channel, false);
  if (pick(weights.requeue)) return ack_some(channel, true);
  if (pick(weights.get)) return get(channel);
  if (pick(weights.consume)) return consume(channel, random_queue());
  if (pick(weights.cancel)) return cancel(channel);
  if (pick(weights.recover)) return recover(channel);
  if (pick(weights.declare)) return declare(channel, random_queue(), false);
  if (pick(weights.remove)) return remove(channel);
  if (pick(weights.purge)) return purge(channel);
  if (pick(weights.commit)) return commit(channel, !rng_.one_in(4));
  if (pick(weights.close_channel)) return close_channel(channel);
  send_invalid(channel);
}

void Client::act_after_faults() {
  if (phase_ == Phase::leaving) {
    for (auto& [number, channel] : channels_)
      if (channel.usable() && channel.mode == ChannelMode::transactional && !channel.uncommitted.empty() &&
          channel.idle())
        return commit(channel, true);
    return close_connection();
  }
  if (!plan_.drain.empty() && channels_.empty()) return open_channel();
  for (auto& [number, channel] : channels_) {
    if (!channel.usable()) continue;
    if (!act_draining(channel)) finish(channel);
  }
}

bool Client::act_draining(Channel& channel) {
  if (!channel.idle()) return false;
  for (const QueueIndex queue : plan_.drain)
    if (!reads(queue)) {
      consume(channel, queue);
      return true;
    }
  return false;
}

// Acks everything and commits the open transaction.
void Client::finish(Channel& channel) {
  ack_everything(channel);
  const bool open = channel.mode == ChannelMode::transactional;
  bool buffered = !channel.uncommitted.empty();
  for (const auto& [tag, unacked] : channel.unacked) buffered |= unacked.buffered;
  if (open && buffered && channel.idle()) commit(channel, true);
}

}  // namespace warren::sim
