// Finds the shard and node of a message's receiver, and answers for receivers that are gone or considered failed.
#pragma once

#include "shard/pending_messages.hpp"
#include "shard/routing/ending_queues.hpp"
#include "shard/routing/shard_sender.hpp"
#include "shard/sessions/session_host.hpp"
#include "shard/shard_settings.hpp"

namespace warren::shard {

// Forwards commands and messages to other shards, and pauses a publisher whose message fills a flow-control window.
// Requires: the constructor's arguments outlive this.
class Forwarder {
 public:
  Forwarder(const ShardSettings& settings, const broker::Catalog& catalog, PendingMessages& pending,
            ShardSender& sender, SessionHost& sessions, broker::RemovalRecorder& removals)
      : settings_(settings),
        catalog_(catalog),
        pending_(pending),
        sender_(sender),
        sessions_(sessions),
        removals_(removals),
        ending_(catalog, settings.thresholds, removals) {}

  // Sends a command to the owner of its queue, leaving `addressed` moved-from. Requires: the queue is not on this
  // shard.
  void forward(broker::AddressedCommand& addressed);
  // Sends the pending replication messages. Skips nodes that are down and considered failed: the owner starts a new
  // replication when they are back.
  void send_replication();
  // Delivers the pending session messages that are for this shard's sessions, and forwards the rest.
  void deliver_session_messages();

  EndingQueues& ending() { return ending_; }
  const EndingQueues& ending() const { return ending_; }

 private:
  void answer_for_missing_queue(QueueId queue, const broker::Enqueue& publish);
  void forward(ShardAddress to, broker::SessionMessage message);

  const ShardSettings& settings_;
  const broker::Catalog& catalog_;
  PendingMessages& pending_;
  ShardSender& sender_;
  SessionHost& sessions_;
  broker::RemovalRecorder& removals_;
  EndingQueues ending_;
};

}  // namespace warren::shard
