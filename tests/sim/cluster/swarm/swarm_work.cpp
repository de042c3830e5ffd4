#include "tests/sim/cluster/swarm/swarm_work.hpp"

#include <algorithm>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/queue/queue_types.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// A client learns only after the step that the broker has closed its connection.
bool is_running(const Member& server, SessionId id) {
  const auto shard = server.session_shards.find(id);
  if (shard == server.session_shards.end()) return false;
  const broker::session::Session* session = server.threads[shard->second].shard->sessions().session(id);
  return session == nullptr || session->running();  // null: it is moving to that shard
}

}  // namespace
namespace {

constexpr Micros kSwarmFaultMax = 2500 * kMilli;
constexpr Micros kSwarmClockErrorMax = 2 * kSecond;
constexpr std::uint64_t kAboveWatermarkBytes = std::uint64_t{1} << 31;
constexpr std::uint64_t kFreeDiskBytes = std::uint64_t{1} << 40;

}  // namespace

SwarmWork::SwarmWork(World& world, std::uint64_t seed, swarm::Focus focus)
    : world_(world),
      features_(world.sim_, seed, focus),
      shared_{world.sim_, features_, history_, world.checks_.counts, Rng(~seed)},
      watch_(world.sim_, history_,
             [this](const SessionRef& session) {
               return std::ranges::any_of(clients_, [&](const swarm::SwarmClient& client) {
                 const Member& server = *world_.members_[client.at()];
                 return client.session() == session.id && client.is_open() && server.identity.self == session.node &&
                        is_running(server, session.id);
               });
             }),
      split_watch_(world.sim_, history_, world.members_),
      control_watch_(world.sim_),
      has_faults_(!shared_.rng.one_in(10)) {
  shared_.on_accepted = [this](const Member& server) { split_watch_.on_accepted(server); };
}

void SwarmWork::observe(const Member& member, ShardIndex index, const shard::ShardEffects& effects) {
  split_watch_.observe(member, index, effects);
  watch_.observe(member, index);
  if (features_.uses_controls()) control_watch_.observe(member, index);
}

void SwarmWork::start() {
  Rng& rng = shared_.rng;
  for (std::size_t number = 0, count = 1 + rng.below(5); number < count; ++number) {
    swarm::QueueHistory queue{features_.make_queue(number)};
    queue.allows_no_ack = !queue.is_stream() && features_.has("no-ack") && rng.one_in(4);
    const broker::QueueDefinition& declared = queue.declaration;
    world_.sim_.log("{} is declared{}{}{} with {}", declared.name, declared.durable ? " durable" : "",
                    declared.auto_delete ? " auto-delete" : "", declared.exclusive() ? " exclusive" : "",
                    amqp::print(declared.arguments));
    history_.queues.push_back(std::move(queue));
  }
  // A node that has only just joined has no vote, and cannot continue alone.
  if (features_.prefers("quiet start")) faults_from_ = world_.sim_.now + 3 * kSecond / 2;
  history_.exchanges.push_back({"amq.fanout", {"fanout"}});
  if (features_.has("first policy")) set_policy(*world_.members_.front());
  for (std::size_t number = 0, count = 2 + rng.below(3); number < count; ++number) {
    const auto channels = static_cast<ChannelNumber>(1 + rng.below(2));
    world_.connections_.push_back(&clients_.emplace_back(shared_, fmt::format("g{}", number), channels));
  }
}

// ---- clients ----

void SwarmWork::take_turn(std::size_t number) {
  swarm::SwarmClient& client = clients_[number];
  if (client.is_stopped() && !client.connected()) return;
  // The long isolation of a node is there for the timeouts, and needs no more messages than the faults before it.
  const Micros now = world_.sim_.now;
  const bool is_slow = (world_.faults_off_ || (now > slow_from_ && now < slow_until_)) && !client.is_stopped();
  const auto pause_max = static_cast<std::uint64_t>((is_slow ? 400 : 30) * kMilli);
  world_.schedule(kMilli + static_cast<Micros>(shared_.rng.below(pause_max)), 0, ClientTurn{number});
  if (!client.connected()) {
    Member& server = world_.any();
    const bool is_witness = server.identity.kind == broker::NodeKind::witness;
    if (!server.up() || server.frozen(world_.sim_.now) || !server.serving || is_witness || !may_use(server)) return;
    world_.open_session(server, number);
  }
  Member& server = *world_.members_[client.at()];
  if (!client.connected() || server.frozen(world_.sim_.now)) return;
  client.act(server);
  if (!world_.faults_off_ && features_.has("lost connections") && shared_.rng.one_in(150))
    return world_.disconnect(client);
  world_.send_client_output(client);
  if (client.take_request_sent()) fail_after_request(server);
}

// ---- operators ----

const SwarmWork::Choice SwarmWork::kOperations[] = {
    {"set_policy", [](SwarmWork& work, Member& at) { work.set_policy(at); }},
    {"set_policy often", [](SwarmWork& work, Member& at) { work.set_policy(at); }},
    {"clear_policy", [](SwarmWork& work, Member& at) { work.clear_policy(at); }},
    {"convert_queue", [](SwarmWork& work, Member& at) { work.convert(at); }},
    {"add_member", [](SwarmWork& work, Member& at) { work.change_member(at); }},
    {"set_partitions", [](SwarmWork& work, Member& at) { work.change_partitions(at); }},
    {"transfer_queue", [](SwarmWork& work, Member& at) { work.transfer(at); }},
    {"sync_queue", [](SwarmWork& work, Member& at) { work.sync(at); }},
    {"drain", [](SwarmWork& work, Member& at) { work.world_.set_draining(at, work.shared_.rng.one_in(3)); }},
};

void SwarmWork::operate(Member& at) {
  // An operator's changes would hide whether the use by clients is noticed.
  if (features_.prefers("no operators")) return;
  const bool is_slow = world_.sim_.now > slow_from_ && world_.sim_.now < slow_until_;
  if (shared_.rng.one_in(is_slow ? 40 : 2) && may_use(at) && !use_controls(at)) run_one_of(kOperations, at);
}

void SwarmWork::run_one_of(std::span<const Choice> choices, Member& member) {
  std::vector<const Choice*> used;
  for (const Choice& choice : choices)
    if (choices.data() == kFaults ? features_.has_fault(choice.name) : features_.has(choice.name))
      used.push_back(&choice);
  if (used.empty()) return;
  const Choice& choice = *swarm::pick(used, shared_.rng);
  ++shared_.counts[fmt::format("chosen: {}", choice.name)];
  choice.run(*this, member);
}

void SwarmWork::propose(Member& at, broker::Command command) {
  world_.feed(at, shard::AdminProposal{++world_.requests_, "operator", std::move(command)});
}

const broker::QueueDefinition* SwarmWork::any_queue(const Member& at, bool or_partition) {
  const broker::Catalog& catalog = at.shard->catalog();
  const auto* queue = swarm::find_queue(catalog, swarm::pick(history_.queues, shared_.rng).declaration.name);
  if (queue == nullptr || !or_partition || !queue->is_partition()) return queue;
  return catalog.queue(swarm::pick(queue->partitioning->partitions, shared_.rng));
}

void SwarmWork::set_policy(Member& at) {
  std::vector<std::string> nodes;
  for (const auto& member : world_.members_) nodes.push_back(member->identity.name);
  const broker::PolicyDefinition policy = features_.make_policy(history_.queues.size(), nodes);
  world_.sim_.log("{} is asked to set the {}policy {} for '{}' ({}), priority {}: {}", at.identity.name,
                  policy.kind == broker::PolicyKind::user ? "" : "operator ", policy.name, policy.pattern,
                  broker::apply_to_name(policy.apply_to), policy.priority, amqp::print(policy.definition));
  history_.policies.push_back(policy);
  propose(at, broker::SetPolicy{"/", policy});
}

void SwarmWork::clear_policy(Member& at) {
  if (history_.policies.empty()) return;
  const broker::PolicyDefinition& policy = swarm::pick(history_.policies, shared_.rng);
  world_.sim_.log("{} is asked to clear the policy {}", at.identity.name, policy.name);
  propose(at, broker::ClearPolicy{"/", policy.kind, policy.name});
}

void SwarmWork::convert(Member& at) {
  const broker::QueueDefinition* queue = any_queue(at, false);
  if (queue == nullptr || queue->type == broker::QueueType::stream) return;
  for (swarm::QueueHistory& one : history_.queues) one.may_be_converted |= one.declaration.name == queue->name;
  const broker::QueueType type = queue->has_members() ? broker::QueueType::classic : broker::QueueType::quorum;
  world_.sim_.log("{} is asked to convert {} to {}", at.identity.name, queue->name, broker::queue_type_name(type));
  propose(at, broker::ConvertQueue{queue->ref.id, type});
}

void SwarmWork::change_member(Member& at) {
  const broker::QueueDefinition* queue = any_queue(at, true);
  if (queue == nullptr || !queue->has_members()) return;
  const broker::SetMember change{queue->ref.id, world_.any().identity.self, !shared_.rng.one_in(3)};
  world_.sim_.log("{} is asked to {} the member {} of {}", at.identity.name, change.is_member ? "add" : "delete",
                  change.node.value, queue->name);
  propose(at, change);
}

void SwarmWork::change_partitions(Member& at) {
  const broker::QueueDefinition* queue = any_queue(at, false);
  if (queue == nullptr) return;
  Rng& rng = shared_.rng;
  if (!queue->is_partition() || rng.one_in(2)) {
    const broker::SetPartitions resize{queue->ref.id, static_cast<broker::PartitionNumber>(1 + rng.below(4))};
    world_.sim_.log("{} is asked for {} partitions of {}", at.identity.name, resize.count, queue->name);
    return propose(at, resize);
  }
  const auto number = static_cast<broker::PartitionNumber>(rng.below(queue->partitioning->count));
  if (rng.one_in(2)) {
    const auto first = static_cast<broker::Slot>(rng.below(broker::kSlots));
    world_.sim_.log("{} is asked to move the slots from {} of {} to {}", at.identity.name, first, queue->name, number);
    return propose(at, broker::MoveSlots{queue->ref.id, first, broker::kSlots - 1, number});
  }
  const Member& to = world_.any();
  if (!to.member) return;
  world_.sim_.log("{} is asked to move partition {} of {} to {}", at.identity.name, number, queue->name,
                  to.identity.name);
  propose(at, move_owner(broker::partition_at(at.shard->catalog(), *queue, number), to.identity.self));
}

void SwarmWork::transfer(Member& at) {
  const broker::QueueDefinition* queue = any_queue(at, true);
  if (queue == nullptr || queue->in_sync.empty()) return;
  Member* owner = world_.running(queue->owner);
  if (owner == nullptr || owner->frozen(world_.sim_.now)) return;
  const NodeId to = swarm::pick(queue->in_sync, shared_.rng);
  world_.sim_.log("{} is asked to move {} to node {}", owner->identity.name, queue->name, to.value);
  world_.transfer_by_owner(*owner, queue->ref.id, to);
}

void SwarmWork::sync(Member& at) {
  if (const broker::QueueDefinition* queue = any_queue(at, true))
    propose(at, broker::SyncMirrors{queue->ref.id, !shared_.rng.one_in(4)});
}

// ---- faults ----

const SwarmWork::Choice SwarmWork::kFaults[] = {
    {"kills",
     [](SwarmWork& work, Member& member) {
       work.world_.crash(member, CrashKind::process, work.world_.random_duration(kSwarmFaultMax));
     }},
    {"power losses",
     [](SwarmWork& work, Member& member) {
       work.world_.crash(member, CrashKind::power, work.world_.random_duration(kSwarmFaultMax));
     }},
    {"crashes of all nodes",
     [](SwarmWork& work, Member&) {
       if (work.shared_.rng.one_in(3)) work.world_.crash_all(work.world_.random_kind_of_crash());
     }},
    {"freezes",
     [](SwarmWork& work, Member& member) { work.world_.freeze(member, work.world_.random_duration(kSwarmFaultMax)); }},
    {"cuts",
     [](SwarmWork& work, Member&) {
       work.world_.cut_random_links();
       work.world_.schedule(work.world_.random_duration(2 * kSwarmFaultMax), 0, HealNetwork{});
     }},
    {"splits", [](SwarmWork& work, Member& member) { work.split(member); }},
    {"frequent splits", [](SwarmWork& work, Member& member) { work.split(member); }},
    {"reboots", [](SwarmWork& work, Member&) { work.reboot_some_hosts(); }},
    {"lost disc nodes", [](SwarmWork& work, Member&) { work.lose_disc_nodes(); }},
    {"force_boot", [](SwarmWork& work, Member& member) { work.force_boot(member); }},
    {"restores", [](SwarmWork& work, Member& member) { work.back_up_or_restore(member); }},
    {"frozen owners", [](SwarmWork& work, Member& member) { work.take_owner_away(member, true); }},
    {"isolated owners", [](SwarmWork& work, Member& member) { work.take_owner_away(member, false); }},
    {"slow links",
     [](SwarmWork& work, Member& member) {
       work.world_.network_.slow_down(member.index, work.world_.any().index, work.world_.random(300 * kMilli));
     }},
    {"stops",
     [](SwarmWork& work, Member& member) {
       if (work.shared_.rng.one_in(4)) return work.world_.stop_several();
       if (member.up() && !member.leaving) work.world_.stop(member);
     }},
    {"stop_app", [](SwarmWork& work, Member& member) { work.world_.toggle_serving(member); }},
    {"lost batches",
     [](SwarmWork& work, Member& member) {
       const Member& other = work.world_.any();
       if (member.up() && other.up()) work.world_.reset_connection(member, other.identity.self);
     }},
    {"refused connections", [](SwarmWork& work, Member& member) { work.world_.reset_and_refuse_connections(member); }},
    {"new nodes",
     [](SwarmWork& work, Member&) {
       if (Member* at = work.world_.any_up()) work.world_.add_node(*at);
     }},
    {"removed nodes",
     [](SwarmWork& work, Member&) {
       Member* at = work.world_.any_up();
       if (at == nullptr || work.shared_.rng.one_in(2)) return;
       work.history_.last_node_removal = work.world_.sim_.now;
       work.world_.remove_node(*at);
     }},
    {"full disks", [](SwarmWork& work, Member& member) { work.world_.fill_disk(member); }},
    // A seed selects features by their names, so another name would change what every recorded seed does.
    {"sick disks", [](SwarmWork& work, Member& member) { work.world_.make_disk_unhealthy(member); }},
    {"memory alarms",
     [](SwarmWork& work, Member& member) { work.set_memory_alarm(member, work.shared_.rng.one_in(3)); }},
    {"clock steps",
     [](SwarmWork& work, Member& member) {
       member.wall_offset = work.world_.random(2 * kSwarmClockErrorMax) - kSwarmClockErrorMax;
     }},
};

void SwarmWork::inject_fault(Member& member) {
  if (has_faults_ && !world_.faults_off_ && world_.sim_.now >= faults_from_) run_one_of(kFaults, member);
}

// The owner of a queue with replicas is away for longer than a failover and most timers of the queue take. It then
// returns with whatever it has decided meanwhile. Random freezes and cuts are rarely that long at that node.
void SwarmWork::take_owner_away(const Member& at, bool is_frozen) {
  const broker::QueueDefinition* queue = at.up() ? any_queue(at, true) : nullptr;
  Member* owner = queue == nullptr || queue->in_sync.empty() ? nullptr : world_.running(queue->owner);
  if (owner == nullptr) return;
  const Micros duration = world_.timeouts_.detection_delay() + kSecond + world_.random(kSwarmFaultMax);
  // Further faults would often take the majority that the failover needs.
  world_.quiet_until_ = std::max(world_.quiet_until_, world_.sim_.now + duration);
  if (is_frozen) return world_.freeze(*owner, duration);
  world_.sim_.log("{} is isolated for {} ms", owner->identity.name, duration / kMilli);
  for (const auto& other : world_.members_)
    if (other.get() != owner) world_.network_.cut_both(owner->index, other->index);
  world_.schedule(duration, 0, HealNetwork{});
}

// A request takes a few messages between nodes. Its node ends between two of them.
void SwarmWork::fail_after_request(Member& server) {
  if (!has_faults_ || world_.faults_off_ || world_.is_healing_ || !server.up()) return;
  if (!features_.has("faults after requests") || !shared_.rng.one_in(25)) return;
  ++shared_.counts["faults after requests"];
  const Micros within = 2 * world_.network_.random_delay();
  world_.schedule(within, server.index, NodeCrash{CrashKind::process, world_.random_duration(kSwarmFaultMax)});
}

void SwarmWork::set_memory_alarm(Member& member, bool is_on) {
  if (!member.up()) return;
  world_.sim_.log("{} has {} memory", member.identity.name, is_on ? "too little" : "enough");
  world_.feed_all_shards(member, shard::ResourceUsage{is_on ? kAboveWatermarkBytes : 0, kFreeDiskBytes});
}

void SwarmWork::on_process_end(const Member& member) {
  watch_.on_process_end(member);
  control_watch_.on_process_end(member);
  for (const ShardThread& thread : member.threads) removed_by_ended_ += thread.shard->queues().removals().counts();
}

void SwarmWork::heal() {
  clients_return_at_ = 0;
  side_with_clients_ = {};
  for (swarm::SwarmClient& client : clients_) client.stop();
  for (const auto& member : world_.members_) set_memory_alarm(*member, false);
}

}  // namespace warren::sim::multi_node
