// Decides which publishers of a shard must wait, and which publishes are rejected because they would wait for too long.
#pragma once

#include <optional>
#include <vector>

#include "shard/controller_host.hpp"
#include "shard/events/internal_publishers.hpp"
#include "shard/flow/publish_windows.hpp"
#include "shard/queues/order_barriers.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/sessions/session_host.hpp"
#include "shard/status/alarms.hpp"
#include "shard/storage/store_scheduler.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// All publishers wait during an alarm and while the shard is congested. A single publisher waits while a window to
// which it has published is full. Consumers never wait.
class FlowControl {
 public:
  // The components of the shard. Requires: they outlive this.
  struct Parts {
    const ShardSettings& settings;
    const broker::Catalog& catalog;
    const WalTracker& wal_tracker;
    const StoreScheduler& store_scheduler;
    const OrderBarriers& order_barriers;
    PublishWindows& windows;
    SessionHost& sessions;
    QueueHost& queues;
    PendingMessages& pending;
    InternalPublishers& publishers;
    std::optional<ControllerHost>& controller;
  };

  explicit FlowControl(const Parts& parts) : parts_(parts) {}

  // Whether publishers must wait for the disk or for order barriers.
  bool is_congested() const;
  // Call when a congestion may have begun or ended, or a window may have got room.
  void check_paused_publishers();
  // Stops reading the publisher if the window to a mirror of the queue is full.
  void pause_for_mirrors(const broker::AddressedCommand& addressed);

  // Tells sessions and queues of nodes that have stalled or recovered, and returns the former. Call in every step,
  // before anything is sent.
  std::vector<NodeId> update_stalled_nodes(Instant now);
  // Rejects a publish that would wait for a stalled node, and returns whether it did. A numbered one is only
  // marked, because its queue must see every number.
  bool reject_if_stalled(broker::AddressedCommand& addressed);

  // update_alarms() must follow a change.
  Alarms& alarms() { return alarms_; }
  const Alarms& alarms() const { return alarms_; }
  // Blocks or resumes publishers, and on the controller shard reports the alarms that have changed.
  void update_alarms();

 private:
  Parts parts_;
  Alarms alarms_;
};

}  // namespace warren::shard
