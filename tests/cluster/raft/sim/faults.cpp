#include <fmt/core.h>

#include <algorithm>

#include "tests/cluster/raft/sim/world.hpp"

namespace warren::raft::sim {

void Simulation::start(std::size_t index) {
  Node& node = nodes_[index];
  node.incarnation = ++last_process_ + 5000;
  InitialState start;
  start.self = node.id;
  start.settings = settings_of(node.kind, settings_);
  start.generation = 7;
  start.incarnation = node.incarnation;
  start.boot_id = node.boot_id;
  start.seed = rng_.next();
  start.state = node.disk.state;
  start.snapshot = node.disk.snapshot;
  for (const auto& [entry_index, entry] : node.disk.entries) start.entries.push_back(entry);
  node.state_machine = {};
  node.has_started = node.running = true;
  node.wake_at = kNever;
  node.frozen_until = 0;
  node.pending_writes.clear();
  node.raft.emplace(std::move(start), local_time(node));
  node.disc_alive = false;
  log_state(index);
  step(index, Tick{});
}

// Some of the pending writes may have completed. A reboot may undo the unsynced writes of a ram member: any former
// content may return.
void Simulation::crash(std::size_t index, bool reboot) {
  Node& node = nodes_[index];
  if (!node.running) return;
  ++result_.event_counts[reboot ? "reboots" : "crashes"];
  log_state(index);
  log(fmt::format("{} {}", node.id.value, reboot ? "reboots" : "crashes"));
  const std::size_t arrived = rng_.below(node.pending_writes.size() + 1);
  for (std::size_t i = 0; i < arrived; ++i) node.disk.write(node.pending_writes[i], node.kind == kDisc);
  node.pending_writes.clear();
  node.running = false;
  if (reboot) {
    ++node.boot_id;
    if (node.kind != kDisc && rng_.one_in(2)) node.disk.state = rng_.one_in(2) ? node.earlier_state : std::nullopt;
  }
}

void Simulation::on_event(Fault&) {
  if (faults_ended_) return;
  schedule(1 + static_cast<Instant>(rng_.below(static_cast<std::uint64_t>(fault_every_ms_))), Fault{});
  const std::size_t index = random_node();
  Node& node = nodes_[index];
  switch (rng_.below(10)) {
    case 0:
    case 1: partition_at_random(); break;
    case 2: blocked_links_.clear(); break;
    case 3: crash(index, rng_.one_in(4)); break;
    case 4:
      // Power failure.
      if (rng_.one_in(4))
        for (std::size_t i = 0; i < nodes_.size(); ++i) crash(i, rng_.one_in(3));
      break;
    case 5: node.frozen_until = now_ + static_cast<Instant>(rng_.below(2000)); break;
    case 6: schedule_leader_cut_off(); break;
    case 7:
      if (rng_.one_in(3)) request_removals();
      break;
    default: break;
  }
  // Nodes that are down return sooner or later.
  for (std::size_t i = 0; i < nodes_.size(); ++i)
    if (nodes_[i].has_started && !nodes_[i].running && rng_.one_in(3)) start(i);
  update_disc_alive();
  checker_.compare_logs(nodes_);
}

// A partition into two halves, or a single connection in one direction.
void Simulation::partition_at_random() {
  blocked_links_.clear();
  ++result_.event_counts["cuts"];
  if (rng_.one_in(3)) {
    blocked_links_[{random_node(), random_node()}] = true;
    return;
  }
  const std::uint64_t side = rng_.next();
  for (std::size_t from = 0; from < nodes_.size(); ++from)
    for (std::size_t to = 0; to < nodes_.size(); ++to)
      if ((side >> from & 1) != (side >> to & 1)) blocked_links_[{from, to}] = true;
}

// Nodes get this information late and at different times.
void Simulation::update_disc_alive() {
  const bool alive =
      std::any_of(nodes_.begin(), nodes_.end(), [](const Node& node) { return node.running && node.kind == kDisc; });
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (!nodes_[i].running || nodes_[i].frozen_until > now_ || (!faults_ended_ && rng_.one_in(3))) continue;
    nodes_[i].disc_alive = alive;
    step(i, RequiredMemberAlive{alive});
  }
}

}  // namespace warren::raft::sim
