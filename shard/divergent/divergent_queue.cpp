#include "shard/divergent/divergent_queue.hpp"

#include <algorithm>
#include <utility>

#include "base/hash.hpp"
#include "base/record_tags.hpp"
#include "base/records.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/codec/definition_records.hpp"
#include "broker/queue/storage/contents.hpp"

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

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.queue.value);
    visit.text(2, self.vhost);
    visit.text(3, self.definition);
    visit.number(4, self.last_epoch.value);
    visit.records(5, self.epochs, broker::kGenerationsMax + 3);
    visit.flag(6, self.is_new);
  }
};

// How the histories of two logs differ. They share generations up to a last common one, and either may have further
// ones. "This" log is the one that is discarded.
struct Divergence {
  std::vector<EpochSpan> epochs;  // of the generations that only this log has
  QueueId last_shared_queue;      // queues with higher ids are unknown to the other log
  EpochSpan common = {};          // this log's epochs of the last common generation
  Revision common_revision = {};  // this log's last revision of that generation
  // How the generations that only the other log has began, the latest first.
  std::vector<broker::GenerationStart> other = {};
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

// Walks back through the generations that only the discarded log has. Each has assigned the epochs of its offset
// between its own start and that of its successor, or `last`.
Divergence compare_generations(const broker::CatalogCounters& former, Epoch last,
                               const broker::GenerationHistory& next) {
  Divergence found{{}, former.queue};
  found.common_revision = former.revision;
  std::uint64_t offset = former.epoch_offset;
  for (const broker::GenerationStart& start : starts_since_common(former.generations, next)) {
    found.epochs.push_back({start.epoch, last, offset});
    found.last_shared_queue = start.queue;
    found.common_revision = start.revision;
    last = start.epoch;
    offset = start.epoch_offset;
  }
  found.common = {{}, last, offset};
  found.other = starts_since_common(next, former.generations);
  if (found.other.empty()) return found;
  found.last_shared_queue = std::min(found.last_shared_queue, found.other.back().queue);
  return found;
}

// Whether the queue has moved, in the discarded log, away from all nodes on which the other log expects it. Those that
// were running have erased their copies.
bool has_left_its_nodes(const broker::Catalog& former, const broker::QueueDefinition& queue,
                        const broker::QueueDefinition& there) {
  const auto has_erased = [&](NodeId node) { return former.node_running(node) && !queue.is_stored_on(node); };
  return has_erased(there.owner) && std::ranges::all_of(there.in_sync, has_erased);
}

// Returns the epochs of the queue of which the other log may lack messages. `winner`: the catalog of that log.
std::vector<EpochSpan> divergent_epochs(const Divergence& found, const broker::Catalog& former,
                                        const broker::QueueDefinition& queue, const broker::Catalog& winner) {
  std::vector<EpochSpan> epochs = found.epochs;
  if (found.other.empty()) return epochs;
  // `force_boot` may have run on a node that had missed entries, so the other log has the common generation only up to
  // its own forced recovery. `fork` is the last epoch of the queue that it knew then; later ones are divergent too.
  const broker::GenerationStart& start = found.other.back();
  const broker::QueueDefinition* there = winner.queue(queue.ref.id);
  const bool is_recorded = there != nullptr;
  const bool was_mirrored = is_recorded && there->history->fork_epochs.size() >= found.other.size();
  Epoch fork = is_recorded ? broker::kFirstEpoch : start.epoch;
  if (was_mirrored) fork = there->history->fork_epochs[there->history->fork_epochs.size() - found.other.size()];
  if (fork < found.common.last) epochs.push_back({fork, found.common.last, found.common.offset});
  if (is_recorded && has_left_its_nodes(former, queue, *there)) {
    epochs.push_back({Epoch(), fork, broker::offset_of(fork)});
    return epochs;
  }
  // The epoch `fork` itself is in both logs. But if a mirror has left the in-sync set here since, the other log's queue
  // may descend from that mirror, and lack the end of the epoch. Its messages are republished, even if some then arrive
  // twice.
  if (was_mirrored && queue.history->reduced_revision > start.revision)
    epochs.push_back({Epoch(fork.value - 1), fork, broker::offset_of(fork)});
  // The other log may have deleted the queue because its outdated replica looked empty or unused. The queue's own fork
  // is then no longer recorded. If that log had missed entries of the common generation, and this one has changed the
  // queue since, any epoch of that generation may have messages that the other log has never seen.
  const broker::VhostDefinition* vhost = winner.vhost(queue.vhost);
  const bool has_changed = found.common_revision > start.revision &&
                           std::max(queue.history->epoch_revision, queue.history->reduced_revision) > start.revision;
  if (!is_recorded && has_changed && vhost != nullptr && vhost->was_deleted_conditionally(queue.whole_id()))
    epochs.push_back({Epoch(), fork, found.common.offset});
  return epochs;
}

std::string encode_record(const DivergentQueue& queue) {
  return write_record(DivergentRecord{queue.definition.ref.id, queue.vhost, encode(queue.definition), queue.last_epoch,
                                      queue.epochs, queue.is_new});
}

std::string key_of(const DivergentQueue& queue) {
  std::string key(1 + 2 * sizeof(std::uint64_t), static_cast<char>(RaftStateTag::divergent_queue));
  store_big(key.data() + 1, queue.definition.ref.id.value);
  store_big(key.data() + 1 + sizeof(std::uint64_t), broker::hash_text(encode_record(queue)));
  return key;
}

// The names must match too, because each side of a netsplit may have given the id to a node that joined it.
bool is_in_both(NodeId node, const broker::Catalog& one, const broker::Catalog& other) {
  return one.node(node) != nullptr && other.node(node) != nullptr && one.node(node)->name == other.node(node)->name;
}

// Whether the node has begun the latest generation of the other log, whose counters are `of_other`.
bool has_founded(NodeId node, const Divergence& found, const broker::CatalogCounters& of_other) {
  return node && !found.other.empty() &&
         broker::next_epoch_offset(found.other.front().epoch_offset, node) == of_other.epoch_offset;
}

}  // namespace

bool EpochSpan::contains(Epoch epoch) const {
  return epoch > after && epoch <= last && broker::offset_of(epoch) == offset;
}

bool DivergentQueue::is_divergent(Position position) const {
  const Epoch epoch = broker::epoch_of(position);
  return is_new || std::ranges::any_of(epochs, [epoch](const EpochSpan& span) { return span.contains(epoch); });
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
  // The power loss may have taken the beginning of a generation of this node, too.
  if (last > known) found.epochs.push_back({known, last, broker::next_epoch_offset(counters.epoch_offset, self)});
  former.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    former.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& definition) {
      if (!definition.is_stored_on(self)) return;
      DivergentQueue queue{vhost.name, definition, last, divergent_epochs(found, former, definition, winner),
                           definition.ref.id > found.last_shared_queue};
      const Epoch highest = std::max(definition.ref.epoch, definition.mirrors_version == 0 ? Epoch() : stored_epoch);
      std::erase_if(queue.epochs, [&](const EpochSpan& span) { return span.after >= highest; });
      if (!queue.is_new && queue.epochs.empty()) return;
      // The founder of the winning generation republishes nothing. If it lacks its own queue, it has lost its data.
      const bool has_owner_lost_it = queue.is_new && has_founded(definition.owner, found, of_winner);
      if (has_owner_lost_it || !is_in_both(definition.owner, former, winner)) queue.definition.owner = self;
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
    queues.push_back({record.vhost, std::move(definition), record.last_epoch, record.epochs, record.is_new, key});
  }
  return queues;
}

}  // namespace warren::shard
