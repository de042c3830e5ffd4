// Compares the contents of a queue with its mirrors while the queue is in use.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/message.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "broker/queue/storage/types.hpp"
#include "mirror/digest_scan.hpp"
#include "mirror/messages.hpp"
#include "mirror/replicator.hpp"

namespace warren::mirror {

// Answers `warrenctl verify_queue`: do the mirrors have the same messages as the owner? The queue keeps changing, so
// two listings that are taken at different moments would always differ. The comparison therefore has two parts:
// - Positions are compared at one batch. The owner takes a snapshot of its positions, and sends its request right after
//   the last batch. A mirror that has applied exactly the batches up to that one must have the same positions.
// - Contents are compared afterwards by their digests, block by block, so that no step takes long. The content at a
//   position never changes; a message that either side has removed meanwhile is skipped.
class Verification {
 public:
  enum class MirrorState : std::uint8_t {
    pending,
    same,
    differs,
    not_in_sync,  // not compared: the mirror is not in sync, or its replication was restarted
    no_response,
  };
  enum class DifferenceKind : std::uint8_t {
    missing,  // only the owner has the message
    extra,    // only the mirror has the message
    content,  // the contents differ
  };
  // The first difference found between the owner and a mirror.
  struct Difference {
    Position position = 0;
    std::uint64_t ordinal = 0;  // the rank of `position` among the owner's messages, from 1
    DifferenceKind kind = DifferenceKind::missing;
  };
  struct MirrorCheck {
    explicit MirrorCheck(NodeId mirror_node) : node(mirror_node) {}

    NodeId node;
    MirrorState state = MirrorState::pending;
    std::optional<Difference> difference = {};
    // The number of messages whose digests were compared. For all other messages, only the position was compared.
    std::uint64_t compared_by_content = 0;
    std::uint64_t unreadable = 0;  // messages that the mirror could not read from its disk

   private:
    friend class Verification;
    bool is_pending() const { return state == MirrorState::pending; }

    ReplicationId replication_id = 0;
    bool positions_compared = false;
    std::size_t next_range = 0;  // index of the owner's range to compare with the mirror's next range
    bool has_digests = false;    // the mirror has sent its digests for the current block
    std::vector<MessageDigest> digests = {};
  };

  // The verification finishes at `until` at the latest, even if some mirrors have not answered.
  Verification(QueueRef queue, VerificationId number, Instant until) : queue_(queue), id_(number), deadline_(until) {}

  // Advances the comparison by one step. To be called at the end of a batch, after all changes of the queue were sent
  // to its mirrors. `replicator` is null if the queue has no mirrors.
  void run(const broker::QueueMessages& queue, const Replicator* replicator, Instant now,
           std::vector<OutboundReplication>& outbound, std::vector<broker::ChunkRequest>& loads);
  // Handle the responses of a mirror. run() should be called soon afterwards.
  void on(NodeId from, const PositionsResponse& response);
  void on(NodeId from, DigestResponse& response);
  // Called when a chunk that this verification requested has been read. run() should be called soon afterwards.
  void on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<broker::StoredMessage>& messages,
                       const broker::QueueMessages& queue);
  // When run() is due at the latest.
  Instant deadline() const { return finished_ ? kNever : can_continue_ ? 0 : deadline_; }

  bool is_finished() const { return finished_; }
  // ---- results, after is_finished() ----
  const std::vector<MirrorCheck>& checks() const { return checks_; }
  std::uint64_t message_count() const { return message_count_; }
  // The number of the owner's messages that were digested. Excludes messages removed during the verification.
  std::uint64_t compared_by_content() const { return compared_by_content_; }
  // The number of messages that the owner could not read from its disk.
  std::uint64_t unreadable() const { return unreadable_; }
  // A combined digest of the positions and contents of the messages counted by compared_by_content(). Equal sets of
  // messages give equal values.
  std::uint64_t digest() const { return digest_; }

 private:
  using InMemory = std::pair<Position, broker::MessageRef>;

  void start(const broker::QueueMessages& queue, const Replicator* replicator,
             std::vector<OutboundReplication>& outbound);
  void exclude_restarted(const Replicator* replicator);
  void start_block(std::size_t levels, std::vector<OutboundReplication>& outbound);
  DigestRequest next_block();
  bool block_digest_ready(const broker::QueueMessages& queue, std::vector<broker::ChunkRequest>& loads);
  void compare_block();
  void compare(MirrorCheck& check, const std::vector<MessageDigest>& own);
  void compare(MirrorCheck& check, const broker::PositionRange& range);
  void record_difference(MirrorCheck& check, Position position, DifferenceKind kind);
  void finish();
  MirrorCheck* find(NodeId node);

  QueueRef queue_;
  VerificationId id_;
  Instant deadline_;
  bool started_ = false;
  bool finished_ = false;
  bool can_continue_ = false;  // another step can run at once
  std::uint64_t message_count_ = 0;
  std::uint64_t compared_by_content_ = 0;
  std::uint64_t unreadable_ = 0;
  std::uint64_t digest_ = 0;
  broker::PositionSet own_positions_;  // the owner's positions when the verification started
  std::vector<InMemory> in_memory_;    // in-memory messages at the start that are not digested yet; the next is last
  std::size_t range_index_ = 0;        // the current range of own_positions_; earlier ranges are done
  Position next_position_ = 0;         // the next position to digest in the current range
  std::optional<DigestScan> block_;
  std::vector<MirrorCheck> checks_;
};

}  // namespace warren::mirror
