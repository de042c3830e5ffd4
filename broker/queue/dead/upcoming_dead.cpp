#include "broker/queue/dead/upcoming_dead.hpp"

#include <algorithm>

namespace warren::broker {
namespace {

// A list with fewer runs is read efficiently in its own order.
constexpr std::size_t kScatteredRunsMin = 16;
// Half of the default threshold for ready messages. Paging enforces its thresholds whatever is read.
constexpr std::size_t kUpcomingBytesMax = 16 << 20;
// Sorting this many takes a few milliseconds.
constexpr std::size_t kUpcomingMax = 1 << 16;
// Sorting this many costs about as much as one read. Lists of several targets that take turns must not sort more.
constexpr std::size_t kSortedPerRead = 256;

}  // namespace

bool UpcomingDead::is_scattered(const DeadList& list) { return list.runs().size() >= kScatteredRunsMin; }

void UpcomingDead::look_ahead(const DeadList& list, std::size_t message_bytes) {
  if (!is_scattered(list) || reads_owed_ != 0 || find(list.front().position) != nullptr) return;
  const std::size_t count = std::min({list.size(), kUpcomingMax, kUpcomingBytesMax / message_bytes});
  *this = {};
  entries_.reserve(count);
  for (std::size_t index = 0; entries_.size() < count; ++index) {
    const DeadList::Run& run = list.runs()[index];
    for (std::size_t i = 0; i < run.count && entries_.size() < count; ++i) entries_.push_back({run.first + i});
  }
  std::ranges::sort(entries_, {}, &Entry::position);
  reads_owed_ = count / kSortedPerRead;
}

std::vector<Position> UpcomingDead::on_chunk_read(Position first, Position last) {
  if (reads_owed_ != 0) --reads_owed_;
  std::vector<Position> positions;
  for (auto at = lower_bound(first); at != entries_.end() && at->position <= last; ++at)
    if (!at->is_erased) positions.push_back(at->position);
  return positions;
}

void UpcomingDead::erase(Position position) {
  Entry* entry = find(position);
  if (entry == nullptr) return;
  entry->is_erased = true;
  if (++erased_ == entries_.size()) *this = {};
}

std::vector<UpcomingDead::Entry>::iterator UpcomingDead::lower_bound(Position position) {
  return std::ranges::lower_bound(entries_, position, {}, &Entry::position);
}

UpcomingDead::Entry* UpcomingDead::find(Position position) {
  const auto at = lower_bound(position);
  return at != entries_.end() && at->position == position && !at->is_erased ? &*at : nullptr;
}

}  // namespace warren::broker
