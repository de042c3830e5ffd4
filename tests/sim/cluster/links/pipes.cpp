#include "tests/sim/cluster/links/pipes.hpp"

#include <algorithm>
#include <utility>

#include "base/password.hpp"

namespace warren::sim::multi_node {
namespace {

shard::ShardSettings lone_settings(const std::string& name) {
  shard::ShardSettings settings;
  settings.identity.name = settings.session.cluster_name = name;
  settings.identity.self = NodeId(1);
  settings.identity.bootstraps = true;
  settings.identity.incarnation = settings.identity.generation = 1;
  settings.memory_high_watermark_bytes = 1 << 30;
  settings.initial_commands = broker::default_definitions(hash_password("guest", 1));
  return settings;
}

shovel::Environment environment_of(const shard::Shard& shard, std::uint64_t seed) {
  const std::string name(shard.sessions().node_name());
  return {shard.catalog(), name, name, shard.controller()->view().identity.generation, Rng(seed)};
}

}  // namespace

void append_output(std::string& to, const broker::session::Output& output) {
  output.for_each_piece([&to](std::string_view piece) {
    to.append(piece);
    return true;
  });
}

// ---- the lone broker ----

LoneBroker::LoneBroker(const std::string& name, const Now& now)
    : now_(now),
      shard_(lone_settings(name)),
      client_(shovel::local_uri("/", {}), {}, now, [this](const shovel::Received& event) {
        WARREN_CHECK(!event.as<amqp::ChannelClose>(), "the methods of the test are valid");
        if (const auto* delivery = event.as<amqp::BasicDeliver>())
          received.push_back({event.message, delivery->delivery_tag, delivery->redelivered});
      }) {
  feed(shard::ResourceUsage{0, 1ull << 40});
  feed(shard::Tick{});
  accept(std::make_shared<Pipe>(), {.name = "test",
                                    .address = {},
                                    .link = broker::session::LinkRole::shovel,
                                    .user = access::Principal::of_operator()});
  while (client_.has_output()) turn();
  WARREN_CHECK(client_.is_open(), "a lone broker serves at once");
}

void LoneBroker::accept(const PipePtr& pipe, const broker::session::ClientAddress& client) {
  pipes_.emplace_back(pipe)->connect(0, SessionId(++last_id_));
  feed(shard::ClientConnected{pipe->session(), client});
}

void LoneBroker::feed(shard::ShardInput input) {
  shard::ShardEffects effects;
  shard_.step(std::move(input), now_, effects);
  shard_.check_invariants();
  wake_at_ms_ = effects.wake_at_ms;
  for (const PipePtr& pipe : pipes_) {
    for (const shard::WriteSocket& write : effects.writes)
      if (write.session == pipe->session()) append_output(pipe->to_client, write.output);
    if (std::ranges::count(effects.closes, pipe->session(), &shard::CloseSocket::session) != 0) pipe->on_disconnect();
  }
  for (shard::WriteSocket& write : effects.writes)
    feed(shard::ClientBytesSent{write.session, write.output.size(), std::move(write.output)});
  for (const shard::CloseSocket& close : effects.closes) feed(shard::ClientDisconnected{close.session});
}

void LoneBroker::turn() {
  while (client_.has_output()) pipes_.front()->to_broker += client_.take_output({}).view();
  for (const PipePtr& pipe : pipes_) {
    const SessionId session = pipe->session();
    if (const std::string bytes = pipe->take_output(); session && !bytes.empty())
      feed(shard::ClientBytes{session, bytes});
    if (!pipe->connected() || !pipe->is_abandoned || pipe->is_unresponsive) continue;
    pipe->on_disconnect();
    feed(shard::ClientDisconnected{session});
  }
  if (wake_at_ms_ <= now_.instant_ms) feed(shard::Tick{});
  client_.on_bytes(std::exchange(pipes_.front()->to_client, {}));
  std::erase_if(pipes_, [own = pipes_.front()](const PipePtr& pipe) { return pipe != own && !pipe->connected(); });
}

void LoneBroker::call(const amqp::Method& method) {
  client_.call(shovel::kDataChannel, method);
  turn();
}

void LoneBroker::publish(std::string_view exchange, std::string_view key, std::string_view body,
                         std::string_view properties) {
  client_.publish({.exchange = exchange, .routing_key = key}, properties, broker::make_message({}, {}, {}, body, {}));
  turn();
}

broker::QueueStats LoneBroker::stats(std::string_view name) const {
  const broker::QueueDefinition* queue = shard_.catalog().find_queue(shard_.catalog().find_vhost("/")->id, name);
  return queue == nullptr ? broker::QueueStats() : shard_.queues().queue(queue->ref.id).stats();
}

// ---- the host ----

LinkHost::LinkHost(const shard::Shard& shard, std::uint64_t seed, Handlers handlers)
    : shard_(shard),
      handlers_(std::move(handlers)),
      supervisor_(shard.controller()->view().identity.self, environment_of(shard, seed)) {}

void LinkHost::turn(const Now& now) {
  for (const auto& [id, pipe] : pipes_) {
    if (pipe->is_unresponsive) continue;
    // In parts, so that a link can stop reading.
    const std::string bytes = pipe->to_client.substr(0, pipe->is_read ? shovel::Client::kWriteBytes : 0);
    pipe->to_client.erase(0, bytes.size());
    if (!bytes.empty()) supervisor_.on_bytes(id, bytes, now);
    if (!pipe->connected()) supervisor_.on_closed(id, "the connection is closed", now);
  }
  supervisor_.tick(shovel::conditions_of(*shard_.controller(), shard_.serving(), now.instant_ms), now);
  while (!supervisor_.effects().empty()) apply_effects(now);
}

void LinkHost::apply_effects(const Now& now) {
  for (shovel::Effect& effect : std::exchange(supervisor_.effects(), {})) {
    if (const auto* connect = std::get_if<shovel::Connect>(&effect))
      handlers_.connect(pipes_[connect->socket] = std::make_shared<Pipe>(), *connect);
    if (const auto* reading = std::get_if<shovel::SetReading>(&effect))
      pipes_.at(reading->socket)->is_read = reading->on;
    if (const auto* close = std::get_if<shovel::Close>(&effect))
      pipes_.extract(close->socket).mapped()->is_abandoned = true;
    if (auto* command = std::get_if<broker::Command>(&effect)) handlers_.propose(std::move(*command));
    if (const auto* line = std::get_if<LogLine>(&effect)) handlers_.log(line->text);
    if (auto* write = std::get_if<shovel::Write>(&effect)) {
      pipes_.at(write->socket)->to_broker += write->bytes.view();
      supervisor_.on_written(write->socket, std::move(write->bytes), now);
    }
  }
}

void LinkHost::crash(bool has_power) {
  for (const auto& [id, pipe] : pipes_) {
    pipe->to_broker.clear();
    (has_power ? pipe->is_abandoned : pipe->is_unresponsive) = true;
  }
}

void LinkHost::for_each(const shovel::Supervisor::Visitor& visitor) const {
  shovel::LinkKey cursor;
  supervisor_.visit(cursor, WorkBudget(), visitor);
}

}  // namespace warren::sim::multi_node
