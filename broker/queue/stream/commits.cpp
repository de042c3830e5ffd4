#include "broker/queue/stream/commits.hpp"

#include "base/check.hpp"

namespace warren::broker {
namespace {

constexpr Instant kCommitRetry_ms = 200;

}  // namespace

void StreamCommits::end_batch(StreamLog& log, const Now& now, QueueEffects& effects) {
  if (retry_at_ <= now.instant_ms) {
    retry_at_ = kNever;
    requested_.reset();
    if (effects.majority == Majority::lost) return;
  }
  const Bounds bounds{log.offsets().first(), log.end()};
  if (requested_ == bounds) return;
  requested_ = bounds;
  retry_at_ = kNever;
  open_.push_back(bounds);
  log.record_offsets(is_established(), effects);
  AddressedEvent request{effects.streams->commit_session, StreamCommitted{log.ref().id, next_ticket_++}};
  if (log.is_recorded())
    effects.send_when_durable(std::move(request));
  else
    effects.events.push_back(std::move(request));
}

void StreamCommits::on_reply(const StreamCommitted& reply, StreamLog& log, const Now& now) {
  const std::uint64_t later = next_ticket_ - 1 - reply.ticket;
  if (later >= open_.size()) return;
  Bounds bounds;
  while (open_.size() > later) bounds = open_.pop_front();
  if (!reply.is_committed) {
    if (open_.empty()) retry_at_ = now.instant_ms + kCommitRetry_ms;
    return;
  }
  log.offsets().set_committed(bounds.end);
  if (committed_first_ == bounds.first) return;
  committed_first_ = bounds.first;
  if (has_removed(log)) log.remove(1, log.first_readable());
}

void StreamCommits::check_invariants(const StreamLog& log) const {
  Bounds before{committed_first_.value_or(0), log.offsets().committed()};
  for (std::size_t at = 0; at < open_.size(); ++at) {
    WARREN_CHECK(before.first <= open_[at].first && before.end <= open_[at].end, "the bounds of a stream only grow");
    before = open_[at];
  }
  WARREN_CHECK(before.first <= log.offsets().first() && before.end <= log.end(), "a commit covers only what exists");
  WARREN_CHECK(open_.empty() || retry_at_ == kNever, "a commit is repeated only when no request is open");
  WARREN_CHECK(!requested_ || retry_at_ != kNever || requested_ == before,
               "the last request for a commit is open, has succeeded, or will be repeated");
}

}  // namespace warren::broker
