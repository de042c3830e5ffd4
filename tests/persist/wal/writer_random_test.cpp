#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.hpp"
#include "persist/wal/reader.hpp"
#include "persist/wal/writer.hpp"
#include "tests/persist/memory_directory.hpp"
#include "tests/persist/wal/random_wal.hpp"

namespace warren::random_life_test {

using namespace warren::persist;

namespace {

constexpr std::size_t kSectorBytes = 512;

// A WAL and its expected contents, through appends, fsyncs, recycling, errors, kills and power failures.
class RandomWalRun {
 public:
  RandomWalRun(std::uint64_t seed, bool delegates_files) : rng_(seed), delegates_files_(delegates_files) { open(); }

  void step() {
    const std::uint64_t what = rng_.below(100);
    if (what < 60)
      append_batch();
    else if (what < 72)
      start_sync();
    else if (what < 84)
      finish_sync();
    else if (what < 89)
      recycle_segments();
    else if (what < 92)
      add_recycled_segment();
    else if (what < 95)
      schedule_error();
    else if (what < 97 && writer_->error())
      (void)writer_->retry();
    else if (what == 99)
      restart();
  }

 private:
  struct Batch {
    std::string payload;
    BatchLocation location;
  };

  void append_batch() {
    const std::size_t bytes = rng_.one_in(20) ? 20'000 : rng_.below(3000);
    std::string payload = numbered_payload(++last_payload_, 20 + bytes);
    const BatchLocation place = append(*writer_, payload).location;
    batches_.push_back({std::move(payload), place});
  }

  void start_sync() {
    if (sync_task_) return;
    sync_task_ = writer_->begin_sync();
    sync_result_ = sync_task_->run();
  }

  void finish_sync() {
    if (!sync_task_) return;
    writer_->finish_sync(std::move(*sync_task_), std::move(sync_result_));
    sync_task_.reset();
  }

  // Stores a start, then releases the segments before it.
  void recycle_segments() {
    if (batches_.empty() || batches_.front().location.segment >= writer_->segment()) return;
    const SegmentNumber number =
        batches_.front().location.segment + rng_.below(writer_->segment() - batches_.front().location.segment + 1);
    const WalStart start = writer_->recovery_start(number);
    if (start.lsn > writer_->durable_lsn()) return;
    start_ = start;
    std::erase_if(batches_, [&](const Batch& chunk) { return chunk.location.lsn <= start_.lsn; });
    writer_->recycle_before(number);
  }

  void add_recycled_segment() {
    for (const std::string& name : writer_->take_obsolete_files()) (void)directory_.remove(name);
    if (auto order = writer_->preallocation()) writer_->add_preallocated(order->create(directory_));
  }

  void schedule_error() {
    directory_.fail_from = directory_.operations + 1 + rng_.below(5);
    directory_.fail_count = 1 + rng_.below(4);
  }

  void restart() {
    directory_.fail_from = 0;
    const std::uint64_t durable = writer_->durable_lsn();
    writer_.reset();
    sync_task_.reset();
    if (rng_.one_in(2)) lose_power();
    const WalContent back = read_all(directory_, start_);
    REQUIRE(back.report.damage.empty());
    REQUIRE(back.payloads.size() <= batches_.size());
    for (std::size_t i = 0; i < batches_.size(); ++i) {
      if (i >= back.payloads.size()) {
        REQUIRE(batches_[i].location.lsn > durable);
        continue;
      }
      REQUIRE(back.payloads[i] == batches_[i].payload);
      REQUIRE(back.locations[i].lsn == batches_[i].location.lsn);
      REQUIRE(back.locations[i].segment >= batches_[i].location.segment);
      batches_[i].location = back.locations[i];
    }
    batches_.resize(back.payloads.size());
    open();
  }

  void open() {
    WalSettings settings = small_settings();
    settings.salt_seed = rng_.next();
    settings.first_segment_bytes = delegates_files_ ? settings.segment_bytes : 0;
    writer_.emplace(open_writer(directory_, settings, start_));
    writer_->delegate_files(delegates_files_);
    const std::size_t spare = std::max<std::size_t>(writer_->recycled_segments(), delegates_files_ ? 1 : 0);
    REQUIRE(directory_.files.size() == writer_->live_files().size() + spare);
  }

  // Each sector that was not fsynced keeps its old or its new bytes.
  void lose_power() {
    for (auto& [name, content] : directory_.files) {
      content->synced.resize(content->bytes.size());
      for (std::size_t at = 0; at < content->bytes.size(); at += kSectorBytes)
        if (rng_.one_in(2)) content->bytes.replace(at, kSectorBytes, content->synced, at, kSectorBytes);
      content->synced = content->bytes;
    }
  }

  Rng rng_;
  bool delegates_files_;
  MemoryDirectory directory_;
  std::optional<WalWriter> writer_;
  std::optional<SyncTask> sync_task_;
  IoResult sync_result_ = Done{};
  WalStart start_{1, 0};
  std::vector<Batch> batches_;  // from the start on
  int last_payload_ = 0;
};

}  // namespace

TEST_CASE(
    "no durable batch is lost, and batches are read as they were first written, through random operations and "
    "crashes") {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    RandomWalRun life(seed, seed > 100);
    for (int step = 0; step < 1000; ++step) life.step();
  }
}

}  // namespace warren::random_life_test
