#include "registry/node/registry.hpp"

#include <algorithm>
#include <utility>

#include "base/records.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/checks.hpp"

namespace warren::registry {
namespace {

constexpr std::uint64_t kInputUnits = 100;

// The ids of the registrations of each connection of the process.
std::map<ClientId, std::vector<RecordId>> registrations_of(const RegistryStore& store, const Connection& process) {
  std::map<ClientId, std::vector<RecordId>> found;
  const auto& connected = store.services().of_connections();
  for (auto at = connected.lower_bound({process, 0}); at != connected.end(); ++at) {
    const auto& [connection, id] = at->first;
    if (connection.node != process.node || connection.incarnation != process.incarnation) break;
    found[connection.client].push_back(id);
  }
  return found;
}

// Long lists for many subscribers are pushed less often.
Instant pause_after(const InstanceList& list, std::size_t subscribers) {
  return static_cast<Instant>(std::min<std::size_t>(500, (list.instances.size() + subscribers) / 20));
}

}  // namespace

void Registry::add(Input input) {
  if (std::optional<Response> refusal = inbox_.add(std::move(input)))
    effects_.outputs.emplace_back(*std::move(refusal));
}

void Registry::on(const ClientGone& gone, const View& view) {
  subscribers_.remove(gone.client);
  listeners_.remove(gone.client);
  if (registrants_.erase(gone.client) == 0) return;
  if (gone.was_sent_away || !view.is_serving)
    kept_until_[gone.client] = view.now.instant_ms + settings_.grace_ms;
  else
    propose_own(EndConnection{{view.process.node, view.process.incarnation, gone.client}});
}

void Registry::on(const ProbeResult& result, const View&) {
  if (const std::optional<SetHealth> change = probes_.on_result(result, store_.services())) propose_own(*change);
}

// ---- the store ----

void Registry::on_changed(const Changes& changes) {
  for (const Name& service : changes.services) subscribers_.on_changed(service);
  for (const Name& value : changes.values) listeners_.on_changed(value);
  if (changes.renews_lists) subscribers_.on_all_changed();
}

void Registry::on_applied(std::uint64_t number, const std::vector<MaybeError>& results) {
  for (Outbox* outbox : {&ephemeral_, &definitions_}) outbox->on_applied(number, results);
}

void Registry::on_completed(std::uint64_t number, const MaybeError& failure) {
  for (Outbox* outbox : {&ephemeral_, &definitions_}) outbox->on_completed(number, failure, effects_.outputs);
  wants_renewal_ |= failure && number == renewal_batch_;
}

void Registry::evict_all() {
  for (const auto& [client, user] : registrants_) effects_.outputs.emplace_back(Evict{client});
}

void Registry::evict_deleted_users(const broker::Catalog& catalog) {
  for (const auto& [client, user] : registrants_)
    if (!user.empty() && catalog.find_user(user) == nullptr) effects_.outputs.emplace_back(Evict{client});
}

void Registry::evict_from(const std::string& vhost, const Connection& process) {
  for (const auto& [key, registration] : store_.services().of_connections())
    if (const Connection& of = key.first;
        registration->service.vhost == vhost && Connection{of.node, of.incarnation} == process)
      effects_.outputs.emplace_back(Evict{of.client});
}

void Registry::renew_lists(WallMillis after_ms) {
  wants_renewal_ = settings_.is_on;
  renew_after_ms_ = std::max(renew_after_ms_, after_ms);
}

void Registry::on_replaced(const RegistryStore& former, const Connection& process) {
  if (former.time_ms() != 0) renew_lists(former.time_ms() + 1);
  subscribers_.on_all_changed();
  listeners_.on_all_changed();
  auto before = registrations_of(former, process);
  auto after = registrations_of(store_, process);
  for (const auto& [client, user] : registrants_)
    if (before[client] != after[client]) effects_.outputs.emplace_back(Evict{client});
}

ListPtr Registry::list(const Name& service, const View& view) {
  if (service != broker_service()) return store_.list(service);
  const std::vector<Instance> nodes = view.broker_instances();
  if (broker_list_ && std::ranges::equal(broker_list_->instances, nodes, {}, [](const auto& one) { return *one; }))
    return broker_list_;
  InstanceList changed{.service = service, .exists = true};
  for (const Instance& node : nodes) changed.instances.push_back(std::make_shared<const Instance>(node));
  changed.time_ms = std::max(view.wall_ms(), broker_list_ ? broker_list_->time_ms + 1 : 0);
  subscribers_.on_changed(service);
  return broker_list_ = std::make_shared<const InstanceList>(std::move(changed));
}

// ---- what is due ----

bool Registry::needs_checks() const {
  return store_.services().instance_count() != 0 || !store_.services().overridden().empty() ||
         subscribers_.size() != 0 || has_hidden_absence_ || wants_renewal_ || !kept_until_.empty();
}

Instant Registry::deadline() const {
  if (!inbox_.empty()) return 0;
  return std::min(
      {needs_checks() ? check_at_ : kNever, subscribers_.deadline(), listeners_.deadline(), reports_.deadline()});
}

Effects Registry::take_effects(const View& view) {
  const Instant now = view.now.instant_ms;
  WorkBudget work;
  for (work.refill(); !inbox_.empty() && !work.spent(); work.spend(kInputUnits))
    std::visit([&](auto&& any) { on(any, view); }, inbox_.take());
  effects_.beats = reports_.take(now);
  if (view.is_leader()) expiry_.on_beats(std::exchange(effects_.beats, {}), now);
  if (now >= check_at_ && needs_checks()) check(view);
  push_changes(view);
  for (Outbox* outbox : {&ephemeral_, &definitions_})
    if (std::optional<Batch> batch = outbox->take_batch(last_batch_ + 1)) {
      batch->time_ms = view.wall_ms();
      batch->limits = settings_.limits;
      effects_.proposals.push_back({++last_batch_, outbox == &definitions_, write_record(*batch)});
    }
  return std::exchange(effects_, {});
}

void Registry::check(const View& view) {
  check_at_ = view.now.instant_ms + Expiry::kCheckEach_ms;
  if (subscribers_.has(broker_service())) list(broker_service(), view);
  if (view.leader && std::exchange(has_hidden_absence_, false)) listeners_.on_all_changed();
  if (wants_renewal_) propose_renewal(view);
  std::erase_if(kept_until_, [&](const auto& kept) { return kept.second <= view.now.instant_ms; });
  const std::vector<Command> expired = expiry_.check(store_, settings_, view);
  if (!view.leader || ephemeral_.has_checks()) return;
  for (const Command& command : expired) propose_own(command, true);
  end_closed_connections(view);
  if (view.runs_probes) probes_.start_due(store_.services(), view.now.instant_ms, effects_.outputs);
}

void Registry::propose_renewal(const View& view) {
  if (!view.is_serving || !view.leader) return;
  wants_renewal_ = false;
  renewal_batch_ = ++last_batch_;
  const Batch batch{renewal_batch_, std::max(view.wall_ms(), renew_after_ms_), settings_.limits, {}, true};
  effects_.proposals.push_back({renewal_batch_, false, write_record(batch)});
}

// The first attempt may have failed, or have left some registrations.
void Registry::end_closed_connections(const View& view) {
  const auto& connected = store_.services().of_connections();
  for (auto at = connected.lower_bound({view.process, 0}); at != connected.end();) {
    const Connection connection = at->first.first;
    if (connection.node != view.process.node || connection.incarnation != view.process.incarnation) break;
    if (!registrants_.contains(connection.client) && !kept_until_.contains(connection.client))
      propose_own(EndConnection{connection}, true);
    at = connected.lower_bound({{connection.node, connection.incarnation, connection.client + 1}, 0});
  }
}

void Registry::push_changes(const View& view) {
  // A permission or the vhost may have gone since the client asked. If it only missed this push, it would keep an old
  // state when they return.
  const auto readers = [&](Subject subject, const Name& name, const Watchers::Clients& clients) {
    std::vector<ClientId> allowed;
    const std::string* allowed_user = nullptr;
    for (const auto& [client, user] : clients) {
      const bool is_known = allowed_user != nullptr && *allowed_user == user;
      if (!is_known && !access_.may(user, Permission::read, subject, name, view.catalog)) {
        effects_.outputs.emplace_back(Evict{client});
        continue;
      }
      allowed_user = &user;
      allowed.push_back(client);
    }
    return allowed;
  };
  subscribers_.take_due(view.now.instant_ms, [&](const Name& name, const Watchers::Clients& clients) {
    const ListPtr changed = list(name, view);
    effects_.outputs.emplace_back(ListPush{changed, readers(Subject::service, name, clients)});
    return pause_after(*changed, clients.size());
  });
  listeners_.take_due(view.now.instant_ms, [&](const Name& name, const Watchers::Clients& clients) {
    effects_.outputs.emplace_back(ValuePush{name, readers(Subject::config, name, clients)});
    return Instant{0};
  });
}

}  // namespace warren::registry
