#include "server/stalls/stall_watch.hpp"

#include <fmt/core.h>
#include <pthread.h>
#include <unistd.h>

#include <boost/asio/post.hpp>
#include <chrono>
#include <ctime>
#include <fstream>
#include <string>
#include <utility>

#include "server/clocks.hpp"
#include "server/log.hpp"

namespace warren::server {
namespace {

Instant read_cpu_ms(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return time.tv_sec * 1000 + time.tv_nsec / 1'000'000;
}

// The kernel also knows the waits for a disk that DiskCalls does not, such as page faults. See proc(5) for the letters.
ThreadSample::State read_thread_state(pid_t thread_id, DiskCalls& calls) {
  using enum ThreadSample::State;
  std::string line;
  std::getline(std::ifstream(fmt::format("/proc/self/task/{}/stat", thread_id)), line);
  const std::size_t name_end = line.rfind(") ");
  const char letter = name_end == std::string::npos ? '?' : line[name_end + 2];
  if (letter == 'R') return runnable;
  if (letter == 'D' || calls.run_meanwhile([](std::chrono::milliseconds) {})) return waits_for_file;
  return letter == 'S' ? waits_for_thread : runnable;
}

}  // namespace

StallWatch::StallWatch(ShardIndex shards) : shards_(shards), meter_(shards), thread_([this] { run(); }) {}

StallWatch::~StallWatch() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void StallWatch::enter(ShardIndex shard, boost::asio::io_context& context, DiskCalls& calls) {
  const std::lock_guard lock(mutex_);
  Watched& watched = shards_[shard];
  watched.progress_at = read_instant();
  watched.context = &context;
  watched.calls = &calls;
  watched.thread_id = ::gettid();
  ::pthread_getcpuclockid(::pthread_self(), &watched.cpu_clock);
}

void StallWatch::leave(ShardIndex shard) {
  const std::lock_guard lock(mutex_);
  shards_[shard].context = nullptr;
}

manage::StallCounts StallWatch::counts() const {
  const std::lock_guard lock(mutex_);
  return meter_.counts(read_instant());
}

void StallWatch::report(ShardIndex shard, Instant progress_at, Instant now) {
  const std::lock_guard lock(mutex_);
  log(meter_.on_stall(shard, progress_at, now));
}

void StallWatch::run() {
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, std::chrono::milliseconds(StallMeter::kPeriod_ms), [this] { return is_stopping_; }))
    for (ShardIndex shard = 0; shard < shards_.size(); ++shard)
      if (shards_[shard].context != nullptr) check(shard);
}

void StallWatch::check(ShardIndex shard) {
  Watched& watched = shards_[shard];
  const Instant progress_at = watched.progress_at;
  const Instant cpu_ms = read_cpu_ms(watched.cpu_clock);
  const Instant used_ms = cpu_ms - std::exchange(watched.checked_cpu_ms, cpu_ms);
  if (std::exchange(watched.checked_progress_at, progress_at) == progress_at)
    meter_.on_sample(shard, {progress_at, read_thread_state(watched.thread_id, *watched.calls), used_ms});
  // Without this, a shard that has no work would look like one that cannot run.
  if (watched.is_woken.exchange(true)) return;
  boost::asio::post(*watched.context, [this, shard] {
    shards_[shard].is_woken = false;
    on_progress(shard, read_instant());
  });
}

}  // namespace warren::server
