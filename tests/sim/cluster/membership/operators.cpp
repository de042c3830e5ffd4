// Operators who move nodes between clusters, and what they are promised.
#include <algorithm>
#include <utility>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// A change has up to three RPCs of ten seconds.
constexpr Micros kCommandMax = 40 * kSecond;
constexpr Micros kFormedWithin = 30 * kSecond;
constexpr Micros kArrivesWithin = 15 * kSecond;
constexpr Micros kPoll = 100 * kMilli;
constexpr int kAttemptsMax = 8;

}  // namespace

// New nodes with common seeds form one cluster, during faults. Operators never move the first one to another cluster.
void World::form_by_search() {
  const std::size_t seeds = 1 + rng_.below(std::min<std::size_t>(3, members_.size()));
  for (std::size_t seed = 0; seed < seeds; ++seed) seeds_.push_back(members_[seed]->identity.name);
  for (const auto& member : members_)
    schedule(random(rng_.one_in(4) ? 4 * kSecond : kSecond), member->index, Restart{});
}

void World::send_command(Member& member, cluster::MembershipCommand command,
                         std::function<void(const CommandReply&)> on_reply) {
  const std::uint64_t id = ++requests_;
  if (!processes_of_[member.index].operations) return on_reply(std::nullopt);
  const bool may_wait = std::holds_alternative<cluster::StartApp>(command);
  pending_commands_[id] = {member.index, sim_.now, may_wait, std::move(on_reply)};
  step_membership(member, cluster::OperatorRequest{id, std::move(command)});
}

void World::reply_to_operator(std::uint64_t request, cluster::MembershipReply reply) {
  const auto found = pending_commands_.find(request);
  if (found == pending_commands_.end()) return;
  const PendingCommand command = std::move(found->second);
  pending_commands_.erase(found);
  schedule(0, command.node,
           Deferred{0, [command, reply = CommandReply(std::move(reply))] { command.on_reply(reply); }});
}

void World::check_commands_answered() {
  for (const auto& [id, command] : pending_commands_) {
    const Member& member = *members_[command.node];
    if (member.frozen(sim_.now) || member.leaving || command.may_wait) continue;
    if (sim_.now > std::max<Micros>(command.since, member.thawed_at) + kCommandMax)
      return sim_.fail("an operation completes or gives an error", "{} has not replied", member.identity.name);
  }
}

// ---- during faults ----

void World::change_membership() {
  Member& member = *members_[1 + rng_.below(members_.size() - 1)];
  NodeProcess& process = processes_of_[member.index];
  if (process.is_busy || !member.up() || member.leaving) return;
  const Member& other = any();
  const std::uint64_t choice = rng_.below(8);
  if (choice == 0) return remove_member(member);
  process.is_busy = true;
  std::vector<cluster::MembershipCommand> script;
  if (choice > 2 || rng_.one_in(2)) script.emplace_back(cluster::StopApp{});
  const broker::NodeKind kind = rng_.one_in(4) ? broker::NodeKind::ram : broker::NodeKind::disc;
  switch (choice) {
    case 1:
    case 2:
    case 3: script.emplace_back(cluster::JoinCluster{other.identity.name, kind, true}); break;
    case 4: script.emplace_back(cluster::ChangeNodeType{kind, true}); break;
    case 5: script.emplace_back(cluster::Reset{true, true}); break;
    default: script.emplace_back(cluster::Reset{false, !rng_.one_in(4)});
  }
  script.emplace_back(cluster::StartApp{});
  run_script(member, std::move(script), 0);
}

void World::run_script(Member& member, std::vector<cluster::MembershipCommand> script, std::size_t next) {
  if (next == script.size() || faults_off_) {
    processes_of_[member.index].is_busy = false;
    return;
  }
  const cluster::MembershipCommand command = script[next];
  if (!std::holds_alternative<cluster::StartApp>(command) && !std::holds_alternative<cluster::StopApp>(command))
    checks_.on_leaving(member.identity.self);
  if (const auto* reset = std::get_if<cluster::Reset>(&command); reset != nullptr && reset->force)
    processes_of_[member.index].was_wiped = true;
  sim_.log("{} gets command {}", member.identity.name, command.index());
  send_command(member, command, [this, &member, script = std::move(script), next](const CommandReply& reply) {
    const std::string error = error_of(reply);
    ++checks_.counts[error.empty() ? "commands done" : "commands failed"];
    sim_.log("{} replies: {}", member.identity.name, error.empty() ? "done" : error);
    // A generation that is abandoned later may have agreed to the node's removal.
    const auto is_forked = [](const auto& one) {
      return one->up() && !one->controller()->generation().ancestors.empty();
    };
    const bool leaves = std::holds_alternative<cluster::Reset>(script[next]) ||
                        std::holds_alternative<cluster::JoinCluster>(script[next]);
    if (leaves && std::ranges::any_of(members_, is_forked)) processes_of_[member.index].was_wiped = true;
    schedule(random(kSecond), member.index,
             Deferred{0, [this, &member, script, next] { run_script(member, script, next + 1); }});
  });
}

// The node is killed, and another member removes it. Then an operator starts it again by mistake.
void World::remove_member(Member& member) {
  const broker::NodeDefinition* node = member.shard->catalog().node(member.identity.self);
  const auto by = std::ranges::find_if(members_, [&](const auto& other) {
    return other->up() && other->index != member.index && !other->leaving &&
           other->identity.generation == member.identity.generation;
  });
  if (node == nullptr || by == members_.end()) return;
  processes_of_[member.index].is_busy = true;
  checks_.on_leaving(member.identity.self);
  const Removal removal{member.identity.generation, member.identity.self};
  const Member* remover = by->get();
  sim_.log("{} is asked to remove {}", (*by)->identity.name, member.identity.name);
  crash(member, CrashKind::process, kSecond + random(4 * kSecond));
  send_command(**by, cluster::ForgetNode{member.identity.name, false, true},
               [this, &member, remover, removal](const CommandReply& reply) {
                 processes_of_[member.index].is_busy = false;
                 const std::string error = error_of(reply);
                 sim_.log("the removal of {}: {}", member.identity.name, error.empty() ? "done" : error);
                 if (!error.empty()) return;
                 ++checks_.counts["nodes removed"];
                 // A generation of a forced recovery may be abandoned.
                 if (remover->up() && remover->controller()->generation().ancestors.empty())
                   removals_.push_back(removal);
               });
}

// ---- the end ----

// Requires: no more faults. Then the operators bring all nodes into one cluster.
bool World::reunite() {
  const auto settled = [&] {
    return std::ranges::all_of(pending_commands_, [](const auto& entry) { return entry.second.may_wait; });
  };
  if (!wait_for(kCommandMax, settled))
    return sim_.fail("an operation completes or gives an error", "{} commands have no reply", pending_commands_.size()),
           false;
  // A new node can only join a cluster that serves.
  for (const auto& member : members_)
    if (member->up() && !member->controller()->serves())
      send_command(*member, cluster::StartApp{}, [](const CommandReply&) {});
  choose_anchor();
  if (!restore_anchor()) return false;
  check_clusters();
  std::string why;
  for (int attempt = 0; attempt < kAttemptsMax && !sim_.failed(); ++attempt) {
    bool all = true;
    for (const auto& member : members_) {
      if (is_with_anchor(*member)) continue;
      all = false;
      if (!restore_anchor()) return false;
      why = bring_to_anchor(*member);
    }
    if (all) return true;
  }
  if (!sim_.failed()) sim_.fail("a failed operation can be repeated", "the last error: {}", why);
  return false;
}

// A node that an operator has wiped rejoins as a new member, and the durable queues that only it had are left without
// an owner. The operator deletes them, as the log advises. Requires: the cluster has converged.
void World::delete_queues_of_wiped_nodes() {
  Member& at = *running(leader()->identity.self);
  std::vector<Entity>& entities = checks_.entities();
  for (std::size_t number = 0; number < entities.size(); ++number) {
    const broker::Catalog& catalog = at.shard->catalog();
    if (entities[number].type != EntityType::queue || !ClusterChecks::exists_in(catalog, entities[number])) continue;
    const broker::QueueDefinition& queue = *catalog.find_queue(catalog.find_vhost("/")->id, entities[number].name);
    if (catalog.node(queue.owner) != nullptr || !checks_.is_leaving(queue.owner)) continue;
    sim_.log("{} is asked to delete {}", at.identity.name, queue.name);
    entities[number].deleted = RequestState::sent;
    propose(at, broker::DeleteQueue{queue.ref.id}, {.entity = number, .removal = true});
  }
  wait_for(kCommandMax, [&] { return pending_requests_.empty(); });
}

// The anchor is the first node, unless its cluster cannot be restored: all disc nodes were reset by force, or this node
// still waits for a cluster. A new node does so without a time limit (decision 35) if its seeds have lost their
// majority, or have left their cluster and do not know it yet.
void World::choose_anchor() {
  const Member& first = *members_.front();
  if (wait_for(kFormedWithin, [&] { return works(first); })) return;
  if (first.up() && has_disc_member(first.identity.generation)) return;
  const auto can_be_restored = [&](const auto& member) {
    return member->up() && has_disc_member(member->identity.generation);
  };
  auto found = std::ranges::find_if(members_, [&](const auto& member) { return works(*member); });
  if (found == members_.end()) found = std::ranges::find_if(members_, can_be_restored);
  if (found != members_.end()) anchor_ = (*found)->index;
}

// Whether it is a running member of a cluster that can commit changes.
bool World::works(const Member& member) const {
  if (!member.up() || member.leaving) return false;
  const raft::Status& status = member.controller()->status();
  return status.commit == status.last.index &&
         cluster::MembershipView(member.identity, member.shard->catalog(), *member.controller()).is_up_to_date();
}

// No change can be committed while too many members have lost their data. Then an operator forces a recovery.
bool World::restore_anchor() {
  Member& anchor = *members_[anchor_];
  const auto is_restored = [&] { return works(anchor); };
  // A node pauses as long as the members that it needs are listed but gone. Then the run ends.
  const auto is_paused = [&] { return anchor.up() && anchor.controller()->view().is_paused; };
  if (wait_for(kFormedWithin, is_restored)) return true;
  if (sim_.failed() || is_paused()) return false;
  if (!anchor.up()) return sim_.fail("a node starts again", "{} is down", anchor.identity.name), false;
  log_state();
  if (!has_lost_majority(anchor.identity.generation))
    return sim_.fail("a cluster with a majority works", "{} does not serve", anchor.identity.name), false;
  if (!force_recovery()) return sim_.fail("a disc node is left", "{} has none", anchor.identity.name), false;
  if (wait_for(kFormedWithin, is_restored)) return true;
  if (!sim_.failed() && !is_paused())
    sim_.fail("a forced recovery restores the cluster", "{} does not serve", anchor.identity.name);
  return false;
}

bool World::is_with_anchor(const Member& member) const {
  const Member& anchor = *members_[anchor_];
  if (!anchor.up() || !member.up() || member.leaving) return false;
  const broker::NodeDefinition* node = anchor.shard->catalog().node(member.identity.self);
  return node != nullptr && node->name == member.identity.name && node->running &&
         node->incarnation == member.identity.incarnation && member.identity.generation == anchor.identity.generation;
}

// Returns the error, if any.
std::string World::bring_to_anchor(Member& member) {
  Member& anchor = *members_[anchor_];
  NodeProcess& process = processes_of_[member.index];
  const auto arrived = [&] { return is_with_anchor(member); };
  if (process.was_removed) {
    wait_for(kArrivesWithin, [&] { return !member.up(); });
    process.was_removed = false;
    // The operator does what the error says: moves the data directory away, and starts the node.
    process.identity.reset();
    process.was_wiped = true;
    member.identity.kind = broker::NodeKind::disc;
    new_disk(member);
  }
  start_process(member);
  // A new node joins by itself.
  if (wait_for(process.search ? kArrivesWithin : kSecond, arrived) || sim_.failed()) return {};
  const auto ask = [&](Member& at, cluster::MembershipCommand command) {
    std::optional<std::string> error;
    send_command(at, std::move(command), [&](const CommandReply& reply) { error = error_of(reply); });
    if (!wait_for(kCommandMax, [&] { return error.has_value(); }) && !sim_.failed())
      sim_.fail("an operation completes or gives an error", "{} does not reply", at.identity.name);
    return error.value_or("no reply");
  };
  checks_.on_leaving(member.identity.self);
  std::string error = ask(member, cluster::JoinCluster{anchor.identity.name, broker::NodeKind::disc, true});
  sim_.log("{} joins {}: {}", member.identity.name, anchor.identity.name, error.empty() ? "done" : error);
  // Its cluster cannot agree to its removal: it was the only disc node, or definitions cannot be changed because the
  // disc nodes or a majority have left. A reset by force is always possible.
  const std::uint64_t former = member.identity.generation;
  const bool is_last_disc = error.find("only_disc_node") != std::string::npos;
  const bool is_read_only = error.find("definitions cannot be changed") != std::string::npos &&
                            (!has_disc_member(former) || has_lost_majority(former));
  if (is_last_disc || is_read_only) {
    process.was_wiped = true;
    ask(member, cluster::StopApp{});
    sim_.log("{} is reset by force: {}", member.identity.name, ask(member, cluster::Reset{true, true}));
  }
  // The cluster still has a member of this name, which was reset by force or never started. A new node only logs that.
  const broker::NodeDefinition* listed =
      anchor.up() ? anchor.shard->catalog().find_node(member.identity.name) : nullptr;
  if (listed != nullptr && (process.search || error.find("inconsistent_cluster") != std::string::npos)) {
    checks_.on_leaving(listed->id);
    sim_.log("{} is removed: {}", member.identity.name,
             ask(anchor, cluster::ForgetNode{member.identity.name, false, true}));
  }
  if (sim_.failed()) return error;
  wait_for(3 * kSecond, [&] { return member.up() && !member.leaving && processes_of_[member.index].operations; });
  if (member.up() && !member.controller()->serves())
    send_command(member, cluster::StartApp{}, [](const CommandReply&) {});
  wait_for(kArrivesWithin, arrived);
  return error;
}

bool World::wait_for(Micros time, const std::function<bool()>& condition) {
  for (const Micros until = sim_.now + time; !condition(); run_until(sim_.now + kPoll))
    if (sim_.now >= until || sim_.failed()) return false;
  return true;
}

// Without a forced recovery, which may lose changes of one side, the catalogs agree on where each node is.
void World::check_clusters() {
  for (const auto& leader : members_) {
    if (!leader->leads() || !leader->controller()->generation().ancestors.empty()) continue;
    if (leader->frozen(sim_.now)) continue;  // it may have been replaced
    const broker::Catalog& catalog = leader->shard->catalog();
    for (const Removal& removal : removals_)
      if (removal.generation == leader->identity.generation && catalog.node(removal.node) != nullptr)
        sim_.fail("a removed node does not come back by itself", "node {} is in the cluster of {}", removal.node.value,
                  leader->identity.name);
    catalog.for_each_node([&](const broker::NodeDefinition& node) {
      const auto found =
          std::ranges::find_if(members_, [&](const auto& member) { return member->identity.name == node.name; });
      const NodeProcess& process = processes_of_[(*found)->index];
      if (node.incarnation == 0 || process.was_wiped || !process.identity) return;
      const cluster::NodeIdentity& identity = process.identity->identity;
      // The process of a node that has just been reset is still stopping.
      if (found->get() == leader.get() && identity.generation != leader->identity.generation) return;
      if (identity.generation != leader->identity.generation || identity.self != node.id)
        sim_.fail("no node is in two clusters", "{} is in another cluster than {}, which lists it", node.name,
                  leader->identity.name);
    });
  }
}

}  // namespace warren::sim::multi_node
