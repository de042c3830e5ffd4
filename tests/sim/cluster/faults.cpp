// The start of a cluster, and random faults.
#include <algorithm>

#include "base/password.hpp"
#include "base/record_tags.hpp"
#include "base/table_hash.hpp"
#include "shard/storage/log_entries.hpp"
#include "tests/sim/cluster/world.hpp"
#include "tests/sim/world/shrink.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr std::uint64_t kWatermarkBytes = 1 << 30;
constexpr ShardIndex kNodeShardsMax = 3;
constexpr Micros kDownMax = 1500 * kMilli;
// Swarms take the least time.
constexpr Mix kElasticBases[] = {Mix::swarm, Mix::quorum, Mix::swarm, Mix::partitions, Mix::swarm, Mix::swarm};

Mix base_of(Mix mix, std::uint64_t seed) {
  if (mix == Mix::elastic) return kElasticBases[seed % std::size(kElasticBases)];
  return mix == Mix::splits || mix == Mix::forced || mix == Mix::controls ? Mix::swarm : mix;
}

swarm::Focus focus_of(Mix mix) {
  if (mix == Mix::splits) return swarm::Focus::recovery;
  if (mix == Mix::controls) return swarm::Focus::controls;
  return mix == Mix::forced ? swarm::Focus::stale_winner : swarm::Focus::none;
}

broker::NodeKind random_kind(Rng& rng) {
  const std::uint64_t dice = rng.below(10);
  return dice < 6 ? broker::NodeKind::disc : dice < 9 ? broker::NodeKind::ram : broker::NodeKind::witness;
}

std::vector<broker::Command> definitions() {
  static const std::string hash = hash_password("guest", 1);
  return broker::default_definitions(hash);
}

// A process that is killed while it is frozen has no thaw. The events that wait for one would block the batch streams
// to the next process.
void release_postponed(std::multimap<Micros, ScheduledEvent>& schedule, MemberIndex process, Micros now) {
  for (auto next = schedule.upper_bound(now); next != schedule.end();) {
    const auto one = next++;
    if (one->second.index != process || !waits_for_process(one->second.event)) continue;
    auto entry = schedule.extract(one);
    entry.key() = now;
    schedule.insert(std::move(entry));
  }
}

}  // namespace

World::World(std::uint64_t seed, Mix mix, bool with_story, std::size_t nodes)
    : World(seed, base_of(mix, seed), mix, with_story, nodes) {}

World::World(std::uint64_t seed, Mix mix, Mix variant, bool with_story, std::size_t nodes)
    : rng_(seed),
      trigger_rng_(~seed),
      mirror_rng_(~seed),
      burst_rng_(seed),
      thread_rng_(Rng(~seed).next()),
      restart_rng_(Rng(seed).next()),
      upgrade_rng_(broker::hash_number(seed ^ 0x1e7e1)),
      mix_(mix == Mix::failovers || mix == Mix::quorum || mix == Mix::disks ? Mix::mirrors : mix),
      with_story_(with_story),
      sim_(with_story),
      checks_(sim_),
      losses_(sim_, checks_),
      network_(rng_.next()),
      mirrors_(sim_, checks_, losses_, members_),
      restarts_(sim_),
      keys_(sim_, checks_.counts) {
  set_table_hash_key({seed, 0});
  sim_.now = kSecond;
  generation_ = rng_.next() | 1;
  network_.set_delays(1 + random(rng_.one_in(4) ? 150 * kMilli : 20 * kMilli),
                      rng_.one_in(3) ? 0 : 10 + rng_.below(60));
  fault_every_ = 100 * kMilli + random(1500 * kMilli);
  group_.raft.snapshot_every_entries = 4 + rng_.below(60);
  group_.raft.trailing_entries = rng_.below(20);
  group_.placement.is_automatic = false;
  if (variant == Mix::elastic) elastic_.emplace(*this, broker::hash_number(seed));
  storage_plan_.enabled = true;
  storage_plan_.segment_bytes = 64 << 10;
  storage_plan_.disk.latency_max = 1 + random(30 * kMilli);
  shards_max_ = thread_rng_.one_in(4) ? 1 : kNodeShardsMax;
  post_delay_max_ = thread_rng_.one_in(4) ? 10 * kMilli : kMilli / 5;
  if (Rng dice(broker::hash_number(seed ^ 0x51e)); dice.one_in(3) && nodes == 0) {
    shrink(storage_plan_.ceilings, dice);
    mirrors_.allow_small_buffers();
    ++checks_.counts["seeds with small thresholds"];
  }
  plan_triggered_faults();
  if (mix_ == Mix::mirrors) plan_mirror_faults();
  if (mix == Mix::failovers) scenario_ = Scenario::failovers;
  if (mix == Mix::quorum || mix == Mix::disks) {
    quorum_.emplace(*this, rng_.next());
    delays_.emplace(*this, broker::hash_number(~seed));
    streams_.emplace(*this, seed ^ 0x5712);
  }
  if (mix == Mix::disks) {
    disks_.emplace(*this, rng_.next());
    if (scenario_ == Scenario::split) scenario_ = Scenario::none;
    storage_plan_.node.scrub_interval_ms = 2000;
    storage_plan_.node.scrub_bytes_per_s = 1 << 30;
  }
  if (mix == Mix::shovels) links_.emplace(*this, rng_.next());
  if (mix == Mix::swarm) plan_paging();
  if (mix == Mix::swarm) swarm_.emplace(*this, rng_.next(), focus_of(variant));
  const bool two = scenario_ == Scenario::split;
  const bool is_for_counting = nodes != 0;
  const bool needs_three = mix == Mix::failovers || mix == Mix::partitions;
  if (disks_) nodes = 3 + rng_.below(2) * rng_.below(3);
  if (mix == Mix::overload) nodes = rng_.one_in(3) ? 2 : 3;
  if (mix == Mix::everyday) nodes = 2 + rng_.below(2);
  if (mix == Mix::remedies) nodes = 3;
  if (mix == Mix::retries) nodes = rng_.one_in(4) ? 2 : 3;
  if (variant == Mix::splits) nodes = rng_.one_in(4) ? 3 : 2;
  if (variant == Mix::forced) nodes = 3;
  if (nodes == 0)
    nodes = two           ? 2
            : needs_three ? 3 + rng_.below(4)
                          : 2 + rng_.below(quorum_ || links_ || swarm_ || mix == Mix::pauses ? 4 : 6);
  if (elastic_ && !two) ++nodes;
  create_members(nodes);
  if (variant == Mix::splits && rng_.one_in(3)) members_.back()->identity.kind = broker::NodeKind::ram;
  const bool is_scripted = mix == Mix::overload || mix == Mix::everyday || mix == Mix::remedies || mix == Mix::retries;
  if (mix != Mix::membership && !is_scripted && !elastic_ && !is_for_counting) plan_upgrade();
  if (elastic_) elastic_->choose_zones();
  if (mix == Mix::pauses) pauses_.emplace(*this, rng_.next());
  if (mix == Mix::overload) overload_.emplace(*this, rng_.next());
  if (mix == Mix::everyday) everyday_.emplace(*this, rng_.next());
  if (mix == Mix::remedies) remedies_.emplace(*this, rng_.next());
  if (mix == Mix::retries) retries_.emplace(*this, rng_.next());
  if (is_for_counting || pauses_ || is_scripted) return;
  if (mix == Mix::partitions) {
    plan_partitions();
    return;
  }
  mix == Mix::failovers ? plan_failovers() : choose_settings();
  if (mix == Mix::registry) registry_.emplace(*this, rng_.next());
  // A swarm chooses its faults itself.
  if (swarm_) scenario_ = Scenario::none;
  if (registry_ || links_ || swarm_) return;
  const std::uint32_t clients = two ? 3 : 1 + static_cast<std::uint32_t>(rng_.below(3));
  for (std::uint32_t number = clients; number > 0; --number)
    clients_.push_back(std::make_unique<ClusterClient>(sim_, checks_, mix_ == Mix::mirrors ? &mirrors_ : nullptr,
                                                       number, rng_.next(), quorum_ ? &*quorum_ : nullptr));
  for (const auto& client : clients_) connections_.push_back(client.get());
}

void World::create_members(std::size_t nodes) {
  for (MemberIndex index = 0; index < nodes; ++index) {
    auto member = std::make_unique<Member>();
    member->index = index;
    member->identity.name = fmt::format("n{}", index + 1);
    member->identity.kind = index == 0 ? broker::NodeKind::disc : random_kind(rng_);
    if (scenario_ == Scenario::split && member->identity.kind == broker::NodeKind::witness)
      member->identity.kind = broker::NodeKind::disc;
    member->identity.host = "h";
    if (mix_ == Mix::membership) {
      member->identity.name += fmt::format("@h{}", index + 1);  // an address of its own
      if (member->identity.kind == broker::NodeKind::witness) member->identity.kind = broker::NodeKind::disc;
    }
    member->identity.cluster_port = 1;
    member->identity.boot_id = 1;
    member->clock_offset_ms = random(100'000);
    members_.push_back(std::move(member));
  }
  processes_of_.resize(nodes);
}

void World::form_cluster() {
  mix_ == Mix::membership ? form_by_search() : form_by_operator();
  if (delays_) delays_->start();
  if (streams_) streams_->start();
  if (links_) links_->start();
  if (swarm_) swarm_->start();
  schedule(0, 0, CheckTimeouts{});
  schedule(random(2 * kSecond), 0, Fault{});
  schedule(random(200 * kMilli), 0, OperatorTurn{});
  if (quorum_) slow_clients_ = connections_.size();
  const std::size_t clients = registry_ ? registry_->client_count() : links_ ? 0 : connections_.size();
  for (std::size_t client = 0; client < clients; ++client) schedule(random(kSecond), 0, ClientTurn{client});
}

// The first node bootstraps the cluster. Most other nodes join before the workload begins.
void World::form_by_operator() {
  Member& founder = *members_.front();
  founder.member = true;
  founder.identity.self = NodeId(1);
  founder.identity.generation = generation_;
  founder.storage = std::make_unique<Storage>(sim_, founder.disk_events, rng_.next(), storage_plan_, 1);
  start(founder);
  run_until(sim_.now + 300 * kMilli);
  for (const auto& member : members_) {
    const bool is_needed = scenario_ == Scenario::split || scenario_ == Scenario::failovers || pauses_ || overload_ ||
                           everyday_ || remedies_ || retries_ ||
                           ((mix_ == Mix::partitions || swarm_ || disks_) && member->index < 3);
    if (member->member || (!is_needed && rng_.one_in(5))) continue;
    propose(founder, broker::AddNode{member->identity.name, member->identity.kind, "h", 1, 0, kFeatureLevel},
            {.joiner = member->index});
    run_until(sim_.now + random(kSecond));
  }
  if (mix_ == Mix::partitions) declare_partitioned_queue(founder);
  if (mix_ == Mix::mirrors) {
    set_mirror_policy(founder, "^m");
    run_until(sim_.now + 200 * kMilli);
  }
}

void World::start(Member& member) {
  if (member.up() || !member.member) return;
  upgrade_at_times(member);
  choose_shards(member);
  std::optional<shard::RecoveredNode> recovered =
      member.storage->start(clock(member), {member.identity.self, member.identity.generation,
                                            member.identity.is_restored, !member.identity.known_nodes.empty()});
  if (!recovered) return sim_.fail("a disk without faults can be recovered", "{}", member.identity.name);
  if (with_story_) sim_.log("{} finds on its disk:\n{}", member.identity.name, describe(*recovered));
  // As a real node does, which may have voted since its backup.
  if (member.identity.is_restored && shard::has_other_members(recovered->raft_state))
    recovered->raft_state.erase(raft::record_key(RaftStateTag::hard_state));
  restarts_.starts(member, *recovered);
  if (mix_ == Mix::mirrors) losses_.on_recovery(member, *recovered);
  // Damage may take any record of a manifest, also one that erases another.
  if (!member.disc() && !member.storage->has_damage()) checks_.check_disk_of_ram_node(member, *recovered);
  member.identity.incarnation = ++processes_ + 5000;
  member.identity.started_at_ms = clock(member).wall_ms();
  shard::ShardSettings settings;
  settings.identity = member.identity;
  if (mix_ != Mix::membership) settings.identity.bootstraps = member.identity.known_nodes.empty();
  settings.controller = group_;
  settings.controller.wait_limit_ms = timeouts_.publish_ms;
  settings.seed = rng_.next();
  settings.memory_high_watermark_bytes = kWatermarkBytes;
  // In every third process clients take turns after a few frames. With mirrored queues such a process is also always
  // busy.
  member.busy = has_distributed_queues() && processes_ % 3 == 0;
  if (processes_ % 3 == 0) settings.step_units = member.busy ? 40 : 500;
  // In every second process a few deliveries fill the window to another node.
  if (processes_ % 2 == 0) settings.bulk_window_bytes = 256;
  // In every fourth process a few messages fill a batch for another node.
  if (processes_ % 4 == 1) settings.peer_batch_bytes = 400;
  settings.initial_commands = definitions();
  settings.ceilings = storage_plan_.ceilings;
  settings.storage = storage_plan_.node;
  settings.storage.enabled = true;
  settings.catalog_image = recovered->catalog_image;
  settings.raft_state = recovered->raft_state;
  std::vector<std::string> warnings;
  const cluster::StoredRaftState agreement = cluster::read_raft_state(settings.raft_state, warnings);
  const std::optional<raft::HardState>& state = agreement.hard_state;
  const bool is_valid = state && (state->is_final || state->boot_id == member.identity.boot_id);
  member.last_acked = is_valid ? state->last_acked : raft::LogId{};
  if (!warnings.empty()) sim_.fail("the Raft state can be decoded", "{}", warnings.front());
  const raft::Index applied = agreement.applied ? agreement.applied->log_id.index : 0;
  sim_.log("{} starts with {} shards as node {}, incarnation {}; last applied {}, {} entries in its log",
           member.identity.name, member.shards, member.identity.self.value, member.identity.incarnation, applied,
           agreement.entries.size());
  if (registry_) registry_->on_start(member, settings);
  start_shards(member, settings, *std::move(recovered));
  if (std::exchange(member.lost_power, false)) checks_.on_state_lost(member, member.shard->catalog().revision());
  member.seen_revision = {};
  member.started_at = member.thawed_at = sim_.now;
  member.frozen_until = 0;
  member.leaving = member.serving = false;
  member.watched = {};
  member.reported_disk = {};
  member.rejects_since = -1;
  feed_all_shards(member, shard::ResourceUsage{0, 1ull << 40});
  report_refusals_at_start(member);
}

void World::crash(Member& member, CrashKind kind, Micros down_for) {
  if (processes_of_[member.index].number != 0) {
    end_process(member);
    if (!member.up()) return schedule(down_for, member.index, Restart{});
  }
  if (!member.up()) return;
  const bool power = kind == CrashKind::power;
  ++checks_.counts[power ? "nodes lost power" : "nodes were killed"];
  sim_.log("{} {}", member.identity.name, power ? "loses power" : "is killed");
  for (Connection* client : connections_)
    if (client->connected() && client->at() == member.index) client->on_disconnect();
  for (auto request = pending_requests_.lower_bound({member.index, 0});
       request != pending_requests_.end() && request->first.first == member.index;) {
    Entity* entity =
        request->second.entity < checks_.entities().size() ? &checks_.entities()[request->second.entity] : nullptr;
    if (entity != nullptr && !request->second.joiner && !request->second.leaver)
      (request->second.removal ? entity->deleted : entity->created) = RequestState::unknown;
    request = pending_requests_.erase(request);
  }
  if (registry_) registry_->on_crash(member, kind);
  if (links_) links_->on_crash(member, kind);
  if (swarm_) swarm_->on_process_end(member);
  if (streams_) streams_->on_process_end();
  mirrors_.on_crash(member, power);
  restarts_.crashes(member, kind);
  network_.end_process(member.index);
  if (member.frozen(sim_.now)) release_postponed(schedule_, member.index, sim_.now);
  // The host of a killed process closes its connections. A host without power sends nothing.
  for (const auto& other : members_)
    if (!power && other->index != member.index && network_.linked(member.index, other->index))
      report_refusal(member, *other);
  member.shard = nullptr;
  member.threads.clear();
  member.session_shards.clear();
  member.peers.clear();
  member.disk_events.remove_shard_events();
  if (mix_ == Mix::mirrors || swarm_) member.storage->disk().set(storage_plan_.disk);
  member.storage->crash(kind);
  if (power) ++member.identity.boot_id, member.lost_power = true;
  schedule(down_for, member.index, Restart{});
}

void World::crash_all(CrashKind kind) {
  for (const auto& member : members_) crash(*member, kind, random_duration(kDownMax));
}

void World::freeze(Member& member, Micros duration) {
  // A shorter second freeze would let later messages overtake those that wait.
  member.frozen_until = std::max(member.frozen_until, sim_.now + duration);
  member.thawed_at = member.frozen_until;
  ++checks_.counts["nodes froze"];
  sim_.log("{} freezes until {}", member.identity.name, member.frozen_until / kMilli);
}

void World::on_event(Member& member, Restart&) {
  if (mix_ == Mix::membership) return start_process(member);
  if (!member.up() && !member.retiring) start(member);
}

// Stops the node in order: it informs its peers before it ends.
void World::stop(Member& member) {
  ++checks_.counts["nodes were stopped"];
  sim_.log("{}: stop requested", member.identity.name);
  member.leaving = true;
  feed_all_shards(member, shard::Shutdown{});
  schedule(20 * kMilli, member.index, CheckShutdown{});
}

void World::on_event(Member& member, CheckShutdown& event) {
  if (!member.up() || !member.leaving) return;
  const auto can_stop = [&](const ShardThread& thread) { return thread.shard->can_stop(clock(member).instant_ms); };
  // A real node also waits for its connections. Those that it has told to close can do nothing more.
  const auto is_running = [&](const auto& entry) {
    const auto* session = member.threads[entry.second].shard->sessions().session(entry.first);
    return session != nullptr && session->running();
  };
  if (!std::ranges::all_of(member.threads, can_stop) || std::ranges::any_of(member.session_shards, is_running))
    return schedule(20 * kMilli, member.index, event);
  member.leaving = false;
  crash(member, CrashKind::process, random(timeouts_.stretch(kDownMax)));
}

void World::on_event(Member&, Fault&) {
  if (faults_off_ || is_healing_) return;
  schedule(1 + random(fault_every_ + timeouts_.detection_delay() / 2), 0, Fault{});
  if (sim_.now >= quiet_until_) one_fault(any());
}

void World::one_fault(Member& member) {
  if (mix_ == Mix::partitions) return partition_fault(member);
  if (swarm_) return swarm_->inject_fault(member);
  if (scenario_ == Scenario::failovers) return;
  if (scenario_ == Scenario::split) return split_in_two();
  if (scenario_ == Scenario::restarts) return restart_some_nodes();
  if (disks_ && rng_.one_in(2)) return disks_->inject_fault(member);
  const CrashKind kind = rng_.one_in(3) ? CrashKind::power : CrashKind::process;
  const std::uint64_t choice = rng_.below(16);
  // Other operations than in the other mixes change the members and their state.
  if (mix_ == Mix::membership && (choice == 9 || choice == 11 || choice == 12)) return change_membership();
  switch (choice) {
    case 0:
    case 1: return cut_random_links();
    case 2:
    case 3: return network_.heal();
    case 4:
    case 5: return crash(member, kind, random(timeouts_.stretch(kDownMax)));
    case 6:
      if (rng_.one_in(4)) crash_all(kind);
      return;
    case 7: return freeze(member, random_duration(kDownMax));
    case 8: return network_.slow_down(member.index, any().index, random(300 * kMilli));
    case 9: return toggle_serving(member);
    case 10:
      if (rng_.one_in(4)) return stop_several();
      if (member.up() && !member.leaving && rng_.one_in(2)) stop(member);
      return;
    case 11:
      if (Member* at = any_up()) add_node(*at);
      return;
    case 12:
      if (disks_ && disks_->has_victim()) return;
      if (Member* at = any_up(); at != nullptr && !links_ && rng_.one_in(3)) remove_node(*at);
      return;
    case 13:
    case 14: return reset_and_refuse_connections(member);
    default:
      if (const Member& other = any(); member.up() && other.up()) reset_connection(member, other.identity.self);
  }
}

// Isolates one node for longer than any client should wait. Its clients still use queues of other nodes.
void World::isolate_one_node() {
  const Member* one = any_up();
  if (one == nullptr) return;
  constexpr Micros kAlone = 18 * kSecond;
  faults_off_ = true;
  network_.remove_faults();
  // With a full disk a node confirms nothing.
  for (const auto& other : members_) {
    if (other->storage != nullptr) other->storage->disk().set({});
    if (other->index != one->index) network_.cut_both(one->index, other->index);
  }
  ++checks_.counts["nodes isolated for long"];
  sim_.log("{} is isolated for {} s", one->identity.name, kAlone / kSecond);
  run_until(sim_.now + kAlone);
}

// Cuts the cluster in two halves, around one node, or between two nodes in one or both directions. One node may still
// reach all.
void World::cut_random_links() {
  ++checks_.counts["cuts"];
  if (!rng_.one_in(3)) network_.heal();
  const MemberIndex one = any().index;
  const MemberIndex other = any().index;
  if (one == other) return;
  switch (rng_.below(5)) {
    case 0: network_.cut(one, other); break;
    case 1: network_.cut_both(one, other); break;
    default: {
      const std::uint64_t side = rng_.one_in(2) ? rng_.next() : std::uint64_t{1} << one;
      const bool bridged = rng_.one_in(4);
      for (MemberIndex a = 0; a < members_.size(); ++a)
        for (MemberIndex b = 0; b < a; ++b)
          if ((side >> a & 1) != (side >> b & 1) && !(bridged && (a == other || b == other))) network_.cut_both(a, b);
    }
  }
  sim_.log("the network is cut: {}", [&] {
    std::string text;
    for (MemberIndex a = 0; a < members_.size(); ++a)
      for (MemberIndex b = 0; b < members_.size(); ++b)
        if (!network_.reaches(a, b)) text += fmt::format(" {}-{}", a + 1, b + 1);
    return text;
  }());
}

void World::toggle_serving(Member& member) {
  if (!member.up() || member.leaving) return;
  const bool on = !member.controller()->serves();
  sim_.log("{}: requested to {}", member.identity.name, on ? "serve" : "stop serving");
  feed(member, shard::SetServing{on});
}

}  // namespace warren::sim::multi_node
