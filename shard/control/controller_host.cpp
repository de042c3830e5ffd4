#include "shard/control/controller_host.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <memory>

#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "shard/queues/ownership.hpp"

namespace warren::shard {
namespace {

std::vector<broker::DefinitionWrite> all_writes(const broker::Catalog& catalog, const registry::RegistryStore& store) {
  std::vector<broker::DefinitionWrite> writes = broker::all_definition_writes(catalog);
  std::ranges::move(store.all_writes(), std::back_inserter(writes));
  return writes;
}

// An upper bound.
std::size_t snapshot_bytes(const registry::RegistryStore& store) {
  return (store.bytes() + store.values().history_bytes()) * 3 / 2;
}

}  // namespace

void ControllerHost::start(const cluster::RaftStateRecords& records, std::uint64_t seed, Instant now, LogLines& log) {
  std::vector<std::string> warnings;
  cluster::StoredRaftState stored = cluster::read_raft_state(records, warnings);
  for (std::string& warning : warnings) log.push_back({std::move(warning), LogLevel::warning});
  const bool is_new = !stored.applied && !stored.generation && settings_.identity.bootstraps;
  if (stored.applied) applied_ = stored.applied->log_id;
  last_stored_index_ = applied_.index + stored.entries.size();
  registry_.restore(records);
  split_report_.restore(records);
  cluster::ControllerSnapshot snapshot{{}, broker::catalog_snapshot(catalog_), {}, registry_.store().snapshot()};
  if (stored.applied) {
    snapshot.applied_proposals = stored.applied->applied_proposals;
    snapshot.removed_nodes = stored.applied->removed_nodes;
  }
  raft::SnapshotBytes bytes =
      is_new || stored.applied ? std::make_shared<const std::string>(encode(snapshot)) : nullptr;
  controller_.emplace(settings_.identity, settings_.controller, catalog_, std::move(stored), std::move(bytes), seed,
                      now);
  controller_->report_epochs(wal_tracker_.highest_epoch());
  for (const DivergentQueue& queue : read_divergent_queues(records).value_or(std::vector<DivergentQueue>()))
    unreplayed_.insert(queue.key);
  controller_->set_replaying(!unreplayed_.empty());
  membership_service_.emplace(settings_.identity, catalog_);
}

void ControllerHost::on(const RpcReceived& request, Instant now) {
  std::optional<cluster::AdminRequest> change =
      membership_service_->on_request(request.rpc_id, request.request, controller_->serves());
  if (change) controller_->on_admin_request(change->id, std::move(change->user), std::move(change->command), now);
  if (std::vector<cluster::NodeInfo> members = membership_service_->take_members(); !members.empty())
    controller_->on_members(std::move(members), now);
}

void ControllerHost::on(const TakeSnapshot&, Instant) {
  is_snapshot_requested_ = true;
  // The instant of such a snapshot has passed already.
  if (slow_snapshot_ && slow_snapshot_->builder.has_read_all()) slow_snapshot_.reset();
}

void ControllerHost::tick(Instant now) {
  // First, while the controller has no committed items.
  if (is_snapshot_requested_ && fatal_error_.empty()) take_due_snapshot(now);
  if (slow_snapshot_ && fatal_error_.empty()) continue_snapshot(now);
  controller_->tick(now);
  registry_.tick(now);
}

Instant ControllerHost::deadline(Instant now) const {
  if (slow_snapshot_ || is_snapshot_requested_) return now;
  return std::min(controller_->deadline(), std::max(now, registry_.deadline()));
}

cluster::ControllerEffects ControllerHost::take_effects(Instant now) {
  cluster::ControllerEffects effects = controller_->take_effects();
  if (fatal_error_.empty()) fatal_error_ = std::move(effects.fatal_error);
  if (effects.new_generation) erase_raft_state(*effects.new_generation);
  for (const raft::Persist& one : effects.raft_writes) persist(one, now);
  if (effects.changed_generation) persist_generation(*effects.changed_generation, now);
  record_baseline();
  for (auto& message : effects.control_messages) control_messages_.push_back(std::move(message));
  for (cluster::AdminReply& reply : effects.admin_replies)
    if (!registry_.on_admin_reply(reply)) admin_replies_.push_back(std::move(reply));
  announced_.has_peers &= !effects.peers_changed;
  return effects;
}

// ---- the Raft log ----

// The controller starts another log: erases the former one from the disk and drops its pending writes.
void ControllerHost::erase_raft_state(const cluster::LogGeneration& generation) {
  slow_snapshot_.reset();
  pending_persists_.clear();
  if (settings_.storage.enabled) {
    for (const broker::DefinitionWrite& write : cluster::raft_state_erases(applied_.index, last_stored_index_))
      wal_tracker_.write_definition(write);
    wal_tracker_.write_definition(generation_write(generation));
  }
  applied_ = {};
  unlogged_after_ = 0;
  last_stored_index_ = 0;
}

void ControllerHost::persist(const raft::Persist& persist, Instant now) {
  if (settings_.storage.enabled) {
    wal_tracker_.write_definition(cluster::hard_state_write(persist.state));
    if (persist.snapshot && persist.sequence != 0) persist_snapshot(*persist.snapshot);
    if (persist.replace_from)
      for (raft::Index index = std::max(*persist.replace_from, applied_.index + 1); index <= last_stored_index_;
           ++index)
        wal_tracker_.write_definition(cluster::entry_erase(index));
    for (const raft::Entry& entry : persist.entries) wal_tracker_.write_definition(cluster::entry_write(entry));
    if (!persist.entries.empty()) last_stored_index_ = persist.entries.back().id.index;
  }
  if (persist.sequence == 0) {  // the beginning of a log
    applied_ = persist.snapshot->last;
    persist_applied(applied_);
  }
  const bool at_once = !settings_.storage.enabled || controller_->skips_sync(persist);
  if (at_once && persist.sync && settings_.storage.enabled) unsynced_write_ = wal_tracker_.next_write();
  if (at_once && pending_persists_.empty())
    controller_->on_persisted(persist.sequence, now);
  else
    pending_persists_.push_back({persist.sequence, at_once ? wal_tracker_.synced_write() : wal_tracker_.next_write()});
}

void ControllerHost::persist_generation(const cluster::LogGeneration& generation, Instant now) {
  if (!settings_.storage.enabled) return controller_->on_persisted(0, now);
  wal_tracker_.write_definition(generation_write(generation));
  pending_persists_.push_back({0, wal_tracker_.next_write()});
}

// The rest of the log, which a forced recovery is about to apply, may be known to this side only. A node that is alone
// already keeps the baseline from when it parted from the others.
void ControllerHost::record_baseline() {
  const bool is_recovering = controller_->wants_forced_recovery();
  if (std::exchange(has_baseline_, is_recovering) || !is_recovering) return;
  committed_counters_ = {catalog_.revision(), catalog_.counters().queue};
  if (controller_->is_only_member()) return;
  const broker::DefinitionWrite record = split_report_.take_baseline();
  if (settings_.storage.enabled && keeps_definitions()) wal_tracker_.write_definition(record);
}

void ControllerHost::on_wal_durable(Instant now) {
  while (!pending_persists_.empty() && pending_persists_.front().write <= wal_tracker_.synced_write())
    controller_->on_persisted(pending_persists_.pop_front().sequence, now);
}

// The disk already has the contents of this node's own snapshots. A received one replaces them.
void ControllerHost::persist_snapshot(const raft::Snapshot& snapshot) {
  if (snapshot.last.index <= applied_.index) return;
  cluster::ControllerSnapshot content;
  broker::CatalogImage image;
  registry::RegistryStore store;
  if (snapshot.bytes && !read_snapshot(snapshot, content, image, store)) return;
  if (snapshot.bytes && applied_.index != 0) {
    if (const broker::QueueDefinition* queue = find_disowned_queue(catalog_, image, settings_.identity.self)) {
      fatal_error_ = fmt::format(
          "controller: this node cannot follow the leader, whose log lacks committed changes to queue '{}'. Another "
          "node was probably restored from an old disk snapshot. Save this node's data directory for 'warrenctl "
          "restore_queue', and then replace the node",
          queue->name);
      return;
    }
  }
  if (snapshot.bytes) {
    split_report_.on_snapshot(image, store, registry_.store(), *controller_);
    store_divergent(image);
    write_all_definitions(image, store, snapshot.last.index);
  }
  wal_tracker_.write_definition(cluster::applied_write(
      {snapshot.last, snapshot.configuration, content.applied_proposals, content.removed_nodes}));
}

// Stores which log entry the catalog on disk corresponds to. Entries up to it are not needed any more.
void ControllerHost::persist_applied(raft::LogId id) {
  if (!settings_.storage.enabled || !keeps_definitions()) return;
  write_applied(cluster::applied_write(
      {id, controller_->applied_configuration(), controller_->applied_proposals(), controller_->removed_nodes()}));
}

// ---- committed items ----

void ControllerHost::advance_applied(raft::LogId id, bool is_transient) {
  applied_ = id;
  applies_transient_ = is_transient;
  if (settings_.storage.enabled && keeps_definitions()) write_applied(cluster::entry_erase(id.index));
}

// The log stores a transient command durably, and no message depends on the command, so its changes may be fsynced
// late.
void ControllerHost::write_applied(const broker::DefinitionWrite& write) {
  if (applies_transient_)
    wal_tracker_.write_transient_definition(write);
  else
    wal_tracker_.write_definition(write);
}

void ControllerHost::apply_registry_batch(const cluster::CommittedCommand& item, Instant now) {
  registry::Batch batch;
  std::vector<registry::Command> commands;
  if (!registry::decode(item.command.registry_batch, batch, commands))
    return halt("the committed registry change", item.log_id.index);
  advance_applied(item.log_id, item.command.transient);
  if (!controller_->begin_apply(item, now)) return;
  write_registry(registry_.apply(item.command, batch, std::move(commands)));
  controller_->on_applied(item, true, std::nullopt, now);
}

void ControllerHost::write_registry(const RegistryHost::Writes& writes) {
  if (!settings_.storage.enabled || !keeps_definitions()) return;
  for (const broker::DefinitionWrite& write : writes) write_applied(write);
}

void ControllerHost::on_batch_applied(Instant now) {
  // The node was downgraded while it was down. It may have misread later entries of this batch, so none is stored.
  if (const FeatureLevel own = settings_.identity.feature_level; catalog_.feature_level() > own) {
    fatal_error_ = "controller: " + outdated_node_text("this node", own, catalog_.feature_level());
    return;
  }
  persist_applied(applied_);
  applies_transient_ = false;
  controller_->on_batch_applied(applied_.index, now);
}

bool ControllerHost::read_snapshot(const raft::Snapshot& snapshot, cluster::ControllerSnapshot& content,
                                   broker::CatalogImage& image, registry::RegistryStore& store) {
  if (!snapshot.bytes || !decode(*snapshot.bytes, content) || !image.read_snapshot(content.catalog) ||
      !store.read_snapshot(content.registry))
    halt("the snapshot", snapshot.last.index);
  else if (const std::optional<std::string> record = image.find_undecodable())
    halt(*record + " in the snapshot", snapshot.last.index);
  return fatal_error_.empty();
}

void ControllerHost::halt(std::string_view what, raft::Index index) {
  if (!fatal_error_.empty()) return;
  fatal_error_ = fmt::format(
      "controller: cannot decode {} at log index {}, probably because a newer version of Warren wrote it. This node is "
      "stopping, because its definitions would differ from those of the other nodes. Upgrade it, then start it again",
      what, index);
}

void ControllerHost::on_snapshot_applied(const raft::Snapshot& snapshot, cluster::ControllerSnapshot content,
                                         Instant now) {
  applied_ = snapshot.last;
  slow_snapshot_.reset();
  if (applied_.index >= pending_snapshot_index_) pending_snapshot_.reset();
  write_manifest();
  replies_.on_applied(kControllerShard, catalog_.revision());
  controller_->on_snapshot_installed(snapshot, std::move(content), now);
}

raft::SnapshotBytes ControllerHost::snapshot() const {
  return std::make_shared<const std::string>(
      encode(cluster::ControllerSnapshot{controller_->applied_proposals(), broker::catalog_snapshot(catalog_),
                                         controller_->removed_nodes(), registry_.store().snapshot()}));
}

bool ControllerHost::new_member_needs_snapshot() const {
  return unlogged_after_ != 0 && applied_.index > unlogged_after_ && !controller_->is_alone();
}

// A new member has an empty log, so it starts with the latest snapshot. The entry that adds its node comes before.
void ControllerHost::take_due_snapshot(Instant now) {
  controller_->hold_new_members(new_member_needs_snapshot());
  if (!raft_needs_snapshot() && !is_snapshot_requested_) return;
  constexpr std::size_t kObjectsInOneStepMax = 5000;
  constexpr std::size_t kRegistryBytesInOneStepMax = 4096;
  if (catalog_.queue_count() + catalog_.exchange_count() + catalog_.binding_count() <= kObjectsInOneStepMax &&
      snapshot_bytes(registry_.store()) <= kRegistryBytesInOneStepMax)
    return finish_snapshot(applied_.index, snapshot(), now);
  if (!slow_snapshot_) slow_snapshot_.emplace(SlowSnapshot{broker::SnapshotBuilder(catalog_)});
}

void ControllerHost::finish_snapshot(raft::Index index, raft::SnapshotBytes bytes, Instant now) {
  slow_snapshot_.reset();
  if (std::exchange(is_snapshot_requested_, false)) requested_snapshot_ = bytes;
  // Raft would shorten its log, so that a node that is only slightly behind would need the snapshot.
  if (!raft_needs_snapshot()) return;
  if (index > unlogged_after_) unlogged_after_ = 0;
  controller_->on_snapshot_taken(index, std::move(bytes), now);
  controller_->hold_new_members(new_member_needs_snapshot());
}

void ControllerHost::continue_snapshot(Instant now) {
  SlowSnapshot& slow = *slow_snapshot_;
  WorkBudget work;
  work.refill();
  if (!slow.builder.has_read_all()) {
    slow.builder.read_some(work);
    slow.index = applied_.index;
    slow.content = {controller_->applied_proposals(), {}, controller_->removed_nodes()};
    if (slow.builder.has_read_all()) slow.registry = registry_.store().records();
    return;
  }
  if (slow.bytes.empty()) {
    if (!slow.builder.write_some(work)) return;
    slow.content.catalog = slow.builder.take();
    slow.bytes = encode(std::exchange(slow.content, {}));
    slow.bytes.reserve(slow.bytes.size() + snapshot_bytes(registry_.store()));
  }
  constexpr std::uint64_t kRecordUnits = 100, kBytesPerUnit = 4;
  for (; !slow.registry.empty() && !work.spent(); slow.registry.pop_back()) {
    const std::string record = registry::encode(slow.registry.back());
    cluster::append_registry_record(slow.bytes, record);
    work.spend(kRecordUnits + record.size() / kBytesPerUnit);
  }
  if (slow.registry.empty())
    finish_snapshot(slow.index, std::make_shared<const std::string>(std::move(slow.bytes)), now);
}

// ---- definitions ----

void ControllerHost::on_catalog_restored(const broker::RestoreReport& report, LogLines& log) {
  // A manifest lacks the predeclared exchanges on purpose, and the leader's snapshot replaces it.
  if (!keeps_definitions()) {
    manifest_.emplace(settings_.identity.self, catalog_);
    return;
  }
  for (const std::string& warning : report.warnings) log.push_back({warning, LogLevel::warning});
  write(report.writes);
}

void ControllerHost::on_catalog_ready() {
  catalog_ready_ = true;
  write_manifest();
}

// The definitions replace the manifest in the WAL batch that begins the new log, so a crash leaves one of the two.
void ControllerHost::on_generation_started() {
  if (keeps_definitions() || !controller_->is_recovery_by_operator()) return write({broker::counters_write(catalog_)});
  has_become_disc_node_ = true;
  write(manifest_->erase());
  manifest_.reset();
  write(all_writes(catalog_, registry_.store()));
}

std::vector<broker::DefinitionWrite> ControllerHost::select_writes(std::vector<broker::DefinitionWrite> writes) {
  if (!stores_definitions()) return {};
  if (keeps_definitions()) return writes;
  return manifest_->filter(writes, catalog_);
}

void ControllerHost::write(std::vector<broker::DefinitionWrite> writes) {
  for (const broker::DefinitionWrite& write : select_writes(std::move(writes))) write_applied(write);
}

void ControllerHost::write_unlogged_changes(const broker::CatalogChanges& applied) {
  unlogged_after_ = applied_.index;
  if (slow_snapshot_) slow_snapshot_->builder.on_applied(applied);
  if (!stores_definitions()) return;
  std::vector<broker::DefinitionWrite> writes;
  broker::definition_writes(catalog_, applied, writes);
  for (broker::DefinitionWrite& write : select_writes(std::move(writes)))
    wal_tracker_.write_transient_definition(std::move(write));
}

void ControllerHost::write_changes(const broker::CatalogChanges& applied) {
  write_registry(registry_.on_catalog_changed(applied));
  if (slow_snapshot_) slow_snapshot_->builder.on_applied(applied);
  if (!stores_definitions()) return;
  std::vector<broker::DefinitionWrite> writes;
  broker::definition_writes(catalog_, applied, writes);
  write(std::move(writes));
}

void ControllerHost::write_manifest() {
  if (keeps_definitions() || !stores_definitions()) return;
  for (const broker::DefinitionWrite& write : manifest_->replace(catalog_)) wal_tracker_.write_definition(write);
}

// Replaces the definitions of a disc node. If a second snapshot comes before the first one is applied, the disk has the
// definitions of the first.
void ControllerHost::write_all_definitions(const broker::CatalogImage& image, const registry::RegistryStore& store,
                                           raft::Index index) {
  if (!pending_snapshot_) pending_snapshot_ = all_writes(catalog_, registry_.store());
  for (const broker::DefinitionWrite& stored : *pending_snapshot_)
    wal_tracker_.write_definition({stored.key, {}, true});
  broker::Catalog next_catalog;
  (void)image.restore(next_catalog);
  pending_snapshot_ = all_writes(next_catalog, store);
  pending_snapshot_index_ = index;
  write(*pending_snapshot_);
}

// ---- divergent messages ----

void ControllerHost::store_divergent(const broker::CatalogImage& next) {
  for (DivergentQueue& queue :
       find_divergent_queues(catalog_, next, settings_.identity.self, wal_tracker_.highest_epoch())) {
    if (settings_.storage.enabled && queue.definition.survives_restart()) {
      wal_tracker_.write_definition(divergent_queue_write(queue));
      unreplayed_.insert(queue.key);
    }
    divergent_[queue.key] = queue;
  }
  controller_->set_replaying(!unreplayed_.empty());
}

std::vector<DivergentQueue> ControllerHost::take_divergent(const broker::CatalogImage& next) {
  // A disc node has stored them with the snapshot, but its catalog may have changed since.
  store_divergent(next);
  std::vector<DivergentQueue> queues;
  for (auto& [key, queue] : std::exchange(divergent_, {})) queues.push_back(std::move(queue));
  return queues;
}

void ControllerHost::erase_divergent(const std::vector<std::string>& keys) {
  for (const std::string& key : keys) {
    if (!settings_.storage.enabled || divergent_.contains(key)) continue;
    wal_tracker_.write_definition({key, {}, true});
    unreplayed_.erase(key);
    controller_->set_replaying(!unreplayed_.empty());
  }
}

// ---- the end of a step ----

void ControllerHost::collect_effects(Instant now, ShardEffects& effects) {
  // A single-member controller acknowledges some writes before they are fsynced. They are fsynced before the first
  // message to a peer, which may rely on them.
  if (controller_->is_only_member() || wal_tracker_.synced_write() >= unsynced_write_)
    for (auto& message : std::exchange(control_messages_, {})) effects.control_messages.push_back(std::move(message));
  effects.is_raft_unsynced = !keeps_definitions();
  for (cluster::AdminReply& reply : std::exchange(admin_replies_, {}))
    if (!membership_service_->on_admin_reply(reply)) effects.admin_replies.push_back(std::move(reply));
  membership_service_->check_leaving(controller_->status().configuration, now);
  for (cluster::RpcReply& reply : membership_service_->take_replies()) effects.rpc_replies.push_back(std::move(reply));
  registry_.collect_effects(effects);
  if (requested_snapshot_) effects.snapshot = std::exchange(requested_snapshot_, nullptr);
  if (!std::exchange(announced_.has_peers, true)) effects.peers = controller_->peers();
}

void ControllerHost::announce(bool serves, bool refuses, ShardEffects& effects) {
  if (std::exchange(announced_.refuses, refuses) != refuses) effects.refuse_clients = refuses;
  // Clients are accepted when every shard has the current catalog and the other nodes know that this one is up.
  const bool is_known =
      replies_.applied_everywhere() == catalog_.revision() && (!serves || controller_->is_announced());
  if (announced_.serves != serves && is_known) effects.serving = announced_.serves = serves;
}

}  // namespace warren::shard
