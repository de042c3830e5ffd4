// Determines which messages of a queue are *divergent*: this node accepted them under a generation that it has
// discarded, so the winning generation cannot have them (docs/internals/two-node-split.md, step 4).
//
// The messages are identified by their epochs, in which the winning generation accepts no messages. So nothing has to
// be copied or marked: they stay where they are on disk, and recovery can separate them from the queue's other
// messages. The DivergentQueue record is stored together with the catalog that replaces the discarded one, and erased
// when the messages have been republished.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/codec/definition_writes.hpp"
#include "cluster/controller/raft_state.hpp"

namespace warren::shard {

// The queue epochs in (`after`, `last`] that one Raft generation assigns. `offset` selects the generation's share of
// the epoch numbers: for after = 1, last = 135 and offset = 2, the span contains 3, 69 and 135, but not 68, which
// belongs to another generation.
struct EpochSpan {
  // Selects the epochs of all generations. No generation has this offset.
  static constexpr std::uint64_t kAnyOffset = broker::kEpochStride;

  Epoch after;
  Epoch last;
  std::uint64_t offset = 0;

  bool contains(Epoch epoch) const;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.after.value);
    visit.number(2, self.last.value);
    visit.number(3, self.offset);
  }
};

struct DivergentQueue {
  std::string vhost;
  // The queue's definition in the discarded generation.
  broker::QueueDefinition definition;
  Epoch last_epoch = {};               // the last epoch of the discarded generation
  std::vector<EpochSpan> epochs = {};  // the epochs whose messages are divergent
  bool is_new = false;                 // the winning generation lacks the queue, so all its messages are divergent
  // The key of this record in the store's catalog table. Records with different contents have different keys, so a
  // later record never overwrites an earlier one.
  std::string key = {};
  // The messages may go only to the vhost with both the name `vhost` and the id in `definition`. False if the vhost
  // seems to be new on the losing side; the messages then wait for any vhost of that name.
  bool needs_same_vhost = false;

  bool is_divergent(Position position) const;
  // Returns the name of the vhost in which to republish the messages. If their vhost was deleted, this is
  // "deleted-ID-NAME", because the original name may now belong to another tenant.
  std::string target_vhost(const broker::Catalog& catalog) const;
};

// Describes the changes that a node discards when it follows another generation.
struct DiscardedChanges {
  // The node had started a generation of its own. If false, the winner had only missed some log entries.
  bool has_own_generation = false;
  std::uint64_t common_generation = 0;  // the last generation that both logs share; see GenerationHistory::current()
};

// Compares a catalog's counters with the generation history `next`. Returns nullopt if the log with that history
// contains every change of the catalog.
std::optional<DiscardedChanges> find_discarded_changes(const broker::CatalogCounters& former,
                                                       const broker::GenerationHistory& next);

// Returns the queues for which node `self` may hold divergent messages when the catalog `next` replaces `former`; none
// if both belong to the same generation. When in doubt, a message is divergent, because that costs only a duplicate:
//
//   1. The epochs of a discarded generation are divergent. The winner has never seen them.
//   2. The whole replica is divergent if the winner's queue may lack even older messages: the winner has no such queue,
//      or it continued from a replica that was out of date. That is so if it had missed a change of the queue's owner
//      or in-sync set before the split, comes from a backup, or has dropped the other members of the queue. It is also
//      so if the winner's owner may have taken part in a discarded generation, and deleted its replica there.
//
// A node that has only crashed and returned has no generation of its own, and drops a queue that the winner has
// deleted.
//
// Every replica republishes, because none knows whether the owner's replica will survive. `stored_epoch`: the highest
// epoch of any message that recovery found. After a power loss, the stored catalog may lag behind this epoch.
std::vector<DivergentQueue> find_divergent_queues(const broker::Catalog& former, const broker::CatalogImage& next,
                                                  NodeId self, Epoch stored_epoch);

broker::DefinitionWrite divergent_queue_write(const DivergentQueue& queue);
// Decodes the stored DivergentQueue records. Returns nullopt if one of them cannot be decoded.
std::optional<std::vector<DivergentQueue>> read_divergent_queues(const cluster::RaftStateRecords& records);

}  // namespace warren::shard
