#include "shard/divergent/divergent_queue.hpp"

#include <algorithm>
#include <utility>

#include "base/hash.hpp"
#include "base/limits.hpp"
#include "base/record_tags.hpp"
#include "base/records.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/codec/definition_records.hpp"
#include "broker/queue/storage/contents.hpp"
#include "cluster/controller/cluster_shape.hpp"

namespace warren::shard {
namespace {

// The stored form of DivergentQueue.
struct DivergentRecord {
  QueueId queue;
  std::string vhost;
  std::string definition;
  Epoch last_epoch;
  std::vector<EpochSpan> epochs;
  bool is_new = false;
  bool needs_same_vhost = false;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.queue.value);
    visit.text(2, self.vhost);
    visit.text(3, self.definition);
    visit.number(4, self.last_epoch.value);
    visit.records(5, self.epochs, broker::kGenerationsMax + 3);
    visit.flag(6, self.is_new);
    visit.flag(7, self.needs_same_vhost);
  }
};

// How the histories of two logs differ. They share generations up to a last common one, and either may have further
// ones. "This" log is the one that is discarded.
struct Divergence {
  std::vector<EpochSpan> own = {};     // the epochs of the generations that only this log has
  std::vector<EpochSpan> shared = {};  // this log's epochs of the other generations, the last common one first
  QueueId last_shared_queue = {};      // queues with higher ids are unknown to the other log
  Revision common_revision = {};       // this log's last revision of the last common generation
  // How the generations that only the other log has began, the latest first.
  std::vector<broker::GenerationStart> other = {};
  bool is_pair = false;  // both catalogs list only two nodes; either side may have removed a third since the split

  // Whether the other log had missed entries of the common generation when it left it, as after force_boot.
  bool was_other_behind() const { return !other.empty() && common_revision > other.back().shared_revision(); }
  bool is_other_from_backup() const {
    return std::ranges::count(other, true, &broker::GenerationStart::is_from_backup) != 0;
  }
};

// Returns how the generations of `history` after the last one that `other` has too began, the latest first.
std::vector<broker::GenerationStart> starts_since_common(const broker::GenerationHistory& history,
                                                         const broker::GenerationHistory& other) {
  std::vector<broker::GenerationStart> starts;
  const std::size_t recorded = std::min(history.ids.size(), history.starts.size());
  for (std::size_t age = 0; age < recorded && !other.contains(history.ids.rbegin()[age]); ++age)
    starts.push_back(history.starts.rbegin()[age]);
  return starts;
}

// Walks back through the generations of the discarded log. Each has assigned the epochs of its offset between its own
// start and that of its successor, or `last`.
Divergence compare_generations(const broker::CatalogCounters& former, Epoch last,
                               const broker::GenerationHistory& next) {
  Divergence found{.last_shared_queue = former.queue,
                   .common_revision = former.revision,
                   .other = starts_since_common(next, former.generations)};
  const std::size_t own_count = starts_since_common(former.generations, next).size();
  std::uint64_t offset = former.epoch_offset;
  for (auto start = former.generations.starts.rbegin(); start != former.generations.starts.rend(); ++start) {
    const bool is_own = found.own.size() < own_count;
    (is_own ? found.own : found.shared).push_back({start->epoch, last, offset});
    if (is_own) {
      found.last_shared_queue = start->shared_queue();
      found.common_revision = start->revision;
    }
    last = start->epoch;
    offset = start->epoch_offset;
  }
  // The history records only the latest generations. If the other log shares one of these, it shares all earlier ones
  // too, and has assigned none of their epochs since.
  if (offset != 0 && !found.shared.empty()) offset = EpochSpan::kAnyOffset;
  // Every queue begins in epoch 1, even if it was declared in a later generation.
  found.shared.push_back({{}, std::max(last, Epoch(1)), offset});
  if (!found.other.empty())
    found.last_shared_queue = std::min(found.last_shared_queue, found.other.back().shared_queue());
  return found;
}

// Whether the node has begun one of the generations that only the winner has. Such a node republishes nothing.
bool is_founder(NodeId node, const Divergence& found, const broker::Catalog& winner) {
  std::uint64_t offset = winner.counters().epoch_offset;
  for (const broker::GenerationStart& start : found.other) {
    if (node && broker::next_epoch_offset(start.epoch_offset, node) == offset) return true;
    offset = start.epoch_offset;
  }
  return false;
}

// Whether the winner may serve the queue from a replica that was deleted in a discarded generation, because the queue
// moved away from that node. Neither node of a pair can take part in the other's generation without sharing it.
bool may_use_deleted_replica(const Divergence& found, const broker::QueueDefinition& queue,
                             const broker::QueueDefinition& there, const broker::Catalog& winner) {
  if (found.own.empty() || there.owner == queue.owner || found.is_pair) return false;
  // The founder has kept its replica. But after a change, it may have received the queue from a node that had none.
  return !is_founder(there.owner, found, winner) || there.history->changed_revision > found.other.back().revision;
}

// Rule 2 of find_divergent_queues(). `there`: the queue in the winner's catalog, or null.
bool is_whole_replica_divergent(const Divergence& found, const broker::QueueDefinition& queue,
                                const broker::QueueDefinition* there, const broker::Catalog& winner, NodeId self) {
  if (queue.ref.id > found.last_shared_queue) return true;
  if (there == nullptr && (!found.own.empty() || found.was_other_behind())) return true;
  if (found.was_other_behind() && queue.history->changed_revision > found.other.back().shared_revision()) return true;
  if (there != nullptr && may_use_deleted_replica(found, queue, *there, winner)) return true;
  if (found.is_other_from_backup()) return there == nullptr || queue.mirrors_version != 0;
  // A majority confirms for a queue with members, so only its owner is sure to have every message. force_boot may have
  // made any member the only one. The others then join again, which overwrites their replicas.
  if (there == nullptr || !there->has_members()) return false;
  // A generation of this log may have raised last_split_epoch too, so the comparison then proves nothing.
  if (found.own.empty() && there->history->last_split_epoch <= queue.history->last_split_epoch) return false;
  const bool will_be_compared = there->is_stored_on(self) && !contains(there->group->joining, self);
  return !will_be_compared && !is_founder(queue.owner, found, winner);
}

// Whether the vhost seems to be new on the losing side, and its name is free. A queue from before the split proves that
// the winner has known the vhost.
bool seems_new(const Divergence& found, const broker::Catalog& former, const broker::VhostDefinition& vhost,
               const broker::Catalog& winner) {
  if (winner.find_vhost(vhost.name) != nullptr) return false;
  bool was_known = false;
  former.for_each_queue_and_partition(
      vhost.id, [&](const broker::QueueDefinition& queue) { was_known |= queue.ref.id <= found.last_shared_queue; });
  return !was_known;
}

std::string encode_record(const DivergentQueue& queue) {
  return write_record(DivergentRecord{queue.definition.ref.id, queue.vhost, encode(queue.definition), queue.last_epoch,
                                      queue.epochs, queue.is_new, queue.needs_same_vhost});
}

std::string key_of(const DivergentQueue& queue) {
  std::string key(1 + 2 * sizeof(std::uint64_t), static_cast<char>(RaftStateTag::divergent_queue));
  store_big(key.data() + 1, queue.definition.ref.id.value);
  store_big(key.data() + 1 + sizeof(std::uint64_t), broker::hash_text(encode_record(queue)));
  return key;
}

}  // namespace

bool EpochSpan::contains(Epoch epoch) const {
  return epoch > after && epoch <= last && (offset == kAnyOffset || broker::offset_of(epoch) == offset);
}

bool DivergentQueue::is_divergent(Position position) const {
  const Epoch epoch = broker::epoch_of(position);
  return is_new || std::ranges::any_of(epochs, [epoch](const EpochSpan& span) { return span.contains(epoch); });
}

std::string DivergentQueue::target_vhost(const broker::Catalog& catalog) const {
  const broker::VhostDefinition* namesake = catalog.find_vhost(vhost);
  if (!needs_same_vhost || (namesake != nullptr && namesake->id == definition.vhost)) return vhost;
  const std::string prefix = "deleted-" + std::to_string(definition.vhost.value);
  const std::string name = prefix + '-' + vhost;
  return name.size() <= limits::kShortStringBytesMax ? name : prefix;
}

std::optional<DiscardedChanges> find_discarded_changes(const broker::CatalogCounters& former,
                                                       const broker::GenerationHistory& next) {
  const Divergence found = compare_generations(former, {}, next);
  if (found.own.empty() && !found.was_other_behind()) return std::nullopt;
  const std::vector<std::uint64_t>& ids = former.generations.ids;
  return DiscardedChanges{!found.own.empty(), found.own.size() < ids.size() ? ids.rbegin()[found.own.size()] : 0};
}

std::vector<DivergentQueue> find_divergent_queues(const broker::Catalog& former, const broker::CatalogImage& next,
                                                  NodeId self, Epoch stored_epoch) {
  const broker::CatalogCounters& counters = former.counters();
  std::vector<DivergentQueue> queues;
  if (counters.generations.ids == next.generations().ids) return queues;
  broker::Catalog winner;
  (void)next.restore(winner);
  const Epoch known = former.last_epoch();
  const Epoch last = std::max(known, stored_epoch);
  // Damage may have taken the counters, and with them the list of generations. The last epoch then shows whether this
  // node has been in the winner's generation already.
  const broker::CatalogCounters& of_winner = winner.counters();
  const bool lacks_counters = counters.revision <= Revision(1);
  if (lacks_counters && last > of_winner.generations.floor && broker::offset_of(last) == of_winner.epoch_offset)
    return queues;
  Divergence found = compare_generations(counters, last, of_winner.generations);
  found.is_pair = cluster::find_partner(former, self) && cluster::find_partner(winner, self);
  // The power loss may have taken the beginning of a generation of this node, too.
  if (last > known) found.own.push_back({known, last, broker::next_epoch_offset(counters.epoch_offset, self)});
  former.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    const bool is_new_vhost = seems_new(found, former, vhost, winner);
    former.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& definition) {
      if (!definition.is_stored_on(self)) return;
      DivergentQueue queue{vhost.name, definition, last, found.own};
      queue.needs_same_vhost = !is_new_vhost;
      const broker::QueueDefinition* there = winner.queue(definition.ref.id);
      const EpochSpan& common = found.shared.front();
      if (is_whole_replica_divergent(found, definition, there, winner, self)) {
        queue.is_new = there == nullptr || definition.ref.id > found.last_shared_queue;
        queue.epochs.insert(queue.epochs.end(), found.shared.begin(), found.shared.end());
      } else if (!found.other.empty() && definition.ref.epoch < common.last) {
        // It may also have taken a change of this queue's epoch.
        queue.epochs.push_back({definition.ref.epoch, common.last, common.offset});
      }
      const Epoch highest = std::max(definition.ref.epoch, definition.mirrors_version == 0 ? Epoch() : stored_epoch);
      std::erase_if(queue.epochs, [&](const EpochSpan& span) { return span.after >= highest; });
      if (!queue.is_new && queue.epochs.empty()) return;
      queue.key = key_of(queue);
      queues.push_back(std::move(queue));
    });
  });
  return queues;
}

broker::DefinitionWrite divergent_queue_write(const DivergentQueue& queue) { return {queue.key, encode_record(queue)}; }

std::optional<std::vector<DivergentQueue>> read_divergent_queues(const cluster::RaftStateRecords& records) {
  std::vector<DivergentQueue> queues;
  for (const auto& [key, value] : records) {
    if (!key.starts_with(static_cast<char>(RaftStateTag::divergent_queue))) continue;
    DivergentRecord record;
    broker::QueueDefinition definition;
    if (!read_record(value, record) || !decode(record.definition, definition)) return std::nullopt;
    definition.ref.id = record.queue;
    queues.push_back({record.vhost, std::move(definition), record.last_epoch, record.epochs, record.is_new, key,
                      record.needs_same_vhost});
  }
  return queues;
}

}  // namespace warren::shard
