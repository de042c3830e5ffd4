#include "shard/storage/recovery.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "broker/catalog/catalog.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/queue/storage/contents.hpp"
#include "cluster/raft/persistent_state.hpp"
#include "persist/wal/format.hpp"
#include "persist/wal/reader.hpp"
#include "shard/shard_settings.hpp"
#include "shard/storage/key_blocks.hpp"
#include "shard/storage/log_entries.hpp"
#include "shard/storage/recovered_queues.hpp"
#include "shard/storage/run_store_job.hpp"
#include "shard/storage/store_codec.hpp"

namespace warren::shard {
namespace {

using persist::IoError;
using persist::StoreTable;

// Marks a body that queues of several shards refer to.
constexpr std::uint32_t kSharedByShards = ~std::uint32_t{0};

// See StoreJob::damaged_through.
constexpr QueueId kAllQueues{~std::uint64_t{0}};

// One pass over the disk. read() takes the store as the state at the checkpoints, replays the WALs over it, and sorts
// the queues into shards. Normally result() follows. If needs_checkpoint(), the pass instead writes all that it has
// found to the store, and a second pass reads it back; so the shards always start from a state that is on the disk.
class Recovery {
 public:
  Recovery(persist::Directory& directory, persist::Store& store, ShardIndex shards, const StorageSettings& settings,
           const Now& now, const RecoveryIdentity& identity)
      : directory_(directory), store_(store), shards_(shards), settings_(settings), now_(now), identity_(identity) {}

  persist::IoResult read();
  // The first part of read(), which draws no conclusions. Only take_contents() may follow.
  persist::IoResult read_records();
  DiskContents take_contents();
  // Whether the contents of the WALs must be moved to the store, and read again. Either records are in the wrong WAL: a
  // shard recycles only its own, and would drop those of another shard's queue. Or this pass has drawn conclusions that
  // a later one could not, such as that a replica is damaged: the evidence goes when the WAL is recycled.
  bool needs_checkpoint() const { return misplaced_ || has_conclusions_; }
  bool is_misplaced() const { return misplaced_; }
  bool has_damaged_replicas() const { return has_damaged_replicas_; }
  // Moves the result out. Requires: nothing is misplaced.
  RecoveredNode result();
  // Moves the contents of the WALs to the store.
  persist::IoResult move_wals_to_store();
  std::vector<std::string> take_log() { return std::move(log_); }

 private:
  persist::IoResult read_store();
  persist::IoResult read_key_blocks();
  persist::IoResult read_shard_wal(std::uint32_t shard);
  void read_wal_batch(std::uint32_t shard, broker::WalRecordReader reader, bool is_stored, bool& valid);
  bool read_meta(std::string_view key, std::string_view value);
  void discard_raft_log();
  void mark_replicas_damaged();
  persist::IoResult reset_progress();
  WalProgress progress_at_end(std::uint32_t shard, const persist::WalTail& tail) const;
  bool has_stopped_in_order() const;
  void note_last_in_sync(RecoveredShard& shard) const;
  void read_definitions(std::vector<broker::DefinitionWrite> writes);
  void assign_to_shard(broker::RecoveredQueue queue);
  bool may_be_declared_later(QueueId queue) const;
  void keep_undeclared(broker::RecoveredQueue queue);
  const broker::QueueDefinition* definition_of(QueueId queue);
  const broker::Catalog& next_catalog();
  using ReadRecord = std::function<bool(std::string_view key, std::string_view value)>;  // false: cannot be decoded
  persist::IoResult scan(StoreTable table, const ReadRecord& read, std::string_view what);
  void add_body_references(const std::vector<BodyId>& bodies, ShardIndex shard);
  persist::IoResult find_unused_bodies();
  void move_to_store(StoreJob& job, SharedBodies& bodies, broker::RecoveredQueue recovered);
  void erase_garbage();

  persist::Directory& directory_;
  persist::Store& store_;
  ShardIndex shards_;
  const StorageSettings& settings_;
  Now now_;
  RecoveryIdentity identity_;

  std::map<std::uint32_t, Checkpoint> checkpoints_;
  std::map<std::uint32_t, WalProgress> progress_;
  QueueId damaged_through_;  // see StoreJob::damaged_through
  std::map<std::uint32_t, persist::WalTail> tails_;
  std::shared_ptr<broker::CatalogImage> catalog_image_ = std::make_shared<broker::CatalogImage>();
  cluster::RaftStateRecords raft_state_;
  std::map<std::string, broker::DefinitionWrite> definitions_;  // that are in a WAL, and not in the store
  std::uint64_t stored_definitions_seq_ = 0;       // the number of the last write of definitions that the store has
  std::uint64_t last_definitions_seq_ = 0;         // the highest such number in the store or a WAL
  Epoch highest_epoch_;                            // of any message on this disk
  broker::Catalog catalog_;                        // as stored: it has the entries that were applied
  std::unique_ptr<broker::Catalog> next_catalog_;  // after the last log entry; null: not needed so far
  RecoveredQueues contents_;
  std::map<QueueId, broker::QueueDefinition> discarded_;  // of queues with divergent messages
  std::map<QueueId, std::uint32_t> wal_of_queue_;         // the WAL that has records of a queue
  bool misplaced_ = false;                                // a WAL has records of a queue that is on another shard now
  std::vector<RecoveredShard> recovered_shards_;
  FlatMap<BodyId, std::uint32_t> bodies_;  // to which queues refer, and the shard of these queues
  StoreJob garbage_;                       // erases the data without references
  bool undamaged_ = true;                  // nothing is damaged, so data without references is garbage
  bool may_lack_definitions_ = false;      // or Raft state, because of damage
  bool has_damaged_replicas_ = false;      // this pass has marked them
  bool has_conclusions_ = false;           // see needs_checkpoint()
  std::vector<std::string> log_;
};

persist::IoResult Recovery::scan(StoreTable table, const ReadRecord& read, std::string_view what) {
  bool is_decoded = true;
  const auto lost = store_.scan(table, {}, [&](std::string_view key, std::string_view value) {
    is_decoded = is_decoded && read(key, value);
    return is_decoded;
  });
  if (!lost) return lost.error();
  if (!is_decoded) return undecodable_error(fmt::format("a {} record in the store", what));
  undamaged_ &= *lost == 0;
  may_lack_definitions_ |= *lost != 0 && table == StoreTable::catalog;
  if (*lost != 0) log_.push_back(fmt::format("recovery: {} records are corrupt in {} places", what, *lost));
  return Done{};
}

bool Recovery::read_meta(std::string_view key, std::string_view value) {
  if (key.starts_with(kCheckpointPrefix)) {
    const std::optional<Checkpoint> checkpoint = decode_checkpoint(key, value);
    if (checkpoint) checkpoints_[checkpoint->shard] = *checkpoint;
    return checkpoint.has_value();
  }
  if (key.starts_with(kProgressPrefix)) {
    const std::optional<WalProgress> progress = decode_progress(key, value);
    if (progress) progress_[progress->shard] = *progress;
    return progress.has_value();
  }
  if (key != kDamageKey) return true;
  const std::optional<QueueId> through = decode_damage(value);
  damaged_through_ = through.value_or(QueueId());
  return through.has_value();
}

persist::IoResult Recovery::read_store() {
  persist::IoResult outcome = scan(
      StoreTable::meta, [this](auto key, auto value) { return read_meta(key, value); }, "node");
  const auto read_definition = [this](std::string_view key, std::string_view value) {
    if (key == definitions_seq_key())
      stored_definitions_seq_ = last_definitions_seq_ = decode_definitions_seq(value).value_or(0);
    else if (cluster::is_raft_state_key(key))
      raft_state_[std::string(key)] = value;
    else
      catalog_image_->set(key, value);
    return true;
  };
  if (outcome) outcome = scan(StoreTable::catalog, read_definition, "definition");
  const auto read_into_queues = [this](auto meta) {
    if (meta) contents_.add(*std::move(meta));
    return meta.has_value();
  };
  if (outcome)
    outcome = scan(
        StoreTable::chunks, [&](auto key, auto value) { return read_into_queues(decode_chunk_meta(key, value)); },
        "chunk");
  const auto read_queue = [&](std::string_view key, std::string_view value) {
    if (!is_replica_state_key(key)) return read_into_queues(decode_queue_meta(key, value));
    const std::optional<StoredReplicaState> stored = decode_replica_state(key, value);
    if (stored) contents_.add(stored->queue, stored->state);
    return stored.has_value();
  };
  if (outcome) outcome = scan(StoreTable::queues, read_queue, "queue");
  contents_.sort_chunks();
  return outcome;
}

// Without a damaged block, the queue only accepts some duplicates. So such a block does not make a replica damaged.
persist::IoResult Recovery::read_key_blocks() {
  std::vector<KeyBlockId> blocks;
  persist::IoResult outcome = store_.scan_keys(StoreTable::bodies, kKeyBlockPrefix, [&](std::string_view key) {
    const std::optional<KeyBlockId> block = decode_key_block_key(key);
    if (block) blocks.push_back(*block);
    return block.has_value();
  });
  if (!outcome) return outcome;
  ByteBuffer value;
  for (const KeyBlockId& block : blocks) {
    const auto found = store_.get(StoreTable::bodies, key_block_key(block), value);
    if (!found && found.error().kind != persist::IoErrorKind::corrupt) return found.error();
    if (!found)
      log_.push_back(fmt::format("recovery: queue {} has lost deduplication keys to corruption", block.queue.value));
    if (!contents_.add(block, found && *found ? value.view() : std::string_view()))
      return undecodable_error("a block of deduplication keys in the store");
  }
  return Done{};
}

persist::IoResult Recovery::read_shard_wal(std::uint32_t shard) {
  const auto found = checkpoints_.find(shard);
  persist::WalStart start = found == checkpoints_.end()
                                ? persist::WalStart(1, 0)
                                : persist::WalStart(found->second.segment, found->second.position);
  const WalProgress& progress = progress_[shard];
  start.durable_lsn = progress.synced_lsn;
  bool valid = true;
  broker::EarlierMessages earlier;
  Result<persist::WalReport, IoError> report =
      persist::read_wal(directory_, shard, start, [&](persist::BatchLocation place, std::string_view payload) {
        const std::uint64_t first_lsn = place.lsn - persist::batch_bytes(payload.size());
        read_wal_batch(shard, {payload, first_lsn, earlier}, place.lsn <= progress.stored_lsn, valid);
      });
  if (!report) return std::move(report.error());
  if (!valid) return undecodable_error(fmt::format("a record in the WAL of shard {}", shard));
  for (const persist::WalCorruption& damage : report->damage) {
    log_.push_back(damage.text);
    // Only the WAL of the controller's shard has definitions, and the store has those up to synced_lsn.
    may_lack_definitions_ |= shard == kControllerShard && damage.end_lsn > progress.synced_lsn;
  }
  undamaged_ &= report->damage.empty();
  tails_[shard] = std::move(report->tail);
  return Done{};
}

void Recovery::read_wal_batch(std::uint32_t shard, broker::WalRecordReader reader, bool is_stored, bool& valid) {
  std::vector<broker::DefinitionWrite> definitions;
  while (const broker::WalRecord* record = reader.next()) {
    if (record->tag == broker::RecordTag::definition) {
      definitions.push_back({std::string(record->key), std::string(record->value), record->erased});
      continue;
    }
    valid &= contents_.apply(*record, is_stored);
    const auto [seen, first] = wal_of_queue_.emplace(record->queue, shard);
    misplaced_ |= !first && seen->second != shard;
  }
  valid &= reader.ok();
  read_definitions(std::move(definitions));
}

// Applies the definitions of one write, unless the store has them or newer ones. Each such write ends with its number.
// The end of a WAL may be lost after its contents went to the store; replaying the older writes that are left would
// then undo the newer ones.
void Recovery::read_definitions(std::vector<broker::DefinitionWrite> writes) {
  if (writes.empty()) return;
  if (writes.back().key == definitions_seq_key()) {
    const std::optional<std::uint64_t> version = decode_definitions_seq(writes.back().value);
    if (version && *version <= stored_definitions_seq_) return;
    last_definitions_seq_ = std::max(last_definitions_seq_, version.value_or(0));
    definitions_[writes.back().key] = writes.back();
    writes.pop_back();
  }
  for (broker::DefinitionWrite& write : writes) {
    // Version 0.5.0 wrote these to the WAL and then aborted, because the store cannot hold them.
    if (write.key.size() > persist::kKeyBytesMax) {
      log_.push_back("recovery: dropped a topic permission whose user and exchange names are too long to be stored");
      continue;
    }
    if (!cluster::is_raft_state_key(write.key))
      catalog_image_->apply(write);
    else if (write.erased)
      raft_state_.erase(write.key);
    else
      raft_state_[write.key] = write.value;
    definitions_[write.key] = std::move(write);
  }
}

persist::IoResult Recovery::read_records() {
  if (persist::IoResult outcome = read_store(); !outcome) return outcome;
  Result<std::vector<std::uint32_t>, IoError> wals = persist::wal_shards(directory_);
  if (!wals) return std::move(wals.error());
  // A shard may have a checkpoint and no files. Its WAL must continue there, or the next recovery would skip it.
  std::set<std::uint32_t> shards(wals->begin(), wals->end());
  for (const auto& [shard, checkpoint] : checkpoints_) shards.insert(shard);
  for (const auto& [shard, progress] : progress_) shards.insert(shard);
  for (const std::uint32_t shard : shards)
    if (persist::IoResult outcome = read_shard_wal(shard); !outcome) return outcome;
  if (const std::optional<std::string> record = catalog_image_->find_undecodable()) return undecodable_error(*record);
  if (const std::optional<std::string> record = find_undecodable(raft_state_)) return undecodable_error(*record);
  // The ids of queues with leftovers on the disk must not be given again, or a new queue would inherit their messages.
  // With a Raft log the log decides the ids, because all nodes must give the same ones.
  if (raft_state_.empty()) contents_.for_each_id([this](QueueId queue) { catalog_image_->reserve(queue); });
  catalog_image_->restore(catalog_);
  // Comes before anything is erased: this version may mistake data of a higher feature level for garbage.
  if (catalog_.feature_level() > kFeatureLevel)
    return IoError{persist::IoErrorKind::foreign,
                   "recovery: " + outdated_node_text("this node", kFeatureLevel, catalog_.feature_level())};
  return Done{};
}

DiskContents Recovery::take_contents() {
  next_catalog();
  DiskContents disk{std::move(next_catalog_), {}, take_log()};
  contents_.take([&](broker::RecoveredQueue queue) {
    const QueueId id = queue.meta.queue;
    disk.queues.emplace(id, std::move(queue));
  });
  return disk;
}

persist::IoResult Recovery::read() {
  if (persist::IoResult outcome = read_records(); !outcome) return outcome;
  if (persist::IoResult outcome = read_key_blocks(); !outcome) return outcome;
  if (!undamaged_) contents_.distrust_keys();
  if (may_lack_definitions_) discard_raft_log();
  recovered_shards_.resize(shards_);
  std::optional<std::vector<DivergentQueue>> divergent = read_divergent_queues(raft_state_);
  if (!divergent) return undecodable_error("the record of a queue with divergent messages");
  for (DivergentQueue& queue : *divergent) {
    discarded_.emplace(queue.definition.ref.id, queue.definition);
    highest_epoch_ = std::max(highest_epoch_, queue.last_epoch);
    recovered_shards_[queue.definition.declared_on % shards_].divergent.push_back(std::move(queue));
  }
  for (auto& [shard, tail] : tails_) {
    if (shard < shards_) {
      recovered_shards_[shard].wal.has_segments = !tail.live.empty();
      recovered_shards_[shard].wal.segments = tail.live.size();
      recovered_shards_[shard].tail = tail;
    }
    if (shard < shards_) recovered_shards_[shard].wal.next_lsn = tail.next_lsn;
    // The WAL of a shard that does not exist any more.
    misplaced_ |= shard >= shards_ && !tail.live.empty();
  }
  contents_.take([this](broker::RecoveredQueue queue) { assign_to_shard(std::move(queue)); });
  if (persist::IoResult outcome = find_unused_bodies(); !outcome) return outcome;
  erase_garbage();
  if (!undamaged_ || identity_.is_restored) mark_replicas_damaged();
  has_conclusions_ |= contents_.has_void_versions() || contents_.has_dropped_keys();
  return needs_checkpoint() ? Done{} : reset_progress();
}

// The node may have lost votes and acknowledged entries, and so could vote twice in a term, or help to elect a leader
// that lacks committed entries. Its catalog may also have holes that no later entry fills. Without its Raft state it
// takes a new member id and gets a snapshot. Its catalog stays for the addresses of its peers.
void Recovery::discard_raft_log() {
  const bool has_peers = catalog_.node_count() > 1 || identity_.has_had_peers;
  // The only voter has no leader to get a snapshot from.
  if (!has_peers || is_only_voter(raft_state_, identity_.self)) return;
  const auto write = [this](broker::DefinitionWrite change) {
    if (change.erased)
      raft_state_.erase(change.key);
    else
      raft_state_[change.key] = change.value;
    definitions_[change.key] = change;
  };
  std::vector<broker::DefinitionWrite> erases = cluster::raft_state_erases(1, 0);
  for (const auto& [key, value] : raft_state_)
    if (cluster::is_entry_key(key)) erases.push_back({key, {}, true});
  std::ranges::for_each(erases, write);
  // A node without any Raft state looks new. The record of its generation keeps the founder of a cluster from founding
  // it again.
  if (const broker::DefinitionWrite known = cluster::generation_write({identity_.generation, {}});
      !raft_state_.contains(known.key))
    write(known);
  has_conclusions_ = true;
  log_.emplace_back(
      "recovery: definitions may be missing; this node is waiting to receive them from its peers, or for force_boot");
}

// It is unknown whose records the damage has destroyed, so no local replica may win an election by its version. A node
// that has never had a peer has no replicas; it stores no conclusion, and reports its damage at each start until the
// WAL has passed it.
void Recovery::mark_replicas_damaged() {
  if (catalog_.counters().node <= NodeId(1) && !has_other_members(raft_state_) && !identity_.has_had_peers) return;
  for (RecoveredShard& shard : recovered_shards_)
    for (broker::RecoveredQueue& queue : shard.queues) {
      damaged_through_ = std::max(damaged_through_, queue.meta.queue);
      queue.replica.trust = broker::Trust::damaged;
    }
  // A queue may have lost all its records, and is then not in the lists above. So every id that may have been declared
  // counts: those in the log that is not applied yet, or with an incomplete catalog all ids.
  const QueueId last = may_lack_definitions_ ? kAllQueues : next_catalog().counters().queue;
  damaged_through_ = std::max(damaged_through_, last);
  has_damaged_replicas_ = true;
  has_conclusions_ = true;
}

WalProgress Recovery::progress_at_end(std::uint32_t shard, const persist::WalTail& tail) const {
  const WalProgress& stored = progress_.at(shard);
  return {shard, stored.synced_lsn, tail.next_lsn};
}

// The store's record of the messages that bypassed the WAL (WalProgress::stored_lsn) must fit the WAL that this process
// continues. If it is beyond the end, new writes get the LSNs of lost ones, and the next recovery would take their
// messages for stored. If it is before a hole, the next recovery would find that hole again, and ignore the versions
// that this process writes after it.
persist::IoResult Recovery::reset_progress() {
  StoreJob job;
  for (const auto& [shard, tail] : tails_)
    if (contents_.has_holes() || progress_.at(shard).stored_lsn > tail.next_lsn)
      job.progress.push_back(progress_at_end(shard, tail));
  return job.empty() ? Done{} : run_store_job(job, store_);
}

// Whether each WAL ends exactly where the former process has said that it does, at its stop. Then no write was cut off,
// and elections wait less long for missing members.
bool Recovery::has_stopped_in_order() const {
  return !tails_.empty() && std::ranges::all_of(tails_, [this](const auto& entry) {
    const WalProgress& progress = progress_.at(entry.first);
    return entry.first >= shards_ || (progress.is_final && progress.synced_lsn == entry.second.next_lsn);
  });
}

void Recovery::assign_to_shard(broker::RecoveredQueue queue) {
  const QueueId id = queue.meta.queue;
  highest_epoch_ = std::max(highest_epoch_, broker::epoch_of(std::max<Position>(queue.meta.next_position, 1) - 1));
  const broker::QueueDefinition* definition = definition_of(id);
  if (definition == nullptr && may_be_declared_later(id)) return keep_undeclared(std::move(queue));
  if (definition == nullptr || !definition->survives_restart()) {
    // The queue was deleted, or does not survive a restart.
    for (const broker::ChunkMeta& meta : queue.chunks) garbage_.erased_chunks.push_back(meta.key);
    for (const Position block : queue.keys.blocks) garbage_.erased_key_blocks.push_back({id, block});
    garbage_.erased_queues.push_back(id);
    return;
  }
  const ShardIndex shard = static_cast<ShardIndex>(definition->declared_on % shards_);
  const auto seen = wal_of_queue_.find(id);
  misplaced_ |= seen != wal_of_queue_.end() && seen->second != shard;
  RecoveredShard& part = recovered_shards_[shard];
  // The shard must copy these messages to the store before it recycles the recovered segments.
  if (!queue.messages.empty())
    part.wal.ranges[id] = {queue.messages.front().position, queue.messages.back().position};
  else if (seen != wal_of_queue_.end())
    part.wal.ranges[id] = {};
  if (seen != wal_of_queue_.end() && queue.replica != broker::ReplicaState{})
    part.wal.ranges[id].replica = queue.replica;
  if (queue.keys.in_wal.first != 0) part.wal.ranges[id].keys = queue.keys.in_wal;
  for (const broker::ChunkMeta& meta : queue.chunks) add_body_references(meta.bodies, shard);
  part.queues.push_back(std::move(queue));
}

// Returns the definition that decides where the messages of a queue go; null: none is known. The stored catalog is not
// enough: the declaration may be in the Raft log and not applied yet, or belong to a discarded generation whose
// messages wait to be republished.
const broker::QueueDefinition* Recovery::definition_of(QueueId queue) {
  if (const broker::QueueDefinition* definition = catalog_.queue(queue)) return definition;
  if (const auto found = discarded_.find(queue); found != discarded_.end()) return &found->second;
  if (queue <= catalog_.counters().queue) return nullptr;
  return next_catalog().queue(queue);
}

// The catalog as it is after the last entry of the stored log.
const broker::Catalog& Recovery::next_catalog() {
  if (next_catalog_ == nullptr) {
    next_catalog_ = std::make_unique<broker::Catalog>();
    catalog_image_->restore(*next_catalog_);
    apply_log_entries(raft_state_, *next_catalog_);
  }
  return *next_catalog_;
}

// Whether a queue without a definition may still get one, so that its messages are no garbage. There are three cases.
// The catalog has removed this node with all its queues, and a forced recovery may undo that (CatalogReplica). Damage
// has taken definitions. Or the stored catalog is older than the queue, and the other members have its declaration.
bool Recovery::may_be_declared_later(QueueId queue) const {
  const bool is_removed = identity_.self && catalog_.node_count() != 0 && catalog_.node(identity_.self) == nullptr;
  const bool is_incomplete = (may_lack_definitions_ || damaged_through_ == kAllQueues) &&
                             !raft_state_.contains(raft::record_key(RaftStateTag::applied));
  return is_removed || is_incomplete || (queue > catalog_.counters().queue && has_other_members(raft_state_));
}

// The other members send the queue's declaration again. Until then its shard is unknown, so its messages go to the
// store, from which every shard can read them. The first pass moves them there, and the second one offers them to all
// shards.
void Recovery::keep_undeclared(broker::RecoveredQueue queue) {
  if (wal_of_queue_.contains(queue.meta.queue)) {
    misplaced_ = true;
    return recovered_shards_[kControllerShard].queues.push_back(std::move(queue));
  }
  for (ShardIndex shard = 0; shard < shards_; ++shard) {
    for (const broker::ChunkMeta& meta : queue.chunks) add_body_references(meta.bodies, shard);
    recovered_shards_[shard].queues.push_back(queue);
  }
}

// Queues that were on one shard may be on several now. Each shard counts its own references only, so the bodies that
// they share stay until a later start finds no reference.
void Recovery::add_body_references(const std::vector<BodyId>& bodies, ShardIndex shard) {
  for (const BodyId body : bodies) {
    std::uint32_t& by = *bodies_.insert(body, shard).first;
    if (by == shard) continue;
    if (by != kSharedByShards) recovered_shards_[by].bodies.pinned.push_back(body);
    recovered_shards_[shard].bodies.pinned.push_back(body);
    by = kSharedByShards;
  }
}

// Finds bodies to erase, because no queue refers to them, and the highest id that each shard has given.
persist::IoResult Recovery::find_unused_bodies() {
  const auto given = [this](BodyId body) {
    if (shard_of(body) >= shards_) return;
    std::uint64_t& last = recovered_shards_[shard_of(body)].bodies.last_id;
    last = std::max(last, body.value);
  };
  bodies_.for_each([&](BodyId body, std::uint32_t) { given(body); });
  return store_.scan_keys(StoreTable::bodies, kBodyPrefix, [&](std::string_view key) {
    const std::optional<BodyId> body = decode_body_key(key);
    if (!body) return true;
    given(*body);
    if (!bodies_.contains(*body)) garbage_.erased_bodies.push_back(*body);
    return true;
  });
}

// Erases data without references, unless a damaged record may have referred to it. If that fails, the next start tries
// again.
void Recovery::erase_garbage() {
  if (garbage_.empty() || !undamaged_) return;
  if (persist::IoResult outcome = run_store_job(garbage_, store_); !outcome) log_.push_back(outcome.error().message);
}

// Notes which mirrors were in sync with the damaged classic queues that this node owned. The new process empties that
// set, but its election must know which mirror can replace the local replica. Only a disc node that has kept its Raft
// log has a complete catalog.
void Recovery::note_last_in_sync(RecoveredShard& shard) const {
  if (!raft_state_.contains(raft::record_key(RaftStateTag::applied))) return;
  for (const broker::RecoveredQueue& recovered : shard.queues) {
    const broker::QueueDefinition* queue = catalog_.queue(recovered.meta.queue);
    if (recovered.replica.trust == broker::Trust::damaged && queue != nullptr && !queue->has_members() &&
        queue->owner == identity_.self && queue->ref.epoch == recovered.replica.version.epoch)
      shard.wal.last_in_sync[queue->ref.id] = {queue->in_sync};
  }
}

RecoveredNode Recovery::result() {
  for (RecoveredShard& shard : recovered_shards_) {
    shard.wal.damaged_through = damaged_through_;
    shard.wal.has_stopped_in_order = has_stopped_in_order();
    note_last_in_sync(shard);
  }
  for (auto& [key, write] : definitions_)
    recovered_shards_[kControllerShard].wal.definitions.push_back(std::move(write));
  recovered_shards_[kControllerShard].wal.definitions_seq = last_definitions_seq_;
  recovered_shards_[kControllerShard].wal.highest_epoch = highest_epoch_;
  return RecoveredNode{catalog_image_, std::move(raft_state_), std::move(recovered_shards_), {}};
}

persist::IoResult Recovery::move_wals_to_store() {
  StoreJob job;
  for (std::size_t shard = 0; shard < recovered_shards_.size(); ++shard) {
    SharedBodies bodies(static_cast<ShardIndex>(shard));
    bodies.restore(recovered_shards_[shard].bodies);
    for (broker::RecoveredQueue& recovered : recovered_shards_[shard].queues)
      move_to_store(job, bodies, std::move(recovered));
  }
  for (auto& [key, write] : definitions_) job.definitions.push_back(std::move(write));
  for (const auto& [shard, tail] : tails_) {
    job.checkpoints.push_back({shard, tail.next_segment, tail.next_lsn});
    job.progress.push_back(progress_at_end(shard, tail));
  }
  job.damaged_through = damaged_through_;
  return run_store_job(job, store_);
}

// Adds the messages that a queue has in the WALs to the job, as chunks. A temporary queue of the right type cuts them,
// so that recovery needs no code of its own for that.
void Recovery::move_to_store(StoreJob& job, SharedBodies& bodies, broker::RecoveredQueue recovered) {
  const broker::QueueDefinition* definition = definition_of(recovered.meta.queue);
  broker::QueueSettings settings;
  settings.durable = true;
  if (definition != nullptr) settings = broker::settings_of(*definition, nullptr);
  // A delayed queue stores its deadlines by a clock of its own, also while its definition is missing.
  const broker::QueueType assumed = recovered.meta.clock ? broker::QueueType::delayed : broker::QueueType::unknown;
  const broker::QueueTypeInfo& type = broker::queue_type_info(definition == nullptr ? assumed : definition->type);
  const std::unique_ptr<broker::Queue> queue =
      type.make(definition != nullptr ? definition->ref : QueueRef{recovered.meta.queue, {}}, settings, now_);
  broker::QueueMessages& messages = queue->messages();
  std::vector<broker::ChunkMeta> chunks = recovered.chunks;
  if (recovered.replica != broker::ReplicaState{})
    job.replica_states.push_back({recovered.meta.queue, recovered.replica});
  KeyBlocks key_blocks;
  key_blocks.restore(recovered.meta.queue, recovered.keys.blocks);
  messages.load(broker::load_contents(std::move(recovered), messages.levels(), now_));
  const std::size_t first = job.writes.size();
  while (!messages.flush_to_chunks(1, ~Position{0}, ~std::size_t{0}, settings_.chunk_bytes, now_, job.writes)) {}
  // New chunks may overlap old ones without live messages, so the same job erases those.
  std::vector<broker::ChunkMeta> changed;
  std::vector<broker::ChunkKey> erased;
  messages.take_changed_chunks(changed, erased);
  std::ranges::sort(erased);
  for (broker::ChunkMeta& meta : chunks) {
    if (meta.gone || std::ranges::binary_search(erased, meta.key))
      job.erased_chunks.push_back(meta.key);
    else
      job.chunk_metas.push_back(std::move(meta));
  }
  bodies.assign_bodies(job, first);
  for (std::size_t i = first; i < job.writes.size(); ++i) {
    job.chunk_metas.push_back(messages.chunks()->meta(job.writes[i].key));
    bodies.set_bodies(job.chunk_metas.back());
  }
  job.queue_metas.push_back(messages.meta());
  key_blocks.update(messages.ref().id, messages.keys(), broker::PositionSet::all_from(1).ranges().front(), now_, job);
}

}  // namespace

Result<RecoveredNode, IoError> recover(persist::Directory& directory, persist::Store& store, ShardIndex shards,
                                       const StorageSettings& settings, const Now& now,
                                       const RecoveryIdentity& identity) {
  std::vector<std::string> log;
  bool has_damaged_replicas = false;
  for (bool is_first = true;; is_first = false) {
    Recovery recovery(directory, store, shards, settings, now, identity);
    if (persist::IoResult outcome = recovery.read(); !outcome) return std::move(outcome.error());
    // The store reports its own damage in each pass.
    for (std::string& line : recovery.take_log())
      if (is_first || std::ranges::count(log, line) == 0) log.push_back(std::move(line));
    has_damaged_replicas |= recovery.has_damaged_replicas();
    if (is_first && recovery.needs_checkpoint()) {
      if (persist::IoResult outcome = recovery.move_wals_to_store(); !outcome) return std::move(outcome.error());
      continue;
    }
    if (recovery.is_misplaced())
      return IoError{persist::IoErrorKind::failed, "cannot move the contents of the WALs to the store"};
    RecoveredNode recovered = recovery.result();
    // The last queues may have left no trace, not even of their declaration. This is not stored, because it would also
    // apply to every queue that is declared after this start.
    if (has_damaged_replicas)
      for (RecoveredShard& shard : recovered.shards) shard.wal.damaged_through = kAllQueues;
    recovered.log = std::move(log);
    return recovered;
  }
}

Result<DiskContents, IoError> read_disk(persist::Directory& directory, persist::Store& store) {
  const StorageSettings settings;
  Recovery recovery(directory, store, 1, settings, {}, {});
  if (persist::IoResult outcome = recovery.read_records(); !outcome) return std::move(outcome.error());
  return recovery.take_contents();
}

}  // namespace warren::shard
