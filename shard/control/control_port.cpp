#include "shard/control/control_port.hpp"

#include <utility>

#include "base/check.hpp"
#include "shard/control/control_plane.hpp"
#include "shard/flow/flow_control.hpp"
#include "shard/sessions/session_host.hpp"

namespace warren::shard {
namespace {

// The port of every shard but shard 0. It puts requests into the batches to that shard, and applies what the control
// plane sends back.
class ControlProxy final : public ControlPort {
 public:
  explicit ControlProxy(const ShardParts& parts) : shard_(parts) {}

  // Every shard starts from the same image and commands, so the control plane need not send them.
  void restore_catalog() override {
    (void)shard_.replica.restore(shard_.settings);
    shard_.replica.bootstrap(shard_.settings, [](const broker::CatalogChanges&) {});
  }

  void propose(broker::CatalogProposal proposal) override { shard_.sender.send(kControllerShard, std::move(proposal)); }
  void store_history(broker::HistoryMessage message) override;
  void report_clients(broker::session::ClientTotals totals) override {
    shard_.sender.send_connections(kControllerShard, std::move(totals));
  }
  void report_space(cluster::QueueSizes sizes, std::uint64_t) override {
    if (std::exchange(reported_sizes_, sizes) != sizes)
      shard_.sender.send_queue_sizes(kControllerShard, std::move(sizes));
  }
  void report_replayed(std::vector<std::string> keys) override {
    for (std::string& key : keys) shard_.sender.report_replayed(kControllerShard, std::move(key));
  }
  void report_use(std::uint64_t generation) override { shard_.sender.report_use(kControllerShard, generation); }

  void on_batch(ShardBatch& batch) override {
    apply_catalog_changes(batch);
    apply_node_states(batch);
  }

 private:
  void apply_catalog_changes(ShardBatch& batch);
  void apply_node_states(const ShardBatch& batch);

  ShardParts shard_;
  cluster::QueueSizes reported_sizes_;
};

// The message counts as a publish to shard 0, so its publisher waits while the window to that shard is full.
void ControlProxy::store_history(broker::HistoryMessage message) {
  const ShardAddress to{shard_.settings.identity.self, kControllerShard};
  const SessionRef publisher = message.publisher;
  shard_.sender.send(kControllerShard, std::move(message));
  if (shard_.sender.windows().full(to)) shard_.sessions.pause_publisher(publisher, to);
}

void ControlProxy::apply_catalog_changes(ShardBatch& batch) {
  if (batch.catalog_image == nullptr && batch.catalog_commands.empty()) return;
  if (batch.catalog_image != nullptr) {
    shard_.pending.held_batches.set_catalog_number(batch.catalog_number);
    shard_.follower.replace_catalog(*batch.catalog_image, std::move(batch.divergent_queues));
  }
  for (const broker::Command& command : batch.catalog_commands) {
    const AppliedCommand applied = shard_.replica.apply(command);
    WARREN_CHECK(applied.changes.ok(), "a command that the control plane has applied is valid on every shard");
    shard_.follower.follow(applied.actions);
  }
  // The control plane holds the replies to these commands back until every shard has reported this.
  shard_.sender.report_catalog_applied(kControllerShard);
}

void ControlProxy::apply_node_states(const ShardBatch& batch) {
  FlowControl& flow = shard_.flow;
  if (batch.peer_alarms && flow.alarms().set_peers(*batch.peer_alarms)) flow.update_alarms();
  if (batch.unhealthy_disks) {
    flow.set_unhealthy_disks(*batch.unhealthy_disks);
    flow.alarms().causes.node_disk = contains(batch.unhealthy_disks->failed, shard_.settings.identity.self);
    flow.update_alarms();
  }
  if (batch.unreachable) shard_.sender.windows().set_unreachable(*batch.unreachable);
  if (batch.peer_states) (void)shard_.follower.set_peer_states(*batch.peer_states);
  if (batch.cluster_state) shard_.follower.set_cluster_state(*batch.cluster_state);
  if (batch.connections) shard_.sessions.connections().set_remote(*batch.connections);
}

}  // namespace

std::unique_ptr<ControlPort> make_control_port(const ShardParts& parts) {
  if (parts.settings.shard == kControllerShard) return std::make_unique<ControlPlane>(parts);
  return std::make_unique<ControlProxy>(parts);
}

}  // namespace warren::shard
