#include "tests/sim/cluster/registry/registry_client.hpp"
#include "shard/control/registry_host.hpp"

#include <algorithm>
#include <utility>

namespace warren::sim::multi_node {
namespace {

using registry::Lifetime;
using registry::Name;

const Name kBeatingService{"/", "g", "beating"};
const Name kPersistentService{"/", "g", "persistent"};
const Name kConnectedServices[] = {{"/", "g", "a"}, {"/", "g", "b"}, {std::string(kPassingVhost), "g", "c"}};
const Name kComparedValue{"/", "g", "compared"};
const Name kRemovedValue{"/", "g", "removed"};
const Name kPassingValue{std::string(kPassingVhost), "g", "passing"};

bool have_equal_instances(const registry::InstanceList& one, const registry::InstanceList& other) {
  return std::ranges::equal(one.instances, other.instances, [](const auto& a, const auto& b) { return *a == *b; });
}

bool has_connection(const registry::RegistryStore& store, const Name& service, const Member& node,
                    registry::ClientId client) {
  const auto found = store.services().all().find(service);
  return found != store.services().all().end() &&
         found->second.registrations.contains({{node.identity.self, node.identity.incarnation, client}, {}});
}

}  // namespace

RegistryClient::RegistryClient(RegistryScene& scene, std::uint16_t port, std::uint64_t seed)
    : scene_(scene), port_(port), rng_(seed) {
  for (const Name& service : kConnectedServices) registrations_[service], subscriptions_[service];
  for (const Name& service : {kBeatingService, kPersistentService}) subscriptions_[service];
  for (const Name& value : {kComparedValue, kRemovedValue, kPassingValue}) listeners_[value];
}

void RegistryClient::connect(Member& node) {
  node_ = &node;
  id_ = ++scene_.numbers;
  scene_.sim.log("client {} connects to {} as {}", port_, node.identity.name, id_);
  for (auto& [service, one] : registrations_) one.progress = one.is_wanted ? Progress::due : Progress::done;
  for (auto& [service, one] : subscriptions_) one = {.accepted = one.accepted};
  for (auto& [value, one] : listeners_) one = {.md5 = one.md5};
  if (beat_registration_ == Progress::sent) beat_registration_ = Progress::due;
}

void RegistryClient::disconnect() {
  scene_.sim.log("client {} is disconnected", port_);
  node_ = nullptr;
  unsent_.clear();
  pending_.clear();
}

// ---- requests ----

void RegistryClient::send(registry::Call call, OnResponse on_response) {
  pending_.emplace(++scene_.numbers, std::move(on_response));
  unsent_.emplace_back(
      registry::Request{id_, scene_.numbers, {.user = access::Principal::of_operator()}, {}, std::move(call)});
}

void RegistryClient::on(const registry::Response& response) {
  const auto request = pending_.extract(response.id);
  if (!request) return scene_.sim.fail("a request gets one response", "client {} gets another one", port_);
  request.mapped()(response.outcome);
}

std::vector<registry::Input> RegistryClient::act(bool may_change) {
  for (std::uint64_t left = may_change ? rng_.below(3) : 0; left > 0; --left) change_something();
  for (auto& [service, registration] : registrations_) keep_up(service, registration);
  for (auto& [value, listener] : listeners_) keep_up(value, listener);
  for (auto& [service, subscription] : subscriptions_)
    if (std::exchange(subscription.is_due, false))
      send(registry::Subscribe{service},
           [&one = subscription](const registry::Outcome& outcome) { one.is_due = !outcome; });
  if (beats_) beat();
  return std::exchange(unsent_, {});
}

registry::Instance RegistryClient::instance(registry::Metadata metadata) const {
  return {.address = {"h", port_, "c"}, .metadata = std::move(metadata)};
}

void RegistryClient::change_something() {
  const Name& service = kConnectedServices[rng_.below(std::size(kConnectedServices))];
  const std::uint64_t number = ++scene_.numbers;
  const auto unchecked = [this](registry::Call call) { send(std::move(call), [](const registry::Outcome&) {}); };
  switch (rng_.below(12)) {
    case 0:
    case 1: return change({kComparedValue}, false, listeners_[kComparedValue].md5);
    case 2: return change({kRemovedValue}, rng_.one_in(2));
    case 3: return change({{"/", "g", std::to_string(number)}}, false);  // no later change hides its loss
    case 4: return change({kPersistentService, static_cast<std::uint16_t>(1 + rng_.below(6))}, rng_.one_in(3));
    case 5: return unchecked(registry::SetValue{registry::make_value(kPassingValue, std::to_string(number), "")});
    case 6: return unchecked(registry::SetOverride{{0, service, instance({{"n", std::to_string(number)}})}});
    case 7:
      if (rng_.one_in(2)) return unchecked(registry::DeleteService{service});
      return unchecked(registry::SetService{{0, service}});
    case 8:
      if (!beats_ || rng_.one_in(8)) beats_ = !beats_;
      return;
    default:
      if (Registration& one = registrations_[service]; one.progress != Progress::sent)
        one = {!one.is_wanted, Progress::due};
  }
}

// ---- values and persistent instances ----

void RegistryClient::change(const RegistryKey& key, bool removes, std::string expected_md5) {
  const std::string content = removes ? "" : std::to_string(++scene_.numbers);
  registry::Instance added = instance({{"content", content}});
  added.address.port = key.port;
  registry::Call call = registry::RemoveValue{key.name};
  if (key.port == 0 && !removes) call = registry::SetValue{registry::make_value(key.name, content, ""), expected_md5};
  if (key.port != 0 && removes) call = registry::Deregister{key.name, Lifetime::persistent, added.address};
  if (key.port != 0 && !removes) call = registry::Register{{0, key.name, Lifetime::persistent, {}, {added}}};
  const std::size_t number = scene_.changes.on_sent(key, content, std::move(expected_md5), *node_);
  send(std::move(call), [this, key, number](const registry::Outcome& outcome) {
    scene_.changes.on_response(number, outcome, *node_);
    if (outcome) read(key, number);
  });
}

void RegistryClient::read(const RegistryKey& key, std::size_t change) {
  send(key.port == 0 ? registry::Call(registry::GetValue{key.name}) : registry::GetInstances{key.name},
       [this, key, change](const registry::Outcome& outcome) {
         if (!outcome && outcome.error().status != registry::Status::not_found) return;
         const std::string content = !outcome        ? ""
                                     : key.port == 0 ? std::get<registry::ValuePtr>(*outcome)->content
                                                     : key.content_in(*std::get<registry::ListPtr>(*outcome));
         scene_.changes.check_read(change, content, *node_);
       });
}

void RegistryClient::on(const Name& value) { listeners_.at(value).is_due = true; }

void RegistryClient::keep_up(const Name& value, Listener& listener) {
  if (std::exchange(listener.is_stale, false))
    return send(registry::GetValue{value}, [&listener](const registry::Outcome& outcome) {
      if (outcome) listener.md5 = std::get<registry::ValuePtr>(*outcome)->md5;
      if (!outcome && outcome.error().status == registry::Status::not_found) listener.md5.clear();
      listener.is_due = true;
    });
  if (!std::exchange(listener.is_due, false)) return;
  send(registry::Listen{{{value, listener.md5}}}, [&listener](const registry::Outcome& outcome) {
    listener.is_due |= !outcome;
    listener.is_stale = outcome && !std::get<registry::StaleValues>(*outcome).indexes.empty();
  });
}

// ---- ephemeral instances ----

void RegistryClient::keep_up(const Name& service, Registration& registration) {
  if (registration.progress == Progress::done &&
      registration.is_wanted != has_connection(node_->shard->registry()->store(), service, *node_, id_))
    scene_.sim.fail("a connection has its instances or is evicted", "{} {} that of client {} in {}",
                    node_->identity.name, registration.is_wanted ? "lacks" : "still has", port_, service.name);
  if (registration.progress != Progress::due) return;
  registration.progress = Progress::sent;
  registry::Call call = registry::Deregister{service};
  if (registration.is_wanted) call = registry::Register{{0, service, Lifetime::connection, {}, {instance()}}};
  send(std::move(call), [&registration](const registry::Outcome& outcome) {
    registration.progress = outcome ? Progress::done : Progress::due;
  });
}

void RegistryClient::beat() {
  const Micros now = scene_.sim.now;
  if (beat_registration_ == Progress::done)
    return send(registry::Beat{kBeatingService, instance()}, [this, now](const registry::Outcome& outcome) {
      if (outcome) on_beat(std::get<registry::BeatAnswer>(*outcome).is_known, now);
    });
  if (std::exchange(beat_registration_, Progress::sent) == Progress::sent) return;
  const registry::Instance added = instance({{"preserved.heart.beat.interval", "100"},
                                             {"preserved.heart.beat.timeout", std::to_string(scene_.removal_ms / 2)},
                                             {"preserved.ip.delete.timeout", std::to_string(scene_.removal_ms)}});
  send(registry::Register{{0, kBeatingService, Lifetime::beats, {}, {added}}},
       [this, now, generation = node_->controller()->generation().id](const registry::Outcome& outcome) {
         scene_.sim.log("client {} {} its instance with beats", port_, outcome ? "has registered" : "cannot register");
         beat_registration_ = outcome ? Progress::done : Progress::due;
         is_steady_ = outcome.ok();
         registered_in_ = generation;
         registered_by_ = node_->controller()->status().applied;
         beat_at_ = now;
       });
}

void RegistryClient::on_beat(bool is_known, Micros sent_at) {
  if (beat_registration_ != Progress::done) return;
  const cluster::Controller& controller = *node_->controller();
  scene_.sim.log("client {} beats at {}{}", port_, node_->identity.name, is_known ? "" : ", which lacks its instance");
  is_steady_ &= scene_.sim.now - beat_at_ <= scene_.beat_gap_max && controller.generation().id == registered_in_ &&
                controller.status().applied >= registered_by_;
  beat_at_ = std::max(beat_at_, sent_at);
  ++scene_.cluster.counts[is_steady_ ? "registry: steady beats" : "registry: other beats"];
  if (!is_known && is_steady_)
    scene_.sim.fail("an instance that keeps beating stays", "{} lacks that of client {}", node_->identity.name, port_);
  // The leader may have proposed the removal during the gap. That has no effect on a new registration.
  if (!is_known || !is_steady_) beat_registration_ = Progress::due;
}

// ---- lists ----

void RegistryClient::on(const registry::ListPtr& list) {
  Subscription& one = subscriptions_.at(list->service);
  const std::uint64_t generation = catalog_generation(*node_);
  scene_.sim.log("client {} gets {} instances of {} with time {}", port_, list->instances.size(), list->service.name,
                 list->time_ms);
  const registry::ListPtr& first =
      scene_.lists.try_emplace({generation, list->service, list->time_ms}, list).first->second;
  const bool is_not_later = one.received && one.received_in == generation && list->time_ms <= one.received->time_ms;
  if (!have_equal_instances(*first, *list) || (is_not_later && !have_equal_instances(*one.received, *list)))
    scene_.sim.fail("a later list has a greater time", "{} changes {} at time {}", node_->identity.name,
                    list->service.name, list->time_ms);
  one.received = list;
  one.received_in = generation;
  if (!one.accepted || list->time_ms > one.accepted->time_ms) one.accepted = list;
}

// ---- the end ----

std::string RegistryClient::difference(const Member& leader) const {
  const registry::RegistryStore& store = leader.shard->registry()->store();
  const auto exists = [&](const Name& name) { return leader.shard->catalog().find_vhost(name.vhost) != nullptr; };
  const auto text = [&](std::string_view what, const Name& name) {
    return fmt::format("client {} {} {}", port_, what, name.name);
  };
  if (node_ == nullptr || !pending_.empty()) return fmt::format("client {} waits", port_);
  for (const auto& [service, one] : registrations_)
    if (exists(service) && one.is_wanted != has_connection(store, service, *node_, id_))
      return text(one.is_wanted ? "is missing in" : "is still in", service);
  const registry::Registration* beating = store.services().find(kBeatingService, instance().address);
  if (beats_ ? beating == nullptr || beating->instances.front().is_unhealthy : beating != nullptr)
    return text(beats_ ? "beats, and is not healthy in" : "is silent, and still in", kBeatingService);
  for (const auto& [service, one] : subscriptions_)
    if (exists(service) && (!one.accepted || !have_equal_instances(*one.accepted, *store.list(service))))
      return text("has an old list of", service);
  for (const auto& [name, one] : listeners_)
    if (const registry::ValuePtr value = store.values().find(name);
        exists(name) && one.md5 != (value ? value->md5 : ""))
      return text("has an old value of", name);
  return {};
}

}  // namespace warren::sim::multi_node
