// Traffic between nodes. Control messages may get lost one by one. Batches get lost only with their whole stream.
#include <algorithm>

#include "shard/wire/batch_codec.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kConnectAgain = 20 * kMilli;

}  // namespace

// As in the handshake between nodes (cluster/peer_protocol).
bool World::are_peers(const Member& a, const Member& b) const {
  return a.identity.generation == b.identity.generation && knows(a, b) && knows(b, a);
}

// Whether `a` has `b` as a peer. Nodes of different clusters or generations may have the same id, so their names count,
// too.
bool World::knows(const Member& a, const Member& b) const {
  const auto peer = a.peers.find(b.identity.self);
  return peer != a.peers.end() && peer->second == b.identity.name;
}

void World::send_control(Member& from, NodeId to, std::string bytes) {
  const auto found = std::ranges::find_if(members_, [&](const auto& member) {
    return member->up() && member->identity.self == to && knows(from, *member);
  });
  Member* receiver = found == members_.end() ? nullptr : found->get();
  if (receiver == nullptr || !are_peers(from, *receiver) || !network_.reaches(from.index, receiver->index)) return;
  if (network_.drops_message()) return;
  ++messages_sent_;
  on_message_sent(from, *receiver, bytes);
  const Micros at = network_.arrival(from.index, receiver->index, sim_.now);
  schedule(at - sim_.now, receiver->index,
           Control{from.index, receiver->identity.incarnation, from.identity.self, std::move(bytes)});
}

void World::on_event(Member& member, Control& event) {
  Member& from = *members_[event.from];
  const bool arrives = member.up() && member.identity.incarnation == event.to_process &&
                       network_.reaches(event.from, member.index) && member.peers.contains(event.sender);
  // The sender may belong to another cluster by now.
  const bool is_peer = mix_ != Mix::membership || (event.sender == from.identity.self && are_peers(from, member));
  if (!arrives || !is_peer) return;
  if (from.up() && network_.linked(event.from, member.index)) resume_streams(from, member);
  member.heard_at[event.sender] = sim_.now;
  feed(member, shard::ControlReceived{event.sender, std::move(event.bytes)});
}

// ---- batches ----

void World::send_batch(Member& from, shard::SendToPeer& post) {
  if (!from.peers.contains(post.node)) return;
  for (const auto& member : members_) {
    if (member->identity.self != post.node || !knows(from, *member)) continue;
    std::string bytes;
    shard::encode(post.batch, bytes);
    ++messages_sent_;
    network_.stream(from.index, member->index).frames.push_back({post.to, std::move(bytes)});
    return schedule_batch(from, member->index, network_.batch_delay(from.index, member->index));
  }
}

void World::schedule_batch(Member& from, MemberIndex to, Micros delay) {
  BatchStream& stream = network_.stream(from.index, to);
  if (std::exchange(stream.moving, true)) return;
  schedule(delay, to, BatchDue{from.index});
}

void World::on_event(Member& member, BatchDue& event) {
  Member& from = *members_[event.from];
  BatchStream& stream = network_.stream(event.from, member.index);
  stream.moving = false;
  if (!from.up() || stream.frames.empty()) return;
  const bool open = member.up() && are_peers(from, member) && network_.linked(event.from, member.index);
  // A node must process the reset of a stream before any batch of the next one.
  const bool reset_pending = has_distributed_queues() && pending_resets_.contains({member.index, event.from});
  if (!open || reset_pending) return schedule_batch(from, member.index, kConnectAgain);
  resume_streams(from, member);
  if (stream.frames.empty()) return;
  const auto [to, bytes] = std::move(stream.frames.front());
  stream.frames.pop_front();
  if (!stream.frames.empty()) schedule_batch(from, member.index, network_.batch_delay(event.from, member.index));
  shard::ShardBatch batch;
  if (!shard::decode(bytes, batch)) return sim_.fail("messages between nodes can be decoded", "cannot decode a batch");
  ++checks_.counts["batches between nodes"];
  const auto index = static_cast<ShardIndex>(to % member.shards);
  sim_.log("batch {}/{} -> {}/{}: {} for queues, {} for sessions, catalog revision {}", from.identity.name, batch.from,
           member.identity.name, index, batch.queue_commands.size(), batch.session_events.size(),
           batch.catalog_revision.value);
  feed_from_controller_thread(member, index, shard::PeerBatchReceived{from.identity.self, std::move(batch)});
}

void World::resume_streams(Member& a, Member& b) {
  const auto ended = [this](const Member& one, const Member& other) {
    const std::uint64_t known = network_.stream(one.index, other.index).peer_incarnation;
    return known != 0 && known != other.identity.incarnation;
  };
  const bool b_ended = ended(a, b);
  const bool a_ended = ended(b, a);
  const bool news = network_.reconnect(a.index, b.index) ||
                    network_.stream(a.index, b.index).peer_incarnation != b.identity.incarnation ||
                    network_.stream(b.index, a.index).peer_incarnation != a.identity.incarnation;
  const auto [first, second] = network_.resume_streams(a, b);
  if (first) sim_.log("{} has lost its batch stream with {}", a.identity.name, b.identity.name);
  if (second) sim_.log("{} has lost its batch stream with {}", b.identity.name, a.identity.name);
  if (first) feed_all_shards(a, shard::PeerReset{b.identity.self, b_ended});
  if (second) feed_all_shards(b, shard::PeerReset{a.identity.self, a_ended});
  if (!news) return;
  feed(a, shard::PeerConnected{b.identity.self, b.identity.incarnation});
  feed(b, shard::PeerConnected{a.identity.self, a.identity.incarnation});
}

// Drops the batches of both directions. The peer learns of it at the next handshake.
void World::reset_connection(Member& member, NodeId with) {
  for (const auto& other : members_) {
    if (other->identity.self != with || other->index == member.index) continue;
    if (mix_ == Mix::membership && !knows(member, *other)) continue;
    BatchStream& stream = network_.stream(member.index, other->index);
    const bool anything = stream.peer_incarnation != 0 || !stream.frames.empty();
    stream.drop();
    if (!anything) continue;
    pending_resets_.insert({member.index, other->index});
    schedule(0, member.index, StreamReset{other->index, with, member.identity.incarnation});
  }
}

void World::on_event(Member& member, StreamReset& event) {
  pending_resets_.erase({member.index, event.with});
  if (!member.up() || member.identity.incarnation != event.process) return;
  sim_.log("{} resets its batch stream with {}", member.identity.name, event.node.value);
  feed_all_shards(member, shard::PeerReset{event.node, false});
}

void World::on_event(Member& member, RefusalSeen& event) {
  if (member.up()) feed(member, shard::PortRefused{event.node, event.process});
}

}  // namespace warren::sim::multi_node
