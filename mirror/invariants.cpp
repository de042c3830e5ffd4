// Checks the invariants that the headers of this module state at their fields.
#include <algorithm>
#include <functional>

#include "base/check.hpp"
#include "mirror/mirror_host.hpp"
#include "mirror/owner_transfers.hpp"
#include "mirror/replicator.hpp"

namespace warren::mirror {

// ---- the owner's side ----

void MirrorProgress::check_invariants(std::uint64_t last_index) const {
  WARREN_CHECK(!join_proposed || !in_sync, "only a mirror outside the in-sync set is proposed for it");
  WARREN_CHECK(!removal_proposed || in_sync, "only an in-sync mirror is proposed for removal");
  WARREN_CHECK(!is_offline || state == State::disconnected, "nothing is replicated to an offline member");
  // The other fields of a disconnected mirror keep their last values until start().
  if (state == State::disconnected) return;
  WARREN_CHECK(current_replication_id != 0, "a replication stream has an id");
  WARREN_CHECK(state == State::caught_up || postponed.empty(), "batches are postponed only after catch-up");
  WARREN_CHECK(state == State::probing || positions.empty(), "reported positions are kept only while probing");
  WARREN_CHECK(state == State::catching_up || (missing.empty() && collected.empty() && !loading),
               "messages are missing or being read only during catch-up");
  WARREN_CHECK(missing.empty() || missing.ranges().back().last < live_from, "catch-up concerns only older messages");
  WARREN_CHECK(missing_sent + missing.count() <= missing_at_start, "catch-up sends each missing message once");
  WARREN_CHECK(std::ranges::is_sorted(collected, std::greater{}, &broker::StoredMessage::position),
               "catch-up sends collected messages in the order of their positions");
  check_batches(last_index);
}

void MirrorProgress::check_batches(std::uint64_t last_index) const {
  WARREN_CHECK(durable_index <= received_index && received_index <= last_index,
               "a batch is sent, then received, then durable");
  const std::uint64_t last_durable = last_batch - unacked_batches.size();
  std::uint64_t index = durable_index;
  std::size_t bytes = 0;
  for (std::size_t at = 0; at < unacked_batches.size(); ++at) {
    const SentBatch& batch = unacked_batches[at];
    WARREN_CHECK(batch.number == last_durable + at + 1, "unacked batches have no gaps, and end with the last one");
    WARREN_CHECK(batch.index >= index, "batches are sent in the order of the owner's changes");
    index = batch.index;
    bytes += batch.catch_up_bytes;
  }
  WARREN_CHECK(bytes == unacked_bytes, "the catch-up window counts the unacked batches");
  WARREN_CHECK(last_batch == 0 || index == last_index, "a connected mirror is sent every batch");
  WARREN_CHECK(state != State::finishing || (last_durable < final_batch && final_batch <= last_batch),
               "catch-up is finishing while its last batch is unacked");
  WARREN_CHECK(state != State::caught_up || (final_batch != 0 && final_batch <= last_durable),
               "a mirror has caught up when the last batch of its catch-up is durable");
}

void Replicator::check_invariants(const broker::QueueDefinition* definition) const {
  WARREN_CHECK(confirmed_index_ <= batch_index_, "only batches that exist are confirmed");
  WARREN_CHECK(quorum_.has_members() || !has_lost_majority_, "only a queue with members loses its majority");
  for (const MirrorProgress& progress : mirrors_) {
    progress.check_invariants(batch_index_);
    WARREN_CHECK(progress.current_replication_id <= last_replication_id_, "the shard assigns the replication ids");
    WARREN_CHECK(quorum_.has_members() || !progress.is_offline, "only a member is offline");
    WARREN_CHECK(!is_candidate_ || progress.state == MirrorProgress::State::disconnected,
                 "a candidate changes no other copy");
    if (!progress.has_caught_up()) continue;
    WARREN_CHECK(std::ranges::count(ever_caught_up_, progress.node) == 1, "a mirror that has caught up is noted once");
    WARREN_CHECK(quorum_.has_members() || !(progress.in_sync || progress.join_proposed) ||
                     progress.durable_index >= confirmed_index_,
                 "a mirror that may become the owner has every confirmed message");
  }
  pending_confirms_.check_invariants(confirmed_index_, batch_index_);
  std::uint64_t index = 0;
  for (std::size_t at = 0; at < pending_events_.size(); ++at) {
    WARREN_CHECK(index <= pending_events_[at].index, "events wait in the order of their batches");
    index = pending_events_[at].index;
  }
  WARREN_CHECK(index <= batch_index_, "an event waits for a batch that exists");
  // The catalog may be ahead of this object; then the two cannot be compared.
  if (definition == nullptr || definition->ref != queue_ || definition->mirrors_version != mirrors_version_) return;
  WARREN_CHECK(mirrors_.size() == definition->mirrors.size(), "the owner replicates to the mirrors of the catalog");
  for (const MirrorProgress& progress : mirrors_)
    WARREN_CHECK(
        definition->mirrored_by(progress.node) && progress.in_sync == contains(definition->in_sync, progress.node),
        "the owner has the in-sync set of the catalog");
}

void OwnerTransfers::check_invariants() const {
  running_.for_each([](QueueId, const Transfer& transfer) {
    WARREN_CHECK(transfer.begin_ms < transfer.deadline_ms && transfer.deadline_ms != kNever, "every transfer ends");
    WARREN_CHECK(transfer.begun || !transfer.proposed, "a transfer has no effect before it begins");
  });
}

// ---- the mirror's side ----

void Mirror::check_invariants() const {
  WARREN_CHECK(acked_batch_ <= received_batch_, "a mirror acks only batches that it has received");
  WARREN_CHECK(is_replicating() || unacked_batches_.empty(), "a mirror acks nothing of a broken stream");
  for (std::size_t at = 0; at < unacked_batches_.size(); ++at)
    WARREN_CHECK(unacked_batches_[at].number + unacked_batches_.size() - at == received_batch_ + 1,
                 "the batches that wait for the WAL have no gaps, and end with the last one");
  WARREN_CHECK(deferred_.empty() || (!has_caught_up_ && senders() != nullptr),
               "batches are deferred only during catch-up, and only for the table of senders");
  WARREN_CHECK(!is_replicating() || !has_caught_up_ || stale_chunks_.empty(), "catch-up replaces all stale chunks");
  const broker::ChunkIndex* index = chunks();
  for (const auto& [chunk, last] : stale_chunks_)
    WARREN_CHECK(index != nullptr && index->last_of(chunk.first, chunk.second) == last, "a stale chunk exists");
  const bool has_chunks = index != nullptr && !index->empty();
  broker::MessageTotals counted;
  for (const auto& [position, queued] : messages_) {
    counted.add(*queued.message);
    if (!has_chunks) continue;
    const broker::Priority priority = priority_of(queued);
    const std::optional<Position> chunk = index->find_holding(priority, position);
    WARREN_CHECK(!chunk || !index->is_stored(priority, *chunk) || is_stale_chunk(priority, *chunk),
                 "a message leaves memory when its chunk is stored");
  }
  WARREN_CHECK(counted == in_memory_, "a mirror counts the memory of its messages");
  WARREN_CHECK(messages_.empty() || messages_.rbegin()->first < next_position_,
               "the next position follows all messages");
  if (storage_ != nullptr && storage_->offsets() != nullptr) storage_->offsets()->check_invariants();
  if (storage_ != nullptr && storage_->delivery_counts() != nullptr) storage_->delivery_counts()->check_invariants();
}

void MirrorHost::check_invariants() const {
  std::size_t deferred_bytes = 0;
  mirrors_.for_each([&](QueueId id, const std::unique_ptr<LocalMirror>& hosted) {
    hosted->mirror.check_invariants();
    deferred_bytes += hosted->deferred_bytes;
    WARREN_CHECK(hosted->mirror.deferred_bytes() <= hosted->deferred_bytes,
                 "the deferred batches of a mirror are counted");
    WARREN_CHECK(!hosted->ack_due || std::ranges::count(ack_due_, id) != 0, "a mirror whose ack is due is listed");
    WARREN_CHECK(!hosted->is_pending || std::ranges::count(pending_, id) != 0,
                 "a mirror that waits for the WAL is listed");
    WARREN_CHECK(
        !hosted->mirror.has_pending_acks() || hosted->ack_due || hosted->is_pending || catalog_.queue(id) == nullptr,
        "a mirror with unacked batches will be asked for its ack");
  });
  WARREN_CHECK(deferred_bytes == deferred_bytes_, "the host has the sum of the deferred batches");
}

}  // namespace warren::mirror
