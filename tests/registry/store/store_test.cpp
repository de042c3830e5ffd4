#include "registry/store/store.hpp"

#include <doctest/doctest.h>

#include <map>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {
namespace {

void fill_store(Rig& rig) {
  rig.apply(registration(1, Lifetime::beats));
  rig.apply(registration(2, Lifetime::connection, {NodeId(1), 7, 3}));
  rig.apply(SetOverride{{0, named("shop"), instance_at(1)}});
  rig.apply(SetService{{0, named("shop")}});
  for (const char* text : {"a", "b"}) rig.apply(value_of(text));
}

}  // namespace

TEST_CASE("a snapshot of the registry, and its writes, each restore the whole store") {
  Rig rig;
  CHECK(rig.store.snapshot().empty());
  fill_store(rig);
  std::map<std::string, std::string> disk;
  for (const broker::DefinitionWrite& write : rig.store.take_changes().writes)
    write.erased ? (void)disk.erase(write.key) : (void)(disk[write.key] = write.value);
  RegistryStore from_disk, from_snapshot;
  for (const auto& [key, record] : disk) CHECK(from_disk.restore(record));
  CHECK(from_snapshot.read_snapshot(rig.store.snapshot()));
  for (const RegistryStore* copy : {&from_disk, &from_snapshot}) {
    CHECK(copy->snapshot() == rig.store.snapshot());
    CHECK(copy->bytes() == rig.store.bytes());
    CHECK(copy->all_writes().size() == disk.size());
  }
  CHECK_FALSE(RegistryStore().read_snapshot({"x"}));
}

TEST_CASE("a deleted vhost takes its services and values along, and gets no new ones") {
  Rig rig;
  fill_store(rig);
  rig.change(broker::DeleteVhost{"/"});
  rig.store.drop_vhost("/");
  CHECK(rig.apply(value_of("c")));
  CHECK(rig.store.all_writes().size() == 1);
  CHECK(rig.store.bytes() == 0);
}

TEST_CASE("a later list has a greater time, whatever the clocks say") {
  Rig rig;
  rig.apply(registration(1, Lifetime::beats));
  const WallMillis before = rig.store.list(named("shop"))->time_ms;
  rig.apply(registration(2, Lifetime::beats));
  CHECK(rig.store.list(named("shop"))->time_ms > before);
}

}  // namespace warren::registry::testing
