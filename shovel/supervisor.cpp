#include "shovel/supervisor.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "cluster/controller/controller.hpp"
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
constexpr std::size_t kFormerQueuesMax = 16;  // of one shovel
constexpr std::size_t kRunningCleanupsMax = 8;
// The pause doubles with each failure, so the attempts last for about three hours.
constexpr Instant kFirstCleanupPause_ms = 5000;
constexpr int kCleanupAttemptsMax = 12;

std::unique_ptr<Link> make_link(const Plan& plan, std::uint32_t number, Environment& environment) {
  switch (plan.key.kind) {
    case LinkKind::shovel: return make_shovel_link(plan, number, environment);
    case LinkKind::exchange: return make_exchange_link(plan, number, environment);
    case LinkKind::queue: return make_queue_link(plan, number, environment);
    default: return make_migration_link(plan, number, environment);
  }
}

// Whether the voters that have no contact with this node, in either direction, are enough to mark it down. A port that
// refuses connections is no exception: behind it, they may all be running.
bool may_be_outvoted(const cluster::ClusterView& view) {
  const raft::Configuration& group = view.raft.configuration;
  const auto missing = std::ranges::count_if(group.members(), [&](const raft::Member& member) {
    if (!member.voter || member.id == view.identity.self) return false;
    return !view.reaches(member.id) || view.catalog.peer(member.id).is_missing() ||
           view.detector.reachability(member.id, view.identity.self) == cluster::Reachability::unreachable;
  });
  return static_cast<std::size_t>(missing) >= group.majority();
}

// Whether the catalog can change while one node is cut off.
bool has_majority_without_one(const broker::Catalog& catalog, NodeId self) {
  return catalog.node_count() > 1 && !cluster::find_partner(catalog, self);
}

bool share_a_source(const LinkSettings& one, const LinkSettings& other) {
  return std::ranges::find_first_of(one.sources, other.sources, {}, &Uri::shown, &Uri::shown) != one.sources.end();
}

// Requires: the first source of the plan is this cluster.
bool has_local_queue(const broker::Catalog& catalog, const Plan& plan) {
  const broker::VhostDefinition* vhost = catalog.find_vhost(plan.settings()->sources.front().vhost);
  return vhost != nullptr && catalog.find_queue(vhost->id, plan.own_queue) != nullptr;
}

}  // namespace

Conditions conditions_of(const cluster::Controller& controller, bool is_serving, Instant now) {
  // For the delay of the last messages that the node has received.
  constexpr Instant kMargin_ms = 300;
  const cluster::ClusterView view = controller.view();
  const cluster::DetectorSettings& timeouts = view.detector.settings();
  Conditions conditions{
      .is_serving = is_serving && !view.is_shutting_down,
      .is_cut_off = may_be_outvoted(view) ||
                    (has_majority_without_one(view.catalog, view.identity.self) && controller.may_be_replaced(now)),
      .has_leader = static_cast<bool>(view.raft.leader),
      .yields_within_ms =
          timeouts.down_after_ms + 2 * timeouts.heartbeat_ms + Supervisor::kConditionsEach_ms + kMargin_ms};
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.id == view.identity.self) return;
    if (node.may_return && !view.outages.seems_gone(node)) conditions.absent.push_back(node.id);
    if (node.id == view.partner() && !view.raft.leader && view.outages.is_stopped(node.id))
      conditions.stopped_peer = node.id;
  });
  return conditions;
}

void Supervisor::set_conditions(const Conditions& conditions) {
  const Instant now = environment_.now.instant_ms;
  if (starts_held_until_ && *starts_held_until_ <= now) {
    starts_held_until_.reset();
    needs_pass_ = true;
  }
  if (conditions == conditions_) return;
  const auto is_new = [this](NodeId node) { return std::ranges::count(conditions_.absent, node) == 0; };
  const bool could_run_links = conditions_.is_serving && !has_yielded_;
  has_yielded_ = conditions.is_cut_off || (has_yielded_ && !conditions.has_leader);
  // A node that returns gets its links back from other ones. These learn of that at once, unless they were cut off a
  // moment before.
  const bool has_returned = !could_run_links && conditions.is_serving && !has_yielded_ &&
                            has_majority_without_one(environment_.catalog, self_);
  if (has_returned || std::ranges::any_of(conditions.absent, is_new))
    starts_held_until_ = now + conditions.yields_within_ms;
  conditions_ = conditions;
  needs_pass_ = true;
  // The next pass may be far away, if there are many links.
  for (auto& [number, running] : running_) {
    if (running.link->is_stopping() || running.cleanup) continue;
    if (Entry& entry = entries_.at(running.link->plan().key); !must_run(entry)) reconcile(entry);
  }
}

void Supervisor::tick(const Conditions& conditions, const Now& now) {
  environment_.now = now;
  set_conditions(conditions);
  WorkBudget work;
  work.refill(kTickUnits);
  continue_pass(work);
  start_cleanups();
  for (work.refill(kTickUnits); !work.spent() && !timers_.empty() && timers_.begin()->first <= now.instant_ms;) {
    const std::uint32_t number = timers_.extract(timers_.begin()).value().second;
    running_.at(number).due_at = kNever;
    step(number);
    work.spend(kLinkStepUnits);
  }
}

Instant Supervisor::deadline() const {
  if (planner_ || passes_ < awaited_pass_) return environment_.now.instant_ms;
  return std::min({needs_pass() ? next_pass_at_ : kNever, starts_held_until_.value_or(kNever), next_cleanup_at(),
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
      if (broker::takes_new_queues(node) && node.id != conditions_.stopped_peer) nodes.push_back(node.id);
    });
    planner_.emplace(environment_.catalog, environment_.cluster_id, std::move(nodes),
                     [this](Plan plan) { on_plan(std::move(plan)); });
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
  if (plan.settings() != nullptr) track_queues(entry, plan);
  // As for a node that returns: the former one may be cut off, and not know of the change.
  const bool is_taken_from_running_node =
      plan.node == self_ && entry.plan.node != self_ && environment_.catalog.node_running(entry.plan.node);
  if (is_taken_from_running_node && has_majority_without_one(environment_.catalog, self_))
    starts_held_until_ = environment_.now.instant_ms + conditions_.yields_within_ms;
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
    if (entry.is_removed) {
      release_queues(entry);
      reconcile(entry);
    }
    at = entry.is_removed && entry.number == 0 ? entries_.erase(at) : std::next(at);
  }
  const auto waits = [this](const auto& one) { return lacks_cluster_name(one.second.plan); };
  if (conditions_.is_serving && std::ranges::any_of(entries_, waits)) commit_cluster_name();
}

// The default name changes when the oldest node is removed, but the queue at the upstream must keep its name.
bool Supervisor::lacks_cluster_name(const Plan& plan) const {
  return plan.key.kind == LinkKind::exchange && environment_.catalog.cluster_name().empty();
}

void Supervisor::commit_cluster_name() {
  constexpr Instant kRepeat_ms = 200;
  bool is_first = true;
  environment_.catalog.for_each_node(
      [&](const broker::NodeDefinition& node) { is_first &= node.id >= self_ || !broker::takes_new_queues(node); });
  if (!is_first) return;
  environment_.effects.emplace_back(broker::Command(broker::SetClusterName{std::string(environment_.cluster_name())}));
  needs_pass_ = true;
  next_pass_at_ += kRepeat_ms;
}

bool Supervisor::must_run(const Entry& entry) const {
  return conditions_.is_serving && !must_yield(entry.plan) && !entry.is_removed && !lacks_cluster_name(entry.plan) &&
         entry.plan.node == self_ && entry.plan.settings() != nullptr;
}

void Supervisor::reconcile(Entry& entry) {
  if (entry.number == 0) {
    if (!must_run(entry) || (starts_held_until_ && entry.plan.bound_to != self_)) return;
    entry.number = ++last_number_;
    running_[entry.number].link = make_link(entry.plan, entry.number, environment_);
  } else if (Link& link = *running_.at(entry.number).link; link.is_stopping()) {
    return;
  } else if (!must_run(entry) || link.plan().version != entry.plan.version) {
    link.stop();
  } else {
    link.on_planned(entry.plan);
  }
  schedule(entry.number, environment_.now.instant_ms);
}

// ---- queues that are left behind ----

// A queue that may still be wanted is left to the operator: another URI may lead to the same broker, and the messages
// of a federated exchange should not be lost by set_cluster_name.
void Supervisor::track_queues(Entry& entry, Plan& next) {
  if (const std::optional<Plan>& former = entry.with_queue) {
    const bool is_same_queue =
        former->own_queue == next.own_queue && share_a_source(*former->settings(), *next.settings());
    if (is_same_queue && former->version == next.version) return track_former_queues(entry, next);
    if (!is_same_queue && next.key.kind == LinkKind::shovel)
      entry.with_former_queues.push_back(*former);
    else if (!is_same_queue)
      report_abandoned_queue(entry, *former);
  }
  entry.with_queue = next.own_queue.empty() ? std::nullopt : std::optional(next);
  track_former_queues(entry, next);
}

// A change of a shovel's exchange or key deletes no message: the next link empties the former queue. It does so itself,
// and not a cleanup beside it, so that the definition can change back at any time.
void Supervisor::track_former_queues(Entry& entry, Plan& next) {
  std::vector<Plan>& formers = entry.with_former_queues;
  std::erase_if(formers, [&](const Plan& former) {
    if (share_a_source(*former.settings(), *next.settings())) return former.own_queue == next.own_queue;
    report_abandoned_queue(entry, former);
    return true;
  });
  if (formers.size() > kFormerQueuesMax) formers.erase(formers.begin());
  for (const Plan& former : formers) {
    const ShovelEnd& source = std::get<ShovelDefinition>(former.definition).source;
    next.former_queues.push_back({former.own_queue, *source.exchange, source.key.value_or("")});
  }
}

void Supervisor::report_abandoned_queue(const Entry& entry, const Plan& former) {
  if (entry.plan.node != self_) return;
  environment_.effects.emplace_back(
      LogLine(fmt::format("{}: its former queue '{}' remains on {}; delete it unless it is still in use",
                          subject_of(former.key), former.own_queue, former.settings()->sources.front().shown),
              LogLevel::warning, LogCategory::federation));
}

void Supervisor::release_queues(Entry& entry) {
  for (Plan& former : std::exchange(entry.with_former_queues, {})) release_queue(entry, std::move(former));
  if (std::optional<Plan> last = std::exchange(entry.with_queue, std::nullopt)) release_queue(entry, *std::move(last));
}

// Every node sees the change, and the one that had the link acts on it. That node may be about to fail, so the other
// ones look later whether a queue in this cluster is still there. A node that does not serve may be applying old
// entries.
void Supervisor::release_queue(const Entry& entry, Plan former) {
  if (!conditions_.is_serving) return;
  if (const auto* upstream = std::get_if<Upstream>(&former.definition); upstream != nullptr && upstream->keeps_queue)
    return;
  former.node = entry.plan.node;
  const bool is_responsible = former.node == self_;
  if (!is_responsible && !former.settings()->sources.front().is_local()) return;
  cleanups_.emplace(environment_.now.instant_ms + (is_responsible ? 0 : kFirstCleanupPause_ms),
                    Cleanup{std::move(former)});
}

Instant Supervisor::next_cleanup_at() const {
  const bool may_start = conditions_.is_serving && !has_yielded_ && running_cleanups_ < kRunningCleanupsMax;
  return may_start && !cleanups_.empty() ? cleanups_.begin()->first : kNever;
}

void Supervisor::start_cleanups() {
  while (next_cleanup_at() <= environment_.now.instant_ms) {
    Cleanup cleanup = std::move(cleanups_.extract(cleanups_.begin()).mapped());
    if (!must_clean_up(cleanup.plan)) continue;
    if (cleanup.plan.node != self_ && !has_local_queue(environment_.catalog, cleanup.plan)) continue;
    Running& running = running_[++last_number_];
    running.link = make_cleanup_link(cleanup.plan, last_number_, environment_);
    running.cleanup = std::move(cleanup);
    ++running_cleanups_;
    schedule(last_number_, environment_.now.instant_ms);
  }
}

// The definition may have been set again, or an upstream may have got another name.
bool Supervisor::must_clean_up(const Plan& former) const {
  const Uri& source = former.settings()->sources.front();
  if (source.is_local() && environment_.catalog.find_vhost(source.vhost) == nullptr) return false;
  if (former.own_queue.size() > limits::kShortStringBytesMax) return false;  // it was never declared
  const LinkKey first{former.key.kind, former.key.vhost, former.key.name};
  for (auto at = entries_.lower_bound(first); at != entries_.end() && at->first.name == first.name; ++at) {
    const std::optional<Plan>& present = at->second.with_queue;
    if (!present || present->own_queue != former.own_queue) continue;
    // A federated exchange has a queue of the same name at each of its upstreams.
    if (first.kind == LinkKind::shovel || share_a_source(*present->settings(), *former.settings())) return false;
  }
  return true;
}

void Supervisor::repeat_cleanup(Cleanup cleanup) {
  const Instant pause_ms = kFirstCleanupPause_ms << cleanup.attempts;
  const bool is_last_attempt = ++cleanup.attempts == kCleanupAttemptsMax;
  environment_.effects.emplace_back(LogLine(
      fmt::format("{}: cannot delete its former queue '{}' at {}; {}", subject_of(cleanup.plan.key),
                  cleanup.plan.own_queue, cleanup.plan.settings()->sources.front().shown,
                  is_last_attempt ? "delete it manually" : fmt::format("trying again in {} s", pause_ms / 1000)),
      LogLevel::warning, LogCategory::federation));
  if (!is_last_attempt) cleanups_.emplace(environment_.now.instant_ms + pause_ms, std::move(cleanup));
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
  if (running.cleanup && !must_clean_up(running.cleanup->plan)) running.link->stop();
  running.link->step();
  // A cleanup gives its turn to the next one instead of reconnecting.
  if (running.cleanup && running.link->has_failed()) running.link->stop();
  if (!running.link->has_stopped()) return schedule(number, running.link->deadline());
  timers_.erase({running.due_at, number});
  Running stopped = std::move(running_.extract(number).mapped());
  if (stopped.cleanup) {
    --running_cleanups_;
    if (stopped.link->has_failed()) repeat_cleanup(*std::move(stopped.cleanup));
    return;
  }
  const auto entry = entries_.find(stopped.link->plan().key);
  entry->second.number = 0;
  if (entry->second.is_removed)
    entries_.erase(entry);
  else
    reconcile(entry->second);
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
    if (must_yield(entry.plan)) status.reason = "this node cannot reach a majority of the cluster";
    if (const auto* error = std::get_if<std::string>(&entry.plan.definition)) status.reason = *error;
    if (!status.reason.empty()) status.state = LinkState::terminated;
    visitor(status, nullptr, entry.plan);
  }
  return true;
}

}  // namespace warren::shovel
