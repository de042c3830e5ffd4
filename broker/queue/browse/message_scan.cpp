#include "broker/queue/browse/message_scan.hpp"

#include <algorithm>

namespace warren::broker {
namespace {

// Enough to keep the reader of chunks busy. A consumer's chunk waits behind these.
constexpr std::size_t kScanPartsMax = 8;
constexpr std::size_t kFoundBytesMax = 256 << 10;
constexpr std::uint64_t kScanMessageUnits = 8;
constexpr std::uint64_t kScanBytesPerUnit = 32;

// Finds the first position that a visit reaches.
struct FirstReady final : ReadyVisitor {
  bool on_message(const QueuedMessage& queued) override {
    in_memory = queued.position;
    return false;
  }
  bool on_paged(Position, PositionRange range) override {
    paged = range.first;
    return false;
  }

  Position in_memory = 0;
  Position paged = 0;
};

std::shared_ptr<const MessageFilter> with_arrivals(MessageFilter filter, const Queue& queue) {
  filter.arrivals = queue.messages().meta().arrivals;
  return std::make_shared<const MessageFilter>(std::move(filter));
}

}  // namespace

bool is_ready_at(const Queue& queue, ScanCursor cursor) {
  FirstReady first;
  queue.visit_ready(cursor.priority, cursor.position - 1, first);
  return first.in_memory == cursor.position ||
         (first.paged == cursor.position && queue.messages().chunks()->find_holding(cursor.priority, cursor.position));
}

MessageScan::MessageScan(std::uint64_t id, const Queue& queue, MessageFilter filter, ScanCursor after)
    : id_(id),
      filter_(with_arrivals(std::move(filter), queue)),
      visited_(after),
      end_(queue.messages().meta().next_position) {
  const auto highest = static_cast<Priority>(queue.messages().levels() - 1);
  if (after.priority > highest) visited_ = {highest, 0};
  visited_.position = std::min(visited_.position, end_);
}

bool MessageScan::can_visit() const {
  return !has_visited_all_ && parts_.size() < kScanPartsMax && found_bytes_ < kFoundBytesMax;
}

void MessageScan::step(const Queue& queue, WorkBudget& work, std::vector<ChunkRequest>& loads) {
  work_ = &work;
  while (can_visit() && !work.spent()) {
    if (!queue.visit_ready(visited_.priority, visited_.position, *this) && visited_.position < end_) continue;
    has_visited_all_ = visited_.priority == 0;
    if (!has_visited_all_) visited_ = {static_cast<Priority>(visited_.priority - 1), 0};
  }
  work_ = nullptr;
  for (Part& part : parts_)
    if (part.is_loading && !std::exchange(part.is_requested, true))
      loads.push_back({.queue = queue.messages().ref(),
                       .priority = part.priority,
                       .first = part.chunk,
                       .purpose = ForScan{id_},
                       .filter = filter_});
}

bool MessageScan::on_message(const QueuedMessage& queued) {
  visited_.position = queued.position;
  if (visited_.position >= end_) return false;
  ++scanned_;
  const Message& message = *queued.message;
  const std::size_t searched_bytes =
      filter_->body_text.empty() ? message.properties().size() : message.footprint_bytes();
  work_->spend(kScanMessageUnits + searched_bytes / kScanBytesPerUnit);
  if (!filter_->matches(queued.position, message.routing_key(), message.properties(), message.body()))
    return !work_->spent();
  if (parts_.empty() || parts_.back().chunk != 0 || parts_.back().taken != 0) parts_.emplace_back();
  parts_.back().found.push_back({queued.message, visited_, queued.redelivered != 0, queued.deadline});
  found_bytes_ += message.footprint_bytes();
  return can_visit() && !work_->spent();
}

bool MessageScan::on_paged(Position chunk, PositionRange range) {
  if (range.first < end_) {
    const bool continues = !parts_.empty() && parts_.back().chunk == chunk && !parts_.back().is_requested;
    if (!continues && !can_visit()) return false;
    if (!continues) parts_.push_back({.priority = visited_.priority, .chunk = chunk, .is_loading = true});
    parts_.back().wanted.append(range.first, std::min(range.last, end_ - 1));
  }
  visited_.position = range.last;
  work_->spend(kScanMessageUnits);
  return visited_.position < end_ && !work_->spent();
}

void MessageScan::on_chunk_loaded(const Queue& queue, const ChunkRequest& load,
                                  const std::vector<StoredMessage>& matches) {
  const auto part =
      std::ranges::find_if(parts_, [&](const Part& one) { return one.is_loading && one.chunk == load.first; });
  if (part == parts_.end()) return;
  part->is_loading = false;
  const ChunkIndex* chunks = queue.messages().chunks();
  if (chunks == nullptr) return;
  for (const PositionRange& range : part->wanted.ranges())
    scanned_ += chunks->live_count(load.priority, load.first, range.first, range.last);
  if (matches.empty()) return;
  const std::vector<Position> delivered = queue.messages().meta().delivered;
  for (const StoredMessage& one : matches) {
    if (!part->wanted.contains(one.position) || !chunks->find_holding(load.priority, one.position)) continue;
    const bool was_delivered = load.priority < delivered.size() && one.position <= delivered[load.priority];
    part->found.push_back(
        {one.message, {load.priority, one.position}, one.redelivered || was_delivered, kNever, one.deadline});
    found_bytes_ += one.message->footprint_bytes();
  }
}

std::uint64_t MessageScan::waiting_results() const {
  std::uint64_t count = 0;
  for (const Part& part : parts_) count += part.found.size() - part.taken;
  return count;
}

std::optional<FoundMessage> MessageScan::take() {
  for (; !parts_.empty() && !parts_.front().is_loading; parts_.pop_front()) {
    Part& part = parts_.front();
    if (part.taken == part.found.size()) continue;
    FoundMessage found = std::move(part.found[part.taken++]);
    found_bytes_ -= found.message->footprint_bytes();
    if (part.taken == part.found.size()) parts_.pop_front();
    return found;
  }
  return std::nullopt;
}

}  // namespace warren::broker
