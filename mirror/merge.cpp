#include "mirror/merge.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "broker/queue/storage/message_codec.hpp"

namespace warren::mirror {
namespace {

// A node identifies a repair by its sender and id. Those of damaged chunks have low ids, and the queue keeps the
// merges of two shards apart.
std::uint64_t merge_repair_id(QueueId queue, ReplicationId number) {
  return (std::uint64_t{1} << 63) | ((queue.value << 32) + number);
}

broker::PositionSet positions_of(const std::map<Position, broker::QueuedMessage>& messages) {
  broker::PositionSet positions;
  for (const auto& [position, queued] : messages) positions.append(position, position);
  return positions;
}

}  // namespace

Merge::Merge(QueueRef queue, NodeId self, std::vector<MergeSource> sources, ReplicationId& last_id, MergeTurns& turns)
    : queue_(queue), self_(self), sources_(std::move(sources)), last_id_(last_id), turns_(turns) {}

// ---- answers ----

void Merge::on(NodeId from, const MirrorPositions& reported) {
  if (from != awaited_ || reported.replication_id != request_id_ || reporting_sources_ == sources_.size()) return;
  const broker::PositionSet wanted =
      broker::PositionSet::from_ranges(reported.ranges).within(sources_[reporting_sources_].wanted);
  std::ranges::copy(wanted.ranges(), std::back_inserter(reported_));
  if (!reported.last) return;
  awaited_ = {};
  ++reporting_sources_;
}

void Merge::on(NodeId from, const RepairResponse& response, const Now& now) {
  if (from != awaited_ || response.repair_id != request_id_ || unasked_.empty()) return;
  awaited_ = {};
  const std::size_t found_before = found_.size();
  if (response.records != nullptr) {
    broker::WalRecordReader reader(*response.records);
    while (const broker::WalRecord* record = reader.next()) {
      const Position position = record->first;
      if (!record->has_message() || !wanted_.contains(position) || found_.contains(position)) continue;
      broker::QueuedMessage queued{record->message.build(), position, batch_.contains(position),
                                   to_instant(record->deadline, broker::time_left_at(now))};
      found_bytes_ += queued.message->footprint_bytes();
      found_.emplace(position, std::move(queued));
    }
  }
  // An answer has a limited size, so a node is asked until it has nothing more.
  if (found_.size() == found_before) unasked_.pop_back();
  if (found_bytes_ < turns_.batch_bytes_max()) return;
  // The missing messages that this batch has not found yet are left to the next batch.
  const broker::PositionSet rest = batch_.without(positions_of(found_));
  std::ranges::reverse_copy(rest.ranges(), std::back_inserter(missing_));
  batch_ = batch_.without(rest);
  wanted_ = wanted_.without(rest);
}

// ---- requests ----

Merge::Outcome Merge::step(const MergeTarget& target, Instant now, std::vector<OutboundReplication>& outbound) {
  if (awaited_) return now < answer_due_at_ ? Outcome::open : Outcome::timed_out;
  if (reporting_sources_ < sources_.size()) {
    request_id_ = ++last_id_;
    send(sources_[reporting_sources_].node, StartReplication{request_id_}, now, outbound);
    return Outcome::open;
  }
  if (!reported_.empty()) find_missing(target);
  if (turn_ == nullptr && !missing_.empty()) {
    turn_ = turns_.take();
    asks_for_turn_at_ = turn_ == nullptr ? now + kTurnRetry_ms : kNever;
    if (turn_ == nullptr) return Outcome::open;
  }
  for (;; begin_batch()) {
    // Paging may have made new chunks since the last step.
    if (target.keeps_positions) want_replaced_chunks(target.messages);
    if (request_wanted(now, outbound)) return Outcome::open;
    if (!found_.empty()) return Outcome::has_batch;
    if (missing_.empty()) return Outcome::complete;
  }
}

void Merge::find_missing(const MergeTarget& target) {
  // Positions of this epoch or a later one come from a discarded generation.
  broker::PositionSet missing = broker::PositionSet::from_ranges(std::exchange(reported_, {}))
                                    .below(broker::first_position(queue_.epoch))
                                    .without(target.messages.positions())
                                    .without(target.reserved);
  if (const std::optional<broker::OffsetMap> offsets = target.messages.meta().offsets;
      offsets && target.keeps_positions)
    missing = missing.without(offsets->unused_positions());
  missing_.assign(missing.ranges().rbegin(), missing.ranges().rend());
}

void Merge::begin_batch() {
  batch_ = {};
  const std::size_t size = std::clamp<std::size_t>(merged_count_, kBatchMessages, kRangesPerPart);
  for (std::size_t count = 0; count < size && !missing_.empty(); ++count) {
    broker::PositionRange& next = missing_.back();
    batch_.append(next.first, next.first);
    if (next.first++ == next.last) missing_.pop_back();
  }
  wanted_ = batch_;
  unasked_.clear();
  for (const MergeSource& source : sources_) unasked_.push_back(source.node);
}

void Merge::want_replaced_chunks(const broker::QueueMessages& messages) {
  const broker::ChunkIndex* chunks = messages.chunks();
  if (chunks == nullptr) return;
  std::set<std::pair<broker::Priority, Position>> replaced;
  for (const auto& [position, queued] : found_) {
    const broker::Priority priority = broker::priority_of(*queued.message, messages.levels());
    if (const std::optional<Position> chunk = chunks->find_spanning(priority, position))
      replaced.emplace(priority, *chunk);
  }
  std::vector<broker::PositionRange> ranges = wanted_.ranges();
  const auto is_replaced = [&](broker::Priority priority, Position first) {
    return replaced.contains({priority, first});
  };
  if (!replaced.empty()) broker::append_live_positions(*chunks, is_replaced, ranges);
  broker::PositionSet wanted = broker::PositionSet::from_ranges(std::move(ranges));
  if (wanted.count() == wanted_.count()) return;
  wanted_ = std::move(wanted);
  // The chunk here may be corrupt too, and then the sources have its messages.
  unasked_.clear();
  for (const MergeSource& source : sources_) unasked_.push_back(source.node);
  unasked_.push_back(self_);
}

bool Merge::request_wanted(Instant now, std::vector<OutboundReplication>& outbound) {
  std::vector<broker::PositionRange> ranges = wanted_.without(positions_of(found_)).ranges();
  if (ranges.empty() || unasked_.empty()) return false;
  ranges.resize(std::min(ranges.size(), kRangesPerPart));
  request_id_ = merge_repair_id(queue_.id, ++last_id_);
  send(unasked_.back(), RepairRequest{request_id_, std::move(ranges)}, now, outbound);
  return true;
}

void Merge::send(NodeId to, ReplicationBody request, Instant now, std::vector<OutboundReplication>& outbound) {
  awaited_ = to;
  answer_due_at_ = now + kTimeout_ms;
  outbound.push_back({to, {queue_, std::move(request)}});
}

std::vector<broker::QueuedMessage> Merge::take_batch() {
  std::vector<broker::QueuedMessage> messages;
  for (auto& [position, queued] : std::exchange(found_, {})) {
    if (batch_.contains(position)) ++merged_count_;
    messages.push_back(std::move(queued));
  }
  batch_ = wanted_ = {};
  found_bytes_ = 0;
  return messages;
}

}  // namespace warren::mirror
