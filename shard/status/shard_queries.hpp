// Answers queries about the queues and sessions of a shard.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "manage/clients/session_rows.hpp"
#include "manage/core/problem.hpp"
#include "manage/nodes/memory_holders.hpp"
#include "manage/nodes/node_cells.hpp"
#include "manage/queues/requeue_loops.hpp"
#include "manage/queues/stalled_consumers.hpp"
#include "shard/events/timeline.hpp"
#include "shard/messages/message_inspector.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/queues/transfer_requests.hpp"
#include "shard/queues/verify_requests.hpp"
#include "shard/sessions/session_host.hpp"
#include "shard/shard_io.hpp"
#include "shard/shard_settings.hpp"
#include "shard/status/count_rows.hpp"

namespace warren::shard {

class ShardQueries {
 public:
  void record_usage(const ResourceUsage& usage, broker::StatsInterval interval) {
    usage_.enter(interval, {});
    usage_.now = {usage.memory_used_bytes, usage.disk_free_bytes, usage.connections + manage::kListeningSockets};
    watermark_bytes_ = usage.limits ? usage.limits->memory_high_watermark_bytes : watermark_bytes_;
  }
  // Starts a query; collect_results() returns its result. Long listings, transfers and replica comparisons take several
  // steps. The caller must call QueueHost::end_batch() afterward.
  void start(const RunQuery& query, const broker::Catalog& catalog, QueueHost& queues, SessionHost& sessions,
             const Now& now);
  // Lists the empty queues (QueryKind::empty_queues) before the queues have started, using the recovered state in
  // `settings`.
  void list_empty_on_disk(std::uint64_t query_id, const broker::Catalog& catalog, const ShardSettings& settings);
  // Continues a listing for about 0.3 ms, and returns the results of queries that have ended.
  void collect_results(const broker::Catalog& catalog, QueueHost& queues, const SessionHost& sessions, const Now& now,
                       std::vector<QueryResult>& results);
  // The time at which collect_results() or the MessageInspector must run next.
  Instant deadline(Instant now) const { return listings_.empty() ? std::max(now, messages_.deadline()) : now; }

  MessageInspector& messages() { return messages_; }
  Timeline& timeline() { return timeline_; }

 private:
  // A listing in progress: the objects still to visit, and the rows collected so far. Objects created during the
  // listing are omitted.
  struct Listing {
    std::uint64_t query_id;
    manage::ShardQuery query;
    std::vector<QueueId> queues = {};
    std::vector<SessionId> sessions = {};
    manage::Rows rows = {};
    manage::ProblemList problems = {};
    std::vector<VhostId> vhosts = {};
    std::vector<ExchangeId> exchanges = {};
    manage::SessionRows of_session = {};  // progress on the rows of sessions.back()
    Instant started = 0;  // the reference time for delivery ages, so that rows from all steps sort consistently
    manage::MemoryHolders holders = {};
    manage::StalledConsumers stalled = {};
    manage::RequeueLoops loops = {};
  };

  void start_listing(Listing started, const broker::Catalog& catalog, const QueueHost& queues,
                     const SessionHost& sessions);
  // Adds the next unvisited object to the listing. Returns false if none is left.
  static bool visit_next(Listing& listing, const broker::Catalog& catalog, const QueueHost& queues,
                         const SessionHost& sessions, const Now& now, const WorkBudget& work);
  // Checks listing.queues.back() for problems that the `doctor` command reports.
  static void examine_queue(Listing& listing, const broker::Catalog& catalog, const QueueHost& queues,
                            const SessionHost& sessions, const Now& now);
  void continue_listings(const broker::Catalog& catalog, const QueueHost& queues, const SessionHost& sessions,
                         const Now& now);
  void report_memory_holders(Listing& listing, const broker::Catalog& catalog, const SessionHost& sessions) const;
  manage::Rows rows_of(const manage::ShardQuery& query, const broker::Catalog& catalog, const QueueHost& queues,
                       SessionHost& sessions, const Now& now);

  std::deque<Listing> listings_;
  std::vector<QueryResult> results_;
  broker::Tracked<NodeUsage> usage_;
  std::uint64_t watermark_bytes_ = 0;
  broker::StatsInterval history_start_ = 0;  // when statistics were last reset; older samples are hidden
  TransferRequests transfer_requests_;
  VerifyRequests verify_requests_;
  MessageInspector messages_;
  Timeline timeline_;
};

}  // namespace warren::shard
