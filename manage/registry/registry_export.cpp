#include "manage/registry/registry_export.hpp"

#include <utility>

#include "manage/protocol/limits.hpp"
#include "manage/registry/registry_rows.hpp"

namespace warren::manage {
namespace {

constexpr std::uint64_t kVisitedServiceUnits = 10;
constexpr std::uint64_t kExportedRecordUnits = 500;

JsonMap registry_definition(std::string_view kind, const registry::Name& name) {
  return {{"kind", kind}, {"group", name.group}, {"name", name.name}};
}

JsonMap settings_definition(const registry::ServiceSettings& settings) {
  JsonMap definition = registry_definition("service", settings.service);
  if (settings.kind != registry::ServiceKind::any)
    definition["ephemeral"] = settings.kind == registry::ServiceKind::ephemeral;
  definition["protect_threshold"] = settings.protect_threshold.value();
  definition["metadata"] = metadata_map(settings.metadata);
  return definition;
}

JsonMap instance_definition(std::string_view kind, const registry::Name& service, const registry::Instance& instance) {
  JsonMap definition = registry_definition(kind, service);
  definition["ip"] = instance.address.host;
  definition["port"] = instance.address.port;
  definition["cluster"] = instance.address.cluster;
  definition["weight"] = instance.weight.value();
  definition["enabled"] = !instance.is_disabled;
  if (instance.is_unhealthy) definition["healthy"] = false;
  definition["metadata"] = metadata_map(instance.metadata);
  return definition;
}

}  // namespace

JsonMap config_definition(const registry::Value& value) {
  JsonMap definition = registry_definition("config", value.name);
  definition["type"] = value.type;
  if (!value.application.empty()) definition["application"] = value.application;
  definition["content"] = value.content;
  return definition;
}

bool RegistryExport::write_some(const registry::RegistryStore& store, const Write& write) {
  work_.refill(limits::kStepUnits);
  if (!has_all_services_) {
    const auto& services = store.services().all();
    for (auto at = services.lower_bound(next_); at != services.end(); ++at) {
      if (at->first != next_) next_instance_.reset();
      if (work_.spent() || !write_service(at->first, at->second, write)) {
        next_ = at->first;
        return false;
      }
      work_.spend(kVisitedServiceUnits);
    }
    has_all_services_ = true;
    next_ = {};
  }
  const auto& values = store.values().all();
  for (auto at = values.lower_bound(next_); at != values.end(); ++at) {
    if (work_.spent()) {
      next_ = at->first;
      return false;
    }
    write(config_definition(*at->second), at->first.vhost);
    work_.spend(kExportedRecordUnits + at->second->content.size());
  }
  return true;
}

bool RegistryExport::write_service(const registry::Name& name, const registry::Service& service, const Write& write) {
  if (service.settings && !next_instance_) {
    write(settings_definition(*service.settings), name.vhost);
    work_.spend(kExportedRecordUnits);
  }
  if (service.kind() != registry::ServiceKind::persistent) return true;
  const auto& all = service.registrations;
  for (auto at = next_instance_ ? all.lower_bound(*next_instance_) : all.begin(); at != all.end(); ++at) {
    if (work_.spent()) {
      next_instance_ = at->first;
      return false;
    }
    const registry::Instance& instance = at->second->instances.front();
    write(instance_definition("instance", name, instance), name.vhost);
    if (const auto found = service.overrides.find(instance.address); found != service.overrides.end())
      write(instance_definition("override", name, found->second.instance), name.vhost);
    work_.spend(kExportedRecordUnits);
  }
  return true;
}

}  // namespace warren::manage
