// The winner of an election that may lack confirmed messages first fetches the messages that only other copies have.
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

// Another copy, and the positions at which its messages are wanted.
struct MergeSource {
  NodeId node;
  broker::PositionSet wanted = broker::PositionSet::all_from(1);
  friend bool operator==(const MergeSource&, const MergeSource&) = default;
};

// The candidate's copy during one step of a merge. Requires: the referenced objects outlive the call.
struct MergeTarget {
  const broker::QueueMessages& messages;
  const broker::PositionSet& reserved;  // see MirrorEffects
  // The messages return to their positions. Otherwise a batch has only missing messages, and also those for which a
  // stream has no offsets.
  bool keeps_positions = true;
};

// Lets only a few merges of a shard fetch messages at a time. Damage to a WAL counts for all its queues, and each of
// their merges may hold a batch.
class MergeTurns {
 public:
  struct End {
    void operator()(MergeTurns* turns) const { --turns->taken_; }
  };
  // A turn lasts until this is destroyed. Requires: the MergeTurns outlive it.
  using Turn = std::unique_ptr<MergeTurns, End>;

  static constexpr std::size_t kTurnsMax = 4;

  // Null: all turns are taken.
  Turn take() {
    if (taken_ == kTurnsMax) return nullptr;
    ++taken_;
    return Turn(this);
  }

 private:
  std::size_t taken_ = 0;
};

// Asks each source for its positions, and then fetches the missing messages in batches. It uses the requests of a
// catch-up and of a repair, so the sources need not know of the merge. One request is open at a time.
//
// A chunk cannot take a message back, and must be replaced. So a batch also has the other messages of each chunk that
// spans a missing one. The candidate gets those by a request to its own node.
//
// A merge keeps nothing on the disk. The copy stays damaged, or its source unmerged, until the end, so after an
// interruption the next election begins another merge, for what is still missing.
class Merge {
 public:
  // The missing messages in the first batch. Each batch rebuilds the queue, so they double, up to kRangesPerPart.
  static constexpr std::size_t kBatchMessages = 64;
  // The wait for an answer.
  static constexpr Instant kTimeout_ms = 30'000;
  // A merge without a turn asks for one again after this time.
  static constexpr Instant kTurnRetry_ms = 50;

  enum class Outcome : std::uint8_t {
    open,
    has_batch,  // the copy must get take_batch() before anything else changes it; step() must follow
    complete,
    timed_out,  // a source may have dropped its copy, so the election must ask again
  };

  // Requires: `last_id` numbers the replications of this shard. It and `turns` outlive this.
  Merge(QueueRef queue, NodeId self, std::vector<MergeSource> sources, ReplicationId& last_id, MergeTurns& turns);

  // These ignore the answers to other requests. step() must follow.
  void on(NodeId from, const MirrorPositions& reported);
  void on(NodeId from, const RepairResponse& response, const Now& now);
  Outcome step(const MergeTarget& target, Instant now, std::vector<OutboundReplication>& outbound);
  // When step() is due without input.
  Instant deadline() const { return awaited_ ? answer_due_at_ : asks_for_turn_at_; }

  // Returns the messages for Mirror::merge(), ascending. Those that were missing are flagged as redelivered: the copy
  // cannot know whether it has lost a message or has removed it. Requires: Outcome::has_batch.
  std::vector<broker::QueuedMessage> take_batch();
  // The number of missing messages in all batches so far.
  std::uint64_t merged_count() const { return merged_count_; }

 private:
  // Keeps those of the reported positions that the copy lacks and can take.
  void find_missing(const MergeTarget& target);
  // Requires: missing_ is not empty.
  void begin_batch();
  // Adds the messages of the chunks that the batch replaces to wanted_.
  void want_replaced_chunks(const broker::QueueMessages& messages);
  // Returns false if no node is left that may have a wanted message.
  bool request_wanted(Instant now, std::vector<OutboundReplication>& outbound);
  void send(NodeId to, ReplicationBody request, Instant now, std::vector<OutboundReplication>& outbound);

  QueueRef queue_;
  NodeId self_;
  std::vector<MergeSource> sources_;
  ReplicationId& last_id_;
  MergeTurns& turns_;
  MergeTurns::Turn turn_;  // from the first batch on
  Instant asks_for_turn_at_ = kNever;
  NodeId awaited_;  // has not answered the open request; none: there is no request
  std::uint64_t request_id_ = 0;
  Instant answer_due_at_ = kNever;
  std::size_t reporting_sources_ = 0;            // the first ones of sources_, which have sent their positions
  std::vector<broker::PositionRange> reported_;  // by them; empty after find_missing()
  std::vector<broker::PositionRange> missing_;   // in no batch so far; descending
  std::uint64_t merged_count_ = 0;

  // ---- the present batch ----
  broker::PositionSet batch_;                        // its missing messages
  broker::PositionSet wanted_;                       // those, and the messages of the chunks that they replace
  std::map<Position, broker::QueuedMessage> found_;  // a part of wanted_
  std::size_t found_bytes_ = 0;                      // their footprints
  std::vector<NodeId> unasked_;                      // may have more of wanted_; the last one is asked next
};

}  // namespace warren::mirror
