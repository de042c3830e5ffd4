// Finds poison messages, which consumers requeue for ever, for the rule requeue_loop of doctor.
//
// The owner of a queue sees the loop and the message, but does not know the names of consumers and connections. So each
// shard collects what it sees, and the node that was asked joins that.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "manage/clients/session_rows.hpp"
#include "manage/core/rules.hpp"

namespace warren::manage {

// Whether clients keep requeuing the same messages of the queue, and no delivery limit will end that.
bool is_in_requeue_loop(const ExaminedQueue& examined);

class RequeueLoops {
 public:
  // Adds the queue if it is in a loop.
  void add_queue(const ExaminedQueue& examined);
  // Adds the session's consumers that have just requeued a message.
  void add_session(const SessionListing& listing);

  // The result of a query: one row, unless nothing was found. add_rows() merges those of other shards and nodes.
  void append_rows(Rows& rows) const;
  void add_rows(const Rows& rows);

  void report(const broker::Catalog& catalog, ProblemList& problems) const;

 private:
  // Further queues and consumers are left out.
  static constexpr std::size_t kQueuesMax = 1000;
  static constexpr std::size_t kConsumersMax = 3;

  struct Consumer {
    std::string label;       // for people
    std::string connection;  // its name in the HTTP API
  };

  void add_consumer(QueueId queue, Consumer consumer);
  Problem describe(const broker::QueueDefinition& queue, const std::string& message_id,
                   const broker::Catalog& catalog) const;

  std::map<QueueId, std::string> message_ids_;  // by the queues that are in a loop; empty: the message has no id
  std::map<QueueId, std::vector<Consumer>> consumers_;
};

}  // namespace warren::manage
