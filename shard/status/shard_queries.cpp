#include "shard/status/shard_queries.hpp"

#include <optional>
#include <set>
#include <utility>

#include "base/work_budget.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "manage/clients/client_rules.hpp"
#include "manage/clients/session_rows.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/rules.hpp"
#include "manage/placement/move_progress.hpp"
#include "manage/queues/queue_rows.hpp"
#include "manage/replication/member_rows.hpp"

namespace warren::shard {
namespace {

// Work on listings in one step, and for each object, in units of WorkBudget. Its cells count by themselves.
constexpr std::int64_t kListingUnits = 30'000;
constexpr std::uint64_t kListedObjectUnits = 50;
constexpr std::uint64_t kCountRowUnits = 300;

// A queue with one member has no replicator, and counts no batches.
std::vector<manage::ReplicaProgress> progress_of_replicas(NodeId owner, const mirror::Replicator* replicator) {
  if (replicator == nullptr) return {{owner}};
  std::vector<manage::ReplicaProgress> replicas{
      {owner, replicator->last_batch_index(), replicator->last_batch_index()}};
  for (const mirror::MirrorProgress& one : replicator->mirrors())
    replicas.push_back({one.node, one.received_batch(), one.durable_batch()});
  return replicas;
}

std::vector<manage::CatchUpProgress> progress_of_catch_ups(const mirror::Replicator& replicator, Instant now) {
  std::vector<manage::CatchUpProgress> found;
  for (const mirror::MirrorProgress& one : replicator.mirrors())
    if (one.state == mirror::MirrorProgress::State::catching_up ||
        one.state == mirror::MirrorProgress::State::finishing)
      found.push_back(
          {one.node, one.missing_sent, one.missing.count(), one.missing_sent == 0 ? 0 : now - one.first_sent_at});
  return found;
}

void add_queue_row(const manage::ShardQuery& query, const broker::Catalog& catalog, QueueId id, const QueueHost& queues,
                   const Now& now, manage::Rows& rows) {
  const broker::QueueDefinition* queue = catalog.queue(id);
  if (queue == nullptr || !queues.has(id) || queue->is_delayed()) return;
  const broker::QueueStats stats = queues.queue(id).stats();
  const mirror::Replicator* replicator = queues.replicator(id);
  const std::optional<std::uint64_t> synced = replicator == nullptr ? std::nullopt : replicator->catch_up_progress();
  manage::QueueListing listing{catalog,       *queue,           &stats, synced, false, queues.traffic(id),
                               query.samples, &queues.queue(id)};
  if (!manage::matches_query(query, listing)) return;
  listing.phase = queues.phase(id);
  listing.backlog = manage::measure_backlog(queues.queue(id), stats, listing.traffic, now);
  listing.use = {queues.last_used(id), queues.statistics().interval()};
  if (std::ranges::count(query.columns, manage::kMemberProgress) != 0)
    listing.replicas = progress_of_replicas(queue->owner, replicator);
  if (replicator != nullptr && std::ranges::count(query.columns, manage::kCatchUps) != 0)
    listing.catch_ups = progress_of_catch_ups(*replicator, now.instant_ms);
  if (manage::needs_breakdown(query.columns)) listing.breakdown = queues.queue(id).breakdown();
  rows.push_back(manage::queue_row(query, listing));
}

void add_if_empty(QueueId id, const QueueHost& queues, manage::Rows& rows) {
  if (!queues.is_known_empty(id)) return;
  // Two equal rows show that the queue has also been empty in between.
  rows.push_back(
      {{}, {{manage::kEmptyQueue, id.value}, {"next_position", queues.messages_of(id)->meta().next_position}}});
}

void examine_replica(const broker::Catalog& catalog, QueueId id, const QueueHost& queues, std::string_view node,
                     manage::ProblemList& problems) {
  const broker::QueueDefinition* queue = catalog.queue(id);
  const std::optional<broker::ReplicaState> replica = queues.replica_state(id);
  if (queue != nullptr && replica)
    manage::find_replica_problems(catalog, *queue, node, replica->trust == broker::Trust::damaged,
                                  queues.is_candidate(id), problems);
}

std::vector<QueueId> queues_to_examine(const manage::ShardQuery& query, const broker::Catalog& catalog,
                                       const QueueHost& queues) {
  std::vector<QueueId> found;
  if (!query.queue)
    queues.for_each([&](QueueId id) { found.push_back(id); });
  else if (const broker::QueueDefinition* queue = catalog.queue(query.queue))
    broker::for_each_partition(catalog, *queue, [&](const auto& one) { found.push_back(one.ref.id); });
  return found;
}

void examine_replays(const QueueHost& queues, const broker::Catalog& catalog, std::string_view node,
                     manage::ProblemList& problems) {
  queues.divergent().for_each([&](const HeldMessages& held) {
    const std::string vhost = held.queue.target_vhost(catalog);
    manage::find_replay_problems(
        {node, vhost, held.queue.definition.name, held.count, held.obstacle, held.queue.definition.is_delayed()},
        problems);
  });
}

// Only exchanges with counters or delayed messages on this shard get a row.
void add_exchange_counts(const manage::ShardQuery& query, const broker::Catalog& catalog, ExchangeId id,
                         const QueueHost& queues, const SessionHost& sessions, manage::Rows& rows) {
  const broker::Exchange* exchange = catalog.exchange(id);
  const auto* counts = sessions.counts().find(id);
  if (exchange == nullptr) return;
  const broker::QueueRecord* delayed = exchange->delayed_queue;
  const bool holds = delayed != nullptr && queues.has(delayed->definition.ref.id);
  if (counts == nullptr && !holds) return;
  if (!query.name.empty() && exchange->definition.name != query.name) return;
  if (!query.includes(exchange->definition.name)) return;
  WorkBudget::spend_from_all(kCountRowUnits);
  manage::Row& row = rows.emplace_back(exchange_count_row(query.samples, counts));
  row.cells["vhost"] = manage::vhost_name(catalog, exchange->definition.vhost);
  row.cells["name"] = exchange->definition.name;
  if (!holds) return;
  const broker::QueueStats stats = queues.queue(delayed->definition.ref.id).stats();
  row.cells["messages_delayed"] = stats.ready;
  row.cells["message_bytes_delayed"] = stats.ready_body_bytes;
  row.cells["overdue_ms"] = stats.overdue_ms;
}

void close_sessions(const manage::ShardQuery& query, SessionHost& sessions, manage::Rows& rows) {
  sessions.close(query.reason, [&](const broker::session::SessionState& session) {
    const bool matches = manage::matches_query(query, session);
    if (matches) rows.push_back({session.client.name, {{"name", session.client.name}}});
    return matches;
  });
}

}  // namespace

void ShardQueries::start(const RunQuery& input, const broker::Catalog& catalog, QueueHost& queues,
                         SessionHost& sessions, const Now& now) {
  manage::ShardQuery query = input.query;
  for (broker::SampleTimes* times :
       {&query.samples.lengths, &query.samples.msg_rates, &query.samples.data_rates, &query.samples.node_stats})
    times->history_start = history_start_;
  if (query.kind == manage::QueryKind::transfers)
    return transfer_requests_.start(input.query_id, query.transfers, queues, now);
  if (query.kind == manage::QueryKind::verification) return verify_requests_.start(input.query_id, query, queues, now);
  if (query.kind >= manage::QueryKind::browsing && query.kind <= manage::QueryKind::jobs)
    return messages_.start(input, catalog, queues, now);
  if (query.kind <= manage::QueryKind::consumers || query.kind == manage::QueryKind::problems ||
      query.kind == manage::QueryKind::vhost_counts || query.kind == manage::QueryKind::exchange_counts ||
      query.kind == manage::QueryKind::unacked || query.kind == manage::QueryKind::empty_queues)
    return start_listing({.query_id = input.query_id, .query = std::move(query), .started = now.instant_ms}, catalog,
                         queues, sessions);
  results_.push_back({input.query_id, rows_of(query, catalog, queues, sessions, now)});
}

void ShardQueries::list_empty_on_disk(std::uint64_t query_id, const broker::Catalog& catalog,
                                      const ShardSettings& settings) {
  manage::Rows& rows = results_.emplace_back(QueryResult{query_id, {}}).rows;
  if (!settings.divergent.empty()) return;
  std::set<QueueId> filled;
  for (const broker::RecoveredQueue& queue : settings.queues)
    if (!queue.chunks.empty() || !queue.messages.empty()) filled.insert(queue.meta.queue);
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    catalog.for_each_queue_and_partition(vhost.id, [&](const broker::QueueDefinition& queue) {
      const bool is_here =
          queue.owner == settings.identity.self && queue.declared_on % settings.shards == settings.shard;
      const bool is_only_replica = queue.mirrors.empty() && queue.retained->empty();
      if (is_here && is_only_replica && !filled.contains(queue.ref.id))
        rows.push_back({{}, {{manage::kEmptyQueue, queue.ref.id.value}}});
    });
  });
}

// ---- listings ----

void ShardQueries::start_listing(Listing started, const broker::Catalog& catalog, const QueueHost& queues,
                                 const SessionHost& sessions) {
  Listing& listing = listings_.emplace_back(std::move(started));
  if (listing.query.kind == manage::QueryKind::vhost_counts) {
    catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
      const bool is_named = listing.query.name.empty() || vhost.name == listing.query.name;
      if (is_named && listing.query.includes(vhost.name)) listing.vhosts.push_back(vhost.id);
    });
  } else if (listing.query.kind == manage::QueryKind::exchange_counts) {
    listing.rows.push_back(exchange_count_row(listing.query.samples, nullptr));
    listing.exchanges = manage::exchanges_in(catalog, listing.query.vhost);
  } else if (listing.query.kind == manage::QueryKind::empty_queues) {
    queues.for_each([&](QueueId id) { listing.queues.push_back(id); });
  } else if (listing.query.kind != manage::QueryKind::queues) {
    if (listing.query.kind == manage::QueryKind::problems)
      listing.queues = queues_to_examine(listing.query, catalog, queues);
    sessions.inspect([&](const broker::session::Session& session) {
      const broker::session::SessionState& state = session.session_state();
      if (manage::matches_query(listing.query, state)) listing.sessions.push_back(state.self.id);
    });
  } else if (listing.query.only.empty()) {
    queues.for_each([&](QueueId id) { listing.queues.push_back(id); });
  } else {
    for (const QueueId id : listing.query.only)
      if (const broker::QueueDefinition* queue = catalog.queue(id))
        broker::for_each_partition(catalog, *queue, [&](const auto& one) { listing.queues.push_back(one.ref.id); });
  }
}

void ShardQueries::examine_queue(Listing& listing, const broker::Catalog& catalog, const QueueHost& queues,
                                 const SessionHost& sessions, const Now& now) {
  const QueueId id = listing.queues.back();
  const broker::QueueDefinition* definition = catalog.queue(id);
  if (definition == nullptr) return;
  if (queues.has(id)) {
    const broker::Queue& queue = queues.queue(id);
    const manage::Backlog backlog = manage::measure_backlog(queue, queue.stats(), queues.traffic(id), now);
    const manage::ExaminedQueue examined{
        catalog,    *definition, queue,         queues.traffic(id), sessions.counts().interval(),
        now.wall_s, backlog,     now.instant_ms};
    manage::find_queue_problems(examined, listing.problems);
    listing.loops.add_queue(examined);
    if (backlog.is_stalled) listing.stalled.add_queue(id);
    std::map<SessionRef, std::uint64_t> unacked;
    queue.count_unacked(unacked);
    for (const auto& [session, count] : unacked)
      if (session.node != definition->owner)
        listing.holders.add_connection(definition->vhost, session, {}, count * broker::kQueueUnackedBytes);
  }
  examine_replica(catalog, id, queues, sessions.node_name(), listing.problems);
  if (const broker::QueueMessages* messages = queues.messages_of(id))
    listing.holders.add_queue(*definition, messages->memory().ready_bytes + messages->memory().unacked_bytes);
}

bool ShardQueries::visit_next(Listing& listing, const broker::Catalog& catalog, const QueueHost& queues,
                              const SessionHost& sessions, const Now& now, const WorkBudget& work) {
  const manage::ShardQuery& query = listing.query;
  // The node that asked then reports an error.
  if (query.only.empty() && query.samples.exceed_limit(listing.rows.size())) return false;
  if (!listing.queues.empty()) {
    if (query.kind == manage::QueryKind::problems)
      examine_queue(listing, catalog, queues, sessions, now);
    else if (query.kind == manage::QueryKind::empty_queues)
      add_if_empty(listing.queues.back(), queues, listing.rows);
    else
      add_queue_row(query, catalog, listing.queues.back(), queues, now, listing.rows);
    listing.queues.pop_back();
  } else if (!listing.sessions.empty()) {
    if (const broker::session::Session* session = sessions.session(listing.sessions.back())) {
      const manage::SessionListing listed{catalog,
                                          *session,
                                          {},
                                          sessions.consumer_timeout_ms(),
                                          sessions.has_alarm(),
                                          sessions.counts().interval(),
                                          listing.started};
      if (query.kind == manage::QueryKind::problems) {
        listing.stalled.add_session(listed);
        listing.loops.add_session(listed);
        manage::find_session_problems(listed, listing.problems);
      } else {
        listing.of_session.add_rows(query, listed, work, listing.rows);
      }
    } else {
      listing.of_session = {};
    }
    if (!listing.of_session.is_midway()) listing.sessions.pop_back();
  } else if (!listing.vhosts.empty()) {
    WorkBudget::spend_from_all(kCountRowUnits);
    if (const broker::VhostDefinition* vhost = catalog.vhost(listing.vhosts.back()))
      listing.rows.push_back(vhost_count_row(query.samples, catalog, *vhost, queues, sessions));
    listing.vhosts.pop_back();
  } else if (!listing.exchanges.empty()) {
    add_exchange_counts(query, catalog, listing.exchanges.back(), queues, sessions, listing.rows);
    listing.exchanges.pop_back();
  } else {
    return false;
  }
  return true;
}

// Listings take turns, so that a long one does not delay a short one.
void ShardQueries::continue_listings(const broker::Catalog& catalog, const QueueHost& queues,
                                     const SessionHost& sessions, const Now& now) {
  if (listings_.empty()) return;
  WorkBudget work;
  work.refill(kListingUnits);
  listings_.push_back(std::move(listings_.front()));
  listings_.pop_front();
  while (!listings_.empty() && !work.spent()) {
    Listing& listing = listings_.front();
    if (visit_next(listing, catalog, queues, sessions, now, work)) {
      work.spend(kListedObjectUnits);
      continue;
    }
    if (listing.query.kind == manage::QueryKind::problems) {
      manage::find_client_problems(sessions.counts(), catalog, listing.problems);
      manage::find_channel_memory_problems(sessions.connections(), sessions.vhost_channel_bytes_max(), catalog,
                                           sessions.node_name(), listing.problems);
      examine_replays(queues, catalog, sessions.node_name(), listing.problems);
      manage::find_removal_problems(queues.removals(), catalog, sessions.node_name(), listing.problems);
      report_memory_holders(listing, catalog, sessions);
    }
    listing.problems.append_rows(listing.rows);
    listing.stalled.append_rows(listing.rows);
    listing.loops.append_rows(listing.rows);
    results_.push_back({listing.query_id, std::move(listing.rows)});
    listings_.pop_front();
  }
}

void ShardQueries::report_memory_holders(Listing& listing, const broker::Catalog& catalog,
                                         const SessionHost& sessions) const {
  constexpr std::uint64_t kHolderBytesMin = 1'000'000;
  if (!manage::is_near_limit(usage_.now.memory_bytes, watermark_bytes_)) return;
  sessions.inspect([&](const broker::session::Session& session) {
    const broker::session::SessionState& state = session.session_state();
    if (manage::is_listed(state))
      listing.holders.add_connection(state.vhost, state.self, state.client.name, session.held_bytes());
  });
  listing.holders.report(catalog, sessions.node_name(), std::max(watermark_bytes_ / 50, kHolderBytesMin),
                         listing.problems);
}

// ---- other queries ----

manage::Rows ShardQueries::rows_of(const manage::ShardQuery& query, const broker::Catalog& catalog,
                                   const QueueHost& queues, SessionHost& sessions, const Now& now) {
  using manage::QueryKind;
  manage::Rows rows;
  switch (query.kind) {
    case QueryKind::closing: close_sessions(query, sessions, rows); return rows;
    case QueryKind::totals:
      if (!query.user.empty()) return {user_totals_row(query, catalog, queues, sessions)};
      rows.push_back(totals_row(query.samples, queues, sessions));
      rows.back().cells["usage"] = usage_cells(query.samples, usage_);
      return rows;
    case QueryKind::history_reset:
      if (query.name.empty() || query.name == sessions.node_name()) history_start_ = broker::interval_at(now.wall_s);
      return rows;
    case QueryKind::timeline: return timeline_.rows();
    default: return rows;
  }
}

void ShardQueries::collect_results(const broker::Catalog& catalog, QueueHost& queues, const SessionHost& sessions,
                                   const Now& now, std::vector<QueryResult>& results) {
  continue_listings(catalog, queues, sessions, now);
  messages_.take_results(results);
  for (QueryResult& result : std::exchange(results_, {})) results.push_back(std::move(result));
  for (TransferRequests::Finished& ended : transfer_requests_.take_finished(queues, catalog))
    results.push_back({ended.query_id, std::move(ended.rows)});
  for (VerifyRequests::Finished& ended : verify_requests_.take_finished(queues))
    results.push_back({ended.query_id, std::move(ended.rows)});
}

}  // namespace warren::shard
