// Counters and gauges with a history of past values. Values are recorded when they first change in an interval, so
// nothing has to be sampled and an idle object costs nothing.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/time.hpp"

namespace warren::broker {

// A point in time, as the number of kStatsInterval_s periods since 1970; 0 if no history is kept.
using StatsInterval = std::uint32_t;
inline constexpr WallSeconds kStatsInterval_s = 5;

constexpr StatsInterval interval_at(WallSeconds time) { return static_cast<StatsInterval>(time / kStatsInterval_s); }

// One resolution of the history, with one sample per `step` intervals. The four levels cover ten minutes, an hour,
// eight hours and a day.
struct HistoryLevel {
  StatsInterval step = 1;
  std::size_t samples_max = 0;
};
inline constexpr std::array<HistoryLevel, 4> kHistoryLevels{{{1, 121}, {12, 61}, {120, 49}, {360, 49}}};

// How much history an object keeps.
struct Retention {
  std::size_t levels = kHistoryLevels.size();
  std::size_t samples_max = kHistoryLevels.front().samples_max;  // the maximum number of samples per history level
};

// Returns how much history each queue, channel or connection keeps when there are `objects` of them. The more objects
// there are, the fewer samples each keeps, so that memory stays bounded. Two samples are enough for a rate.
constexpr Retention object_retention(std::size_t objects) {
  constexpr std::size_t kSamplesOfAll = 50'000;
  constexpr std::size_t kSamplesForLevels = 12;
  const std::size_t samples =
      std::clamp<std::size_t>(kSamplesOfAll / std::max<std::size_t>(objects, 1), 2, Retention().samples_max);
  return {samples < kSamplesForLevels ? std::size_t{1} : std::size_t{2}, samples};
}

// The times of the samples in a response, from the newest to the oldest.
struct SampleTimes {
  static constexpr std::uint32_t kCountMax = 501;

  std::uint64_t newest_s = 0;  // the time of the newest sample, in seconds since 1970
  std::uint32_t step_s = 0;
  std::uint32_t count = 0;  // the number of samples wanted, which may be 0
  // The start of the history, set by the shard; earlier samples repeat the value at this time.
  StatsInterval history_start = 0;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.newest_s);
    visit.number(2, self.step_s);
    visit.number(3, self.count);
  }
};

// A set of counters with their history. `Values` is a struct whose members default to 0. Requires: enter() is called
// before the values change.
template <class Values>
class Tracked {
 public:
  // Starts all counters at zero. `first` is the interval in which the object was created.
  explicit Tracked(StatsInterval first = 0) : first_(first), last_(first) {}

  Values now = {};

  StatsInterval interval() const { return last_; }
  void enter(StatsInterval interval, const Retention& retention) {
    if (interval != last_) [[unlikely]]
      record(interval, retention);
  }

  // Frees the samples. Queries for past values then return the current values.
  void drop_history() { history_.reset(); }

  // Returns the values at the start of an interval. If that sample was dropped, returns the earliest known values after
  // it.
  Values at(StatsInterval interval, std::size_t level = 0) const {
    if (interval <= first_) return {};
    if (history_ == nullptr) return now;
    while (level > 0 && (*history_)[level].empty()) --level;
    const std::vector<Sample>& samples = (*history_)[level];
    const auto next = std::ranges::lower_bound(samples, interval / kHistoryLevels[level].step, {}, &Sample::slot);
    return next == samples.end() ? now : next->values;
  }

 private:
  struct Sample {
    StatsInterval slot = 0;  // the interval divided by the level's step
    Values values;           // the counters at the start of this sample's period
  };
  using History = std::array<std::vector<Sample>, kHistoryLevels.size()>;

  [[gnu::noinline]] void record(StatsInterval interval, const Retention& retention) {
    // The clock was set back, or no history is kept.
    if (interval < last_) {
      history_.reset();
      first_ = 0;
    }
    last_ = interval;
    if (interval == 0) return;
    if (history_ == nullptr) history_ = std::make_unique<History>();
    for (std::size_t level = 0; level < retention.levels; ++level) {
      const HistoryLevel& limits = kHistoryLevels[level];
      const StatsInterval slot = interval / limits.step;
      std::vector<Sample>& samples = (*history_)[level];
      if (slot == (samples.empty() ? first_ / limits.step : samples.back().slot)) continue;
      const std::size_t most = std::min(retention.samples_max, limits.samples_max);
      if (samples.size() >= most) samples.erase(samples.begin(), samples.end() - static_cast<std::ptrdiff_t>(most - 1));
      samples.push_back({slot, now});
    }
  }

  StatsInterval first_;
  StatsInterval last_;  // the interval in which the values may currently change
  std::unique_ptr<History> history_;
};

// Calls visit(interval, level) for each sample time in `times`, where `level` is the history level to read.
template <class Visit>
void for_each_sample(const SampleTimes& times, const Visit& visit) {
  if (times.count == 0) return;
  const std::uint64_t age_s = std::uint64_t{times.step_s} * (times.count - 1);
  std::size_t level = 0;
  while (level + 1 < kHistoryLevels.size() &&
         (kHistoryLevels[level].samples_max - 1) * kHistoryLevels[level].step * kStatsInterval_s < age_s)
    ++level;
  for (std::uint32_t i = 0; i < times.count; ++i) {
    const auto time = static_cast<WallSeconds>(times.newest_s - std::uint64_t{times.step_s} * i);
    visit(std::max(interval_at(time), times.history_start), level);
  }
}

// Returns the current values, followed by the requested samples. If `tracked` is null, all values are 0.
template <class Values>
std::vector<Values> values_at(const Tracked<Values>* tracked, const SampleTimes& times) {
  std::vector<Values> values{tracked == nullptr ? Values() : tracked->now};
  values.reserve(1 + times.count);
  for_each_sample(times, [&](StatsInterval interval, std::size_t level) {
    values.push_back(tracked == nullptr ? Values() : tracked->at(interval, level));
  });
  return values;
}

// Adds `more` to `sum`, element by element. Requires: both have the same size.
template <class Values>
void add_values(std::vector<Values>& sum, const std::vector<Values>& more) {
  for (std::size_t i = 0; i < sum.size(); ++i) sum[i] += more[i];
}

}  // namespace warren::broker
