#include "broker/queue/confirms.hpp"

#include <algorithm>

#include "base/check.hpp"

namespace warren::broker {
namespace {

// Number of runs to search for a channel's last one when publishers take turns. A missed run only costs an extra event.
constexpr std::size_t kRunsSearched = 16;
// Capacity that is kept from batch to batch.
constexpr std::size_t kConfirmRunsKept = 64;

}  // namespace

void BatchConfirms::add_to_older_or_new(const Enqueue& publish, Answer answer) {
  const std::size_t searched = std::min(kRunsSearched, runs_.size());
  for (std::size_t back = 1; back <= searched; ++back) {
    Run& run = runs_[runs_.size() - back];
    if (run.channel != publish.channel || run.session != publish.publisher) continue;
    if (extend(run, publish, answer)) return;
    break;  // A later publish must not join an earlier run than its predecessor.
  }
  runs_.push_back(Run{publish.publisher, publish.channel, publish.sequence, publish.sequence, answer});
}

void BatchConfirms::accept_repeat(const Enqueue& publish, QueueId queue, bool is_durable, QueueEffects& effects) {
  // An empty record makes sure that there is a write to wait for.
  if (is_durable) effects.wal.touch(queue);
  accept(publish, is_durable || effects.replication != nullptr);
}

bool BatchConfirms::admit(Enqueue& publish, SenderTable& senders, QueueRef queue, bool is_durable,
                          QueueEffects& effects) {
  using enum SenderTable::Verdict;
  switch (senders.admit(publish, queue.epoch)) {
    case is_new: return true;
    case may_be_new: publish.redelivered = publish.may_be_duplicate = true; return true;
    case is_accepted: accept_repeat(publish, queue.id, is_durable, effects); break;
    case is_doubtful: reject(publish); break;
    case is_early: effects.events.push_back({publish.publisher, ResendRequested{producer_of(publish.channel)}}); break;
  }
  return false;
}

void BatchConfirms::drop_node(NodeId node) {
  std::erase_if(runs_, [&](const Run& run) { return run.session.node == node; });
}

void BatchConfirms::flush(QueueEffects& effects) {
  if (runs_.empty()) return;
  for (const Run& run : runs_) {
    if (run.answer == Answer::reject)
      effects.events.push_back({run.session, PublishRejected{run.channel, run.first, run.last}});
    else if (run.answer == Answer::confirm)
      effects.events.push_back({run.session, PublishConfirmed{run.channel, run.first, run.last}});
    else
      effects.send_when_durable({run.session, PublishConfirmed{run.channel, run.first, run.last}});
  }
  runs_.clear();
  if (runs_.capacity() > kConfirmRunsKept) runs_ = std::vector<Run>();
}

void PendingConfirms::check_invariants(std::uint64_t released_batch, std::uint64_t last_batch) const {
  std::uint64_t batch = released_batch;
  for (std::size_t at = 0; at < pending_.size(); ++at) {
    WARREN_CHECK(batch <= pending_[at].batch, "confirms leave in the order of their batches");
    batch = pending_[at].batch;
  }
  WARREN_CHECK(batch <= last_batch, "a confirm waits for a batch that exists");
}

}  // namespace warren::broker
