// Repairs damaged chunks of one shard's queues and mirrors with messages from other replicas
// (docs/internals/recovery.md). Damage found at startup is handled by recovery instead.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/log_line.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "mirror/messages.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/storage/store_jobs.hpp"

namespace warren::shard {

// The numbers of damaged and repaired chunks since the process started.
struct RepairCounts {
  std::uint64_t damaged_chunks = 0;  // an unrepairable chunk is counted again when it is read again
  std::uint64_t repaired_chunks = 0;
};

// The outputs of a ChunkRepairs call, which only appends to them. Requires: the referenced objects outlive the call.
struct RepairEffects {
  std::vector<mirror::OutboundReplication>& outbound_replication;
  std::vector<broker::ChunkRequest>& loads;
  LogLines& log;
};

// Repairs damaged chunks from other replicas. A position identifies the same message on every node and in every epoch,
// so any replica that holds the message may supply it, in sync or not. Chunk boundaries differ between nodes, so a
// repair requests positions rather than bytes.
//
// This class implements both sides. A *repair* begins when a read finds a corrupt chunk. It asks all other replicas,
// collects their answers until it has every message, and then rewrites the chunk. A reader that needs the messages
// receives its reply only then, so the queue notices only a slow read. If every replica has answered and messages are
// still missing, the chunk is read once more before the reader receives the error. A *supply* builds the answer to
// another node's repair.
//
// A repair stays open until every replica has answered, because the open repair keeps those replicas from being
// released. To bound memory, repairs for which no reader waits take turns; the rest are *postponed*.
//
// A chunk whose read fails with an I/O error is repaired in the same way, but its messages are never declared lost,
// because the error may be temporary. Its reader does not wait here: it retries until the read succeeds or finds the
// new chunk.
class ChunkRepairs {
 public:
  // `first_id`, from which repairs are numbered, must be random, so that a response meant for an earlier process or
  // another shard matches no repair. Requires: the references outlive this object.
  ChunkRepairs(const broker::Catalog& catalog, const QueueHost& host, NodeId self, std::uint32_t first_id)
      : catalog_(catalog), host_(host), self_(self), last_id_(first_id) {}

  // Call when a chunk read has failed or found corruption. Returns true if the reply is held back for a repair;
  // take_replies() later returns it with all messages that could be recovered. On false, the reader continues with the
  // messages that it has; a repair may still begin, now or later.
  bool on_damaged(ChunkReply& reply);
  // Handles a RepairRequest or RepairResponse. Returns false for any other message, and for a response that matches no
  // open repair of this object.
  bool on_replication(NodeId from, const mirror::ReplicationMessage& message, const Now& now, RepairEffects effects);
  // Handles the result of a chunk read whose purpose is ForReread or ForSupply.
  void on_chunk_loaded(const ChunkReply& reply, const Now& now, RepairEffects effects);

  // Sends requests to other replicas, and ends the repairs that have a result. Must be called in every step unless
  // idle().
  void step(const Now& now, RepairEffects effects);
  bool idle() const { return repairs_.empty() && postponed_.empty(); }
  // The time at which step() must be called even if no input arrives.
  Instant deadline() const { return idle() ? kNever : deadline_; }
  // Returns the read replies that were held back for a repair. If a reply still carries an error, no replica holds its
  // missing messages.
  std::vector<ChunkReply> take_replies() { return std::exchange(replies_, {}); }
  // Appends the new contents of repaired chunks. Requires: the caller adds them to the next store job, after choosing
  // that job's other writes.
  void take_rewrites(std::vector<broker::ChunkWrite>& rewrites);
  const RepairCounts& counts() const { return counts_; }
  mirror::OpenRepairs open_repairs() const;

 private:
  enum class Phase : std::uint8_t {
    asking,     // waiting for the other replicas to answer
    rereading,  // the other replicas lack messages, so the local chunk is being read a second time
    reread,     // the second read of the local chunk has finished
    complete,   // `found` holds every message of the chunk, and waits for the next store job
    rewriting,  // the store job that rewrites the chunk is running
  };
  struct Repair {
    std::uint64_t id = 0;
    persist::IoError error;             // the error of the read that found the damage
    Instant began_at = kNever;          // when the repair began; kNever before its first step()
    Instant asked_at = kNever;          // when requests were last sent; kNever: send them in the next step()
    std::vector<NodeId> answered = {};  // nodes that answered and are not asked again
    std::map<Position, broker::StoredMessage> found = {};  // messages recovered locally or from replicas
    std::vector<broker::ChunkRequest> waiting = {};        // the reads that get their reply when the repair ends
    std::vector<NodeId> last_sources = {};  // the nodes that were unreachable when all other nodes had answered
    bool has_reported_lack = false;         // the log already reports that no replica holds the missing messages
    Phase phase = Phase::asking;

    bool is_complete() const { return phase >= Phase::complete; }
    // Adds the messages that a local read returned to `found`. If only a shared body is damaged, the read returns all
    // the chunk's other messages.
    void add_read(const std::vector<broker::StoredMessage>& messages);
  };
  // The response to another node's RepairRequest, while the local chunks for it are being read.
  struct Supply {
    QueueRef queue;
    broker::PositionSet wanted;
    std::size_t reads = 0;  // the number of chunk reads in progress; never 0
    broker::WalRecordWriter records{};
    std::vector<std::pair<broker::Priority, Position>> unread = {};  // the chunks left to read, taken from the back
    std::size_t bytes = 0;                                           // the memory size of the messages in `records`
    bool has_long_message = false;  // `records` holds a message above kRepairMessageBytes; only one is allowed
    bool is_full = false;           // a wanted message did not fit into the response

    // Adds the message to the response if it was requested and still fits.
    void offer(Position position, const broker::MessageRef& message, Instant deadline, const Now& now);
  };
  using SupplyKey = std::pair<NodeId, std::uint64_t>;  // the requesting node and the id of its repair

  // Requests more chunk reads for the supply. Returns false if no read is in progress, which means that the response is
  // complete.
  static bool read_more(const SupplyKey& key, Supply& supply, RepairEffects& effects);
  void resume_postponed();
  // Advances one repair. Returns whether it has ended or was postponed.
  bool step(const broker::ChunkKey& key, Repair& repair, const Now& now, RepairEffects& effects);
  // The nodes whose answer the repair still needs.
  std::vector<NodeId> unresponsive_nodes(const broker::QueueDefinition& queue, const Repair& repair) const;
  void on_second_read(const ChunkReply& reply);
  // Returns the positions in the chunk that the repair has not recovered yet, or nullopt if the queue no longer stores
  // the chunk.
  std::optional<broker::PositionSet> missing_of(const broker::ChunkKey& key, const Repair& repair) const;
  void reply_to_waiting(Repair& repair, bool is_repaired);
  void on(NodeId from, QueueRef queue, const mirror::RepairRequest& request, const Now& now, RepairEffects& effects);
  // Adds a response's messages to its repair. Returns false if the response matches no open repair.
  bool on(NodeId from, QueueId queue, const mirror::RepairResponse& response, const Now& now);
  // Adds the messages in `records` to the repair. Returns whether one of them exceeds mirror::kRepairMessageBytes.
  static bool take_messages(const broker::ChunkKey& key, Repair& repair, const broker::PeerRecords& records,
                            const broker::QueueMessages& messages, const Now& now);
  void send_supply(const SupplyKey& key, Supply& supply, RepairEffects& effects);

  const broker::Catalog& catalog_;
  const QueueHost& host_;
  NodeId self_;
  // The active repairs: at most one per read in progress, plus a bounded number for which no reader waits.
  std::map<broker::ChunkKey, Repair> repairs_;
  // The repairs that wait for their turn: at most one per stored chunk, and none that is in repairs_.
  std::map<broker::ChunkKey, persist::IoError> postponed_;
  broker::ChunkKey last_resumed_ = {};  // postponed repairs resume in key order, after this key
  std::map<SupplyKey, Supply> supplies_;
  std::vector<ChunkReply> replies_;
  std::uint64_t last_id_;
  Instant deadline_ = kNever;
  RepairCounts counts_;
};

}  // namespace warren::shard
