// The shards of one node, and what their threads post to each other (server/shard_thread, server/peers/peer_driver).
#include <algorithm>
#include <utility>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr std::uint64_t kSessionShift = 48;

}  // namespace

// A node keeps its number of shards over two restarts in three.
void World::choose_shards(Member& member) {
  const ShardIndex before = member.shards;
  if (before == 0 || thread_rng_.one_in(3)) member.shards = static_cast<ShardIndex>(1 + thread_rng_.below(shards_max_));
  member.storage->set_shards(member.shards);
  ++checks_.counts[fmt::format("starts with {} shards", member.shards)];
  if (before != 0 && before != member.shards) ++checks_.counts["starts with another number of shards"];
}

// `common`: the settings that are the same for all shards.
void World::start_shards(Member& member, const shard::ShardSettings& common, shard::RecoveredNode recovered) {
  const bool has_affinity = member.shards > 1 && thread_rng_.one_in(2);
  member.threads.resize(member.shards);
  for (ShardIndex index = 0; index < member.shards; ++index) {
    shard::ShardSettings settings = common;
    settings.shard = index;
    settings.shards = member.shards;
    settings.follow_memory(0, 0);
    settings.has_shard_affinity = has_affinity;
    settings.seed += index;
    settings.secrets_key = {settings.seed, 0};
    if (index != shard::kControllerShard) settings.raft_state = {};
    settings.queues = std::move(recovered.shards[index].queues);
    settings.divergent = std::move(recovered.shards[index].divergent);
    settings.wal = std::move(recovered.shards[index].wal);
    settings.bodies = std::move(recovered.shards[index].bodies);
    member.threads[index].shard = std::make_unique<shard::Shard>(std::move(settings));
  }
  member.shard = member.threads.front().shard.get();
}

// A thread takes what is posted to it in order.
void World::post(Member& member, ShardIndex to, Posted posted) {
  member.threads[to].posted.push_back(std::move(posted));
  const auto delay = static_cast<Micros>(thread_rng_.below(static_cast<std::uint64_t>(post_delay_max_)));
  schedule(1 + delay, member.index, PostDue{to, member.identity.incarnation});
}

void World::on_event(Member& member, PostDue& event) {
  if (!member.up() || member.identity.incarnation != event.process) return;
  std::deque<Posted>& waiting = member.threads[event.shard].posted;
  Posted posted = std::move(waiting.front());
  waiting.pop_front();
  if (const auto* reset = std::get_if<LaneReset>(&posted)) return reset_lane(member, event.shard, *reset);
  if (auto* batch = std::get_if<LaneBatch>(&posted)) return receive_batch(member, event.shard, std::move(*batch));
  if (auto* move = std::get_if<shard::MoveSession>(&posted)) return adopt_session(member, std::move(*move));
  feed(member, event.shard, std::get<shard::ShardInput>(std::move(posted)));
}

// The controller shard's thread has the control connections to other nodes, and those to operators.
void World::feed_from_controller_thread(Member& member, ShardIndex to, shard::ShardInput input) {
  to == shard::kControllerShard ? feed(member, std::move(input)) : post(member, to, std::move(input));
}

void World::post_effects(Member& member, ShardIndex from, shard::ShardEffects& effects) {
  for (shard::SendToShard& send : effects.shard_batches)
    post(member, send.to, shard::ShardInput(shard::BatchReceived{std::move(send.batch)}));
  for (shard::SendToPeer& send : effects.peer_batches) send_batch(member, from, send);
  for (shard::MoveSession& move : effects.moves) {
    ++checks_.counts["sessions moved to another shard"];
    member.session_shards.erase(move.session);
    const ShardIndex to = move.to;
    post(member, to, std::move(move));
  }
  if (!effects.refuse_clients) return;
  for (ShardIndex to = 1; to < member.shards; ++to)
    post(member, to, shard::ShardInput(shard::RefuseClients{*effects.refuse_clients}));
}

// ---- sessions ----

void World::open_session(Member& server, std::size_t client, broker::session::LinkRole role,
                         access::PrincipalPtr user) {
  const auto index = static_cast<ShardIndex>(thread_rng_.below(server.shards));
  const SessionId session(std::uint64_t{index} << kSessionShift | ++server.sessions_given);
  server.session_shards[session] = index;
  connections_[client]->is_read = true;
  connections_[client]->connect(server.index, session);
  feed(server, index,
       shard::ClientConnected{session,
                              {.name = fmt::format("client {}", client),
                               .loopback = true,
                               .address = "127.0.0.1",
                               .link = role,
                               .user = std::move(user)}});
}

void World::adopt_session(Member& server, shard::MoveSession move) {
  server.session_shards[move.session] = move.to;
  feed(server, move.to, std::move(move.input));
  if (client_of(server, move.session) == nullptr) feed(server, move.to, shard::ClientDisconnected{move.session});
}

Connection* World::client_of(const Member& server, SessionId session) {
  for (Connection* client : connections_)
    if (client->connected() && client->at() == server.index && client->session() == session) return client;
  return nullptr;
}

// The socket of a session that moves is not read.
void World::send_client_output(Connection& client) {
  Member& server = *members_[client.at()];
  const auto at = server.session_shards.find(client.session());
  if (at == server.session_shards.end()) return;
  const std::string output = client.take_output();
  if (!output.empty()) feed(server, at->second, shard::ClientBytes{client.session(), output});
}

// A session that moves learns of it on its new shard.
void World::disconnect(Connection& client) {
  Member& server = *members_[client.at()];
  const SessionId session = client.session();
  client.on_disconnect();
  if (const auto at = server.session_shards.extract(session))
    feed(server, at.mapped(), shard::ClientDisconnected{session});
}

}  // namespace warren::sim::multi_node
