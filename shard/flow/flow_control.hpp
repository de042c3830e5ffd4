// Decides which publishers of a shard must wait, and which publishes are rejected because they would wait for too long.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "shard/control/control_port.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/routing/order_barriers.hpp"
#include "shard/routing/publish_windows.hpp"
#include "shard/routing/resender.hpp"
#include "shard/sessions/session_host.hpp"
#include "shard/status/alarms.hpp"
#include "shard/storage/store_scheduler.hpp"
#include "shard/storage/wal_tracker.hpp"

namespace warren::shard {

// All publishers wait during an alarm and while the shard is congested. A single publisher waits while a destination to
// which it has published is full, or while the disk of a queue that has to store its message has failed, or is
// stalled and has no credit left. Consumers never wait.
class FlowControl {
 public:
  // The components of the shard. Requires: they outlive this.
  struct Parts {
    const ShardSettings& settings;
    const broker::Catalog& catalog;
    const WalTracker& wal_tracker;
    const StoreScheduler& store_scheduler;
    const OrderBarriers& order_barriers;
    Resender& resender;
    PublishWindows& windows;
    SessionHost& sessions;
    QueueHost& queues;
    PendingMessages& pending;
    ControlPort& control;
  };

  explicit FlowControl(const Parts& parts) : parts_(parts) {}

  // Whether publishers must wait for the disk.
  bool is_congested() const;
  // Whether work that multiplies messages must wait, because the disk or the queues of this node are far behind.
  bool is_overwhelmed() const;
  // The queues for which such work must wait, because another node is far behind. Valid as long as this.
  BusyTargets busy_targets() const;
  // Call when a congestion may have begun or ended, or a window may have got room.
  void check_paused_publishers();
  // Call when a destination has got room.
  void resume_publishers();
  // Stops reading the publisher if it has no credit left for the queue, or if the queue is on this node and the window
  // to one of its mirrors is full.
  // `bytes`: of the message that it has just published.
  void pause_if_full(SessionRef publisher, QueueId queue, std::int64_t bytes);
  // Resumes the publishers that wait for the window to this node, because their messages may go elsewhere by now. Those
  // that still need the node are paused again by their next publish.
  void on_peer_absent(NodeId node);
  // Notifies the publishers that have long waited for credit. Call at the deadline of the sessions.
  void report_waits();

  // Takes over what the controller knows of the disks. update_alarms() must follow.
  void set_sick_disks(const SickDisks& disks);
  bool has_sick_disks() const { return !failed_disks_.empty() || !stalled_disks_.empty(); }
  // Blocks the publishers of this shard whose messages must wait for a sick disk.
  void block_for_disks(std::span<const broker::AddressedCommand> commands);
  // Call when queues have new owners or were deleted.
  void unblock_for_disks();
  // Whether the mirrors here should refuse batches. See mirror::MirrorEffects.
  bool is_disk_behind() const;

  // Tells sessions and queues of nodes that have stalled or recovered, and returns the former. Call in every step,
  // before anything is sent.
  std::vector<NodeId> update_stalled_nodes(Instant now);
  // Rejects a publish that would wait for a stalled node, and returns whether it did. A numbered one is only
  // marked, because its queue must see every number.
  bool reject_if_stalled(broker::AddressedCommand& addressed);

  // update_alarms() must follow a change.
  Alarms& alarms() { return alarms_; }
  const Alarms& alarms() const { return alarms_; }
  // Blocks or resumes publishers, and reports the alarms that have changed to the control plane.
  void update_alarms();

 private:
  bool has_own_disk_failed() const { return (alarms_.own() & broker::session::kDiskFailureAlarm) != 0; }
  bool is_full(const Destination& destination) const;
  std::string name_of(NodeId node) const;
  bool is_own_disk_stalled() const { return stalled_disks_.contains(parts_.settings.identity.self); }
  bool waits_for_disk(QueueId queue) const;

  Parts parts_;
  Alarms alarms_;
  std::vector<NodeId> failed_elsewhere_;            // see set_sick_disks()
  std::vector<NodeId> failed_disks_;                // those, and this node while it has the alarm
  std::map<NodeId, std::size_t> stalled_disks_;     // with the bytes that this shard has published to each since
  std::map<SessionId, std::set<QueueId>> blocked_;  // publishers, and the queues for which they wait
};

}  // namespace warren::shard
