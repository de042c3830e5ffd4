// Checks that clients and operators get a reply in time, whatever the state of the cluster.
#include "tests/sim/cluster/swarm/swarm_work.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kReplyCheckEach = 100 * kMilli;
// A node waits ten seconds for the controller to decide on a proposal.
constexpr Micros kPatience = 10'500 * kMilli;
constexpr Micros kRevocationMargin = 4 * kSecond;
// If the controller cannot commit for longer than the cluster needs to force a recovery, the node rejects proposals. It
// checks this at intervals.
constexpr Micros kRefusedWithin = 2400 * kMilli;
// A mirrored queue waits this long for its mirrors, and tries once more with another owner.
constexpr Micros kQueuePatience = 16 * kSecond;

}  // namespace

void World::on_event(Member&, CheckTimeouts& event) {
  schedule(kReplyCheckEach, 0, event);
  check_commands_answered();
  reset_abandoned_nodes();
  forget_erased_nodes();
  if (faults_off_ && swarm_) swarm_->declare_awaited();
  report_disks();
  if (elastic_) elastic_->shut_down_removed();
  if (disks_) disks_->take_snapshots();
  // While the links of the scenario are slow, no other event may end it.
  if (target_ && sim_.now > target_->until) release_target();
  for (const auto& member : members_) {
    const bool rejects = member->up() && member->controller()->rejection_reason().has_value();
    if (!rejects)
      member->rejects_since = -1;
    else if (member->rejects_since < 0)
      member->rejects_since = sim_.now;
  }
  for (const auto& [by, request] : pending_requests_) {
    const Member& member = *members_[by.first];
    if (!member.up() || member.frozen(sim_.now)) continue;
    const Micros since = std::max(request.at, member.thawed_at);
    // Once a revocation is in effect here, its reply waits for the nodes that are absent.
    const bool awaits_nodes = request.revokes_access &&
                              !ClusterChecks::exists_in(member.shard->catalog(), checks_.entities()[request.entity]);
    if (sim_.now > since + kPatience + (awaits_nodes ? timeouts_.ended_after_ms * kMilli + kRevocationMargin : 0))
      return sim_.fail("requests get a reply in time", "{} has not replied for {} ms", member.identity.name,
                       (sim_.now - since) / kMilli);
    const bool hopeless =
        member.rejects_since >= 0 && sim_.now > std::max(since, member.rejects_since) + kRefusedWithin;
    if (hopeless && !awaits_nodes)
      return sim_.fail("impossible requests are rejected in time", "{} neither commits nor rejects a request",
                       member.identity.name);
  }
  for (const auto& client : clients_) {
    const Member& server = *members_[client->at()];
    if (server.frozen(sim_.now)) continue;
    for (const std::optional<Micros> since : {client->waiting_since(), client->unconfirmed_since()})
      if (since && sim_.now > std::max(*since, server.thawed_at) + kQueuePatience + timeouts_.publish_delay())
        return sim_.fail("requests get a reply in time", "{}", client->describe_state());
  }
}

// After the faults have ended, no operator waits for long.
void World::check_operators_answered() {
  constexpr Micros kAnsweredWithin = 3 * kSecond;
  const auto owed = [this] {
    for (const auto& [by, request] : pending_requests_) {
      const Member& member = *members_[by.first];
      const bool belongs = leader() != nullptr && is_in_catalog(member);
      if (member.up() && belongs && !member.leaving) return &member;
    }
    return static_cast<const Member*>(nullptr);
  };
  const Micros until = sim_.now + kAnsweredWithin;
  while (owed() != nullptr && sim_.now < until && !sim_.failed()) run_until(sim_.now + kReplyCheckEach);
  if (const Member* member = owed())
    sim_.fail("without faults every request gets a reply", "{} has not replied", member->identity.name);
}

// Publishers get a confirm or nack even if existing faults stay.
void World::check_publishers_answered() {
  // A slow mirror is removed after 5 s. A slow member that the majority needs stays, and causes nacks after 10 s.
  const Micros answered_within = (quorum_ ? 11 : 6) * kSecond;
  sim_.log("---- publishers get confirms despite cut links");
  faults_off_ = true;
  for (const auto& member : members_)
    if (member->storage != nullptr) member->storage->disk().set(quick_disk());
  for (const auto& client : clients_) client->stop_requests();
  const auto waiting = [this] {
    return std::ranges::find_if(clients_, [](const std::unique_ptr<ClusterClient>& client) {
      return client->connected() && client->has_unconfirmed();
    });
  };
  const Micros until = sim_.now + answered_within + timeouts_.publish_delay();
  while (waiting() != clients_.end() && sim_.now < until && !sim_.failed()) run_until(sim_.now + kReplyCheckEach);
  if (const auto client = waiting(); client != clients_.end() && !sim_.failed())
    sim_.fail("publishers get confirms in time", "{}", (*client)->describe_state());
}

}  // namespace warren::sim::multi_node
