#include "broker/queue/stream/retention.hpp"

#include <algorithm>

namespace warren::broker {
namespace {

// Each cut costs an fsync on all members, so it covers the messages of this time.
constexpr Instant kCutInterval_ms = 100;
constexpr Offset kCutMessagesMax = 1 << 14;

}  // namespace

void StreamRetention::apply_settings(const QueueSettings& settings) {
  max_bytes_ = settings.max_length_bytes;
  max_age_ms_ = settings.max_age_ms;
  due_at_ = 0;
}

void StreamRetention::on_committed(const Now& now) { due_at_ = std::min(due_at_, now.instant_ms + kCutInterval_ms); }

void StreamRetention::apply(StreamLog& log, const Now& now) {
  if (deadline() > now.instant_ms) return;
  due_at_ = kNever;
  OffsetMap& offsets = log.offsets();
  Position oldest = offsets.position_of(offsets.committed());
  log.visit(log.first_readable(), oldest, [&](const LogPiece& piece) {
    oldest = piece.range.first;
    return false;
  });
  const Position end =
      offsets.position_of(std::min(offsets.committed(), offsets.offset_from(oldest) + kCutMessagesMax));
  const Position cut = std::max(cut_by_size(log, end), cut_by_age(log, end, now));
  const Offset first = std::clamp(offsets.offset_from(cut), offsets.first(), offsets.committed());
  if (first - offsets.first() >= kCutMessagesMax) due_at_ = now.instant_ms;
  offsets.set_first(first);
}

// The rest still reaches the limit, so a message that is larger than the limit can be read.
Position StreamRetention::cut_by_size(const StreamLog& log, Position end) const {
  Position cut = 0;
  if (!max_bytes_) return cut;
  const auto kept_min = static_cast<std::uint64_t>(std::max<std::int64_t>(*max_bytes_, 1));
  std::uint64_t left = log.body_bytes() + (log.end() - log.offsets().first()) * kRetainedOverheadBytes;
  log.visit(log.first_readable(), end, [&](const LogPiece& piece) {
    left -= std::min(left, piece.body_bytes() + piece.messages() * kRetainedOverheadBytes);
    if (left >= kept_min) cut = piece.range.last + 1;
    return left >= kept_min;
  });
  return cut;
}

// The index has only the oldest arrival of a chunk. All its messages are old when the next piece is.
Position StreamRetention::cut_by_age(const StreamLog& log, Position end, const Now& now) {
  Position cut = 0;
  if (!max_age_ms_ || log.first_readable() == end) return cut;
  const auto is_old = [&](Instant arrival) {
    if (arrival + *max_age_ms_ <= now.instant_ms) return true;
    due_at_ = arrival + *max_age_ms_ + kCutInterval_ms;
    return false;
  };
  const bool are_all_old = log.visit(log.first_readable(), ~Position{0}, [&](const LogPiece& piece) {
    if (!is_old(to_instant(piece.arrival(now), now))) return false;
    cut = piece.chunk == nullptr ? piece.first + 1 : piece.first;
    return cut < end;
  });
  return are_all_old && is_old(appended_at_) ? end : cut;
}

}  // namespace warren::broker
