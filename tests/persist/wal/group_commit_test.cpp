#include "persist/wal/group_commit.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

namespace warren::group_commit_test {
namespace {

using persist::GroupCommit;

// Drives a GroupCommit as ShardDisk does, with a disk of constant latency and publishers that write one item at a time.
class Model {
 public:
  explicit Model(std::int64_t latency_us) : latency_us_(latency_us) {}

  // Adds a publisher with `window` items in flight. It replaces each confirmed item after `round_trip_us`.
  void add_window(std::int64_t window, std::int64_t round_trip_us, std::int64_t starts_us = 0) {
    for (std::int64_t item = 0; item < window; ++item) arrivals_.insert({starts_us + item * kItem_us, round_trip_us});
  }
  // Adds a publisher that does not wait for its confirms.
  void add_stream(std::int64_t interval_us) {
    for (std::int64_t at_us = 0; at_us < kSyncs * latency_us_; at_us += interval_us) arrivals_.insert({at_us, kNever});
  }
  void add_bystander() { has_bystanders_ = true; }

  // Returns the mean time from the write of an item to its confirm, in fsyncs.
  double run() {
    for (std::int64_t sync = 0; sync < kSyncs && !(arrivals_.empty() && written_.empty()); ++sync) {
      if (written_.empty()) write_until(std::max(now_us_, arrivals_.begin()->at_us));
      pause();
      fsync();
    }
    return static_cast<double>(waited_us_) / static_cast<double>(confirmed_ * latency_us_);
  }
  std::int64_t paused_us() const { return paused_us_; }
  std::int64_t syncs() const { return syncs_; }
  std::int64_t limiting_latency_us() const { return group_commit_.limiting_latency_us(); }

 private:
  static constexpr std::int64_t kSyncs = 1000;
  static constexpr std::int64_t kItem_us = 1;  // between the items of one burst
  static constexpr std::int64_t kNever = -1;

  struct Item {
    std::int64_t at_us = 0;
    std::int64_t round_trip_us = kNever;
    auto operator<=>(const Item&) const = default;
  };

  void write_until(std::int64_t time_us) {
    while (!arrivals_.empty() && arrivals_.begin()->at_us <= time_us) {
      written_.push_back(arrivals_.extract(arrivals_.begin()).value());
      group_commit_.on_write(1);
    }
    now_us_ = time_us;
  }

  void pause() {
    const std::int64_t began_us = now_us_;
    for (std::int64_t ends_us = 0; (ends_us = group_commit_.begin_at(now_us_, has_bystanders_)) > now_us_;)
      write_until(arrivals_.empty() ? ends_us : std::min(ends_us, arrivals_.begin()->at_us));
    paused_us_ += now_us_ - began_us;
  }

  void fsync() {
    group_commit_.on_sync_began(now_us_);
    ++syncs_;
    const std::vector<Item> covered = std::exchange(written_, {});
    write_until(now_us_ + latency_us_);
    group_commit_.on_sync_ended(now_us_, 0, latency_us_);
    std::int64_t reply_us = now_us_;
    for (const Item& item : covered) {
      waited_us_ += now_us_ - item.at_us;
      ++confirmed_;
      reply_us += kItem_us;
      if (item.round_trip_us != kNever) arrivals_.insert({reply_us + item.round_trip_us, item.round_trip_us});
    }
  }

  const std::int64_t latency_us_;
  GroupCommit group_commit_;
  std::multiset<Item> arrivals_;
  std::vector<Item> written_;  // since the last fsync began
  std::int64_t now_us_ = 0;
  std::int64_t waited_us_ = 0;
  std::int64_t paused_us_ = 0;
  std::int64_t confirmed_ = 0;
  std::int64_t syncs_ = 0;
  bool has_bystanders_ = false;
};

}  // namespace

TEST_CASE("a publisher with many confirms in flight waits for one fsync instead of two") {
  for (const std::int64_t latency_us : {1000, 4000, 10'000}) {
    CAPTURE(latency_us);
    Model model(latency_us);
    model.add_window(100, 200);
    CHECK(model.run() < 1.1);
    CHECK(model.limiting_latency_us() == latency_us);
  }
}

TEST_CASE("two publishers that take turns are merged into one group") {
  Model model(10'000);
  model.add_window(1, 200);
  model.add_window(1, 300, 5000);
  CHECK(model.run() < 1.05);
}

TEST_CASE("a lone publisher with one confirm in flight never waits") {
  Model model(10'000);
  model.add_window(1, 200);
  CHECK(model.run() == 1);
  CHECK(model.paused_us() == 0);
}

TEST_CASE("on a fast disk nobody waits") {
  Model model(GroupCommit::kSlowDisk_us - 1);
  model.add_window(100, 50);
  model.run();
  CHECK(model.paused_us() == 0);
}

TEST_CASE("beside a bystander, a trickle of messages needs fewer fsyncs of a fast disk") {
  constexpr std::int64_t kLatency_us = 150;
  Model alone(kLatency_us);
  Model beside(kLatency_us);
  beside.add_bystander();
  for (Model* model : {&alone, &beside}) model->add_stream(40);
  alone.run();
  CHECK(beside.run() * kLatency_us < GroupCommit::kBystanderPause_us + 2 * kLatency_us);
  CHECK(3 * beside.syncs() < alone.syncs());
}

TEST_CASE("a bystander does not delay a publisher that waits for its confirms") {
  Model model(150);
  model.add_bystander();
  SUBCASE("one confirm in flight") { model.add_window(1, 50); }
  SUBCASE("many confirms in flight") { model.add_window(20, 50); }
  CHECK(model.run() < 1.1);
}

TEST_CASE("pauses that do not pay off become rare") {
  constexpr std::int64_t kLatency_us = 10'000;
  Model model(kLatency_us);
  SUBCASE("a steady stream") { model.add_stream(1000); }
  SUBCASE("a distant publisher beside a steady stream") {
    model.add_window(10, 3 * kLatency_us);
    model.add_stream(1000);
  }
  model.run();
  CHECK(model.paused_us() < 20 * kLatency_us);
  CHECK(model.limiting_latency_us() == 0);
}

TEST_CASE("the time for writing the data does not count as latency, nor does a single slow fsync") {
  GroupCommit group_commit;
  const auto sync = [&](std::uint64_t bytes, std::int64_t took_us) {
    group_commit.on_sync_began(0);
    group_commit.on_sync_ended(took_us, bytes, took_us);
    return group_commit.limiting_latency_us();
  };
  CHECK(sync(8 << 20, 20'000) == 0);
  CHECK(sync(8 << 20, 20'000) == 0);
  CHECK(sync(0, 5000) == 0);
  CHECK(sync(0, 6000) == 5000);
}

}  // namespace warren::group_commit_test
