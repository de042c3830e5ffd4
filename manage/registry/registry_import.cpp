#include "manage/registry/registry_import.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <type_traits>

#include "base/fair_share.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/checks.hpp"

namespace warren::manage {
namespace {

using registry::ServiceKind;
using registry::VhostUsage;

// `record`: null: there is none.
template <class Record>
VhostUsage usage_of(const Record* record) {
  if (record == nullptr) return {};
  const std::uint64_t bytes = registry::size_of(*record);
  constexpr bool kIsValue = std::is_same_v<Record, registry::Value>;
  return {.bytes = bytes,
          .value_bytes = kIsValue ? bytes : 0,
          .values = kIsValue,
          .instances = std::is_same_v<Record, registry::Registration>};
}

void fail_on(ObjectReader& object, const registry::MaybeError& error) {
  if (error) object.fail(error->text);
}

registry::Real read_real(ObjectReader& object, std::string_view name, double fallback) {
  const JsonValue& value = object.value(name);
  if (value.is_number()) return registry::Real::of(value.to_number<double>());
  if (!value.is_null()) object.fail(fmt::format("'{}' must be a number", name));
  return registry::Real::of(fallback);
}

registry::Metadata read_labels(ObjectReader& object) {
  registry::Metadata metadata;
  for (const auto& [key, value] : object.map("metadata")) {
    if (!value.is_string()) {
      object.fail("the values of 'metadata' must be strings");
      return metadata;
    }
    metadata.push_back({std::string(key), std::string(value.get_string())});
  }
  return metadata;
}

registry::Instance read_instance_fields(ObjectReader& object) {
  const std::int64_t port = object.number("port", -1);
  if (port != static_cast<std::uint16_t>(port)) object.fail("'port' must be from 0 to 65535");
  registry::Instance instance{
      {object.text("ip"), static_cast<std::uint16_t>(port), object.text("cluster", registry::kDefaultCluster)},
      read_real(object, "weight", 1),
      !object.flag("enabled", true),
      !object.flag("healthy", true),
      read_labels(object)};
  fail_on(object, registry::check(instance));
  return instance;
}

}  // namespace

void RegistryImport::read(ObjectReader& object, std::string vhost) {
  const std::string kind = object.text("kind");
  registry::Name name{std::move(vhost), object.text("group", registry::kDefaultGroup), object.text("name")};
  if (kind == "config") return read_config(object, std::move(name));
  fail_on(object, registry::check_service_name(name));
  if (target_ != nullptr)
    fail_on(object, registry::check_metadata_size(read_labels(object), target_->settings().metadata_bytes_max));
  if (name == registry::broker_service()) object.fail("this service name is reserved for the broker's own nodes");
  if (kind == "service") return read_service(object, std::move(name));
  if (kind == "instance") return read_instance(object, std::move(name));
  if (kind == "override") return read_override(object, std::move(name));
  object.fail("'kind' must be config, service, instance or override");
}

void RegistryImport::read_config(ObjectReader& object, registry::Name name) {
  fail_on(object, registry::check_value_name(name));
  check_unique(object, name);
  std::string content = object.text("content");
  if (target_ != nullptr && content.size() > target_->settings().value_bytes_max)
    return object.fail(
        fmt::format("the content is too long: registry.value_size_max is {}", target_->settings().value_bytes_max));
  WorkBudget::spend_from_all(content.size());
  registry::Value value = registry::make_value(std::move(name), std::move(content), object.text("type", {}));
  value.application = object.text("application", {});
  fail_on(object, registry::check(value));
  const registry::ValuePtr former = store().values().find(value.name);
  if (former && former->content == value.content && former->type == value.type &&
      former->application == value.application)
    return;
  const std::string vhost = value.name.vhost;
  const VhostUsage usage = usage_of(&value);
  add(object, registry::SetValue{std::move(value)}, vhost, usage, usage_of(former.get()));
}

void RegistryImport::read_service(ObjectReader& object, registry::Name name) {
  check_unique(object, name);
  registry::ServiceSettings settings{0, std::move(name), ServiceKind::any, read_real(object, "protect_threshold", 0),
                                     read_labels(object)};
  if (object.has("ephemeral")) {
    settings.kind = object.flag("ephemeral", false) ? ServiceKind::ephemeral : ServiceKind::persistent;
    check_kind(object, settings.service, settings.kind);
  }
  fail_on(object, registry::check(settings));
  const registry::Service* service = find_service(settings.service);
  const registry::ServiceSettings* former = service != nullptr && service->settings ? &*service->settings : nullptr;
  if (former != nullptr && (settings.kind == ServiceKind::any || settings.kind == former->kind) &&
      former->protect_threshold == settings.protect_threshold && former->metadata == settings.metadata)
    return;
  add(object, registry::SetService{settings}, settings.service.vhost, usage_of(&settings), usage_of(former));
}

void RegistryImport::read_instance(ObjectReader& object, registry::Name name) {
  registry::Registration added{0, std::move(name), registry::Lifetime::persistent, {}, {read_instance_fields(object)}};
  registry::Instance& instance = added.instances.front();
  check_unique(object, added.service, instance.address);
  check_kind(object, added.service, ServiceKind::persistent);
  const registry::Registration* former = store().services().find(added.service, instance.address);
  // The probes know better than the file.
  if (former != nullptr && target_->settings().has_probes) instance.is_unhealthy = former->instances[0].is_unhealthy;
  if (former != nullptr && former->instances == added.instances) return;
  add(object, registry::Register{added}, added.service.vhost, usage_of(&added), usage_of(former));
}

void RegistryImport::read_override(ObjectReader& object, registry::Name name) {
  registry::Override values{0, std::move(name), read_instance_fields(object)};
  const registry::Address& address = values.instance.address;
  check_unique(object, values.service, address);
  if (!seen_.contains({"instance", values.service, address}))
    return object.fail("an override must come after its instance in the file");
  const registry::Service* service = find_service(values.service);
  const bool replaces = service != nullptr && service->overrides.contains(address);
  const registry::Override* former = replaces ? &service->overrides.at(address) : nullptr;
  if (replaces && object.error().empty()) {
    // The registry merges the metadata of overrides.
    const registry::Metadata labels = std::exchange(values.instance.metadata, former->instance.metadata);
    for (const auto& [key, value] : labels) registry::set_label(values.instance.metadata, key, value);
    fail_on(object, registry::check(values.instance));
    if (former->instance == values.instance) return;
  }
  add(object, registry::SetOverride{values}, values.service.vhost, usage_of(&values), usage_of(former));
}

void RegistryImport::check_unique(ObjectReader& object, const registry::Name& name, const registry::Address& address) {
  if (!seen_.emplace(object.text("kind"), name, address).second) object.fail("this entry appears twice in the file");
}

void RegistryImport::check_kind(ObjectReader& object, const registry::Name& name, ServiceKind kind) {
  const registry::Service* service = find_service(name);
  const ServiceKind present = service != nullptr ? service->kind() : ServiceKind::any;
  if (kinds_.try_emplace(name, kind).first->second != kind || (present != ServiceKind::any && present != kind))
    object.fail(fmt::format("the service accepts only {} instances",
                            kind == ServiceKind::persistent ? "ephemeral" : "persistent"));
}

void RegistryImport::add(ObjectReader& object, registry::Call call, const std::string& vhost, const VhostUsage& added,
                         const VhostUsage& former) {
  calls_.push_back(std::move(call));
  if (target_ == nullptr) return;
  if (!total_)
    total_ = {store().bytes(), store().values().bytes(), store().values().all().size(),
              store().services().instance_count()};
  VhostUsage& own = usage_by_vhost_.try_emplace(vhost, store().usage_of({vhost, {}, {}})).first->second;
  // The file may add vhosts.
  const bool is_shared =
      catalog_.vhost_count() > 1 || catalog_.find_vhost(vhost) == nullptr || usage_by_vhost_.size() > 1;
  const auto count = [&](std::uint64_t VhostUsage::*field, std::string_view setting, std::uint64_t limit,
                         std::uint64_t shown) {
    std::uint64_t& total = *total_.*field;
    total += added.*field - former.*field;
    own.*field += added.*field - former.*field;
    if (added.*field <= former.*field) return;
    if (total > limit)
      fail_on(object, registry::limit_error(setting, shown));
    else if (is_shared && exceeds_fair_share(own.*field, total, limit))
      fail_on(object, registry::share_error(setting, shown));
  };
  const registry::Limits& most = target_->settings().limits;
  count(&VhostUsage::values, "registry.values_max", most.values, most.values);
  count(&VhostUsage::instances, "registry.instances_max", most.instances, most.instances);
  count(&VhostUsage::bytes, "registry.size_max", most.bytes, most.bytes);
  count(&VhostUsage::value_bytes, registry::kValuesPart, registry::value_bytes_max(most), most.bytes);
}

const registry::Service* RegistryImport::find_service(const registry::Name& name) const {
  const auto found = store().services().all().find(name);
  return found == store().services().all().end() ? nullptr : &found->second;
}

}  // namespace warren::manage
