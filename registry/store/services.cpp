#include "registry/store/services.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <vector>

#include "base/work_budget.hpp"

namespace warren::registry {
namespace {

Registrant registrant_of(const Registration& registration) {
  if (registration.lifetime == Lifetime::connection) return {registration.connection, {}};
  return {{}, registration.instances.front().address};
}

Error unknown_service(const Name& service) {
  return {Status::invalid, fmt::format("service {}@@{} does not exist", service.group, service.name),
          Error::Cause::unknown_service};
}

std::shared_ptr<const Instance> overridden_instance(const Instance& registered, const Instance& values) {
  auto instance = std::make_shared<Instance>(registered);
  instance->weight = values.weight;
  instance->is_disabled = values.is_disabled;
  for (const Label& label : values.metadata) set_label(instance->metadata, label.key, label.value);
  return instance;
}

// Must follow a change of the registrations or the override of the address.
void update_address(Service& service, const Address& address) {
  const auto found = service.addresses.find(address);
  if (found == service.addresses.end()) return;
  auto& [registered, listed] = found->second;
  if (registered.empty()) {
    service.addresses.erase(found);
    return;
  }
  listed = registered.rbegin()->second;
  if (const auto values = service.overrides.find(address); values != service.overrides.end())
    listed = overridden_instance(*listed, values->second.instance);
}

std::vector<std::shared_ptr<const Instance>> listed_instances(const Service& service) {
  constexpr std::uint64_t kInstanceUnits = 10;
  WorkBudget::spend_from_all(kInstanceUnits * service.addresses.size());
  std::vector<std::shared_ptr<const Instance>> listed;
  listed.reserve(service.addresses.size());
  for (const auto& [address, instances] : service.addresses) listed.push_back(instances.listed);
  return listed;
}

// The JSON of each instance has the names of its fields, and the name of its service twice.
std::uint64_t list_bytes_of(const Registration& registration) {
  constexpr std::uint64_t kFieldBytes = 100;
  const Name& service = registration.service;
  return size_of(registration) +
         registration.instances.size() * (kFieldBytes + 2 * (service.group.size() + service.name.size()));
}

}  // namespace

ServiceKind Service::kind() const {
  if (registrations.empty()) return settings ? settings->kind : ServiceKind::any;
  const bool is_persistent = registrations.begin()->second->lifetime == Lifetime::persistent;
  return is_persistent ? ServiceKind::persistent : ServiceKind::ephemeral;
}

// ---- registrations ----

MaybeError Services::apply(Register command, RecordWriter& writer) {
  Registration& added = command.registration;
  RegistrationPtr former;
  std::uint64_t list_bytes = list_bytes_of(added);
  if (const auto service = services_.find(added.service); service != services_.end()) {
    const bool is_persistent = added.lifetime == Lifetime::persistent;
    if (service->second.kind() == (is_persistent ? ServiceKind::ephemeral : ServiceKind::persistent))
      return Error{Status::invalid,
                   fmt::format("service {}@@{} accepts only {} instances", added.service.group, added.service.name,
                               is_persistent ? "ephemeral" : "persistent"),
                   Error::Cause::other_service_kind};
    const auto& registrations = service->second.registrations;
    if (const auto found = registrations.find(registrant_of(added)); found != registrations.end())
      former = found->second;
    list_bytes += service->second.list_bytes - (former ? list_bytes_of(*former) : 0);
  }
  if (list_bytes > kListBytesMax) return Error{Status::full, "the list of the service would be too long for clients"};
  const std::size_t replaced = former ? former->instances.size() : 0;
  if (added.instances.size() > replaced) {
    const std::size_t more = added.instances.size() - replaced;
    if (MaybeError error = writer.check_limit("registry.instances_max", writer.usage_of(added.service).instances + more,
                                              instance_count_ + more, writer.limits.instances))
      return error;
  }
  if (MaybeError error = writer.check_room(added.service, size_of(added), former ? size_of(*former) : 0)) return error;
  std::set<Address> addresses;
  for (const Instance& instance : added.instances) {
    writer.changes.events.push_back({"instance.registered", added.service, instance.address});
    if (former) addresses.insert(instance.address);
  }
  for (std::size_t i = 0; i < replaced; ++i)
    if (const Address& address = former->instances[i].address; !addresses.contains(address))
      writer.changes.events.push_back({"instance.deregistered", added.service, address});
  if (former) remove(former, writer);
  added.id = 0;
  writer.write(added);
  insert(std::move(added), writer);
  return {};
}

MaybeError Services::apply(const Deregister& command, RecordWriter& writer) {
  const auto service = services_.find(command.service);
  if (service == services_.end()) return {};
  const auto& registrations = service->second.registrations;
  const auto found = registrations.find(command.lifetime == Lifetime::connection ? Registrant(command.connection, {})
                                                                                 : Registrant({}, command.address));
  if (found != registrations.end() && found->second->lifetime == command.lifetime) deregister(found->second, writer);
  return {};
}

MaybeError Services::apply(const SetHealth& command, RecordWriter& writer) {
  const auto& index = beating_.contains(command.registration) ? beating_ : persistent_;
  const auto found = index.find(command.registration);
  if (found == index.end()) return {};
  if (command.health == Health::expired) {
    deregister(found->second, writer);
    return MaybeError();
  }
  Registration changed = *found->second;
  Instance& instance = changed.instances.front();
  const bool is_unhealthy = command.health == Health::unhealthy;
  if (std::exchange(instance.is_unhealthy, is_unhealthy) == is_unhealthy) return {};
  writer.changes.events.push_back(
      {is_unhealthy ? "instance.unhealthy" : "instance.healthy", changed.service, instance.address});
  remove(found->second, writer);
  writer.write(changed);
  insert(std::move(changed), writer);
  return {};
}

MaybeError Services::apply(const EndConnection& command, RecordWriter& writer) {
  const Connection& ended = command.connection;
  while (writer.ended_instances < EndConnection::kRemovedMax) {
    const auto next = connected_.lower_bound({ended, 0});
    if (next == connected_.end()) break;
    const Connection& of = next->first.first;
    if (ended != Connection{of.node, of.incarnation, ended.client == 0 ? 0 : of.client}) break;
    writer.ended_instances += next->second->instances.size();
    deregister(next->second, writer);
  }
  return {};
}

void Services::insert(Registration registration, RecordWriter& writer) {
  const auto added = std::make_shared<const Registration>(std::move(registration));
  Service& service = services_[added->service];
  service.registrations.emplace(registrant_of(*added), added);
  service.list_bytes += list_bytes_of(*added);
  for (const Instance& instance : added->instances) {
    service.addresses[instance.address].registered.try_emplace(added->id, added, &instance);
    update_address(service, instance.address);
  }
  if (added->lifetime == Lifetime::connection)
    connected_.emplace(std::pair(added->connection, added->id), added);
  else
    (added->lifetime == Lifetime::beats ? beating_ : persistent_).emplace(added->id, added);
  instance_count_ += added->instances.size();
  writer.add_usage(added->service, {.bytes = size_of(*added), .instances = added->instances.size()});
  on_changed(added->service, writer);
}

void Services::deregister(const RegistrationPtr& registration, RecordWriter& writer) {
  for (const Instance& instance : registration->instances)
    writer.changes.events.push_back({"instance.deregistered", registration->service, instance.address});
  remove(registration, writer);
}

void Services::remove(RegistrationPtr registration, RecordWriter& writer) {
  Service& service = services_.at(registration->service);
  service.registrations.erase(registrant_of(*registration));
  service.list_bytes -= list_bytes_of(*registration);
  for (const Instance& instance : registration->instances) {
    service.addresses[instance.address].registered.erase(registration->id);
    update_address(service, instance.address);
  }
  connected_.erase({registration->connection, registration->id});
  beating_.erase(registration->id);
  persistent_.erase(registration->id);
  instance_count_ -= registration->instances.size();
  writer.remove_usage(registration->service,
                      {.bytes = size_of(*registration), .instances = registration->instances.size()});
  writer.erase(registration->id);
  on_changed(registration->service, writer);
}

void Services::on_changed(const Name& name, RecordWriter& writer) {
  writer.changes.services.insert(name);
  const auto service = services_.find(name);
  service->second.list.reset();
  if (!service->second.overrides.empty()) {
    overridden_.insert(name);
    return;
  }
  overridden_.erase(name);
  if (!service->second.exists()) services_.erase(service);
}

// ---- overrides ----

MaybeError Services::apply(SetOverride command, RecordWriter& writer) {
  Override& added = command.values;
  const auto service = services_.find(added.service);
  if (service == services_.end() || !service->second.exists()) return unknown_service(added.service);
  const auto former = service->second.overrides.find(added.instance.address);
  const bool replaces = former != service->second.overrides.end();
  if (replaces) {
    Metadata merged = former->second.instance.metadata;
    for (const Label& label : added.instance.metadata) set_label(merged, label.key, label.value);
    added.instance.metadata = std::move(merged);
    if (MaybeError error = check(added.instance)) return error;
  }
  if (MaybeError error = writer.check_room(added.service, size_of(added), replaces ? size_of(former->second) : 0))
    return error;
  if (replaces) remove_override(added.service, added.instance.address, writer);
  writer.changes.events.push_back({"instance.overridden", added.service, added.instance.address});
  added.id = 0;
  writer.write(added);
  insert(std::move(added), writer);
  return {};
}

MaybeError Services::apply(const ForgetOverride& command, RecordWriter& writer) {
  const auto service = services_.find(command.service);
  if (service != services_.end() && service->second.overrides.contains(command.address) &&
      !is_registered(command.service, command.address))
    remove_override(command.service, command.address, writer);
  return {};
}

void Services::insert(Override values, RecordWriter& writer) {
  const Name name = values.service;
  writer.add_usage(name, {size_of(values)});
  const Address address = values.instance.address;
  services_[name].overrides.emplace(address, std::move(values));
  update_address(services_[name], address);
  on_changed(name, writer);
}

void Services::remove_override(const Name& service, const Address& address, RecordWriter& writer) {
  const auto removed = services_.at(service).overrides.extract(address);
  update_address(services_.at(service), removed.key());
  writer.remove_usage(removed.mapped().service, {size_of(removed.mapped())});
  writer.erase(removed.mapped().id);
  on_changed(removed.mapped().service, writer);
}

// ---- settings ----

MaybeError Services::apply(SetService command, RecordWriter& writer) {
  ServiceSettings& added = command.settings;
  const auto found = services_.find(added.service);
  Service* service = found != services_.end() && found->second.exists() ? &found->second : nullptr;
  if (service == nullptr && command.expect == Expect::present) return unknown_service(added.service);
  if (service != nullptr && command.expect == Expect::absent)
    return Error{Status::invalid, fmt::format("service {}@@{} exists", added.service.group, added.service.name),
                 Error::Cause::service_exists};
  const ServiceSettings* former = service != nullptr && service->settings ? &*service->settings : nullptr;
  if (MaybeError error = writer.check_room(added.service, size_of(added), former ? size_of(*former) : 0)) return error;
  added.id = former ? former->id : 0;
  if (former != nullptr) {
    if (added.kind == ServiceKind::any) added.kind = former->kind;
    writer.remove_usage(added.service, {size_of(*former)});
  }
  writer.changes.events.push_back({"service.set", added.service});
  writer.write(added);
  insert(std::move(added), writer);
  return {};
}

MaybeError Services::apply(const DeleteService& command, RecordWriter& writer) {
  const auto found = services_.find(command.service);
  if (found == services_.end() || !found->second.exists()) return unknown_service(command.service);
  if (!found->second.registrations.empty())
    return Error{Status::invalid, "the service has instances", Error::Cause::service_has_instances};
  writer.changes.events.push_back({"service.deleted", command.service});
  writer.remove_usage(command.service, {size_of(*found->second.settings)});
  writer.erase(found->second.settings->id);
  found->second.settings.reset();
  on_changed(command.service, writer);
  return {};
}

void Services::insert(ServiceSettings settings, RecordWriter& writer) {
  const Name name = settings.service;
  writer.add_usage(name, {size_of(settings)});
  services_[name].settings = std::move(settings);
  on_changed(name, writer);
}

void Services::drop_vhost(const std::string& vhost, RecordWriter& writer) {
  for (auto at = services_.lower_bound({vhost, {}, {}}); at != services_.end() && at->first.vhost == vhost;
       at = services_.lower_bound({vhost, {}, {}})) {
    const Service& service = at->second;
    if (!service.registrations.empty())
      remove(service.registrations.begin()->second, writer);
    else if (!service.overrides.empty())
      remove_override(at->first, service.overrides.begin()->first, writer);
    else
      (void)apply(DeleteService{at->first}, writer);
  }
}

void Services::renew_lists(RecordWriter& writer) {
  for (auto& [name, service] : services_) service.list.reset();
  writer.changes.renews_lists = true;
}

// ---- queries ----

ListPtr Services::list(const Name& name, WallMillis time_ms) const {
  const auto found = services_.find(name);
  if (found == services_.end())
    return std::make_shared<const InstanceList>(InstanceList{.service = name, .time_ms = time_ms});
  const Service& service = found->second;
  if (service.list == nullptr)
    service.list = std::make_shared<const InstanceList>(InstanceList{name, listed_instances(service),
                                                                     service.kind() == ServiceKind::persistent,
                                                                     service.exists(), service.settings, time_ms});
  return service.list;
}

const Registration* Services::find(const Name& service, const Address& address) const {
  const auto found = services_.find(service);
  if (found == services_.end()) return nullptr;
  const auto registration = found->second.registrations.find({{}, address});
  return registration == found->second.registrations.end() ? nullptr : registration->second.get();
}

bool Services::is_registered(const Name& service, const Address& address) const {
  const auto found = services_.find(service);
  return found != services_.end() && found->second.addresses.contains(address);
}

}  // namespace warren::registry
