#include "server/disk/shard_disk.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <memory>
#include <utility>

#include "persist/disk/disk_file.hpp"
#include "server/clocks.hpp"
#include "shard/storage/run_store_job.hpp"

namespace warren::server {

namespace asio = boost::asio;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

namespace {

// A short sync may run on the shard's thread, because waking another thread and being woken costs more. With more bytes
// or a slow disk, another thread syncs while the shard continues.
constexpr std::uint64_t kInlineSyncBytesMax = 64 << 10;
constexpr microseconds kInlineSyncTimeMax{1500};
constexpr milliseconds kWalRetryDelay{200};
// For writes that nothing waits for. The delay bounds what a power failure takes from publishers without confirms, and
// the bytes bound the buffers that such writes keep.
constexpr milliseconds kLateSyncDelay{20};
constexpr std::uint64_t kLateSyncBytes = 256 << 10;
// After this many syncs of one write each, the next write is expected to come alone too.
constexpr std::size_t kSingleWriteSyncs = 4;

std::int64_t clock_us() {
  return std::chrono::duration_cast<microseconds>(steady_clock::now().time_since_epoch()).count();
}

// After an error the file is still usable.
void prepare_for_short_syncs(persist::File& file, std::uint64_t bytes) {
  if (persist::write_zeros(file, bytes)) (void)file.sync();
}

}  // namespace

ShardDisk::ShardDisk(NodeDisk& disk, ShardIndex shard, persist::WalWriter wal, asio::io_context& context,
                     DiskCalls& calls, std::function<void(shard::ShardInput)> on_input)
    : disk_(disk),
      shard_(shard),
      wal_(std::move(wal)),
      context_(context),
      calls_(calls),
      on_input_(std::move(on_input)),
      retry_timer_(context),
      sync_timer_(context),
      pause_timer_(context) {}

void ShardDisk::apply_effects(shard::ShardEffects& effects) {
  if (failing_) effects.on_wal_failing();
  if (effects.free_before_segment != 0) {
    calls_.run([&] { wal_.recycle_before(effects.free_before_segment); });
    remove_obsolete_files();
  }
  for (shard::StoreJob& job : effects.jobs) run(std::move(job));
  for (const broker::ChunkRequest& load : effects.loads) read(load);
}

void ShardDisk::append(SplicedBytes write, bool needs_sync, std::uint64_t awaited_items) {
  group_commit_.on_write(awaited_items);
  if (group_commit_.is_complete() && std::exchange(is_pausing_, false)) pause_timer_.cancel();
  unsynced_bytes_ += write.size();
  ++unsynced_writes_;
  is_sync_awaited_ |= needs_sync;
  is_sync_due_ |= needs_sync || unsynced_bytes_ >= kLateSyncBytes;
  if (!is_sync_due_) sync_later();
  const persist::AppendResult result = calls_.run([&] { return wal_.append(std::move(write)); });
  // Starts the writeback of a lone write early, so that the sync is shorter. With several writes it would be longer:
  // the next write to the same page waits for the writeback, and the page is written twice.
  if (single_write_syncs_ >= kSingleWriteSyncs && unsynced_writes_ == 1 && syncs_inline() && has_unsynced())
    calls_.run([&] { wal_.start_writeback(); });
  pending_writes_.push_back({++last_write_, result.location.lsn});
  if (result.new_segment)
    on_input_(shard::WalSegmentStarted{result.location.segment, wal_.recovery_start(result.location.segment).lsn});
  if (wal_.error()) on_wal_error();
  preallocate_segment();
}

void ShardDisk::sync_now() {
  if (!has_unsynced() || pause_for_group()) return;
  if (!syncs_inline()) return sync_on_thread();
  const std::uint64_t bytes = unsynced_bytes_;
  persist::SyncTask task = begin_sync();
  const auto begin = steady_clock::now();
  persist::IoResult outcome = calls_.run([&] { return run_sync(task, bytes); });
  finish_sync(std::move(task), std::move(outcome), bytes,
              std::chrono::duration_cast<microseconds>(steady_clock::now() - begin));
}

bool ShardDisk::pause_for_group() {
  const std::int64_t now_us = clock_us();
  const std::int64_t begin_us = group_commit_.begin_at(now_us, !is_clustered_ && bystanders_.any(read_instant()));
  if (begin_us <= now_us) return false;
  is_pausing_ = true;
  pause_timer_.expires_at(steady_clock::time_point(microseconds(begin_us)));
  pause_timer_.async_wait([this](boost::system::error_code cancelled) {
    if (cancelled || !std::exchange(is_pausing_, false)) return;
    // Like sync_later(), so that nothing needs to look for writes that the end of an inline sync has caused.
    if (has_unsynced() && !pause_for_group()) sync_on_thread();
  });
  return true;
}

void ShardDisk::sync_later() {
  if (std::exchange(is_sync_planned_, true)) return;
  sync_timer_.expires_after(kLateSyncDelay);
  sync_timer_.async_wait([this](boost::system::error_code cancelled) {
    if (cancelled) return;
    is_sync_planned_ = false;
    is_sync_due_ |= wal_.has_unsynced();
    if (has_unsynced()) sync_on_thread();
  });
}

bool ShardDisk::short_sync() const {
  return !is_store_writing_ && unsynced_bytes_ <= kInlineSyncBytesMax && sync_time_ <= kInlineSyncTimeMax;
}

bool ShardDisk::syncs_inline() const {
  if (is_clustered_ || !is_sync_awaited_ || !short_sync() || group_commit_.is_grouping()) return false;
  return !bystanders_.any(read_instant());
}

persist::SyncTask ShardDisk::begin_sync() {
  single_write_syncs_ = unsynced_writes_ == 1 && short_sync() ? single_write_syncs_ + 1 : 0;
  group_commit_.on_sync_began(clock_us());
  bytes_per_sync_ = (7 * bytes_per_sync_ + unsynced_bytes_) / 8;
  is_sync_due_ = false;
  is_sync_awaited_ = false;
  unsynced_writes_ = 0;
  unsynced_bytes_ = 0;
  return wal_.begin_sync();
}

persist::IoResult ShardDisk::run_sync(const persist::SyncTask& task, std::uint64_t bytes) {
  return disk_.monitor().sync(shard_, bytes, [&] { return task.run(); });
}

void ShardDisk::sync_on_thread() {
  const std::uint64_t bytes = unsynced_bytes_;
  auto task = std::make_shared<persist::SyncTask>(begin_sync());
  disk_.syncer(shard_).post([this, task, bytes] {
    const auto begin = steady_clock::now();
    auto outcome = std::make_shared<persist::IoResult>(run_sync(*task, bytes));
    const auto took = std::chrono::duration_cast<microseconds>(steady_clock::now() - begin);
    asio::post(context_, [this, task, outcome, bytes, took] {
      finish_sync(std::move(*task), std::move(*outcome), bytes, took);
      sync_now();
    });
  });
}

void ShardDisk::finish_sync(persist::SyncTask task, persist::IoResult outcome, std::uint64_t bytes, microseconds took) {
  sync_time_ = took;
  group_commit_.on_sync_ended(clock_us(), bytes, took.count());
  wal_.finish_sync(std::move(task), std::move(outcome));
  shard::WalDurable durable{.latency_us = group_commit_.limiting_latency_us()};
  while (!pending_writes_.empty() && pending_writes_.front().end_lsn <= wal_.durable_lsn()) {
    durable.write = pending_writes_.pop_front().write;
    durable.buffers.push_back(wal_.new_buffer());
  }
  if (durable.write != 0) on_input_(std::move(durable));
  if (wal_.error())
    on_wal_error();
  else if (std::exchange(failing_, false))
    on_input_(shard::WalHealth{});
}

void ShardDisk::preallocate_segment() {
  std::optional<persist::Preallocation> preallocation = wal_.preallocation();
  if (!preallocation) return;
  ++running_jobs_;
  // Zeros help short syncs only, and would take half of the disk's bandwidth from long ones.
  disk_.wal_file_thread().post([this, preallocation = *preallocation,
                                wants_zeros = bytes_per_sync_ <= kInlineSyncBytesMax] {
    auto file =
        std::make_shared<Result<persist::PooledFile, persist::IoError>>(preallocation.create(disk_.wal_directory()));
    if (file->ok() && wants_zeros) prepare_for_short_syncs(*file->value().file, preallocation.bytes);
    asio::post(context_, [this, file] {
      --running_jobs_;
      wal_.add_preallocated(std::move(*file));
    });
  });
}

void ShardDisk::remove_obsolete_files() {
  for (std::string& name : wal_.take_obsolete_files())
    disk_.wal_file_thread().post(
        [&directory = disk_.wal_directory(), name = std::move(name)] { (void)directory.remove(name); });
}

void ShardDisk::on_wal_error() {
  if (!wal_.sync_running()) disk_.monitor().on_write_failed(shard_, *wal_.error());
  retry_later();
  if (!std::exchange(failing_, true)) on_input_(shard::WalHealth{false, wal_.error()->message});
}

// A disk whose syncs fail accepts the writes of each retry, so only the sync after it shows that the disk works again.
void ShardDisk::retry_later() {
  if (std::exchange(is_retry_planned_, true)) return;
  retry_timer_.expires_after(kWalRetryDelay);
  retry_timer_.async_wait([this](boost::system::error_code cancelled) {
    if (cancelled) return;
    is_retry_planned_ = false;
    if (wal_.sync_running()) return retry_later();
    const persist::IoResult outcome = calls_.run([&] { return wal_.retry(); });
    // In this order, because the new file may need the space of the old ones.
    remove_obsolete_files();
    if (is_clustered_) preallocate_segment();
    // The space of erased messages counts as free, but only the store can use it until the store returns it.
    if (!outcome && outcome.error().kind == persist::IoErrorKind::no_space && disk_.reusable_bytes() != 0)
      disk_.writer().post([&store = disk_.store()] { store.return_free_space(); });
    if (!outcome) return retry_later();
    is_sync_due_ = true;
    sync_now();
  });
}

void ShardDisk::run(shard::StoreJob job) {
  ++running_jobs_;
  is_store_writing_ = !job.writes.empty();
  disk_.store_writer().post(std::move(job), [this](shard::StoreJobDone result) {
    asio::post(context_, [this, done = std::make_shared<shard::StoreJobDone>(std::move(result))] {
      --running_jobs_;
      is_store_writing_ = false;
      on_input_(std::move(*done));
      sync_now();
    });
  });
}

void ShardDisk::read(const broker::ChunkRequest& load) {
  ++running_jobs_;
  disk_.reader().post([this, load] {
    auto read = std::make_shared<shard::ChunkReply>(shard::read_chunk(load, disk_.store()));
    asio::post(context_, [this, read] {
      --running_jobs_;
      on_input_(std::move(*read));
      sync_now();
    });
  });
}

}  // namespace warren::server
