#include <doctest/doctest.h>

#include "manage/registry/registry_export.hpp"
#include "manage/registry/registry_import.hpp"
#include "tests/registry/rig.hpp"

namespace warren::registry_definitions_test {

using namespace registry::testing;
using registry::Lifetime;

// Returns the first error, or runs the calls and returns their number.
std::string import_into(Rig& rig, const JsonList& entries) {
  manage::RegistryImport import(rig.catalog, &rig.registry);
  for (const JsonValue& entry : entries) {
    manage::ObjectReader object(entry, "entry");
    import.read(object, "/");
    if (!object.error().empty()) return object.error();
  }
  const std::deque<registry::Call> calls = import.take_calls();
  for (const registry::Call& call : calls) REQUIRE(rig.ask(call).ok());
  return std::to_string(calls.size());
}

std::string import_text(Rig& rig, std::string_view json) { return import_into(rig, read_json(json)->as_array()); }

JsonList export_from(const Rig& rig) {
  JsonList entries;
  manage::RegistryExport exporter;
  while (!exporter.write_some(rig.store, [&](JsonMap one, const std::string&) { entries.push_back(std::move(one)); })) {
  }
  return entries;
}

TEST_CASE("an export of the registry in steps has each definition once, and importing it again changes nothing") {
  Rig rig;
  rig.apply(registry::SetService{{0, named("shop"), registry::ServiceKind::persistent, registry::Real::of(0.5)}});
  for (std::uint16_t port = 1; port <= 500; ++port) {
    rig.apply(registration(port, Lifetime::persistent));
    rig.apply(value_of("text", {}, std::to_string(port)));
  }
  rig.apply(registry::SetOverride{{0, named("shop"), {at_port(7), registry::Real::of(2), true}}});
  rig.apply(registry::Register{{0, named("web"), Lifetime::beats, {}, {instance_at(80)}}});
  const JsonList entries = export_from(rig);
  CHECK(entries.size() == 1002);
  CHECK(import_into(rig, entries) == "0");
  Rig copy;
  CHECK(import_into(copy, entries) == "1002");
  CHECK((export_from(copy) == entries));
}

TEST_CASE("an import finds beforehand what the registry would refuse") {
  registry::Settings settings;
  settings.limits.instances = 1;
  settings.limits.bytes = 2000;
  settings.value_bytes_max = 3000;
  Rig rig(settings);
  rig.apply(registration(80, Lifetime::beats));
  const auto config = [&](std::size_t bytes) {
    return import_into(rig, {JsonMap{{"kind", "config"}, {"name", "c"}, {"content", std::string(bytes, 'x')}}});
  };
  CHECK(config(0) == "entry 'c': the content must not be empty");
  CHECK(config(2500) == "entry 'c': the registry is full: registry.size_max is 2000");
  CHECK(config(3001) == "entry 'c': the content is too long: registry.value_size_max is 3000");
  CHECK(import_text(rig, R"([{"kind":"instance","group":"G","name":"shop","ip":"h","port":1}])") ==
        "entry 'shop': the service accepts only ephemeral instances");
  CHECK(import_text(rig, R"([{"kind":"instance","name":"db","ip":"h","port":1}])") ==
        "entry 'db': the registry is full: registry.instances_max is 1");
  CHECK(import_text(rig, R"([{"kind":"instance","name":"db","ip":"h"}])") ==
        "entry 'db': 'port' must be from 0 to 65535");
  CHECK(import_text(rig, R"([{"kind":"override","name":"db","ip":"h","port":1}])") ==
        "entry 'db': an override must come after its instance in the file");
  CHECK(import_text(rig, R"([{"kind":"service","name":"warren-amqp"}])") ==
        "entry 'warren-amqp': this service name is reserved for the broker's own nodes");
  CHECK(import_text(rig, R"([{"kind":"queue","name":"q"}])").ends_with("config, service, instance or override"));
}

}  // namespace warren::registry_definitions_test
