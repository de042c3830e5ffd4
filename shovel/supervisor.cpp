#include "shovel/supervisor.hpp"

#include <algorithm>
#include <utility>

#include "base/mutants.hpp"
#include "cluster/controller/cluster_view.hpp"
#include "shovel/links/links.hpp"

namespace warren::shovel {
namespace {

constexpr std::int64_t kTickUnits = 100'000;
constexpr std::uint64_t kLinkStepUnits = 3000;  // with the system calls that it causes
constexpr std::uint64_t kStatusUnits = 500;
// While the catalog keeps changing, planning takes about a twentieth of the time.
constexpr std::int64_t kPassUnitsPerPauseMs = 5000;
constexpr Instant kShortestPassPause_ms = 10;
// For the messages that links hold. Each may exceed its share by one message and one read.
constexpr std::size_t kHeldBytesOfNode = 128 << 20;
constexpr std::size_t kHeldBytesOfLink = 4 << 20;

std::unique_ptr<Link> make_link(const Plan& plan, std::uint32_t number, Environment& environment) {
  switch (plan.key.kind) {
    case LinkKind::shovel: return make_shovel_link(plan, number, environment);
    case LinkKind::exchange: return make_exchange_link(plan, number, environment);
    case LinkKind::queue: return make_queue_link(plan, number, environment);
    default: return make_migration_link(plan, number, environment);
  }
}

}  // namespace

Conditions conditions_of(const cluster::ClusterView& view, bool is_serving) {
  Conditions conditions{is_serving && !view.is_shutting_down};
  if (view.raft.leader) return conditions;
  std::size_t missing = 0;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.id == view.identity.self || view.reaches(node.id)) return;
    if (view.outages.is_stopped(node) && view.catalog.node_count() == 2) return conditions.ended.push_back(node.id);
    ++missing;
  });
  // Nodes that have ended may have started again behind a partition.
  conditions.is_cut_off = missing != 0 && !view.is_majority_reachable() && view.catalog.node_count() > 2;
  return conditions;
}

void Supervisor::tick(const Conditions& conditions, const Now& now) {
  environment_.now = now;
  if (conditions.is_cut_off != conditions_.is_cut_off)
    yield_at_ = conditions.is_cut_off && !mutant("run_links_in_minority") ? now.instant_ms + kCutOffGrace_ms : kNever;
  const bool must_yield = yield_at_ <= now.instant_ms;
  needs_pass_ |= conditions != conditions_ || must_yield != has_yielded_;
  conditions_ = conditions;
  has_yielded_ = must_yield;
  WorkBudget work;
  work.refill(kTickUnits);
  continue_pass(work);
  for (work.refill(kTickUnits); !work.spent() && !timers_.empty() && timers_.begin()->first <= now.instant_ms;) {
    const std::uint32_t number = timers_.extract(timers_.begin()).value().second;
    running_.at(number).due_at = kNever;
    step(number);
    work.spend(kLinkStepUnits);
  }
}

Instant Supervisor::deadline() const {
  if (planner_ || passes_ < awaited_pass_) return environment_.now.instant_ms;
  return std::min({needs_pass() ? next_pass_at_ : kNever, has_yielded_ ? kNever : yield_at_,
                   timers_.empty() ? kNever : timers_.begin()->first});
}

// ---- planning ----

std::uint64_t Supervisor::plan_soon() { return awaited_pass_ = passes_ + (planner_ ? 1 : 0) + (needs_pass() ? 1 : 0); }

void Supervisor::continue_pass(const WorkBudget& work) {
  const std::int64_t spent_before = WorkBudget::spent_by_thread();
  if (!planner_) {
    if (passes_ >= awaited_pass_ && (!needs_pass() || environment_.now.instant_ms < next_pass_at_)) return;
    std::vector<NodeId> nodes;
    environment_.catalog.for_each_node([&](const broker::NodeDefinition& node) {
      if (broker::takes_new_queues(node) && std::ranges::count(conditions_.ended, node.id) == 0)
        nodes.push_back(node.id);
    });
    planner_.emplace(environment_.catalog, std::move(nodes), [this](Plan plan) { on_plan(std::move(plan)); });
    planned_version_ = environment_.catalog.version();
    needs_pass_ = false;
  }
  const bool is_complete = planner_->step(work);
  pass_units_ += WorkBudget::spent_by_thread() - spent_before;
  if (is_complete) end_pass();
}

void Supervisor::on_plan(Plan plan) {
  Entry& entry = entries_[plan.key];
  if (entry.pass == passes_ + 1) return;  // a set names the upstream twice
  if (entry.pass == 0 || entry.plan.version != plan.version) entry.planned_at = environment_.now.wall_s;
  entry.plan = std::move(plan);
  entry.pass = passes_ + 1;
  entry.is_removed = false;
  reconcile(entry);
}

void Supervisor::end_pass() {
  planner_.reset();
  ++passes_;
  next_pass_at_ =
      environment_.now.instant_ms + kShortestPassPause_ms + std::exchange(pass_units_, 0) / kPassUnitsPerPauseMs;
  for (auto at = entries_.begin(); at != entries_.end();) {
    Entry& entry = at->second;
    entry.is_removed = entry.pass != passes_;
    if (entry.is_removed) reconcile(entry);
    at = entry.is_removed && entry.number == 0 ? entries_.erase(at) : std::next(at);
  }
  const auto waits = [this](const auto& one) { return lacks_cluster_name(one.second.plan); };
  if (conditions_.is_serving && std::ranges::any_of(entries_, waits)) commit_cluster_name();
}

// Each node has its own default, but the queue at the upstream must keep its name when another node takes over.
bool Supervisor::lacks_cluster_name(const Plan& plan) const {
  return plan.key.kind == LinkKind::exchange && environment_.catalog.cluster_name().empty();
}

void Supervisor::commit_cluster_name() {
  constexpr Instant kRepeat_ms = 200;
  bool is_first = true;
  environment_.catalog.for_each_node(
      [&](const broker::NodeDefinition& node) { is_first &= node.id >= self_ || !broker::takes_new_queues(node); });
  if (!is_first) return;
  environment_.effects.emplace_back(broker::Command(broker::SetClusterName{environment_.default_cluster_name}));
  needs_pass_ = true;
  next_pass_at_ += kRepeat_ms;
}

bool Supervisor::must_run(const Entry& entry) const {
  return conditions_.is_serving && !has_yielded_ && !entry.is_removed && !lacks_cluster_name(entry.plan) &&
         entry.plan.node == self_ && entry.plan.settings() != nullptr;
}

void Supervisor::reconcile(Entry& entry) {
  if (entry.number == 0) {
    if (!must_run(entry)) return;
    entry.number = ++last_number_;
    running_[entry.number].link = make_link(entry.plan, entry.number, environment_);
  } else if (Link& link = *running_.at(entry.number).link; link.is_stopping()) {
    return;
  } else if (!must_run(entry) || link.plan().version != entry.plan.version) {
    link.stop(entry.is_removed && conditions_.is_serving);
  } else {
    link.on_planned(entry.plan);
  }
  schedule(entry.number, environment_.now.instant_ms);
}

// ---- links ----

template <class Input>
void Supervisor::feed(SocketId socket, const Now& now, const Input& input) {
  environment_.now = now;
  const auto found = running_.find(static_cast<std::uint32_t>(socket >> 32));
  if (found == running_.end()) return;
  input(*found->second.link);
  step(found->first);
}

void Supervisor::on_bytes(SocketId socket, std::string_view bytes, const Now& now) {
  feed(socket, now, [&](Link& link) { link.on_bytes(socket, bytes); });
}

void Supervisor::on_written(SocketId socket, ByteBuffer buffer, const Now& now) {
  feed(socket, now, [&](Link& link) { link.on_written(socket, std::move(buffer)); });
}

void Supervisor::on_closed(SocketId socket, std::string reason, const Now& now) {
  feed(socket, now, [&](Link& link) { link.on_closed(socket, std::move(reason)); });
}

void Supervisor::restart(const LinkKey& key, const Now& now) {
  if (const auto found = entries_.find(key); found != entries_.end())
    feed(SocketId{found->second.number} << 32, now, [](Link& link) { link.restart(); });
}

void Supervisor::step(std::uint32_t number) {
  Running& running = running_.at(number);
  environment_.held_bytes_max = std::min(kHeldBytesOfLink, kHeldBytesOfNode / running_.size());
  running.link->step();
  if (!running.link->has_stopped()) return schedule(number, running.link->deadline());
  const auto entry = entries_.find(running.link->plan().key);
  timers_.erase({running.due_at, number});
  running_.erase(number);
  entry->second.number = 0;
  entry->second.is_removed ? void(entries_.erase(entry)) : reconcile(entry->second);
}

void Supervisor::schedule(std::uint32_t number, Instant at) {
  Instant& due_at = running_.at(number).due_at;
  if (at >= due_at) return;
  timers_.erase({std::exchange(due_at, at), number});
  timers_.emplace(at, number);
}

// ---- status ----

bool Supervisor::visit(LinkKey& cursor, const WorkBudget& work, const Visitor& visitor) const {
  for (auto at = entries_.upper_bound(cursor); at != entries_.end(); ++at) {
    if (work.spent()) return false;
    cursor = at->first;
    const Entry& entry = at->second;
    WorkBudget::spend_from_all(kStatusUnits * (1 + entry.plan.queues.size()));
    if (entry.is_removed) continue;
    if (const Link* link = entry.number == 0 ? nullptr : running_.at(entry.number).link.get();
        link && !link->is_stopping()) {
      visitor(link->status(), link, entry.plan);
      continue;
    }
    LinkStatus status{
        .plan = entry.plan, .is_here = entry.plan.node == self_ || !entry.plan.node, .changed_at = entry.planned_at};
    if (!entry.plan.node) status.reason = "no node can run it: all are down or in maintenance";
    if (has_yielded_) status.reason = "this node does not reach a majority of the cluster";
    if (const auto* error = std::get_if<std::string>(&entry.plan.definition)) status.reason = *error;
    if (!status.reason.empty()) status.state = LinkState::terminated;
    visitor(status, nullptr, entry.plan);
  }
  return true;
}

}  // namespace warren::shovel
