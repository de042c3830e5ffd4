// Finds consumers that have stopped, for the doctor rules consumers_stalled and consumer_not_acking.
//
// A queue's owner sees that nothing is delivered, but does not know the names of connections. Sessions see that nothing
// is acked, but not whether messages are waiting. Each shard therefore collects what it sees, and the node that
// received the request joins the findings.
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
  // Adds a queue that has ready messages but has delivered none for a long time (Backlog::is_stalled).
  void add_queue(QueueId queue);
  // Adds the queues whose messages the session has held for a long time, on a channel that has acked nothing meanwhile.
  // Counts against the thread's work budgets.
  void add_session(const SessionListing& listing);

  // Appends the findings as one query row, if there are any. add_rows() merges such rows from other shards and nodes.
  void append_rows(Rows& rows) const;
  void add_rows(const Rows& rows);

  void report(const broker::Catalog& catalog, ProblemList& problems) const;

 private:
  // Queues and connections beyond these limits are omitted.
  static constexpr std::size_t kQueuesMax = 1000;
  static constexpr std::size_t kHoldersMax = 3;

  // A connection with unacked messages of one queue.
  struct Holder {
    std::string name;  // describes the connection to operators
    std::string pid;
    std::int64_t messages = 0;
    std::int64_t oldest_s = 0;    // the age of the oldest unacked delivery
    std::string connection = {};  // the connection's name in the HTTP API
  };
  struct Finding {
    bool is_stalled = false;
    std::vector<Holder> holders;  // up to kHoldersMax connections with unacked messages, the oldest delivery first
  };

  // Returns the queue's entry, or null if kQueuesMax has been reached.
  Finding* finding_of(QueueId queue);
  void add_holder(QueueId queue, Holder holder);
  static Problem describe(const Finding& finding);

  std::map<QueueId, Finding> by_queue_;
};

}  // namespace warren::manage
