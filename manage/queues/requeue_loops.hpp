// Finds poison messages, which consumers requeue endlessly, for the doctor rule requeue_loop.
//
// A queue's owner sees the loop and the message, but does not know the names of consumers and connections. Each shard
// therefore collects what it sees, and the node that received the request joins the findings.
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
  // Records the queue if its consumers keep requeuing the same messages.
  void add_queue(const ExaminedQueue& examined);
  // Adds the session's consumers that have just requeued a message.
  void add_session(const SessionListing& listing);

  // Appends the findings as one query row, if there are any. add_rows() merges such rows from other shards and nodes.
  void append_rows(Rows& rows) const;
  void add_rows(const Rows& rows);

  void report(const broker::Catalog& catalog, ProblemList& problems) const;

 private:
  // Queues and consumers beyond these limits are omitted.
  static constexpr std::size_t kQueuesMax = 1000;
  static constexpr std::size_t kConsumersMax = 3;

  struct Consumer {
    std::string label;       // describes the consumer to operators
    std::string connection;  // the connection's name in the HTTP API
  };

  void add_consumer(QueueId queue, Consumer consumer);
  Problem describe(const broker::QueueDefinition& queue, const std::string& message_id,
                   const broker::Catalog& catalog) const;

  // The looping message's id for each queue; empty if the message has no id.
  std::map<QueueId, std::string> message_ids_;
  std::map<QueueId, std::vector<Consumer>> consumers_;
};

}  // namespace warren::manage
