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

// Applies backpressure to publishers. All publishers wait during an alarm and while the shard is congested. An
// individual publisher waits while a destination that it has published to is full. It also waits while the disk that
// must store its message has failed, or is stalled and has used up its byte allowance. Consumers never wait.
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

  // Whether all publishers must wait, because the WAL or paging cannot keep up.
  bool is_congested() const;
  // Whether work that multiplies messages, such as dead-lettering, must wait because this node's disk or queues are far
  // behind.
  bool is_overwhelmed() const;
  // Returns a predicate for the queues that dead letters must wait for, because those queues need a node that is far
  // behind or a stalled disk. The predicate is valid as long as this object.
  BusyTargets busy_targets() const;
  // Pauses or resumes publishers as needed. Call when congestion may have begun or ended, or a full window may have
  // room again.
  void check_paused_publishers();
  // Resumes the paused publishers whose destinations are no longer full. Call when a destination has room again.
  void resume_publishers();
  // Stops reading the publisher if it has no credit left for the queue, or if the queue is on this node and the window
  // to one of its mirrors is full. `bytes`: the size of the message that it has just published.
  void pause_if_full(SessionRef publisher, QueueId queue, std::int64_t bytes);
  // Resumes the publishers that wait for the window to this node, because their messages may go elsewhere by now. Those
  // that still need the node are paused again by their next publish.
  void on_peer_absent(NodeId node);
  // Sends connection.blocked to publishers that have waited long for credit. Call at SessionHost::deadline().
  void report_waits();

  // Sets the failed and stalled disks, as reported by the controller. update_alarms() must follow.
  void set_unhealthy_disks(const UnhealthyDisks& disks);
  bool has_unhealthy_disks() const { return !failed_disks_.empty() || !stalled_disks_.empty(); }
  // Blocks this shard's publishers whose messages in `commands` must wait for a failed or stalled disk.
  void block_for_disks(std::span<const broker::AddressedCommand> commands);
  // Unblocks the publishers that no longer wait for a failed or stalled disk. Call when queues have new owners or were
  // deleted.
  void unblock_for_disks();
  // Whether the WAL is so far behind that this shard's mirrors should refuse replication batches. See
  // mirror::MirrorEffects.
  bool is_disk_behind() const;

  // Tells sessions and queues which nodes have stalled or recovered, and returns the newly stalled nodes. Call in every
  // step, before anything is sent.
  std::vector<NodeId> update_stalled_nodes(Instant now);
  // Rejects a publish that would wait for a stalled node, and returns whether it did. A publish with a producer
  // sequence number is only marked as refused, because its queue must see every number.
  bool reject_if_stalled(broker::AddressedCommand& addressed);

  // Returns the shard's resource alarms. After changing the alarms through this reference, call update_alarms().
  Alarms& alarms() { return alarms_; }
  const Alarms& alarms() const { return alarms_; }
  // Blocks or resumes publishers, and reports the alarms that have changed to the control plane.
  void update_alarms();

 private:
  bool is_disk_stuck(const broker::NodeDefinition& node) const;
  bool has_own_disk_failed() const { return (alarms_.own() & broker::session::kDiskFailureAlarm) != 0; }
  bool is_full(const Destination& destination) const;
  std::string name_of(NodeId node) const;
  bool is_own_disk_stalled() const { return stalled_disks_.contains(parts_.settings.identity.self); }
  bool waits_for_disk(QueueId queue) const;

  Parts parts_;
  Alarms alarms_;
  std::vector<NodeId> failed_elsewhere_;  // nodes with a failed disk, as reported to set_unhealthy_disks()
  std::vector<NodeId> failed_disks_;      // other nodes with a failed disk, and this node during its own disk alarm
  std::map<NodeId, std::size_t> stalled_disks_;     // bytes published to each node since its disk stalled
  std::map<SessionId, std::set<QueueId>> blocked_;  // publishers blocked by a disk, and the queues they wait for
};

}  // namespace warren::shard
