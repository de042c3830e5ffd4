// Faults on the holders of a queue, triggered by events such as a confirm or an owner change.
#include <algorithm>

#include "tests/sim/cluster/world.hpp"

namespace warren::sim::multi_node {
namespace {

// After this time a node counts as down.
constexpr Micros kMissed = 700 * kMilli;
constexpr Micros kMissedMax = 1500 * kMilli;
constexpr Micros kSoon = 20 * kMilli;
constexpr Micros kFaultEach = 600 * kMilli;
constexpr Micros kSlow = 350 * kMilli;
constexpr Micros kPartedFor = 150 * kMilli;
constexpr std::uint64_t kDiskLeft = 96 << 10;

// One trigger in N causes a fault. Publishes and confirms are frequent, the other triggers are rare.
std::uint64_t rarity(Trigger::Kind kind) {
  switch (kind) {
    case Trigger::Kind::published: return 24;
    case Trigger::Kind::confirmed: return 8;
    case Trigger::Kind::proposed:
    case Trigger::Kind::joined: return 2;
    case Trigger::Kind::owner_changed: return 4;
    case Trigger::Kind::catching_up: break;
  }
  return 1;
}

}  // namespace

// In a quarter of the seeds, triggers cause no faults.
void World::plan_mirror_faults() {
  choose_scenario();
  fault_rarity_ = mirror_rng_.one_in(4) ? 0 : 1 + mirror_rng_.below(3);
  plan_paging();
}

// In half of the seeds, owners and mirrors page out early.
void World::plan_paging() {
  if (mirror_rng_.one_in(2)) return;
  storage_plan_.ceilings.ready_bytes = 256 + mirror_rng_.below(2048);
  storage_plan_.ceilings.unacked_bytes = mirror_rng_.below(2048);
  storage_plan_.node.chunk_bytes = 256 + mirror_rng_.below(1024);
  storage_plan_.node.read_ahead_bytes = 512;
  storage_plan_.ceilings.catch_up_bytes = storage_plan_.ceilings.ready_bytes;
  storage_plan_.node.segments_kept = 1;
  storage_plan_.node.direct_bytes = mirror_rng_.below(2) * mirror_rng_.below(1024);
  if (storage_plan_.node.direct_bytes > 512) storage_plan_.node.direct_body_bytes = broker::Message::kLargeBytes;
  if (storage_plan_.node.direct_bytes != 0)
    storage_plan_.job_delay = static_cast<Micros>(mirror_rng_.below(10 * kMilli));
  storage_plan_.segment_bytes = 16 << 10;
}

void World::inject_mirror_faults() {
  if (!faults_off_) reset_stream_after_message();
  for (const Trigger& trigger : mirrors_.take_triggers()) {
    if (faults_off_ || is_healing_) continue;
    if (scenario_ != Scenario::none) {
      advance_scenario(trigger);
      continue;
    }
    if (fault_rarity_ == 0 || sim_.now < next_fault_at_) continue;
    if (!mirror_rng_.one_in(fault_rarity_ * rarity(trigger.kind))) continue;
    next_fault_at_ = sim_.now + static_cast<Micros>(mirror_rng_.below(kFaultEach));
    inject_fault(trigger);
  }
}

void World::inject_fault(const Trigger& trigger) {
  const std::vector<NodeId> holders = mirrors_.holders(trigger.entity);
  if (holders.empty()) return;
  ++checks_.counts["triggered faults"];
  switch (trigger.kind) {
    case Trigger::Kind::published: return isolate_owner(holders.front(), holders);
    case Trigger::Kind::confirmed: return crash_holders(holders);
    case Trigger::Kind::proposed:
    case Trigger::Kind::joined: return crash_joining_mirror(trigger, holders);
    case Trigger::Kind::owner_changed:
      if (mirror_rng_.one_in(2)) return isolate_owner(holders.front(), holders);
      return crash_later(holders.front(), CrashKind::process, static_cast<Micros>(mirror_rng_.below(100 * kMilli)),
                         kMissedMax);
    case Trigger::Kind::catching_up: return;
  }
}

// A confirm was sent, so all holders must have the message.
void World::crash_holders(const std::vector<NodeId>& holders) {
  const Micros in = static_cast<Micros>(mirror_rng_.below(2 * kMilli));
  const auto away = [&] { return kMissed + static_cast<Micros>(mirror_rng_.below(kMissedMax)); };
  const auto soon = [&] { return 1 + static_cast<Micros>(mirror_rng_.below(200 * kMilli)); };
  const CrashKind kind = mirror_rng_.one_in(2) ? CrashKind::power : CrashKind::process;
  switch (mirror_rng_.below(5)) {
    case 0:
      for (const auto& member : members_) crash_later(member->identity.self, CrashKind::power, in, soon());
      return;
    case 1:
      for (const NodeId node : holders)
        crash_later(node, CrashKind::power, in, mirror_rng_.one_in(2) ? soon() : away());
      return;
    case 2: return crash_later(holders.front(), kind, in, away());
    case 3: return crash_later(holders.back(), CrashKind::power, in, soon());
    default:
      crash_later(holders.front(), kind, in, away());
      if (holders.size() > 1) crash_later(holders[1], CrashKind::power, in, soon());
  }
}

// Crashes the owner, or restarts the mirror before the controller has committed that it joins.
void World::crash_joining_mirror(const Trigger& trigger, const std::vector<NodeId>& holders) {
  const Micros in = static_cast<Micros>(mirror_rng_.below(kSoon));
  if (trigger.kind == Trigger::Kind::joined || mirror_rng_.one_in(2))
    return crash_later(holders.front(), mirror_rng_.one_in(2) ? CrashKind::power : CrashKind::process, in,
                       kMissed + static_cast<Micros>(mirror_rng_.below(kMissedMax)));
  const Member* owner = running(holders.front());
  const Member* first = leader();
  if (owner != nullptr && first != nullptr && owner != first) network_.slow_down(owner->index, first->index, kSlow);
  crash_later(trigger.node, mirror_rng_.one_in(2) ? CrashKind::power : CrashKind::process, 0, 1);
}

// Cuts the links from the owner to its mirrors, then kills the owner.
void World::isolate_owner(NodeId owner, const std::vector<NodeId>& holders) {
  const Member* from = running(owner);
  if (from == nullptr) return;
  for (const NodeId node : holders)
    if (const Member* to = running(node); to != nullptr && to != from) network_.cut_both(from->index, to->index);
  sim_.log("{} is cut off from its mirrors", from->identity.name);
  crash_later(owner, CrashKind::process, static_cast<Micros>(mirror_rng_.below(kPartedFor)),
              kMissed + static_cast<Micros>(mirror_rng_.below(kMissedMax)));
}

// A node discards its generation, or begins to republish divergent messages: it crashes, or another node does, or the
// network is cut again.
void World::disturb_replay(const Member& member, std::string_view log_line) {
  const bool begins = log_line.find("generation superseded") != log_line.npos || log_line.ends_with("be republished");
  if (!begins || faults_off_ || !mirror_rng_.one_in(3)) return;
  ++checks_.counts["faults during a replay"];
  const std::uint64_t choice = mirror_rng_.below(5);
  if (choice == 0) return split_in_two();
  const Member& victim = choice == 1 ? *members_[mirror_rng_.below(members_.size())] : member;
  const Micros in = static_cast<Micros>(mirror_rng_.below(mirror_rng_.one_in(2) ? kSoon : kFaultEach));
  crash_later(victim.identity.self, mirror_rng_.one_in(2) ? CrashKind::power : CrashKind::process, in,
              1 + static_cast<Micros>(mirror_rng_.below(kMissedMax)));
}

void World::crash_later(NodeId node, CrashKind kind, Micros in, Micros down_for) {
  if (const Member* member = running(node)) schedule(in, member->index, NodeCrash{kind, timeouts_.stretch(down_for)});
}

void World::on_event(Member& member, NodeCrash& event) {
  if (!faults_off_) crash(member, event.kind, event.down_for);
}

// The disk stays nearly full until the node ends or the faults end.
void World::fill_disk(Member& member) {
  if (!member.up() || faults_off_) return;
  DiskSettings settings = storage_plan_.disk;
  settings.capacity_bytes = member.storage->disk().used_bytes() + mirror_rng_.below(kDiskLeft);
  member.storage->disk().set(settings);
  ++checks_.counts["disks filled"];
  sim_.log("the disk of {} fills", member.identity.name);
}

}  // namespace warren::sim::multi_node
