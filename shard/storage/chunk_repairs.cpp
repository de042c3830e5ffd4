#include "shard/storage/chunk_repairs.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <memory>
#include <variant>

#include "broker/queue/storage/message_codec.hpp"

namespace warren::shard {
namespace {

// A request may be lost with its connection, and a member that was away may be back.
constexpr Instant kAskAgain_ms = 500;
// After this time, a repair for which no reader waits gives way to a postponed one.
constexpr Instant kTurn_ms = 10'000;
// Further such repairs are postponed, because each keeps the messages of a chunk in memory.
constexpr std::size_t kUnawaitedRepairsMax = 64;
// These limit one answer. The short messages of one chunk are far less, so only a merge has to ask again.
constexpr std::size_t kSupplyBytes = 8 << 20;
constexpr std::size_t kSupplyReadsMax = 4;

// Whether messages would be lost if this read lacked them: it is for a delivery or for the catch-up of a mirror. Only
// such a read waits for a repair.
bool needs_all_messages(const broker::ChunkRequest& load) {
  return load.is<broker::ForQueue>() || load.is<broker::ForCatchUp>();
}

// A read that the device has refused, as opposed to one that has returned wrong bytes. It may succeed later.
bool is_unreadable(const persist::IoError& error) { return error.kind != persist::IoErrorKind::corrupt; }

broker::ChunkKey last_key_of(QueueId queue) {
  return {queue, std::numeric_limits<broker::Priority>::max(), std::numeric_limits<Position>::max()};
}

const broker::ChunkIndex* index_with(const broker::QueueMessages* messages, const broker::ChunkKey& key) {
  const broker::ChunkIndex* chunks = messages == nullptr ? nullptr : messages->chunks();
  const bool has_chunk = chunks != nullptr && chunks->find_spanning(key.priority, key.first) == key.first &&
                         chunks->is_stored(key.priority, key.first);
  return has_chunk ? chunks : nullptr;
}

}  // namespace

// ---- chunks of this node ----

void ChunkRepairs::Repair::add_read(const std::vector<broker::StoredMessage>& messages) {
  for (broker::StoredMessage one : messages) {
    one.shared_body = {};
    if (one.message) found.emplace(Position{one.position}, std::move(one));
  }
}

bool ChunkRepairs::on_damaged(ChunkReply& reply) {
  if (reply.load.is<broker::ForReread>()) return false;
  const broker::ChunkKey key{reply.load.queue.id, reply.load.priority, reply.load.first};
  // A chunk may have been erased while it was read.
  if (index_with(host_.messages_of(key.queue), key) == nullptr) return false;
  const bool waits = needs_all_messages(reply.load) && !is_unreadable(*reply.error);
  counts_.damaged_chunks += !repairs_.contains(key) && !postponed_.contains(key);
  if (!waits && !repairs_.contains(key) && repairs_.size() >= kUnawaitedRepairsMax) {
    postponed_.emplace(key, *reply.error);
    return false;
  }
  postponed_.erase(key);
  const auto [at, is_new] = repairs_.try_emplace(key, Repair{last_id_ + 1, *reply.error});
  if (waits) at->second.error = *reply.error;
  last_id_ += is_new;
  at->second.add_read(reply.messages);
  if (waits) at->second.waiting.push_back(reply.load);
  return waits;
}

void ChunkRepairs::step(const Now& now, RepairEffects effects) {
  deadline_ = kNever;
  resume_postponed();
  for (auto at = repairs_.begin(); at != repairs_.end();)
    at = step(at->first, at->second, now, effects) ? repairs_.erase(at) : std::next(at);
  if (!postponed_.empty()) deadline_ = std::min(deadline_, now.instant_ms + kAskAgain_ms);
}

void ChunkRepairs::resume_postponed() {
  while (!postponed_.empty() && repairs_.size() < kUnawaitedRepairsMax) {
    auto next = postponed_.upper_bound(last_resumed_);
    if (next == postponed_.end()) next = postponed_.begin();
    last_resumed_ = next->first;
    repairs_.emplace(next->first, Repair{++last_id_, std::move(next->second)});
    postponed_.erase(next);
  }
}

bool ChunkRepairs::step(const broker::ChunkKey& key, Repair& repair, const Now& now, RepairEffects& effects) {
  const broker::QueueDefinition* queue = catalog_.queue(key.queue);
  const std::optional<broker::PositionSet> missing = missing_of(key, repair);
  if (queue == nullptr || !missing) {
    reply_to_waiting(repair, false);
    return true;
  }
  const auto line = [&](const std::string& result) {
    return fmt::format("store: queue '{}': {}; {}", queue->name, repair.error.message, result);
  };
  if (missing->empty()) {
    reply_to_waiting(repair, true);
    if (repair.is_complete()) return false;
    const bool has_reread = std::exchange(repair.phase, Phase::complete) == Phase::reread;
    ++counts_.repaired_chunks;
    effects.log.push_back(
        {line(has_reread ? "repaired after a second read" : "repaired from another replica"), LogLevel::warning});
    return false;
  }

  const std::vector<NodeId> unresponsive = unresponsive_nodes(*queue, repair);
  if (std::ranges::none_of(unresponsive, [&](NodeId node) { return catalog_.node_reachable(node); }))
    repair.last_sources = unresponsive;
  repair.began_at = std::min(repair.began_at, now.instant_ms);
  const bool has_had_turn = repair.waiting.empty() && now.instant_ms >= repair.began_at + kTurn_ms;
  if (!unresponsive.empty() && has_had_turn && !postponed_.empty()) {
    postponed_.emplace(key, repair.error);
    return true;
  }
  // The read that has found the damage may be older than the rewrite of an earlier repair, whose source is released by
  // now. It may also have failed only once.
  if (unresponsive.empty() && repair.phase == Phase::asking && !is_unreadable(repair.error)) {
    repair.phase = Phase::rereading;
    effects.loads.push_back({queue->ref, key.priority, key.first, broker::ForReread{repair.id}});
  }
  if (unresponsive.empty() && repair.phase != Phase::rereading) {
    // A reader that loses messages reports that itself.
    if (repair.waiting.empty() && !std::exchange(repair.has_reported_lack, true))
      effects.log.push_back(fault_line(
          LastingFault::data_damaged,
          line(fmt::format("{} of its messages are not available from any other replica", missing->count()))));
    // The read of an unreadable chunk is repeated several times a second. Its repair stays for a whole turn, or each of
    // these reads would ask the other replicas, and be logged.
    if (has_had_turn || !is_unreadable(repair.error)) {
      reply_to_waiting(repair, false);
      return true;
    }
  }
  if (repair.asked_at == kNever || now.instant_ms >= repair.asked_at + kAskAgain_ms) {
    repair.asked_at = now.instant_ms;
    std::vector<broker::PositionRange> ranges = missing->ranges();
    // A chunk has fewer messages than that.
    ranges.resize(std::min(ranges.size(), mirror::kRangesPerPart));
    for (const NodeId node : unresponsive)
      if (catalog_.node_reachable(node))
        effects.outbound_replication.push_back({node, {queue->ref, mirror::RepairRequest{repair.id, ranges}}});
  }
  deadline_ = std::min(deadline_, repair.asked_at + kAskAgain_ms);
  return false;
}

// The repair waits for every node that may have a replica, even one that is away: it may be the last one with these
// messages. A joining node that is away is not awaited.
std::vector<NodeId> ChunkRepairs::unresponsive_nodes(const broker::QueueDefinition& queue, const Repair& repair) const {
  std::vector<NodeId> unresponsive = queue.mirrors;
  unresponsive.push_back(queue.owner);
  std::ranges::copy(queue.retained->former_mirrors, std::back_inserter(unresponsive));
  for (const NodeId node : queue.retained->protected_nodes())
    if (!contains(unresponsive, node)) unresponsive.push_back(node);
  std::erase_if(unresponsive, [&](NodeId node) { return node == self_ || contains(repair.answered, node); });
  std::erase_if(unresponsive,
                [&](NodeId node) { return !catalog_.node_reachable(node) && contains(queue.group->joining, node); });
  return unresponsive;
}

mirror::OpenRepairs ChunkRepairs::open_repairs() const {
  mirror::OpenRepairs open;
  for (const auto& [key, repair] : repairs_) {
    std::vector<NodeId>& nodes = open[key.queue];
    for (const NodeId node : repair.last_sources)
      if (!repair.is_complete() && !contains(nodes, node)) nodes.push_back(node);
  }
  // A queue may have very many postponed repairs, so only its first one is visited.
  for (auto at = postponed_.begin(); at != postponed_.end(); at = postponed_.upper_bound(last_key_of(at->first.queue)))
    open.try_emplace(at->first.queue);
  return open;
}

std::optional<broker::PositionSet> ChunkRepairs::missing_of(const broker::ChunkKey& key, const Repair& repair) const {
  const broker::ChunkIndex* chunks = index_with(host_.messages_of(key.queue), key);
  if (chunks == nullptr) return std::nullopt;
  broker::PositionSet missing;
  for (Position position = key.first, last = chunks->last_of(key.priority, key.first); position <= last; ++position)
    if (chunks->find_holding(key.priority, position) && !repair.found.contains(position))
      missing.append(position, position);
  return missing;
}

void ChunkRepairs::on_second_read(const ChunkReply& reply) {
  const auto at = repairs_.find({reply.load.queue.id, reply.load.priority, reply.load.first});
  const std::uint64_t id = std::get<broker::ForReread>(reply.load.purpose).repair;
  if (at == repairs_.end() || at->second.id != id || at->second.phase != Phase::rereading) return;
  at->second.add_read(reply.messages);
  at->second.phase = Phase::reread;
}

void ChunkRepairs::reply_to_waiting(Repair& repair, bool is_repaired) {
  for (broker::ChunkRequest& load : std::exchange(repair.waiting, {})) {
    ChunkReply& reply = replies_.emplace_back(ChunkReply{std::move(load), {}, {}});
    for (const auto& [position, one] : repair.found) reply.messages.push_back(one);
    if (!is_repaired) reply.error = repair.error;
  }
}

// A repair stays until its rewrite is durable, which the next call shows: the store runs one job at a time. Meanwhile
// it answers the reads of the old chunk, and no other replica is released.
void ChunkRepairs::take_rewrites(std::vector<broker::ChunkWrite>& rewrites) {
  const auto is_over = [&](const broker::ChunkKey& key, Repair& repair) {
    if (!repair.is_complete() || !repair.waiting.empty()) return false;
    const std::optional<broker::PositionSet> missing = missing_of(key, repair);
    if (!missing || !missing->empty() || repair.phase == Phase::rewriting) return true;
    const broker::ChunkIndex& chunks = *host_.messages_of(key.queue)->chunks();
    broker::ChunkWrite& write = rewrites.emplace_back(broker::ChunkWrite{key, {}});
    for (const auto& [position, one] : repair.found)
      if (chunks.find_holding(key.priority, position) == key.first) write.messages.push_back(one);
    repair.phase = Phase::rewriting;
    return false;
  };
  for (auto at = repairs_.begin(); at != repairs_.end();)
    at = is_over(at->first, at->second) ? repairs_.erase(at) : std::next(at);
}

// ---- messages between nodes ----

bool ChunkRepairs::on_replication(NodeId from, const mirror::ReplicationMessage& message, const Now& now,
                                  RepairEffects effects) {
  if (const auto* request = std::get_if<mirror::RepairRequest>(&message.content)) {
    on(from, message.queue, *request, now, effects);
    return true;
  }
  const auto* response = std::get_if<mirror::RepairResponse>(&message.content);
  return response != nullptr && on(from, message.queue.id, *response, now);
}

bool ChunkRepairs::on(NodeId from, QueueId queue, const mirror::RepairResponse& response, const Now& now) {
  const broker::QueueMessages* messages = host_.messages_of(queue);
  const auto at = std::ranges::find_if(
      repairs_, [&](const auto& entry) { return entry.first.queue == queue && entry.second.id == response.repair_id; });
  if (at == repairs_.end() || messages == nullptr) return false;
  Repair& repair = at->second;
  const bool has_long_message =
      response.records != nullptr && take_messages(at->first, repair, *response.records, *messages, now);
  // The answer has had no room for a second one, so the node may have more.
  if (has_long_message)
    repair.asked_at = kNever;
  else if (!contains(repair.answered, from))
    repair.answered.push_back(from);
  return true;
}

bool ChunkRepairs::take_messages(const broker::ChunkKey& key, Repair& repair, const broker::PeerRecords& records,
                                 const broker::QueueMessages& messages, const Now& now) {
  bool has_long_message = false;
  broker::WalRecordReader reader(records);
  while (const broker::WalRecord* record = reader.next()) {
    if (!record->has_message()) continue;
    broker::MessageRef message = record->message.build();
    if (broker::priority_of(*message, messages.levels()) != key.priority) continue;
    has_long_message |= message->footprint_bytes() > mirror::kRepairMessageBytes;
    const Instant deadline = to_instant(record->deadline, broker::time_left_at(now));
    repair.found.emplace(record->first, broker::StoredMessage{std::move(message), record->first,
                                                              to_wall(deadline, messages.stored_time(now))});
  }
  return has_long_message;
}

// ---- chunks of other nodes ----

void ChunkRepairs::Supply::offer(Position position, const broker::MessageRef& message, Instant deadline,
                                 const Now& now) {
  if (!wanted.contains(position)) return;
  const bool is_long = message->footprint_bytes() > mirror::kRepairMessageBytes;
  if (bytes >= kSupplyBytes || (is_long && has_long_message)) {
    is_full = true;
    return;
  }
  has_long_message |= is_long;
  bytes += message->footprint_bytes();
  records.enqueue(queue.id, position, message, to_wall(deadline, broker::time_left_at(now)));
}

void ChunkRepairs::on(NodeId from, QueueRef queue, const mirror::RepairRequest& request, const Now& now,
                      RepairEffects& effects) {
  const SupplyKey key{from, request.repair_id};
  if (supplies_.contains(key)) return;
  Supply supply{queue, broker::PositionSet::from_ranges(request.ranges)};
  supply.records.begin({});
  const broker::QueueMessages* messages = host_.messages_of(queue.id);
  // A node without a replica answers too, or the repair would wait for it.
  if (messages == nullptr) return send_supply(key, supply, effects);
  messages->for_each_in_memory([&](const broker::QueuedMessage& queued, bool) {
    supply.offer(queued.position, queued.message, queued.deadline, now);
  });
  if (const broker::ChunkIndex* chunks = messages->chunks())
    chunks->for_each([&](broker::Priority priority, Position first, const broker::ChunkIndex::Chunk& chunk) {
      if (chunk.stored && supply.wanted.intersects(first, chunk.last)) supply.unread.emplace_back(priority, first);
    });
  std::ranges::reverse(supply.unread);
  if (!read_more(key, supply, effects)) return send_supply(key, supply, effects);
  supplies_.emplace(key, std::move(supply));
}

void ChunkRepairs::on_chunk_loaded(const ChunkReply& reply, const Now& now, RepairEffects effects) {
  if (reply.load.is<broker::ForReread>()) return on_second_read(reply);
  const auto& purpose = std::get<broker::ForSupply>(reply.load.purpose);
  const auto at = supplies_.find({purpose.requester, purpose.repair});
  if (at == supplies_.end()) return;
  Supply& supply = at->second;
  if (const broker::QueueMessages* messages = host_.messages_of(supply.queue.id))
    for (const broker::StoredMessage& one : reply.messages)
      supply.offer(one.position, one.message, to_instant(one.deadline, messages->stored_time(now)), now);
  --supply.reads;
  if (read_more(at->first, supply, effects)) return;
  send_supply(at->first, supply, effects);
  supplies_.erase(at);
}

bool ChunkRepairs::read_more(const SupplyKey& key, Supply& supply, RepairEffects& effects) {
  for (; !supply.is_full && !supply.unread.empty() && supply.reads < kSupplyReadsMax; ++supply.reads) {
    const auto [priority, first] = supply.unread.back();
    supply.unread.pop_back();
    effects.loads.push_back({supply.queue, priority, first, broker::ForSupply{key.first, key.second}});
  }
  return supply.reads != 0;
}

void ChunkRepairs::send_supply(const SupplyKey& key, Supply& supply, RepairEffects& effects) {
  const auto records = supply.records.empty() ? nullptr : supply.records.take_for_peers();
  effects.outbound_replication.push_back({key.first, {supply.queue, mirror::RepairResponse{key.second, records}}});
}

}  // namespace warren::shard
