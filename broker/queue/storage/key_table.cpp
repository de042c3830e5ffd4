#include "broker/queue/storage/key_table.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "base/check.hpp"
#include "base/table_hash.hpp"

namespace warren::broker {
namespace {

constexpr std::size_t kBucketsMin = 16;
// Gaps in the middle are erased once they exceed this share of the entries, because that moves every entry.
constexpr std::size_t kEntriesPerGapMin = 4;

std::uint16_t filter_bit(const KeyDigest& digest) { return static_cast<std::uint16_t>(1u << digest.back() % 16); }

}  // namespace

// Positions are distinct, so the index is at most the distance from the first position. Usually it is exactly that.
std::size_t KeyTable::lower_bound(Position position) const {
  if (empty() || position <= oldest().position) return 0;
  const std::size_t end = std::min<Position>(position - oldest().position, entries_.size());
  if (entries_[end - 1].key.position < position) return end;
  const auto found = std::partition_point(entries_.begin(), entries_.begin() + static_cast<std::ptrdiff_t>(end),
                                          [position](const Entry& entry) { return entry.key.position < position; });
  return static_cast<std::size_t>(found - entries_.begin());
}

PositionSet KeyTable::positions() const {
  PositionSet set;
  for (const Entry& entry : entries_)
    if (!entry.is_gap) set.append(entry.key.position, entry.key.position);
  return set;
}

void KeyTable::collect(PositionRange range, std::size_t count_max, std::vector<DeduplicationKey>& keys) const {
  auto at = entries_.begin() + static_cast<std::ptrdiff_t>(lower_bound(range.first));
  for (; at != entries_.end() && at->key.position <= range.last && keys.size() < count_max; ++at)
    if (!at->is_gap) keys.push_back(at->key);
}

// ---- the index ----

// Multiply-shift hashing (Dietzfelbinger et al. 1997).
KeyTable::Bucket& KeyTable::bucket_of(const KeyDigest& digest, bool is_persistent) {
  std::uint64_t word = 0;
  std::memcpy(&word, digest.data(), sizeof word);
  return buckets_[(word * multiplier_ >> (64 - std::countr_zero(buckets_.size()))) ^ (is_persistent ? 1 : 0)];
}

void KeyTable::link(Entry& entry, Number number) {
  has_linked_[entry.key.is_persistent ? 1 : 0] = true;
  Bucket& bucket = bucket_of(entry.key.digest, entry.key.is_persistent);
  const bool has_chain =
      static_cast<Number>(bucket.newest - first_number_) < static_cast<Number>(number - first_number_);
  entry.previous = bucket.newest;
  bucket = {number, static_cast<std::uint16_t>((has_chain ? bucket.filter : 0) | filter_bit(entry.key.digest))};
}

void KeyTable::build_index() {
  multiplier_ = table_hash("deduplication") | 1;
  first_number_ = 1;
  has_linked_ = {};
  buckets_ = std::vector<Bucket>(std::max(kBucketsMin, std::bit_ceil(entries_.size())));
  Number number = first_number_;
  for (Entry& entry : entries_) link(entry, number++);
}

const DeduplicationKey* KeyTable::find(const KeyDigest& digest, bool must_be_persistent, Instant time) {
  const bool is_too_small = buckets_.empty() || entries_.size() > buckets_.size() + buckets_.size() / 4;
  if (is_too_small || buckets_.size() > std::max(kBucketsMin, 4 * entries_.size())) build_index();
  const Entry* found = find_among(true, digest, time);
  const Entry* transient = must_be_persistent ? nullptr : find_among(false, digest, time);
  if (transient != nullptr && (found == nullptr || transient->key.position > found->key.position)) found = transient;
  return found == nullptr ? nullptr : &found->key;
}

const KeyTable::Entry* KeyTable::find_among(bool is_persistent, const KeyDigest& digest, Instant time) {
  if (!has_linked_[is_persistent ? 1 : 0]) return nullptr;
  Bucket& bucket = bucket_of(digest, is_persistent);
  if ((bucket.filter & filter_bit(digest)) == 0) return nullptr;
  Entry* newer = nullptr;
  std::size_t end = entries_.size();
  for (Number at = bucket.newest - first_number_; at < end; at = entries_[at].previous - first_number_) {
    end = at;
    Entry& entry = entries_[at];
    if (!entry.is_gap) {
      if (entry.key.digest == digest && entry.key.is_persistent == is_persistent && entry.key.time > time)
        return &entry;
      newer = &entry;
    } else if (newer != nullptr) {
      newer->previous = entry.previous;
    } else {
      bucket.newest = entry.previous;
    }
  }
  return nullptr;
}

// ---- changes ----

void KeyTable::append(const DeduplicationKey& key) {
  const auto number = static_cast<Number>(first_number_ + entries_.size());
  entries_.push_back({key});
  if (!buckets_.empty()) link(entries_.back(), number);
  without_window_ += key.has_window ? 0 : 1;
}

// Only a catch-up adds keys before the end. The entries behind them are mostly those that have arrived since it began.
void KeyTable::add(std::span<const DeduplicationKey> keys) {
  if (keys.empty()) return;
  std::vector<DeduplicationKey> later;
  if (!empty() && keys.front().position <= newest().position) {
    collect({keys.front().position, newest().position}, entries_.size(), later);
    const std::size_t kept = lower_bound(keys.front().position);
    for (std::size_t at = kept; at < entries_.size(); ++at) make_gap(entries_[at]);
    gaps_ -= entries_.size() - kept;
    entries_.resize(kept);
    buckets_ = std::vector<Bucket>();
  }
  auto next = later.begin();
  for (const DeduplicationKey& key : keys) {
    for (; next != later.end() && next->position <= key.position; ++next)
      if (next->position != key.position) append(*next);
    append(key);
  }
  for (; next != later.end(); ++next) append(*next);
}

void KeyTable::make_gap(Entry& entry) {
  if (std::exchange(entry.is_gap, true)) return;
  ++gaps_;
  without_window_ -= entry.key.has_window ? 0 : 1;
}

void KeyTable::erase_gaps() {
  for (; !empty() && entries_.front().is_gap; ++first_number_, --gaps_) entries_.pop_front();
  // Gaps at the end leave newest first, so no entry of their chain is newer.
  for (; !empty() && entries_.back().is_gap; --gaps_) {
    if (!buckets_.empty()) bucket_of(newest().digest, newest().is_persistent).newest = entries_.back().previous;
    entries_.pop_back();
  }
  if (empty() && buckets_.size() > kBucketsMin) buckets_ = std::vector<Bucket>();
  if (gaps_ * kEntriesPerGapMin <= entries_.size()) return;
  std::erase_if(entries_, [](const Entry& entry) { return entry.is_gap; });
  gaps_ = 0;
  buckets_ = std::vector<Bucket>();
}

void KeyTable::expire_oldest() {
  expired_through_ = std::max(expired_through_, oldest().position);
  has_stored_changes_ |= oldest().is_persistent;
  make_gap(entries_.front());
  erase_gaps();
}

void KeyTable::expire_through(Position last) {
  while (!empty() && oldest().position <= last) expire_oldest();
}

void KeyTable::evict(std::size_t count, const Now& now) {
  for (; count > 0; --count) {
    evictions_ = {evictions_.keys + 1, now.wall_s, oldest().is_deadline ? 0 : now.instant_ms - oldest().time};
    expire_oldest();
  }
}

// The recorded range ends at the newest key, so that it cannot cover a key that is added before the next flush().
void KeyTable::forget(PositionRange range) {
  if (empty() || range.first > newest().position) return;
  range.last = std::min(range.last, newest().position);
  forgotten_.push_back(range);
  has_stored_changes_ = true;
  for (std::size_t at = lower_bound(range.first); at < entries_.size() && entries_[at].key.position <= range.last; ++at)
    make_gap(entries_[at]);
  erase_gaps();
}

void KeyTable::end_with_messages(Position first, Position last) {
  for (std::size_t at = lower_bound(first); at < entries_.size() && entries_[at].key.position <= last; ++at)
    if (!entries_[at].key.has_window) make_gap(entries_[at]);
  erase_gaps();
}

void KeyTable::keep_only_for(const PositionSet& messages) {
  for (Entry& entry : entries_)
    if (!entry.key.has_window && !messages.contains(entry.key.position)) make_gap(entry);
  erase_gaps();
}

void KeyTable::flush(QueueId queue, WalRecordWriter& wal, WalRecordWriter* replication) {
  const bool is_for_wal = std::exchange(has_stored_changes_, false) && is_durable_;
  for (WalRecordWriter* records : {is_for_wal ? &wal : nullptr, replication}) {
    if (records == nullptr) continue;
    for (const PositionRange& range : forgotten_) records->keys_forgotten(queue, range);
    if (expired_through_ != 0) records->keys_expired(queue, expired_through_);
  }
  expired_through_ = 0;
  forgotten_ = std::vector<PositionRange>();
}

void KeyTable::check_invariants() const {
  Position last = 0;
  std::size_t gaps = 0;
  std::size_t without_window = 0;
  for (const Entry& entry : entries_) {
    WARREN_CHECK(std::exchange(last, entry.key.position) < entry.key.position, "keys are in order of their positions");
    gaps += entry.is_gap ? 1 : 0;
    without_window += !entry.is_gap && !entry.key.has_window ? 1 : 0;
  }
  WARREN_CHECK(gaps == gaps_ && without_window == without_window_, "the entries of a key table are counted");
  WARREN_CHECK(empty() || (!entries_.front().is_gap && !entries_.back().is_gap), "a key table has no gap at its ends");
}

}  // namespace warren::broker
