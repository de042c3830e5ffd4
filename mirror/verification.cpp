#include "mirror/verification.hpp"

#include <algorithm>
#include <functional>

namespace warren::mirror {

using broker::PositionRange;
using broker::QueuedMessage;

namespace {

// Bytes in memory digested in one step.
constexpr std::size_t kBlockBytes = 1 << 20;

// The digests are added up, so their order does not matter.
std::uint64_t mix(const MessageDigest& one) {
  std::uint64_t sum = (one.position ^ one.digest >> 31) * 0xbf58476d1ce4e5b9;
  sum = (sum ^ one.digest ^ sum >> 27) * 0x94d049bb133111eb;
  return sum ^ sum >> 31;
}

// Whether a mirror that counts as in sync has yet to show the owner what it has, as after a change of the owner. That
// ends soon: the mirror either answers, or leaves the in-sync set. A comparison that began now would skip the mirror,
// and call it "not in sync" while every listing says the opposite.
bool is_resuming(const MirrorProgress& mirror) {
  return mirror.in_sync && !mirror.has_caught_up() && !mirror.is_offline && !mirror.removal_proposed;
}

}  // namespace

void Verification::run(const broker::QueueMessages& queue, const Replicator* replicator, Instant now,
                       std::vector<OutboundReplication>& outbound, std::vector<broker::ChunkRequest>& loads) {
  can_continue_ = false;
  const bool must_end = now >= deadline_ || queue.ref() != queue_;
  if (!started_) {
    if (!must_end && replicator != nullptr && std::ranges::any_of(replicator->mirrors(), is_resuming)) return;
    start(queue, replicator, outbound);
  }
  exclude_restarted(replicator);
  if (must_end) return finish();
  if (!block_ && range_index_ < own_positions_.ranges().size()) start_block(queue.levels(), outbound);
  if (block_ && !block_digest_ready(queue, loads)) return;
  if (block_) compare_block();
  const bool more = range_index_ < own_positions_.ranges().size();
  const auto has_pending = [](const MirrorCheck& check) { return check.is_pending() && !check.positions_compared; };
  if (!more && std::ranges::none_of(checks_, has_pending)) return finish();
  can_continue_ = more;
}

void Verification::start(const broker::QueueMessages& queue, const Replicator* replicator,
                         std::vector<OutboundReplication>& outbound) {
  started_ = true;
  own_positions_ = queue.positions();
  message_count_ = own_positions_.count();
  if (!own_positions_.empty()) next_position_ = own_positions_.ranges().front().first;
  queue.for_each_in_memory(
      [this](const QueuedMessage& queued, bool) { in_memory_.emplace_back(queued.position, queued.message); });
  std::ranges::sort(in_memory_, std::greater{}, &InMemory::first);
  if (replicator == nullptr) return;
  for (const MirrorProgress& progress : replicator->mirrors()) {
    MirrorCheck& check = checks_.emplace_back(progress.node);
    check.replication_id = progress.current_replication_id;
    if (progress.state != MirrorProgress::State::caught_up) {
      check.state = MirrorState::not_in_sync;
      continue;
    }
    outbound.push_back(
        {progress.node, {queue_, PositionsRequest{id_, progress.current_replication_id, progress.last_sent()}}});
  }
}

// If replication to a mirror has restarted, the batch at which its positions were to be compared means nothing any
// more, and its answer may never come.
void Verification::exclude_restarted(const Replicator* replicator) {
  for (MirrorCheck& check : checks_) {
    if (!check.is_pending() || check.positions_compared) continue;
    const auto is_same_stream = [&](const MirrorProgress& one) {
      return one.current_replication_id == check.replication_id && one.state == MirrorProgress::State::caught_up;
    };
    if (replicator == nullptr || std::ranges::none_of(replicator->mirrors(), is_same_stream))
      check.state = MirrorState::not_in_sync;
  }
}

// ---- positions ----

Verification::MirrorCheck* Verification::find(NodeId node) {
  const auto found = std::ranges::find(checks_, node, &MirrorCheck::node);
  return found == checks_.end() || finished_ ? nullptr : &*found;
}

void Verification::on(NodeId from, const PositionsResponse& response) {
  MirrorCheck* check = find(from);
  if (check == nullptr || response.verification_id != id_ || !check->is_pending() || check->positions_compared) return;
  if (!response.comparable) check->state = MirrorState::not_in_sync;
  for (const PositionRange& range : response.ranges) compare(*check, range);
  if (!response.last || !check->is_pending()) return;
  check->positions_compared = true;
  if (check->next_range < own_positions_.ranges().size())
    record_difference(*check, own_positions_.ranges()[check->next_range].first, DifferenceKind::missing);
}

// Both lists are ascending and adjacent ranges are merged: equal sets have equal ranges.
void Verification::compare(MirrorCheck& check, const PositionRange& theirs) {
  if (!check.is_pending()) return;
  if (check.next_range == own_positions_.ranges().size())
    return record_difference(check, theirs.first, DifferenceKind::extra);
  const PositionRange& own = own_positions_.ranges()[check.next_range++];
  if (own.first != theirs.first)
    record_difference(check, std::min(own.first, theirs.first),
                      own.first < theirs.first ? DifferenceKind::missing : DifferenceKind::extra);
  else if (own.last != theirs.last)
    record_difference(check, std::min(own.last, theirs.last) + 1,
                      own.last > theirs.last ? DifferenceKind::missing : DifferenceKind::extra);
}

void Verification::record_difference(MirrorCheck& check, Position position, DifferenceKind kind) {
  check.state = MirrorState::differs;
  check.difference = Difference{position, own_positions_.below(position).count() + 1, kind};
}

// ---- contents ----

void Verification::start_block(std::size_t levels, std::vector<OutboundReplication>& outbound) {
  const DigestRequest block = next_block();
  block_.emplace(block, levels);
  while (!in_memory_.empty() && in_memory_.back().first <= block.last) {
    block_->add(in_memory_.back().first, *in_memory_.back().second);
    in_memory_.pop_back();
  }
  for (MirrorCheck& check : checks_) {
    check.has_digests = false;
    check.digests.clear();
    if (check.is_pending()) outbound.push_back({check.node, {queue_, block}});
  }
}

// Chooses the next kDigestsMax messages, or fewer if they exceed kBlockBytes.
DigestRequest Verification::next_block() {
  DigestRequest block{id_, next_position_, next_position_};
  std::size_t bytes = 0;
  auto next = in_memory_.rbegin();
  for (std::size_t count = 0;
       count < kDigestsMax && bytes < kBlockBytes && range_index_ < own_positions_.ranges().size(); ++count) {
    block.last = next_position_;
    if (next != in_memory_.rend() && next->first == next_position_) bytes += (next++)->second->footprint_bytes();
    if (next_position_++ < own_positions_.ranges()[range_index_].last) continue;
    if (++range_index_ < own_positions_.ranges().size()) next_position_ = own_positions_.ranges()[range_index_].first;
  }
  return block;
}

bool Verification::block_digest_ready(const broker::QueueMessages& queue, std::vector<broker::ChunkRequest>& loads) {
  if (block_->is_loading()) return false;
  if (const auto chunk = block_->next_chunk(queue.chunks(), [](broker::Priority, Position) { return true; })) {
    loads.push_back({queue_, chunk->first, chunk->second, broker::ForDigest{}});
    return false;
  }
  return std::ranges::none_of(checks_,
                              [](const MirrorCheck& check) { return check.is_pending() && !check.has_digests; });
}

void Verification::on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<broker::StoredMessage>& messages,
                                   const broker::QueueMessages& queue) {
  if (block_) (void)block_->on_chunk_loaded(load, messages, queue.chunks());
}

void Verification::on(NodeId from, DigestResponse& response) {
  MirrorCheck* check = find(from);
  if (check == nullptr || response.verification_id != id_) return;
  if (!block_ || response.first != block_->first()) return;
  check->has_digests = true;
  check->digests = std::move(response.digests);
}

void Verification::compare_block() {
  const std::vector<MessageDigest> own = block_->take();
  block_.reset();
  for (const MessageDigest& one : own) {
    if (one.digest == kUnreadableDigest) {
      ++unreadable_;
      continue;
    }
    ++compared_by_content_;
    digest_ += mix(one);
  }
  for (MirrorCheck& check : checks_) compare(check, own);
}

void Verification::compare(MirrorCheck& check, const std::vector<MessageDigest>& own) {
  auto theirs = check.digests.cbegin();
  for (const MessageDigest& one : own) {
    while (theirs != check.digests.cend() && theirs->position < one.position) ++theirs;
    if (!check.is_pending() || theirs == check.digests.cend()) return;
    if (theirs->position != one.position) continue;
    if (theirs->digest == kUnreadableDigest) ++check.unreadable;
    if (theirs->digest == kUnreadableDigest || one.digest == kUnreadableDigest) continue;
    ++check.compared_by_content;
    if (theirs->digest != one.digest) record_difference(check, one.position, DifferenceKind::content);
  }
}

void Verification::finish() {
  finished_ = true;
  in_memory_.clear();
  block_.reset();
  for (MirrorCheck& check : checks_)
    if (check.is_pending()) check.state = check.positions_compared ? MirrorState::same : MirrorState::no_response;
}

}  // namespace warren::mirror
