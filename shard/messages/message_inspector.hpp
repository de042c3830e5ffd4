// Runs the queries that browse the queues of a shard, and the jobs that move and purge their messages.
#pragma once

#include <list>
#include <vector>

#include "shard/messages/message_job.hpp"
#include "shard/shard_io.hpp"

namespace warren::shard {

class MessageInspector {
 public:
  // Starts a query of kind `browsing`, `job_start`, `job_cancel` or `jobs`. Queues of other shards produce no row.
  void start(const RunQuery& input, const broker::Catalog& catalog, const QueueHost& queues, const Now& now);
  // Continues the browse queries and the jobs, for about 0.3 ms each. QueueHost::end_batch() must follow.
  void step(const JobContext& context);
  // Passes a chunk from the store to the scan that requested it. A corrupt chunk contains no messages.
  void on_chunk_loaded(const ChunkReply& read, const QueueHost& queues);
  void on_reply(const broker::QueueEvent& event);
  // The time when step() is due, which may have passed; or kNever.
  Instant deadline() const;
  // Appends the results of the queries that have ended.
  void take_results(std::vector<QueryResult>& results);

 private:
  struct Browsing {
    std::uint64_t query_id;
    std::uint64_t scan_id;
    QueueRef queue;
    manage::MessageQuery query;
    Instant deadline_ms;
    broker::MessageScan scan;
    JsonList messages = {};
    std::size_t bytes = 0;  // the total size of `messages`
  };

  std::uint64_t next_id(const Now& now);
  void start_browsing(const RunQuery& input, const broker::Queue& queue, const Now& now);
  // Continues one browse query. Returns its result once the query has finished.
  static std::optional<JsonMap> step(Browsing& browsing, const JobContext& context, WorkBudget& work);
  JsonMap start_job(const manage::ShardQuery& query, std::string_view name, const broker::Queue& queue, const Now& now);
  JsonMap cancel_job(QueueId queue, std::string_view name);
  manage::Rows job_rows(const manage::ShardQuery& query, const broker::Catalog& catalog) const;

  std::list<Browsing> browsings_;
  std::list<MessageJob> running_;
  // Finished jobs, newest last. A queue has at most one job in running_ and ended_ together.
  std::list<MessageJob> ended_;
  std::vector<QueryResult> results_;
  std::uint64_t last_id_ = 0;
};

}  // namespace warren::shard
