#include "tests/sim/cluster/registry/registry_work.hpp"

#include <algorithm>
#include <utility>

#include "shard/control/registry_host.hpp"
#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

constexpr Micros kRegistryRestsWithin = 30 * kSecond;

const registry::RegistryStore& store_of(const Member& member) { return member.shard->registry()->store(); }

}  // namespace

RegistryWork::RegistryWork(World& world, std::uint64_t seed)
    : world_(world), rng_(seed), scene_{world.sim_, world.checks_} {
  // A node that is cut off acknowledges beats until it notices, and the leader needs as long to notice.
  const Instant detection_ms = world.timeouts_.down_after_ms + world.timeouts_.heartbeat_ms;
  scene_.beat_gap_max = (detection_ms + 400) * kMilli;
  scene_.removal_ms = 2 * detection_ms + 800;
  settings_.grace_ms = 100 + random(2000);
  settings_.limits.history_entries = 1 + rng_.below(4);
  settings_.limits.history_bytes = 1000 + rng_.below(5000);
  for (std::uint16_t port = static_cast<std::uint16_t>(2 + rng_.below(3)); port > 0; --port)
    clients_.emplace_back(scene_, port, rng_.next());
}

// ---- clients and operators ----

void RegistryWork::take_turn(std::size_t number) {
  world_.schedule(1 + random(250 * kMilli), 0, ClientTurn{number});
  RegistryClient& client = clients_[number];
  const bool has_faults = !world_.faults_off_;
  Member& node = client.node() != nullptr ? *client.node() : *world_.members_[rng_.below(world_.members_.size())];
  // A removed node that does not know of its removal still serves clients.
  const bool is_usable = node.up() && node.serving && node.identity.kind != broker::NodeKind::witness &&
                         !node.frozen(scene_.sim.now) &&
                         (has_faults || world_.leader() == nullptr || world_.is_in_catalog(node));
  if (client.node() != nullptr && (is_usable ? has_faults && rng_.one_in(30) : rng_.one_in(3))) return close(client);
  if (!is_usable) return;
  if (client.node() == nullptr) client.connect(node);
  if (std::vector<registry::Input> inputs = client.act(has_faults); !inputs.empty())
    world_.feed(node, shard::RegistryInputs{std::move(inputs)});
}

void RegistryWork::change_vhost(Member& at) {
  const std::string name(kPassingVhost);
  const bool exists = at.shard->catalog().find_vhost(name) != nullptr;
  if (exists && !rng_.one_in(4)) return;
  scene_.sim.log("{} is asked to {} the vhost {}", at.identity.name, exists ? "delete" : "add", name);
  world_.feed(at, shard::AdminProposal{++world_.requests_, "operator",
                                       exists ? broker::Command(broker::DeleteVhost{name}) : broker::AddVhost{name}});
}

void RegistryWork::close(RegistryClient& client) {
  Member& node = *client.node();
  const auto arrive = [this, &node, process = node.identity.incarnation, gone = registry::ClientGone{client.id()}] {
    if (node.identity.incarnation == process) world_.feed(node, shard::RegistryInputs{{gone}});
  };
  world_.schedule(1 + random(50 * kMilli), node.index, Deferred{0, arrive});
  client.disconnect();
}

// ---- nodes ----

void RegistryWork::on_effects(Member& member, const shard::ShardEffects& effects) {
  for (const registry::Output& output : effects.registry_outputs) deliver(member, output);
  for (RegistryClient& client : clients_)
    if (effects.serving == false && client.node() == &member) close(client);
  if (member.seen_revision != member.shard->catalog().revision()) check_vhosts(member);
}

void RegistryWork::deliver(const Member& member, const registry::Output& output) {
  for (RegistryClient& client : clients_) {
    if (client.node() != &member) continue;
    if (const auto* response = std::get_if<registry::Response>(&output)) {
      if (response->client == client.id()) client.on(*response);
    } else if (const auto* list = std::get_if<registry::ListPush>(&output)) {
      if (std::ranges::count(list->clients, client.id()) != 0) client.on(list->list);
    } else if (const auto* value = std::get_if<registry::ValuePush>(&output)) {
      if (std::ranges::count(value->clients, client.id()) != 0) client.on(value->name);
    } else if (std::get<registry::Evict>(output).client == client.id()) {
      ++scene_.cluster.counts["registry: clients evicted"];
      close(client);
    }
  }
}

void RegistryWork::check_vhosts(const Member& member) {
  const auto check = [&](const registry::Name& name) {
    if (name.vhost == kPassingVhost)
      scene_.sim.fail("a deleted vhost takes its records along", "{} has {}", member.identity.name, name.name);
  };
  if (member.shard->catalog().find_vhost(kPassingVhost) != nullptr) return;
  const registry::RegistryStore& store = store_of(member);
  for (const auto& [name, service] : store.services().all()) check(name);
  for (const auto& [name, value] : store.values().all()) check(name);
  for (const auto& [id, entry] : store.values().history()) check(entry->value.name);
}

void RegistryWork::on_crash(const Member& member, CrashKind kind) {
  const cluster::Controller* controller = member.controller();
  for (RegistryClient& client : clients_) {
    if (client.node() == &member) client.disconnect();
    if (kind == CrashKind::power && controller->is_only_member()) client.on_unsynced_lost();
  }
  remembered_[member.index] = {controller->generation().id, controller->status().applied, store_of(member).snapshot()};
}

void RegistryWork::on_start(const Member& member, shard::ShardSettings& settings) {
  settings.registry = settings_;
  settings.registry.is_on = member.identity.kind != broker::NodeKind::witness;
  settings.registry.has_probes = false;
  registry::RegistryStore store;
  for (const auto& [key, record] : settings.raft_state)
    if (registry::RegistryStore::has_key(key) && (!member.disc() || !store.restore(record)))
      return scene_.sim.fail("only disc nodes store the registry", "{} has a wrong record", member.identity.name);
  std::vector<std::string> warnings;
  const cluster::StoredRaftState stored = cluster::read_raft_state(settings.raft_state, warnings);
  const Remembered before = std::exchange(remembered_[member.index], {});
  if (!stored.applied || (stored.generation && stored.generation->id != before.generation) ||
      stored.applied->log_id.index != before.applied)
    return;
  ++scene_.cluster.counts["registry: stores restored"];
  if (store.snapshot() != before.snapshot)
    scene_.sim.fail("the disk has what the memory had", "{} differs at index {}", member.identity.name, before.applied);
}

// ---- the end ----

std::string RegistryWork::unsettled() const {
  const Member* leader = world_.leader();
  if (leader == nullptr) return "there is no leader";
  for (const RegistryClient& client : clients_)
    if (std::string why = client.difference(*leader); !why.empty()) return why;
  for (const auto& [key, registration] : store_of(*leader).services().of_connections())
    if (std::ranges::count(clients_, key.first.client, &RegistryClient::id) == 0)
      return fmt::format("the closed connection {} has an instance", key.first.client);
  const std::vector<std::string> snapshot = store_of(*leader).snapshot();
  for (const auto& member : world_.members_)
    if (member->up() && world_.is_in_catalog(*member) && store_of(*member).snapshot() != snapshot)
      return fmt::format("{} and {} have different stores", member->identity.name, leader->identity.name);
  return {};
}

void RegistryWork::check_end() {
  if (!world_.wait_for(kRegistryRestsWithin, [this] { return unsettled().empty(); }) && !scene_.sim.failed())
    scene_.sim.fail("the registry comes to rest", "{}", unsettled());
  if (scene_.sim.failed()) return;
  scene_.changes.check_end(*world_.leader());
  // on_start() compares the disks.
  for (const auto& member : world_.members_) {
    if (!member->up() || scene_.sim.failed()) continue;
    world_.crash(*member, CrashKind::process, 0);
    world_.start(*member);
  }
}

}  // namespace warren::sim::multi_node
