// Repairs damaged chunks of the queues and mirrors of one shard with messages from the other copies (decision 74).
// Damage that is found at the start is handled by recovery instead (docs/internals/recovery.md).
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

// Since the process started.
struct RepairCounts {
  std::uint64_t damaged_chunks = 0;  // one that cannot be repaired counts again at a later read
  std::uint64_t repaired_chunks = 0;
};

// Requires: the referenced objects outlive the call. The receiver only appends to them.
struct RepairEffects {
  std::vector<mirror::OutboundReplication>& outbound_replication;
  std::vector<broker::ChunkRequest>& loads;
  LogLines& log;
};

// A position names the same message on every node and in every epoch, so any copy that has it may supply it, in sync or
// not. The nodes cut their chunks differently, so a repair asks for positions and not for bytes.
//
// The class has both sides. A *repair* begins when a read finds a corrupt chunk. It asks all other copies, collects
// their answers until it has every message, and then has the chunk written again. A reader that needs the messages gets
// its reply only then, so the queue notices nothing but a slow read. If every copy has answered and messages are still
// missing, the chunk is read once more, and only then the reader gets the error. A *supply* collects the answer to a
// repair of another node.
//
// Damage is not forgotten before every copy has answered, because the open repair keeps these copies from being
// released. To bound their memory, repairs for which no reader waits take turns; the rest are *postponed*.
//
// A chunk that the device refuses to read is repaired in the same way, but its messages are never given up, because the
// error may pass. Its reader does not wait here: it repeats the read until that succeeds, or finds the new chunk.
class ChunkRepairs {
 public:
  // `first_id` must be random, so that no answer to a former process or another shard fits a repair. Requires: the
  // references outlive this.
  ChunkRepairs(const broker::Catalog& catalog, const QueueHost& host, NodeId self, std::uint32_t first_id)
      : catalog_(catalog), host_(host), self_(self), last_id_(first_id) {}

  // A read has failed, or found a corrupt chunk. Returns whether it has taken the reply, which take_replies() then
  // returns with as many messages as there are. Otherwise the reader continues with what it has got; a repair may still
  // begin, now or later.
  bool on_damaged(ChunkReply& reply);
  // Handles a RepairRequest or RepairResponse. Returns false for any other message, and for the answer to a request
  // that is not from here.
  bool on_replication(NodeId from, const mirror::ReplicationMessage& message, const Now& now, RepairEffects effects);
  // A chunk that was read with ChunkRequest::for_repair.
  void on_chunk_loaded(const ChunkReply& reply, const Now& now, RepairEffects effects);

  // Asks other copies, and ends the repairs that have their result. Must be called in every step unless idle().
  void step(const Now& now, RepairEffects effects);
  bool idle() const { return repairs_.empty() && postponed_.empty(); }
  // When step() is due without input.
  Instant deadline() const { return idle() ? kNever : deadline_; }
  // The replies that have waited. One that still has an error lacks messages that no copy has.
  std::vector<ChunkReply> take_replies() { return std::exchange(replies_, {}); }
  // Appends the new bodies of chunks. Requires: they go into the next job of the store, after its other writes were
  // chosen.
  void take_rewrites(std::vector<broker::ChunkWrite>& rewrites);
  const RepairCounts& counts() const { return counts_; }
  mirror::OpenRepairs open_repairs() const;

 private:
  enum class Phase : std::uint8_t {
    asking,     // the other copies
    rereading,  // they lack messages, and the second read of the chunk is open
    reread,     // that read is answered
    complete,   // `found` has every message of the chunk, and waits for the next job of the store
    rewriting,  // that job is running
  };
  struct Repair {
    std::uint64_t id = 0;
    persist::IoError error;                                // of the read that has found the damage
    Instant began_at = kNever;                             // kNever: before the first step()
    Instant asked_at = kNever;                             // likewise
    std::vector<NodeId> answered = {};                     // these nodes are not asked again
    std::map<Position, broker::StoredMessage> found = {};  // from the damaged read and from the answers
    std::vector<broker::ChunkRequest> waiting = {};        // the reads that get their reply when the repair ends
    std::vector<NodeId> last_sources = {};                 // they were away when all other nodes had answered
    bool has_reported_lack = false;                        // the log says that no other copy has the missing messages
    Phase phase = Phase::asking;

    bool is_complete() const { return phase >= Phase::complete; }
    // Adds what a read of this node has returned. If only a shared body is damaged, that is all the other messages.
    void add_read(const std::vector<broker::StoredMessage>& messages);
  };
  // The answer to another node while its chunks are being read.
  struct Supply {
    QueueRef queue;
    broker::PositionSet wanted;
    std::size_t reads = 0;  // open ones; not 0
    broker::WalRecordWriter records{};
    std::vector<std::pair<broker::Level, Position>> unread = {};  // chunks; the last one is read next
    std::size_t bytes = 0;                                        // the footprints of the messages in `records`
    bool has_long_message = false;                                // see RepairResponse
    bool is_full = false;                                         // it has had no room for a wanted message

    // Adds the message if it is wanted, and the answer has room for it.
    void offer(Position position, const broker::MessageRef& message, Instant deadline, const Now& now);
  };
  using SupplyKey = std::pair<NodeId, std::uint64_t>;  // the node and the id of its repair

  // Requests further chunks. Returns false if no read is open, so the answer is complete.
  static bool read_more(const SupplyKey& key, Supply& supply, RepairEffects& effects);
  void resume_postponed();
  // Returns whether the repair is over or postponed.
  bool step(const broker::ChunkKey& key, Repair& repair, const Now& now, RepairEffects& effects);
  // The nodes whose answer the repair still needs.
  std::vector<NodeId> silent_nodes(const broker::QueueDefinition& queue, const Repair& repair) const;
  void on_second_read(const ChunkReply& reply);
  // The messages of the chunk that the repair lacks. None: the queue has no such stored chunk any more.
  std::optional<broker::PositionSet> missing_of(const broker::ChunkKey& key, const Repair& repair) const;
  void reply_to_waiting(Repair& repair, bool is_repaired);
  void on(NodeId from, QueueRef queue, const mirror::RepairRequest& request, const Now& now, RepairEffects& effects);
  // Returns whether a repair waits for it.
  bool on(NodeId from, QueueId queue, const mirror::RepairResponse& response, const Now& now);
  // Returns whether one of them is larger than mirror::kRepairMessageBytes.
  static bool take_messages(const broker::ChunkKey& key, Repair& repair, const broker::PeerRecords& records,
                            const broker::QueueMessages& messages, const Now& now);
  void send_supply(const SupplyKey& key, Supply& supply, RepairEffects& effects);

  const broker::Catalog& catalog_;
  const QueueHost& host_;
  NodeId self_;
  std::map<broker::ChunkKey, Repair> repairs_;              // at most one for each read in progress, and a few more
  std::map<broker::ChunkKey, persist::IoError> postponed_;  // at most one for each stored chunk; none is in repairs_
  broker::ChunkKey last_resumed_ = {};                      // the turns follow the order of the keys
  std::map<SupplyKey, Supply> supplies_;
  std::vector<ChunkReply> replies_;
  std::uint64_t last_id_;
  Instant deadline_ = kNever;
  RepairCounts counts_;
};

}  // namespace warren::shard
