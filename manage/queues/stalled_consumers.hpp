// Finds consumers that have stopped, for the rules consumers_stalled and consumer_not_acking of doctor.
//
// The owner of a queue sees that nothing is delivered, but does not know the names of connections. Their sessions see
// that nothing is acked, but not whether messages wait. So each shard collects what it sees, and the node that was
// asked joins that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "manage/clients/session_rows.hpp"
#include "manage/core/problem.hpp"

namespace warren::manage {

class StalledConsumers {
 public:
  // The queue has ready messages, but has delivered none for long (Backlog::is_stalled).
  void add_queue(QueueId queue);
  // Adds the queues of which the session has held messages for long, on a channel that has acked nothing meanwhile.
  // Counts against the work budgets of the thread.
  void add_session(const SessionListing& listing);

  // The result of a query: one row, unless nothing was found. add_rows() merges those of other shards and nodes.
  void append_rows(Rows& rows) const;
  void add_rows(const Rows& rows);

  void report(const broker::Catalog& catalog, ProblemList& problems) const;

 private:
  // Further queues and connections are left out.
  static constexpr std::size_t kQueuesMax = 1000;
  static constexpr std::size_t kHoldersMax = 3;

  // A connection with unacked messages of one queue.
  struct Holder {
    std::string name;  // for people
    std::string pid;
    std::int64_t messages = 0;
    std::int64_t oldest_s = 0;    // since its delivery
    std::string connection = {};  // its name in the HTTP API
  };
  struct Finding {
    bool is_stalled = false;
    std::vector<Holder> holders;  // at most kHoldersMax; those that have waited longest come first
  };

  // Null: there are too many queues.
  Finding* finding_of(QueueId queue);
  void add_holder(QueueId queue, Holder holder);
  static Problem describe(const Finding& finding);

  std::map<QueueId, Finding> by_queue_;
};

}  // namespace warren::manage
