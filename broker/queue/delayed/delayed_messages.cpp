#include "broker/queue/delayed/delayed_messages.hpp"

#include <algorithm>
#include <bit>

#include "broker/queue/fifo/cold_ranges.hpp"

namespace warren::broker {
namespace {

// A chunk is read this long before its first message is due, and yields the messages of a longer time.
constexpr Instant kReadBeforeDue_ms = 500;
constexpr Instant kDueSoon_ms = 2500;
// Beyond this, only messages that are due already are read; beyond twice as much, none.
constexpr std::size_t kDueSoonBytesMax = 12 << 20;
// The limit for the chunks that are being read.
constexpr std::size_t kDueLoadsMax = 64;
constexpr std::uint64_t kDueLoadBytesMax = 4 << 20;
constexpr Instant kOverdueCheck_ms = 250;
// Due messages that stay in memory for the dead-letter service.
constexpr std::size_t kDueKeptBytes = 1 << 20;
constexpr Position kBitsPerMask = 64;

std::uint64_t bit_of(Position position) { return std::uint64_t{1} << position % kBitsPerMask; }

}  // namespace

// ---- messages in memory ----

const QueuedMessage* DelayedMessages::find(Position position) const {
  for (const ByPosition* messages : {&stored_, &unstored_})
    if (const auto found = messages->find(position); found != messages->end()) return &found->second;
  return nullptr;
}

const QueuedMessage& DelayedMessages::insert(ByPosition& into, QueuedMessage queued) {
  (&into == &stored_ ? read_bytes_ : unstored_bytes_) += queued.message->footprint_bytes();
  const DueKey key = key_of(queued);
  waiting_.insert(waiting_.end(), key);
  return into.emplace_hint(into.end(), key.second, std::move(queued))->second;
}

void DelayedMessages::erase_from_memory(const QueuedMessage& queued) {
  const DueKey key = key_of(queued);
  const std::size_t bytes = queued.message->footprint_bytes();
  waiting_.erase(key);
  if (unstored_.erase(key.second) != 0) unstored_bytes_ -= bytes;
  if (stored_.erase(key.second) != 0) read_bytes_ -= bytes;
}

const QueuedMessage& DelayedMessages::add(MessageRef message, bool redelivered, Instant due) {
  ++size_;
  body_bytes_ += message->body_bytes();
  return insert(unstored_, {std::move(message), next_position_++, redelivered, due});
}

Instant DelayedMessages::next_due() const {
  if (waiting_.empty() || (due_ != nullptr && (due_->is_behind() || due_->status.is_full))) return kNever;
  const bool is_first = cold_.empty() || *waiting_.begin() < *cold_.begin();
  return is_first || is_full() ? waiting_.begin()->first : kNever;
}

void DelayedMessages::make_next_due(Position own_from, Instant repeated_until) {
  const Position position = waiting_.extract(waiting_.begin()).value().second;
  const QueuedMessage queued = *find(position);
  if (stored_.contains(position)) erase_from_memory(queued);
  if (due_ == nullptr) due_ = std::make_unique<DeadMessages>(DeadBodies(storage_->chunks(), 1));
  const bool is_repeated = queued.redelivered != 0 || (position < own_from && queued.deadline <= repeated_until);
  due_->add({position, DeathReason::expired, is_repeated}, 0, queued, queued.message->body_bytes());
  due_bits_[position / kBitsPerMask] |= bit_of(position);
}

bool DelayedMessages::is_due(Position position) const {
  const auto mask = due_bits_.find(position / kBitsPerMask);
  return mask != due_bits_.end() && (mask->second & bit_of(position)) != 0;
}

void DelayedMessages::unmark_due(Position position) {
  const auto mask = due_bits_.find(position / kBitsPerMask);
  if ((mask->second ^= bit_of(position)) == 0) due_bits_.erase(mask);
}

bool DelayedMessages::may_have_due(Position first, Position last) const {
  const auto mask = due_bits_.lower_bound(first / kBitsPerMask);
  return mask != due_bits_.end() && mask->first <= last / kBitsPerMask;
}

void DelayedMessages::end_due_batch(bool in_wal, QueueEffects& effects) {
  if (!is_at_rest(effects.phase))
    due_->take_finished([&](const DeadMessages::Finished& one) {
      if (is_due(one.position)) unmark_due(one.position);
      if (remove(one.position, in_wal) && one.outcome == DeadMessages::Outcome::unroutable)
        effects.count(&MessageCounts::drop_unroutable);
    });
  due_->end_batch(ref_, effects);
  if (due_->empty()) due_.reset();
}

bool DelayedMessages::remove(Position position, bool in_wal) {
  ChunkIndex& index = storage_->chunks();
  const std::optional<Position> chunk = index.find_holding(0, position);
  const QueuedMessage* queued = find(position);
  if (queued == nullptr && !chunk) return false;
  const bool is_size_known = queued != nullptr && size_ > 1;
  body_bytes_ -=
      is_size_known ? std::min<std::uint64_t>(body_bytes_, queued->message->body_bytes()) : body_bytes_ / size_;
  if (queued != nullptr) erase_from_memory(*queued);
  if (is_due(position)) {
    due_->purge(position);
    unmark_due(position);
  }
  --size_;
  storage_->on_removed(0, position, in_wal);
  if (!chunk) return true;
  const Position last = index.last_of(0, *chunk);
  if (last == 0) set_cold_due(*chunk, kNever);
  // Spares the next process a read of the chunk.
  const auto in_memory = stored_.lower_bound(*chunk);
  const bool is_all_cold = (in_memory == stored_.end() || in_memory->first > last) && !may_have_due(*chunk, last);
  if (const Instant due = cold_due(*chunk); due != kNever && is_all_cold)
    index.set_earliest_deadline(0, *chunk, to_wall(due, stored_time(now_)));
  return true;
}

std::int64_t DelayedMessages::overdue_ms() const {
  Instant first = now_.instant_ms;
  for (const std::set<DueKey>* keys : {&waiting_, &cold_})
    if (!keys->empty()) first = std::min(first, keys->begin()->first);
  if (due_bits_.empty()) return now_.instant_ms - first;
  // The due time of a paged-out message is unknown, but it is no later than the time at which it got stuck.
  const auto& [block, mask] = *due_bits_.begin();
  const QueuedMessage* oldest = due_->bodies().find(block * kBitsPerMask + std::countr_zero(mask));
  return now_.instant_ms - std::min({first, due_->status.stuck_since, oldest == nullptr ? kNever : oldest->deadline});
}

// ---- reading chunks ----

Instant DelayedMessages::cold_due(Position chunk) const {
  const auto found = cold_dues_.find(chunk);
  return found == cold_dues_.end() ? kNever : found->second;
}

void DelayedMessages::set_cold_due(Position chunk, Instant due) {
  cold_.erase({cold_due(chunk), chunk});
  if (due == kNever) {
    cold_dues_.erase(chunk);
    return;
  }
  cold_dues_[chunk] = due;
  cold_.emplace(due, chunk);
}

bool DelayedMessages::is_full() const { return read_bytes_ > (was_evicted_ ? 0 : 2 * kDueSoonBytesMax); }

Instant DelayedMessages::next_check() const {
  const Instant now = now_.instant_ms;
  const Instant again = due_ == nullptr ? kNever : now + kOverdueCheck_ms;
  if (cold_.empty()) return again;
  const Instant due = cold_.begin()->first;
  if (due <= now) return now + kOverdueCheck_ms;
  return std::min(again, due - kReadBeforeDue_ms > now ? due - kReadBeforeDue_ms : due);
}

void DelayedMessages::request_chunks(std::size_t bytes_ahead, std::vector<ChunkRequest>& loads) {
  if (due_ != nullptr) due_->request_chunks(bytes_ahead, ref_, loads);
  if (is_full()) return;
  was_evicted_ = false;
  const bool reads_ahead = read_bytes_ < kDueSoonBytesMax;
  const Instant needed_until = now_.instant_ms + (reads_ahead ? kReadBeforeDue_ms : 0);
  const WallMs wanted_until = stored_time(now_).wall_ms() + (reads_ahead ? kDueSoon_ms : 0);
  std::uint64_t bytes = 0;
  for (const auto& [chunk, body_bytes] : loading_) bytes += body_bytes;
  for (const auto& [due, chunk] : cold_) {
    if (due > needed_until || loading_.size() >= kDueLoadsMax || bytes >= kDueLoadBytesMax) return;
    if (loading_.contains(chunk)) continue;
    bytes += loading_[chunk] = chunks()->meta({ref_.id, 0, chunk}).body_bytes;
    loads.push_back({.queue = ref_, .first = chunk, .due_until = wanted_until});
  }
}

std::vector<Position> DelayedMessages::on_chunk_loaded(Position chunk, const std::vector<StoredMessage>& messages) {
  std::vector<Position> lost;
  if (due_ != nullptr) lost = due_->bodies().on_chunk_loaded(0, chunk, messages);
  if (loading_.erase(chunk) == 0) return lost;
  const Now clock = stored_time(now_);
  const Position last = chunks()->last_of(0, chunk);
  Instant earliest = kNever;
  auto read = messages.begin();
  auto in_memory = stored_.lower_bound(chunk);
  for (Position position = chunk; position <= last; ++position) {
    while (read != messages.end() && read->position < position) ++read;
    if (!chunks()->find_holding(0, position) || is_due(position)) continue;
    if (in_memory != stored_.end() && in_memory->first == position)
      ++in_memory;
    else if (read == messages.end() || read->position != position)
      lost.push_back(position);
    else if (read->message)
      insert(stored_, {read->message, position, read->redelivered, to_instant(read->deadline, clock)});
    else
      earliest = std::min(earliest, to_instant(read->deadline, clock));
  }
  set_cold_due(chunk, earliest);
  return lost;
}

// ---- writing chunks ----

bool DelayedMessages::flush_to_chunks(Position first, Position last, std::size_t bytes_max, std::size_t chunk_bytes,
                                      const Now& now, std::vector<ChunkWrite>& writes) {
  std::vector<std::vector<StoredMessage>> levels(1);
  std::size_t bytes = 0;
  auto next = unstored_.lower_bound(first);
  const auto is_left = [&] { return next != unstored_.end() && next->first <= last; };
  // Collects more than is asked for, so that the last chunk is full too.
  for (; is_left() && bytes - std::min(bytes, chunk_bytes) < bytes_max; ++next) {
    if (chunks()->find_spanning(0, next->first)) continue;
    bytes += next->second.message->footprint_bytes();
    levels.front().push_back(to_stored_message(next->second, stored_time(now)));
  }
  return ChunkWriter(ref_.id, storage_->chunks(), writes).write(levels, bytes_max, chunk_bytes) && !is_left();
}

std::size_t DelayedMessages::page_out(std::size_t bytes_max, std::size_t chunk_bytes, const Now& now,
                                      std::vector<ChunkWrite>& writes) {
  const std::size_t before = writes.size();
  flush_to_chunks(1, next_position_, bytes_max, chunk_bytes, now, writes);
  std::size_t bytes = due_ == nullptr ? 0 : due_->page_out(bytes_max, kDueKeptBytes).freed_bytes;
  for (const ChunkWrite& write : std::span(writes).subspan(before)) bytes += footprint_bytes(write);
  return bytes;
}

void DelayedMessages::on_chunk_written(Priority, Position chunk) {
  storage_->chunks().mark_stored(0, chunk);
  const Position last = chunks()->last_of(0, chunk);
  for (auto next = unstored_.lower_bound(chunk); next != unstored_.end() && next->first <= last;) {
    const auto here = next++;
    const QueuedMessage& queued = here->second;
    if (is_due(queued.position)) {
      erase_from_memory(queued);
      continue;
    }
    if (queued.deadline > now_.instant_ms + kDueSoon_ms || read_bytes_ >= kDueSoonBytesMax) {
      leave_to_chunk(queued);
      continue;
    }
    unstored_bytes_ -= queued.message->footprint_bytes();
    read_bytes_ += queued.message->footprint_bytes();
    stored_.insert(unstored_.extract(here));
  }
  if (due_ != nullptr) due_->bodies().on_chunk_written(0, chunk);
}

void DelayedMessages::leave_to_chunk(const QueuedMessage& queued) {
  const Position chunk = *chunks()->find_holding(0, queued.position);
  if (queued.deadline < cold_due(chunk)) set_cold_due(chunk, queued.deadline);
  erase_from_memory(queued);
}

// The first messages stay, so that each read leads to a delivery.
std::size_t DelayedMessages::page_out_unacked(std::size_t bytes_max, std::size_t chunk_bytes, const Now&,
                                              std::vector<ChunkWrite>&) {
  const std::size_t before = read_bytes_;
  const std::size_t kept_max = std::max(chunk_bytes, before - std::min(before, bytes_max));
  std::size_t kept = 0;
  for (auto next = waiting_.begin(); kept < read_bytes_;) {
    const auto found = stored_.find(next++->second);
    if (found == stored_.end()) continue;
    if (kept < kept_max)
      kept += found->second.message->footprint_bytes();
    else
      leave_to_chunk(found->second);
  }
  was_evicted_ |= read_bytes_ < before;
  return before - read_bytes_;
}

void DelayedMessages::take_changed_chunks(std::vector<ChunkMeta>& changed, std::vector<ChunkKey>& erased) {
  storage_->chunks().take_changed_meta(ref_.id, changed);
  storage_->chunks().take_erased(ref_.id, erased);
}

// ---- contents ----

void DelayedMessages::load(QueueContents contents) {
  next_position_ = std::max(next_position_, contents.next_position);
  if (contents.storage != nullptr) {
    contents.storage->set_mirrored(storage_->is_mirrored());
    storage_ = std::move(contents.storage);
  }
  size_ = contents.messages.size();
  body_bytes_ = 0;
  for (QueuedMessage& queued : contents.messages)
    body_bytes_ += insert(unstored_, std::move(queued)).message->body_bytes();
  chunks()->for_each([&](Priority, Position first, const ChunkIndex::Chunk& chunk) {
    if (!chunk.stored) return;
    size_ += chunk.live;
    body_bytes_ += chunk.body_bytes * chunk.live / std::max(chunk.messages, 1u);
    set_cold_due(first, to_instant(chunk.earliest_deadline, stored_time(now_)));
  });
}

QueueContents DelayedMessages::take_contents() {
  QueueContents contents{std::move(storage_), next_position_};
  for (auto& [position, queued] : unstored_) contents.messages.push_back(std::move(queued));
  *this = DelayedMessages(ref_, now_);
  return contents;
}

PositionSet DelayedMessages::positions() const {
  std::vector<PositionRange> ranges;
  const auto is_any = [](Priority, Position) { return true; };
  append_live_positions(*chunks(), is_any, ranges);
  for (const auto& [position, queued] : unstored_) append_position(position, ranges);
  return PositionSet::from_ranges(std::move(ranges));
}

void DelayedMessages::for_each_in_memory(const Visit& visit) const {
  for (const ByPosition* messages : {&stored_, &unstored_})
    for (const auto& [position, queued] : *messages) visit(queued, is_due(position));
}

bool DelayedMessages::visit_behind(Position after, ReadyVisitor& visitor) const {
  const auto is_stored = [](Priority, Position, const ChunkIndex::Chunk& chunk) { return chunk.stored; };
  for (auto next = unstored_.upper_bound(after);;) {
    const auto chunk = chunks()->find_from({0, chunks()->find_spanning(0, after + 1).value_or(after + 1)}, is_stored);
    for (; next != unstored_.end() && (!chunk || next->first < chunk->second); ++next)
      if (!visitor.on_message(next->second)) return false;
    if (!chunk) return true;
    const PositionRange range{std::max(chunk->second, after + 1), chunks()->last_of(0, chunk->second)};
    if (!visitor.on_paged(chunk->second, range)) return false;
    after = range.last;
  }
}

}  // namespace warren::broker
