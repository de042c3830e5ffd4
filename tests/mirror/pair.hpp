// A queue and its mirror, each with its own store. Messages between them wait until the test delivers them.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "broker/queue/queue.hpp"
#include "mirror/mirror.hpp"
#include "mirror/replicator.hpp"
#include "mirror/verification.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::mirror::testing {

inline constexpr NodeId kOwner{1};
inline constexpr NodeId kMirror{2};

class MirroredQueue {
 public:
  // `in_set`: the mirror is in sync from the beginning.
  explicit MirroredQueue(bool in_set = true, bool may_fill = true);

  // ---- the owner ----
  // Runs one command as a batch.
  void run(broker::QueueCommand command);
  void publish(std::string_view key, std::uint64_t sequence, bool persistent = true, std::uint8_t priority = 0);
  // Gets one message. Then acks the last delivered one, or leaves all unacked.
  void get(bool acks);
  void ack_all();
  // Unacked messages of the client.
  std::size_t unacked_count() const { return unacked_.size(); }
  void end_batch();
  // Sequence numbers of publishes that were confirmed since the last call.
  std::vector<std::uint64_t> take_confirmed();

  // ---- replication ----
  // Delivers one message. Returns false if there is none.
  bool deliver_to_mirror();
  bool deliver_to_owner();
  void deliver_all();
  // Drops all messages in flight and resets the connection on both sides.
  void drop_messages();

  // ---- storage ----
  void page_out_owner();
  void page_out_mirror();
  // Makes all chunks of one side unreadable.
  void corrupt_owner_chunks() { store_.clear(); }
  void corrupt_mirror_chunks() {
    for (auto& [key, messages] : mirror_store_) messages.clear();
  }
  void finish_wal_writes() { durable_write_ = next_write_; }

  // ---- verification ----
  // Starts with the end of the next batch, and ends after `within_ms` at the latest.
  void start_verification(Instant within_ms = 1000);
  // Runs a verification to its end.
  const Verification& verify();

  // Changes the in-sync set in the catalog.
  void set_in_sync(bool in_sync);
  // Makes the mirror the owner and returns the routing keys of its messages in order.
  std::vector<std::string> promote();

  // The last proposed change of the in-sync set; null: none.
  const broker::SetInSync* last_proposal() const {
    return proposals.empty() ? nullptr : std::get_if<broker::SetInSync>(&proposals.back().command);
  }

  bool has_same_messages() const { return queue.messages().positions().ranges() == mirror->positions().ranges(); }

  broker::QueueSettings settings;
  Now now{1000, 50};
  broker::FifoQueue queue;
  ReplicationId replication_id = 0;
  std::size_t catch_up_bytes = 64 << 20;
  CatchUpBudget catch_up_budget{catch_up_bytes};
  Replicator replicator;
  std::unique_ptr<Mirror> mirror;
  broker::QueueDefinition definition;
  std::vector<broker::CatalogProposal> proposals;
  std::vector<broker::AddressedEvent> events;
  bool was_redelivered = false;  // the flag of the last message that get() returned
  std::vector<NodeId> stalled;   // unresponsive nodes
  std::deque<ReplicationMessage> to_mirror;
  std::deque<ReplicationMessage> to_owner;
  broker::WalRecordWriter mirror_wal;
  std::unique_ptr<Verification> verification;

 private:
  ReplicatorEffects effects() { return {outbound_replication_, proposals, events, loads_, catch_up_budget, stalled}; }
  void collect_messages();
  void read_chunks();
  void on_verification_message(const ReplicationMessage& message, std::vector<ReplicationMessage>& answers);

  std::vector<OutboundReplication> outbound_replication_;
  std::vector<broker::ChunkRequest> loads_;
  std::vector<broker::RejectedPublish> rejected_publishes_;
  std::vector<broker::DeletionRequest> deletions_;
  broker::WalRecordWriter wal_;
  std::vector<broker::ChunkKey> erased_chunks_;
  std::map<broker::ChunkKey, std::vector<broker::StoredMessage>> store_;
  std::map<broker::ChunkKey, std::vector<broker::StoredMessage>> mirror_store_;
  std::vector<Position> unacked_;
  VerificationId last_verification_id_ = 0;
  std::uint64_t next_write_ = 1;
  std::uint64_t durable_write_ = 0;
};

}  // namespace warren::mirror::testing
