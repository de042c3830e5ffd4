// The winner of an election that may lack confirmed messages first fetches the messages that only other replicas hold.
// Otherwise its catch-ups would erase them there (docs/internals/election.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "mirror/messages.hpp"

namespace warren::mirror {

// A replica on another node to merge from, and the positions at which its messages are wanted.
struct MergeSource {
  NodeId node;
  broker::PositionSet wanted = broker::PositionSet::all_from(1);
  friend bool operator==(const MergeSource&, const MergeSource&) = default;
};

// The local replica that a merge fills, as input to one Merge::step(). Requires: the referenced objects outlive the
// call.
struct MergeTarget {
  const broker::QueueMessages& messages;
  // Positions that the merge must not fetch, because this node stores divergent messages there.
  const broker::PositionSet& reserved;
  // True if the fetched messages are inserted at their original positions. If false, a batch contains only missing
  // messages (no chunk is replaced), including those for which a stream has no offsets.
  bool keeps_positions = true;
};

// Limits how many merges on a shard fetch messages at the same time, to bound memory. A damaged WAL marks all of the
// shard's queues as damaged, and each of their merges may hold a batch of messages.
class MergeTurns {
 public:
  struct End {
    void operator()(MergeTurns* turns) const { --turns->taken_; }
  };
  // Permission to fetch messages, released on destruction. Requires: the MergeTurns object outlives the Turn.
  using Turn = std::unique_ptr<MergeTurns, End>;

  static constexpr std::size_t kTurnsMax = 4;

  // `bytes_max` is the memory limit for all turns together. It must be at least kTurnsMax, must outlive this object,
  // and may change at any time.
  explicit MergeTurns(const std::size_t& bytes_max) : bytes_max_(bytes_max) {}

  // A merge stops adding messages to its batch at this size. One more response may exceed it.
  std::size_t batch_bytes_max() const { return bytes_max_ / kTurnsMax; }
  // Acquires a turn. Returns null if all kTurnsMax turns are taken.
  Turn take() {
    if (taken_ == kTurnsMax) return nullptr;
    ++taken_;
    return Turn(this);
  }

 private:
  const std::size_t& bytes_max_;
  std::size_t taken_ = 0;
};

// Fetches the messages that the local replica lacks from other replicas (the sources). It asks each source for its
// positions, and then requests the missing messages in batches. It reuses the catch-up and chunk repair requests, so
// the sources need no merge logic. Only one request is outstanding at a time.
//
// A message cannot be reinserted into a stored chunk, so the chunk must be replaced. A batch therefore also contains
// the other messages of each chunk that spans a missing position. The candidate reads those with a request to its own
// node.
//
// A merge does not persist its progress. Until it completes, the local replica stays marked as damaged, or the source
// as unmerged. So after an interruption, the next election starts a new merge for the messages that are still missing.
class Merge {
 public:
  // The number of missing messages in the first batch. Applying a batch rebuilds the queue, so the batch size doubles,
  // up to kRangesPerPart.
  static constexpr std::size_t kBatchMessages = 64;
  // How long to wait for the answer to a request before step() returns Outcome::timed_out.
  static constexpr Instant kTimeout_ms = 30'000;
  // The retry interval of a merge that could not get a turn from MergeTurns.
  static constexpr Instant kTurnRetry_ms = 50;

  enum class Outcome : std::uint8_t {
    open,
    has_batch,  // apply take_batch() to the replica before any other change to it, then call step()
    complete,
    timed_out,  // a source may have dropped its replica, so the election must query it again
  };

  // Requires: `last_id` is the shard's counter of replication ids. `last_id` and `turns` outlive this.
  Merge(QueueRef queue, NodeId self, std::vector<MergeSource> sources, ReplicationId& last_id, MergeTurns& turns);

  // Handle a source's answer to the outstanding request, and ignore answers to other requests. step() must follow.
  void on(NodeId from, const MirrorPositions& reported);
  void on(NodeId from, const RepairResponse& response, const Now& now);
  Outcome step(const MergeTarget& target, Instant now, std::vector<OutboundReplication>& outbound);
  // The time at which step() must be called even if no input arrives.
  Instant deadline() const { return awaited_ ? answer_due_at_ : asks_for_turn_at_; }

  // Returns the fetched messages for Mirror::merge(), in ascending order. Those that were missing are flagged as
  // redelivered, because the replica cannot tell whether it lost a message or removed it after an ack. Requires: step()
  // returned Outcome::has_batch.
  std::vector<broker::QueuedMessage> take_batch();
  // The number of missing messages in all batches so far.
  std::uint64_t merged_count() const { return merged_count_; }

 private:
  // Fills missing_ with the reported positions that the local replica lacks and is able to store.
  void find_missing(const MergeTarget& target);
  // Requires: missing_ is not empty.
  void begin_batch();
  // Adds the messages of the chunks that the batch replaces to wanted_.
  void want_replaced_chunks(const broker::QueueMessages& messages);
  // Asks the next node for the wanted messages that have not arrived. Returns false if all have arrived, or no node is
  // left to ask.
  bool request_wanted(Instant now, std::vector<OutboundReplication>& outbound);
  void send(NodeId to, ReplicationBody request, Instant now, std::vector<OutboundReplication>& outbound);

  QueueRef queue_;
  NodeId self_;
  std::vector<MergeSource> sources_;
  ReplicationId& last_id_;
  MergeTurns& turns_;
  // This merge's permission to fetch messages, held from the first batch until the merge ends.
  MergeTurns::Turn turn_;
  Instant asks_for_turn_at_ = kNever;
  NodeId awaited_;  // the node whose answer is outstanding; unset if there is no request
  std::uint64_t request_id_ = 0;
  Instant answer_due_at_ = kNever;
  std::size_t reporting_sources_ = 0;            // how many of sources_, from the front, have sent their positions
  std::vector<broker::PositionRange> reported_;  // the positions that sources reported; empty after find_missing()
  std::vector<broker::PositionRange> missing_;   // missing positions that are not in a batch yet; descending
  std::uint64_t merged_count_ = 0;

  // ---- the current batch ----
  broker::PositionSet batch_;                        // the missing positions that this batch fetches
  broker::PositionSet wanted_;                       // batch_, plus the messages of the chunks that must be replaced
  std::map<Position, broker::QueuedMessage> found_;  // the messages of wanted_ that have arrived
  std::size_t found_bytes_ = 0;                      // the memory footprint of found_
  std::vector<NodeId> unasked_;                      // nodes that may hold more of wanted_; the last is asked next
};

}  // namespace warren::mirror
