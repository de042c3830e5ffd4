#include "broker/session/unfinished_commit.hpp"

#include "broker/session/checks/route_targets.hpp"
#include "broker/session/context.hpp"

namespace warren::broker::session {
namespace {

void discard(UnfinishedCommit& commit, WorkBudget& work) {
  for (; !commit.publishes.empty() && !work.spent(); work.spend(BufferedPublish::kDiscardUnits))
    commit.publishes.pop_front();
}

}  // namespace

void continue_commit(UnfinishedCommit& commit, SessionContext& context) {
  if (commit.rolled_back) return discard(commit, context.work);
  constexpr std::uint64_t kQueueUnits = 5;
  RouteTargets targets;
  while (!commit.publishes.empty() && !context.work.spent()) {
    BufferedPublish publish = commit.publishes.pop_front();
    resolve_buffered(context.catalog, commit.publisher.node, *publish.message, publish.queues, targets);
    context.work.spend(publish.commit_units() +
                       targets.queues.size() * (kQueueUnits + property_units(*publish.message)));
    for (const QueueRef& queue : targets.queues)
      context.queue_commands.push_back({queue, Enqueue{.message = publish.message,
                                                       .publisher = commit.publisher,
                                                       .channel = commit.channel,
                                                       .needs_wal = true}});
    for (const ExchangeId exchange : publish.history_exchanges)
      context.history.push_back({exchange, publish.message, commit.publisher});
    if (publish.provisional) context.provisional.add(std::move(*publish.provisional));
  }
}

}  // namespace warren::broker::session
