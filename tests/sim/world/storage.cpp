#include "tests/sim/world/storage.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "cluster/raft/persistent_state.hpp"
#include "shard/storage/run_store_job.hpp"
#include "tests/sim/world/disk/damage.hpp"

namespace warren::sim {
namespace {

constexpr std::string_view kDirectory = "journal";
constexpr Micros kRetry = 50 * kMilli;

cluster::DiskMeter::Writer writer_of(EventKind kind, std::uint32_t shard) {
  return 2 * shard + (kind == EventKind::job);
}

}  // namespace

Storage::Storage(SimContext& sim, EventQueue& events, std::uint64_t seed, const StoragePlan& plan, ShardIndex shards)
    : sim_(sim), events_(events), rng_(seed), plan_(plan), disk_(rng_.next(), plan.disk), shards_(shards) {
  plan_.node.enabled = plan.enabled;
}

void Storage::plan(EventKind kind, std::uint32_t shard, Micros more) {
  events_.add(sim_.now + disk_.latency() + more, kind, shard);
}

// `kind`: an fsync of the WAL, or a job of the store.
void Storage::plan_sync(EventKind kind, std::uint32_t shard) {
  meter_.begin(writer_of(kind, shard), 0, sim_.now);
  plan(kind, shard, disk_.settings().sync_delay + (kind == EventKind::job ? plan_.job_delay : 0));
}

// ---- effects ----

void Storage::apply_effects(std::uint32_t number, shard::ShardEffects& effects, Inputs& inputs) {
  ShardStorage& shard = shards_[number];
  for (SplicedBytes& chunk : effects.wal_writes) append(number, std::move(chunk), inputs);
  if (!shard.wal_healthy) effects.on_wal_failing();
  if (disk_.crashed()) return;
  if (effects.free_before_segment != 0) {
    shard.writer->recycle_before(effects.free_before_segment);
    sim_.marks.hit(Mark::segment_recycled);
  }
  for (shard::StoreJob& job : effects.jobs) {
    if (shard.job) sim_.fail("one job at a time", "shard {} asks for a job while another is under way", number);
    shard.job = std::move(job);
    if (rng_.one_in(2) && !is_store_paused_) shard.job_done = shard::run_store_job(*shard.job, *store_);
    plan_sync(EventKind::job, number);
  }
  for (const broker::ChunkRequest& load : effects.loads) {
    shard.loads.push_back(load);
    plan(EventKind::load, number);
  }
  update_writer(number, inputs);
}

void Storage::append(std::uint32_t number, SplicedBytes chunk, Inputs& inputs) {
  ShardStorage& shard = shards_[number];
  const persist::AppendResult result = shard.writer->append(std::move(chunk));
  shard.pending_writes.push_back({++shard.writes, result.location.lsn});
  if (result.new_segment)
    inputs.push_back(
        shard::WalSegmentStarted{result.location.segment, shard.writer->recovery_start(result.location.segment).lsn});
  update_writer(number, inputs);
}

// Handles the state of the writer: an error, bytes to fsync, a segment to preallocate.
void Storage::update_writer(std::uint32_t number, Inputs& inputs) {
  ShardStorage& shard = shards_[number];
  persist::WalWriter& writer = *shard.writer;
  if (disk_.crashed()) return;
  if (writer.error()) {
    failed_ = true;
    if (!shard.sync) {
      meter_.begin(writer_of(EventKind::sync, number), 0, sim_.now);
      meter_.end(writer_of(EventKind::sync, number), false, true, sim_.now);
    }
    if (!std::exchange(shard.is_retry_planned, true)) plan(EventKind::wal_retry, number, kRetry);
    if (!std::exchange(shard.wal_healthy, false)) return;
    sim_.marks.hit(Mark::wal_failed);
    return inputs.push_back(shard::WalHealth{false, writer.error()->message});
  }
  if (writer.has_unsynced() && !shard.sync) {
    shard.sync = writer.begin_sync();
    if (rng_.one_in(2)) shard.synced = shard.sync->run();
    // The disk has dropped the pages by now, even if the process ends before it learns of the failure.
    if (shard.synced && !*shard.synced) failed_ = true;
    plan_sync(EventKind::sync, number);
  }
  if (shard.preallocation) return;
  shard.preallocation = writer.preallocation();
  if (shard.preallocation) plan(EventKind::preallocation, number);
}

// ---- events ----

void Storage::on_event(EventKind kind, std::uint32_t number, Inputs& inputs) {
  ShardStorage& shard = shards_[number];
  // The hang may be ended early, so its end is not planned in advance.
  if ((kind == EventKind::sync || kind == EventKind::job) && sim_.now < disk_.settings().hangs_until)
    return plan(kind, number, std::min(kRetry, disk_.settings().hangs_until - sim_.now));
  if (kind == EventKind::job && is_store_paused_) return plan(kind, number, kMilli);
  switch (kind) {
    case EventKind::sync: end_sync(number, inputs); break;
    case EventKind::wal_retry: retry(number); break;
    case EventKind::job: end_job(number, inputs); break;
    case EventKind::load: end_load(number, inputs); break;
    default:
      shard.writer->add_preallocated(std::exchange(shard.preallocation, std::nullopt)->create(*directory_));
      break;
  }
  update_writer(number, inputs);
}

void Storage::end_sync(std::uint32_t number, Inputs& inputs) {
  ShardStorage& shard = shards_[number];
  if (!shard.synced) shard.synced = shard.sync->run();
  if (!*shard.synced) failed_ = true;
  meter_.end(writer_of(EventKind::sync, number), shard.synced->ok(), true, sim_.now);
  shard.writer->finish_sync(*std::exchange(shard.sync, std::nullopt), *std::exchange(shard.synced, std::nullopt));
  if (!shard.writer->error() && !std::exchange(shard.wal_healthy, true)) inputs.push_back(shard::WalHealth{});
  shard::WriteNumber durable = 0;
  while (!shard.pending_writes.empty() && shard.pending_writes.front().second <= shard.writer->durable_lsn())
    durable = shard.pending_writes.pop_front().first;
  if (durable == 0) return;
  shard::WalDurable news{durable, {}};
  if (rng_.one_in(2)) news.buffers.push_back(shard.writer->new_buffer());
  inputs.push_back(std::move(news));
}

// The WAL is healthy again after the fsync that follows.
void Storage::retry(std::uint32_t number) {
  ShardStorage& shard = shards_[number];
  if (shard.sync || !shard.writer->retry()) return plan(EventKind::wal_retry, number, kRetry);
  shard.is_retry_planned = false;
}

void Storage::end_job(std::uint32_t number, Inputs& inputs) {
  ShardStorage& shard = shards_[number];
  if (!shard.job_done) shard.job_done = shard::run_store_job(*shard.job, *store_);
  meter_.end(writer_of(EventKind::job, number), shard.job_done->ok(), false, sim_.now);
  shard::StoreJobDone done{*std::exchange(shard.job, std::nullopt), {}};
  sim_.log("store: shard {} has written {} chunks, erased {}, {} definitions, {} checkpoints{}", number,
           done.job.writes.size(), done.job.erased_chunks.size(), done.job.definitions.size(),
           done.job.checkpoints.size(), *shard.job_done ? "" : ": refused");
  if (!done.job.writes.empty()) sim_.marks.hit(Mark::chunk_written);
  if (!done.job.bodies.empty()) sim_.marks.hit(Mark::body_shared);
  if (!done.job.erased_bodies.empty()) sim_.marks.hit(Mark::body_erased);
  if (!*shard.job_done) {
    failed_ = true;
    sim_.marks.hit(Mark::store_failed);
    done.error = shard.job_done->error();
  }
  shard.job_done.reset();
  inputs.push_back(std::move(done));
}

void Storage::end_load(std::uint32_t number, Inputs& inputs) {
  sim_.marks.hit(Mark::chunk_read);
  inputs.push_back(shard::read_chunk(shards_[number].loads.pop_front(), *store_));
}

// ---- crash and recovery ----

void Storage::crash(CrashKind kind) {
  for (ShardStorage& shard : shards_) {
    if (shard.job && !shard.job_done && rng_.one_in(2)) (void)shard::run_store_job(*shard.job, *store_);
    if (shard.sync && !shard.synced && rng_.one_in(2)) (void)shard.sync->run();
    shard = {};
  }
  disk_.crash(kind);
  meter_ = {};
  failed_ = false;
  is_store_paused_ = false;
}

// Returns the result of an uninterrupted recovery of a copy of the disk.
std::string Storage::dry_run_recovery(const Now& now) const {
  Disk copy(disk_);
  copy.set({});
  const auto directory = copy.directory(kDirectory);
  const auto store = copy.store();
  auto recovered =
      shard::recover(*directory, *store, static_cast<ShardIndex>(shards_.size()), plan_.node, now, identity_);
  return recovered ? describe(*recovered) : "nothing: " + recovered.error().message;
}

bool Storage::may_lack_definitions(const Now& now) const {
  Disk copy(disk_);
  copy.set({});
  const auto recovered = shard::recover(*copy.directory(kDirectory), *copy.store(),
                                        static_cast<ShardIndex>(shards_.size()), plan_.node, now, identity_);
  return !recovered || !recovered->raft_state.contains(raft::record_key(RaftStateTag::hard_state));
}

std::optional<shard::RecoveredNode> Storage::start(const Now& now, const shard::RecoveryIdentity& identity) {
  identity_ = identity;
  if (plan_.interrupt_each == 0) return read(now);
  const std::string expected = dry_run_recovery(now);
  sim_.log("the disk contains:\n{}", expected);
  std::uint64_t rounds = 0;
  while (rng_.one_in(plan_.interrupt_each)) {
    disk_.crash_after_operations(rng_.below(12));
    (void)read(now);
    const bool interrupted = disk_.crashed();
    for (ShardStorage& shard : shards_) shard = {};
    disk_.crash(CrashKind::process);
    sim_.log("recovery round {}{}", ++rounds, interrupted ? " is interrupted" : " comes to its end and is killed");
    if (interrupted) sim_.marks.hit(Mark::recovery_interrupted);
  }
  std::optional<shard::RecoveredNode> recovered = read(now);
  if (recovered && disk_.settings().sync_error_each == 0 && disk_.settings().flip_each == 0)
    if (const std::string found = describe(*recovered); found != expected)
      sim_.fail("recovery is repeatable", "after {} rounds this was found:\n{}\ninstead of\n{}", rounds, found,
                expected);
  return recovered;
}

std::optional<shard::RecoveredNode> Storage::read(const Now& now) {
  directory_ = disk_.directory(kDirectory);
  store_ = disk_.store();
  auto recovered =
      shard::recover(*directory_, *store_, static_cast<ShardIndex>(shards_.size()), plan_.node, now, identity_);
  if (!recovered) {
    sim_.log("recovery fails: {}", recovered.error().message);
    return std::nullopt;
  }
  const DiskSettings& disk = disk_.settings();
  const bool honest = !has_damage_ && disk_.flips() == 0 && disk.write_error_each + disk.commit_error_each == 0;
  for (const std::string& line : recovered->log) {
    sim_.log("recovery logs: {}", line);
    if (honest && !disk_.crashed()) sim_.fail("recovery reports only real corruption", "{}", line);
  }
  rebuild_index(disk_);
  if (!open(*recovered)) return std::nullopt;
  return std::move(*recovered);
}

bool Storage::open(shard::RecoveredNode& recovered) {
  for (std::uint32_t number = 0; number < shards_.size(); ++number) {
    persist::WalSettings settings;
    settings.shard = number;
    settings.segment_bytes = plan_.segment_bytes;
    settings.recycled_segments_max = 1;
    settings.salt_seed = rng_.next();
    auto writer = persist::WalWriter::open(*directory_, settings, recovered.shards[number].tail);
    if (!writer) {
      sim_.log("cannot open the WAL of shard {}: {}", number, writer.error().message);
      return false;
    }
    shards_[number] = {};
    shards_[number].writer.emplace(std::move(*writer));
  }
  return true;
}

std::string describe(const shard::RecoveredNode& recovered) {
  std::string text;
  broker::Catalog catalog;
  (void)recovered.catalog_image->restore(catalog);
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue(vhost.id, [&](const broker::QueueDefinition& queue) {
      text += fmt::format("queue {} is {}\n", queue.ref.id.value, queue.name);
    });
  });
  for (std::size_t shard = 0; shard < recovered.shards.size(); ++shard)
    for (const broker::RecoveredQueue& queue : recovered.shards[shard].queues) {
      text += fmt::format("shard {} queue {} next {}:", shard, queue.meta.queue.value, queue.meta.next_position);
      for (const Position mark : queue.meta.delivered) text += fmt::format(" delivered {}", mark);
      for (const broker::ChunkMeta& chunk : queue.chunks) {
        text += fmt::format(" chunk {} {}..{}", chunk.key.priority, chunk.key.first, chunk.last);
        for (const std::uint64_t word : chunk.removed) text += fmt::format(" {:x}", word);
      }
      for (const broker::StoredMessage& one : queue.messages)
        text += fmt::format(" {}{} {} bytes", one.position, one.redelivered ? "!" : "", one.message->body_bytes());
      text += '\n';
    }
  return text;
}

}  // namespace warren::sim
