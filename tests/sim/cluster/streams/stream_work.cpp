#include "tests/sim/cluster/streams/stream_work.hpp"

#include <algorithm>

#include "broker/queue/stream/stream_queue.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kReadersSettleMax = 60 * kSecond;

const broker::QueueDefinition* find_stream(const Member& at, const StreamChecks& stream) {
  const broker::VhostDefinition* vhost = at.shard->catalog().find_vhost("/");
  return vhost == nullptr ? nullptr : at.shard->catalog().find_queue(vhost->id, stream.name());
}

}  // namespace

void StreamWork::start() {
  std::string why;
  if (rng_.one_in(2) || !world_.converge(&why)) return;
  declare("stream-all", {});
  declare("stream-cut", rng_.one_in(2)
                            ? amqp::Table{{{"x-max-age", "1s"}}}
                            : amqp::Table{{{"x-max-length-bytes", static_cast<std::int64_t>(rng_.below(8000))}}});
  world_.run_until(world_.sim_.now + kSecond / 2);
  for (std::size_t number = 0; number < 4; ++number)
    world_.connections_.push_back(&clients_.emplace_back(world_.sim_, streams_[number % 2], number, rng_.next()));
}

void StreamWork::declare(std::string name, amqp::Table arguments) {
  StreamChecks& stream = streams_.emplace_back(world_.sim_, world_.losses_, name, !arguments.empty());
  stream.on_new_offset = [this, &stream] { lose_power_at_times(stream); };
  Member& at = *world_.members_.front();
  broker::QueueDefinition queue;
  queue.vhost = at.shard->catalog().find_vhost("/")->id;
  queue.name = std::move(name);
  queue.type = broker::QueueType::stream;
  queue.durable = true;
  queue.owner = at.identity.self;
  queue.declared_on = static_cast<ShardIndex>(rng_.below(at.shards));
  queue.arguments = std::move(arguments);
  world_.feed(at, shard::AdminProposal{++world_.requests_, "operator", broker::DeclareQueue{std::move(queue)}});
}

void StreamWork::disturb(const Member& at) {
  if (streams_.empty() || world_.is_healing_ || !rng_.one_in(6)) return;
  const broker::QueueDefinition* queue = find_stream(at, streams_[rng_.below(streams_.size())]);
  Member* owner = queue == nullptr ? nullptr : world_.running(queue->owner);
  if (owner == nullptr || queue->in_sync.empty()) return;
  if (rng_.one_in(2) && world_.scenario_ == Scenario::none)
    return world_.crash_later(queue->owner, owner->disc() ? CrashKind::power : CrashKind::process, 0, kSecond / 2);
  world_.transfer_by_owner(*owner, queue->ref.id, queue->in_sync.back());
}

void StreamWork::lose_power_at_times(const StreamChecks& stream) {
  if (!rng_.one_in(60) || world_.faults_off_ || world_.is_healing_ || world_.scenario_ != Scenario::none) return;
  const broker::QueueDefinition* queue = world_.leader() == nullptr ? nullptr : find_stream(*world_.leader(), stream);
  if (queue == nullptr) return;
  world_.crash_later(queue->owner, CrashKind::power, 0, kSecond / 2);
  for (const NodeId node : queue->in_sync) world_.crash_later(node, CrashKind::power, 0, kSecond / 2);
}

std::optional<std::uint64_t> StreamWork::committed_end(const StreamChecks& stream) const {
  const broker::QueueDefinition* queue = world_.leader() == nullptr ? nullptr : find_stream(*world_.leader(), stream);
  const Member* owner = queue == nullptr ? nullptr : world_.running(queue->owner);
  if (owner == nullptr || !owner->host_of(*queue).has(queue->ref.id)) return std::nullopt;
  const broker::StreamLog& log = *owner->host_of(*queue).queue(queue->ref.id).describe().stream_log;
  return log.offsets().committed() == log.end() ? std::optional(log.end()) : std::nullopt;
}

bool StreamWork::await_readers() {
  const auto is_done = [this](const StreamClient& client) {
    const std::optional<std::uint64_t> end = committed_end(client.checks());
    return client.checks().is_excused() || (end && client.has_reached(client.checks().has_retention() ? 0 : *end));
  };
  if (world_.wait_for(kReadersSettleMax, [&] { return std::ranges::all_of(clients_, is_done); })) return true;
  if (!world_.sim_.failed())
    world_.sim_.fail("readers reach the end of a stream", "s{} does not",
                     std::ranges::find_if_not(clients_, is_done) - clients_.begin());
  return false;
}

// First the readers that have lived through the faults, then new ones from the first offset.
void StreamWork::check_end() {
  for (StreamClient& client : clients_) {
    client.settle();
    if (client.connected() && !world_.is_in_catalog(*world_.members_[client.at()])) world_.disconnect(client);
  }
  // The last member was removed from the cluster.
  for (StreamChecks& stream : streams_)
    if (find_stream(*world_.leader(), stream) == nullptr) stream.on_deleted();
  if (clients_.empty() || !await_readers()) return;
  for (StreamClient& client : clients_)
    if (client.connected()) world_.disconnect(client);
  if (!await_readers()) return;
  for (const StreamChecks& stream : streams_) {
    ++world_.checks_.counts[stream.is_excused() ? "streams excused" : "streams checked"];
    world_.checks_.counts["stream offsets"] += static_cast<long>(stream.end());
    if (!stream.is_excused()) stream.check_complete(*committed_end(stream));
  }
}

}  // namespace warren::sim::multi_node
