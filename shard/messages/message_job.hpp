// Moves or purges the messages of one queue that match a filter, on the queue's owner (docs/internals/queues.md).
//
// A message leaves its queue only after the destination has confirmed the copy. So a crash loses none, and repeats at
// most the last batches. A copy that may be a repeat is flagged as redelivered.
#pragma once

#include <string>
#include <vector>

#include "broker/access/permissions.hpp"
#include "broker/queue/browse/message_scan.hpp"
#include "manage/core/shard_query.hpp"
#include "shard/queues/confirmed_publisher.hpp"
#include "shard/queues/queue_host.hpp"

namespace warren::shard {

// The parts of the shard that a job uses during one step.
struct JobContext {
  const broker::Catalog& catalog;
  QueueHost& queues;
  SessionRef publisher;  // the address to which destination queues send their confirms
  const Now& now;
  bool is_congested;  // the shard is congested, so publishers must wait
  HostEffects effects;
};

class MessageJob {
 public:
  // Creates a job that moves or purges the messages matching `query`. `id` also identifies the job's scan, and its
  // lower 32 bits are the job's channel. The job ends when `user` loses a permission that the job needs. An empty
  // `user` stands for an operator on a node's host.
  MessageJob(std::uint64_t id, const broker::Queue& queue, manage::MessageQuery query, std::string user, Instant now);

  // Removes the confirmed messages and begins the next batch. Requires: is_running().
  void step(const JobContext& context, WorkBudget& work);
  // Handles a destination queue's confirm or rejection. Ignores events for other jobs.
  void on_reply(const broker::QueueEvent& event);
  // Makes the job end after its current batch.
  void cancel() { is_cancelled_ = true; }
  // The time when step() is due, or kNever.
  Instant deadline() const;

  std::uint64_t id() const { return id_; }
  std::uint64_t shown_id() const { return query_.shown_id == 0 ? id_ : query_.shown_id; }
  QueueRef queue() const { return queue_; }
  const std::string& user() const { return user_; }
  bool is_running() const { return scan_.has_value(); }
  // Returns the job's scan over the queue's messages. Requires: is_running().
  broker::MessageScan& scan() { return *scan_; }
  // Returns the job's row in the output of list_message_jobs.
  JsonMap cells(std::string_view queue_name) const;

 private:
  struct Selected {
    broker::Priority priority = 0;
    broker::Removal removal;
    QueueId destination;  // the queue to move the message to; unset if it is purged
    bool is_confirmed = false;
  };

  bool is_complete() const { return scan_->is_finished() || (query_.count != 0 && done_ >= query_.count); }
  bool is_permitted(const broker::Catalog& catalog);
  void begin_batch(const JobContext& context, WorkBudget& work);
  void select(broker::FoundMessage found, const JobContext& context);
  void finish_batch(const JobContext& context);
  std::string_view state() const;

  std::uint64_t id_;
  QueueRef queue_;
  manage::MessageQuery query_;
  std::string user_;
  access::UserPermissions permissions_;
  std::optional<broker::MessageScan> scan_;  // the scan over the queue; nullopt once the job has ended
  std::vector<Selected> batch_;
  // Publishes the moved messages. Its tags are indexes into batch_, which is kept until no publish is unconfirmed.
  ConfirmedPublisher publisher_;
  Instant stepped_ms_ = 0;
  std::int64_t next_batch_us_;  // earliest start of the next batch under the rate limit
  std::uint64_t total_;         // the number of ready messages when the job started
  std::uint64_t scanned_ = 0;
  std::uint64_t done_ = 0;
  std::uint64_t skipped_ = 0;   // skipped messages: expired ones, and dead letters without an origin
  std::uint64_t repeated_ = 0;  // messages consumed or dropped while their copy was unconfirmed
  std::string error_;
  bool is_held_ = false;  // the queue's gate made the job wait in the last step
  bool is_cancelled_ = false;
};

}  // namespace warren::shard
