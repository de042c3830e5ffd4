// Follower: appends the leader's entries (paper, 5.3).
#include <algorithm>
#include <optional>

#include "base/check.hpp"
#include "cluster/raft/limits.hpp"
#include "cluster/raft/raft.hpp"

namespace warren::raft {

void Raft::handle(const MessageHeader& header, AppendEntries& append) {
  if (role_ == Role::leader) return;  // a term has only one leader
  accept_leader(header.from);
  const auto contradicts = [this](const Entry& entry) { return contradicts_committed(entry.id); };
  if (contradicts_committed(append.prev_log) || std::ranges::any_of(append.entries, contradicts))
    diverged_in_ = state_.term;
  // Any response would make the leader count this member as storing entries that it lacks.
  if (diverged_in_ == state_.term) return;
  // The entries up to the base are committed, so they match.
  if (append.prev_log.index < log().base().index)
    return send_after_persist(header.from, AppendResponse{true, commit_, {}});
  const bool continues = log().contains(append.prev_log);
  if (!continues) {
    const LogId hint = log().find_conflict_by_term(append.prev_log.index, append.prev_log.term);
    return send_after_persist(header.from, AppendResponse{false, append.prev_log.index, hint});
  }
  const Index matched = append.prev_log.index + append.entries.size();
  append_received(append.entries);
  // Paper, 5.3: never commit beyond the last entry that is known to match.
  commit_ = std::max(commit_, std::min(append.commit, matched));
  send_after_persist(header.from, AppendResponse{true, matched, {}});
  // A leader that does not know that its configuration is committed may wait for a former voter (Peers::commit_index).
  const Index configured_at = log_.configurations().current_since();
  if (append.commit < configured_at && configured_at <= commit_)
    send_after_persist(header.from, CommittedEntries{{*log().term_at(commit_), commit_}, {}});
}

// The leader of the present term has every committed entry (paper, 5.4), provided that no disk forgets what it has
// stored. If one is put back to an old snapshot, a leader without such an entry can be elected.
bool Raft::contradicts_committed(LogId of_leader) const {
  if (of_leader.index > commit_) return false;
  const std::optional<Term> own = log().term_at(of_leader.index);
  // The terms of compacted entries are not above that of the base.
  return own ? *own != of_leader.term : of_leader.term > log().base().term;
}

// Without a majority no leader would send these entries, and the members would keep different states for good. After a
// restart this member may have only the id of the last one, which is enough for a member that has the entry.
void Raft::send_committed(NodeId to, Index known) {
  if (known >= commit_) return;
  if (!log().term_at(known)) known = commit_;
  CommittedEntries committed{{*log().term_at(known), known}, {}};
  committed.entries = log().slice(known + 1, limits::kAppendBytesMax, limits::kAppendEntriesMax);
  std::erase_if(committed.entries, [this](const Entry& entry) { return entry.id.index > commit_; });
  send_after_persist(to, std::move(committed));
}

void Raft::handle(const MessageHeader&, CommittedEntries& committed) {
  if (!log().contains(committed.prev_log)) return;
  if (role_ == Role::leader && committed.entries.empty()) commit_ = std::max(commit_, committed.prev_log.index);
  if (has_live_leader()) return;
  const Index last = committed.prev_log.index + committed.entries.size();
  append_received(committed.entries);
  commit_ = std::max(commit_, last);
}

void Raft::append_received(std::vector<Entry>& entries) {
  for (Entry& entry : entries) {
    const LogId id = entry.id;
    if (log().contains(id)) continue;
    if (id.index <= log().last_index()) truncate_after(id.index - 1);
    log_.append(std::move(entry));
  }
}

void Raft::truncate_after(Index index) {
  WARREN_CHECK(index >= commit_, "committed entries are never truncated");
  log_.truncate_after(index);
  outbox_.on_truncated(index);
}

}  // namespace warren::raft
