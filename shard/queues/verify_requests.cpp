#include "shard/queues/verify_requests.hpp"

#include <utility>

#include "manage/replication/verify_result.hpp"

namespace warren::shard {
namespace {

using manage::VerifiedMirror;
using manage::VerifyResult;
using manage::VerifyState;
using mirror::Verification;

// Requires: the comparison has ended.
VerifyState state_of(Verification::MirrorState state) {
  switch (state) {
    case Verification::MirrorState::same: return VerifyState::same;
    case Verification::MirrorState::differs: return VerifyState::differs;
    case Verification::MirrorState::not_in_sync: return VerifyState::not_in_sync;
    case Verification::MirrorState::pending:
    case Verification::MirrorState::no_response: break;
  }
  return VerifyState::no_response;
}

manage::VerifyDifferenceKind kind_of(Verification::DifferenceKind kind) {
  switch (kind) {
    case Verification::DifferenceKind::missing: return manage::VerifyDifferenceKind::missing;
    case Verification::DifferenceKind::extra: return manage::VerifyDifferenceKind::extra;
    case Verification::DifferenceKind::content: break;
  }
  return manage::VerifyDifferenceKind::content;
}

manage::Rows rows_of(const Verification& verification) {
  VerifyResult result{verification.message_count(), verification.compared_by_content(), verification.digest()};
  result.unreadable = verification.unreadable();
  for (const Verification::MirrorCheck& check : verification.checks()) {
    VerifiedMirror mirror{check.node, state_of(check.state), check.compared_by_content};
    mirror.unreadable = check.unreadable;
    if (const auto& first = check.difference)
      mirror.difference = manage::VerifyDifference{first->position, first->ordinal, kind_of(first->kind)};
    result.mirrors.push_back(mirror);
  }
  return manage::encode_verify_result(result);
}

}  // namespace

void VerifyRequests::start(std::uint64_t query_id, const manage::ShardQuery& query, QueueHost& host, const Now& now) {
  const bool begun = running_.size() < kRunningMax && host.verify(query.queue, now.instant_ms + query.timeout_ms);
  running_.push_back({query_id, begun ? query.queue : QueueId()});
}

std::vector<VerifyRequests::Finished> VerifyRequests::take_finished(QueueHost& host) {
  std::vector<Finished> ended;
  std::vector<QueueId> queues;
  std::erase_if(running_, [&](const Running& one) {
    const Verification* verification = host.verification(one.queue);
    if (verification != nullptr && !verification->is_finished()) return false;
    ended.push_back({one.query_id, verification == nullptr ? manage::Rows() : rows_of(*verification)});
    queues.push_back(one.queue);
    return true;
  });
  for (const QueueId queue : queues) host.drop_verification(queue);
  return ended;
}

}  // namespace warren::shard
