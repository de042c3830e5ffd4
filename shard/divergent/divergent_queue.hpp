// Says which messages of a queue are *divergent*: this node accepted them under a generation that it has discarded, so
// the winning generation cannot have them (docs/internals/two-node-split.md, step 4).
//
// The messages are named by their epochs, in which the winning generation accepts none. So nothing has to be copied or
// marked: they stay where they are on the disk, and recovery can separate them from the queue's other messages. The
// record is stored together with the catalog that replaces the discarded one, and erased when the messages are
// republished.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "broker/catalog/codec/definition_writes.hpp"
#include "cluster/controller/raft_state.hpp"

namespace warren::shard {

// The epochs above `after` and up to `last` that a log with this offset assigns. With 1, 135 and the offset 2, these
// are 3, 69 and 135; 68 lies between, but belongs to another generation.
struct EpochSpan {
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
  broker::QueueDefinition definition;  // as the discarded generation had it, but see find_divergent_queues()
  Epoch last_epoch = {};               // of that generation
  std::vector<EpochSpan> epochs = {};  // the divergent ones
  bool is_new = false;                 // the winning generation never had the queue, so all its messages are divergent
  // In the catalog's table. Records that differ have different keys, so a later one never replaces an earlier one.
  std::string key = {};

  bool is_divergent(Position position) const;
};

// Returns the queues of which `self` may have divergent messages when `next` replaces `former`; none if both catalogs
// are of the same generation. If `next` lacks the owner of a queue, that node will never republish, and `self` takes
// its place in the definition.
// `stored_epoch`: the highest epoch of a message that recovery has found. After a power loss the stored catalog may not
// have reached it.
std::vector<DivergentQueue> find_divergent_queues(const broker::Catalog& former, const broker::CatalogImage& next,
                                                  NodeId self, Epoch stored_epoch);

broker::DefinitionWrite divergent_queue_write(const DivergentQueue& queue);
// Returns nothing if a record cannot be decoded.
std::optional<std::vector<DivergentQueue>> read_divergent_queues(const cluster::RaftStateRecords& records);

}  // namespace warren::shard
