#include "broker/queue/storage/delivery_counts.hpp"

#include <algorithm>

#include "base/check.hpp"

namespace warren::broker {

std::uint32_t DeliveryCounts::of(Position position) const {
  const auto at = runs_.lower_bound(position);
  return at == runs_.end() || at->second.first > position ? 0 : at->second.count;
}

Position DeliveryCounts::next(Position after) const {
  const auto at = runs_.upper_bound(after);
  return at == runs_.end() ? 0 : std::max(at->second.first, after + 1);
}

void DeliveryCounts::set(CountRun run) {
  erase(run.first, run.last);
  const auto before = runs_.find(run.first - 1);
  if (before == runs_.end() || !before->second.extend(run)) {
    runs_.emplace(run.last, run);
    return;
  }
  auto extended = runs_.extract(before);
  extended.key() = run.last;
  runs_.insert(std::move(extended));
}

void DeliveryCounts::erase(Position first, Position last) {
  for (auto at = runs_.lower_bound(first); at != runs_.end() && at->second.first <= last; at = runs_.erase(at)) {
    CountRun& run = at->second;
    if (run.first < first) runs_.emplace_hint(at, first - 1, CountRun{run.first, first - 1, run.count});
    if (run.last > last) {
      run.first = last + 1;
      return;
    }
  }
}

std::vector<CountRun> DeliveryCounts::snapshot() const {
  std::vector<CountRun> runs;
  for (auto at = runs_.begin(); at != runs_.end() && runs.size() < kSnapshotRunsMax; ++at) runs.push_back(at->second);
  return runs;
}

void DeliveryCounts::check_invariants() const {
  Position before = 0;
  for (const auto& [last, run] : runs_) {
    WARREN_CHECK(before < run.first && run.first <= run.last && run.last == last,
                 "runs of delivery counts do not overlap");
    before = last;
  }
}

}  // namespace warren::broker
