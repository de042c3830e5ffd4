#include "registry/node/expiry.hpp"

#include <algorithm>
#include <limits>

namespace warren::registry {
namespace {

constexpr std::size_t kCommandsPerCheckMax = 2000;

// Returns the time that `former` has for the key, or else `now`, and keeps it in `next`.
template <class Times>
Instant carry_over(const Times& former, Times& next, const typename Times::key_type& key, Instant now) {
  const auto found = former.find(key);
  return next[key] = found == former.end() ? now : found->second;
}

}  // namespace

void Expiry::on_beats(std::span<const RecordId> registrations, Instant now) {
  for (const RecordId id : registrations)
    if (const auto found = last_beat_.find(id); found != last_beat_.end()) found->second = now;
}

std::vector<Command> Expiry::check(const RegistryStore& store, const Settings& settings, const View& view) {
  const Instant now = view.now.instant_ms;
  const bool has_paused = now - std::exchange(checked_at_, now) > 3 * kCheckEach_ms;
  if (has_paused || !view.is_leader()) {
    last_beat_.clear();
    lost_since_.clear();
    unused_since_.clear();
  }
  std::vector<Command> commands;
  if (!view.is_leader()) return commands;
  std::vector<Connection> running;
  view.catalog.for_each_node([&](const broker::NodeDefinition& node) {
    if (node.running) running.push_back({node.id, node.incarnation});
  });
  // Beats are lost between the failure of a node or connection and the moment when the other nodes notice it.
  const bool have_routes_changed = running != running_ || view.unreachable != unreachable_;
  if (have_routes_changed || !view.gets_all_beats) last_beat_.clear();
  running_ = std::move(running);
  unreachable_ = view.unreachable;
  check_processes(store, settings.grace_ms, view, commands);
  check_beats(store, view, commands);
  check_overrides(store, now, commands);
  if (commands.size() > kCommandsPerCheckMax) commands.resize(kCommandsPerCheckMax);
  return commands;
}

void Expiry::check_beats(const RegistryStore& store, const View& view, std::vector<Command>& commands) {
  const auto& beating = store.services().of_addresses(Lifetime::beats);
  for (const auto& [id, registration] : beating) {
    const Instant unresponsive_ms = view.now.instant_ms - last_beat_.try_emplace(id, view.now.instant_ms).first->second;
    const Instance& instance = registration->instances.front();
    const BeatTimes times = beat_times(instance.metadata).value_or(BeatTimes());
    if (unresponsive_ms > times.removal_ms + BeatReports::kReportEach_ms)
      commands.emplace_back(SetHealth{id, Health::expired});
    else if (unresponsive_ms > times.unhealthy_ms + BeatReports::kReportEach_ms && !instance.is_unhealthy)
      commands.emplace_back(SetHealth{id, Health::unhealthy});
  }
  if (last_beat_.size() > beating.size())
    std::erase_if(last_beat_, [&](const auto& one) { return !beating.contains(one.first); });
}

void Expiry::check_processes(const RegistryStore& store, Instant grace_ms, const View& view,
                             std::vector<Command>& commands) {
  constexpr auto kLast = std::numeric_limits<std::uint64_t>::max();
  const auto& connected = store.services().of_connections();
  std::map<Connection, Instant> lost;
  for (auto at = connected.begin(); at != connected.end();) {
    const Connection process{at->first.first.node, at->first.first.incarnation};
    at = connected.upper_bound({{process.node, process.incarnation, kLast}, kLast});
    if (std::ranges::count(running_, process) != 0) continue;
    if (view.now.instant_ms - carry_over(lost_since_, lost, process, view.now.instant_ms) >= grace_ms)
      commands.emplace_back(EndConnection{process});
  }
  lost_since_ = std::move(lost);
}

void Expiry::check_overrides(const RegistryStore& store, Instant now, std::vector<Command>& commands) {
  std::map<RecordId, Instant> unused;
  for (const Name& name : store.services().overridden()) {
    const Service& service = store.services().all().at(name);
    for (const auto& [address, values] : service.overrides)
      if (!service.addresses.contains(address) &&
          now - carry_over(unused_since_, unused, values.id, now) >= kOverrideKept_ms)
        commands.emplace_back(ForgetOverride{name, address});
  }
  unused_since_ = std::move(unused);
}

void BeatReports::add(RecordId registration) {
  if (repeats_.size() < kReportedMax) repeats_[registration] = 3;
}

std::vector<RecordId> BeatReports::take(Instant now) {
  std::vector<RecordId> beats;
  if (now < deadline()) return beats;
  report_at_ = now + kReportEach_ms;
  for (auto at = repeats_.begin(); at != repeats_.end();) {
    beats.push_back(at->first);
    at = --at->second == 0 ? repeats_.erase(at) : std::next(at);
  }
  return beats;
}

}  // namespace warren::registry
