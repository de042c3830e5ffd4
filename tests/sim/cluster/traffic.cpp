// Traffic between nodes. Control messages may get lost one by one. Batches get lost only with their whole stream.
// Each shard sends on a lane of its own, so batches of different shards overtake each other (docs/internals/lanes.md).
#include <algorithm>

#include "shard/wire/batch_codec.hpp"
#include "shard/wire/received_batches.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kConnectAgain = 20 * kMilli;
// Until a lane has connected for a new stream.
constexpr Micros kLaneConnects = 3 * kMilli;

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
  feed(member, shard::ControlReceived{event.sender, std::move(event.bytes)});
}

// ---- batches ----

void World::send_batch(Member& from, ShardIndex lane, const shard::SendToPeer& post) {
  if (!from.peers.contains(post.node)) return;
  for (const auto& member : members_) {
    if (member->identity.self != post.node || !knows(from, *member)) continue;
    std::string bytes;
    shard::encode(post.batch, bytes);
    ++messages_sent_;
    network_.stream(from.index, member->index).lanes[lane].frames.push_back({post.to, std::move(bytes)});
    return schedule_batch(member->index, {from.index, lane}, lane_delay(from.index, member->index));
  }
}

// Now and then one lane alone loses its connection, and falls far behind the other ones.
Micros World::lane_delay(MemberIndex from, MemberIndex to) {
  constexpr std::uint64_t kBreakEach = 300;
  constexpr std::uint64_t kBreakMax = 30 * kMilli;
  const bool breaks = !faults_off_ && members_[from]->shards > 1 && thread_rng_.one_in(kBreakEach);
  return network_.batch_delay(from, to) + static_cast<Micros>(breaks ? thread_rng_.below(kBreakMax) : 0);
}

void World::schedule_batch(MemberIndex to, BatchDue due, Micros delay) {
  if (!std::exchange(network_.stream(due.from, to).lanes[due.lane].moving, true)) schedule(delay, to, due);
}

bool World::is_lane_open(Member& from, Member& to, ShardIndex lane) {
  const BatchStream::Agreed seen{to.identity.incarnation, from.threads[lane].resets[to.index],
                                 to.threads[lane % to.shards].resets[from.index]};
  return network_.stream(from.index, to.index).agreed == seen;
}

void World::on_event(Member& member, BatchDue& event) {
  Member& from = *members_[event.from];
  Lane& lane = network_.stream(event.from, member.index).lanes[event.lane];
  lane.moving = false;
  if (!from.up() || lane.frames.empty()) return;
  if (!member.up() || !are_peers(from, member) || !network_.linked(event.from, member.index))
    return schedule_batch(member.index, event, kConnectAgain);
  if (is_lane_open(from, member, event.lane)) return read_lane(member, event);
  resume_streams(from, member);
  schedule_batch(member.index, event, kLaneConnects);
}

// One read brings one frame or several.
void World::read_lane(Member& member, const BatchDue& due) {
  const Member& from = *members_[due.from];
  std::deque<Lane::Frame>& frames = network_.stream(due.from, member.index).lanes[due.lane].frames;
  shard::ReceivedBatches received;
  for (std::size_t left = thread_rng_.one_in(3) ? 1 + thread_rng_.below(frames.size()) : 1; left > 0; --left) {
    if (!received.add(static_cast<ShardIndex>(frames.front().to % member.shards), frames.front().bytes))
      return sim_.fail("messages between nodes can be decoded", "cannot decode a batch");
    frames.pop_front();
    ++checks_.counts["batches between nodes"];
  }
  if (!frames.empty()) schedule_batch(member.index, due, lane_delay(due.from, member.index));
  const auto reader = static_cast<ShardIndex>(due.lane % member.shards);
  const std::uint64_t resets = member.threads[reader].resets[due.from];
  received.take([&, sender = from.identity.self](ShardIndex to, shard::ShardBatch& batch) {
    if (!member.up()) return;
    sim_.log("batch {}/{} -> {}/{}: {} for queues, {} for sessions, catalog revision {}", from.identity.name,
             batch.from, member.identity.name, to, batch.queue_commands.size(), batch.session_events.size(),
             batch.catalog_revision.value);
    LaneBatch arrived{due.from, resets, {sender, std::move(batch)}};
    to == reader ? receive_batch(member, to, std::move(arrived)) : post(member, to, std::move(arrived));
  });
}

void World::receive_batch(Member& member, ShardIndex index, LaneBatch batch) {
  if (member.threads[index].resets[batch.from] == batch.resets) feed(member, index, std::move(batch.input));
}

// ---- resets ----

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
  const std::uint64_t of_a = a.threads.front().resets[b.index] + (first ? 1 : 0);
  const std::uint64_t of_b = b.threads.front().resets[a.index] + (second ? 1 : 0);
  network_.stream(a.index, b.index).agreed = {b.identity.incarnation, of_a, of_b};
  network_.stream(b.index, a.index).agreed = {a.identity.incarnation, of_b, of_a};
  if (first) reset_lanes(a, {b.index, {b.identity.self, b_ended}});
  if (second) reset_lanes(b, {a.index, {a.identity.self, a_ended}});
  if (!news) return;
  feed(a, shard::PeerConnected{b.identity.self, b.identity.incarnation});
  feed(b, shard::PeerConnected{a.identity.self, a.identity.incarnation});
}

// The peer learns of the reset at the next agreement.
void World::reset_connection(Member& member, NodeId with) {
  // A node has no stream with itself. The loop could still find its id: a member that has never started has the id 1.
  if (with == member.identity.self) return;
  for (const auto& other : members_) {
    if (other->identity.self != with || other->index == member.index) continue;
    if (mix_ == Mix::membership && !knows(member, *other)) continue;
    schedule(0, member.index, StreamReset{other->index, with, member.identity.incarnation});
  }
}

void World::on_event(Member& member, StreamReset& event) {
  if (!member.up() || member.identity.incarnation != event.process) return;
  sim_.log("{} resets its batch stream with {}", member.identity.name, event.node.value);
  network_.stream(member.index, event.with).peer_incarnation = 0;
  reset_lanes(member, {event.with, {event.node, false}});
}

void World::reset_lanes(Member& member, const LaneReset& reset) {
  if (!member.up()) return;
  for (ShardIndex to = 1; to < member.shards; ++to) post(member, to, reset);
  reset_lane(member, shard::kControllerShard, reset);
}

void World::reset_lane(Member& member, ShardIndex index, const LaneReset& reset) {
  network_.stream(member.index, reset.with).lanes[index].frames.clear();
  ++member.threads[index].resets[reset.with];
  feed(member, index, reset.input);
}

void World::on_event(Member& member, RefusalSeen& event) {
  if (member.up()) feed(member, shard::PortRefused{event.node, event.process});
}

}  // namespace warren::sim::multi_node
