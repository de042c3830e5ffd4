#include "registry/store/services.hpp"

#include <doctest/doctest.h>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {
namespace {

constexpr Connection kFirst{NodeId(1), 7, 1}, kSecond{NodeId(2), 8, 1};

}  // namespace

TEST_CASE("a connection has one registration per service") {
  Rig rig;
  rig.apply(registration(1, Lifetime::connection, kFirst));
  rig.apply(registration(2, Lifetime::connection, kFirst));
  CHECK(rig.ports() == Ports{2});
  rig.apply(Deregister{named("shop"), Lifetime::beats, at_port(2)});
  CHECK(rig.ports() == Ports{2});
  rig.apply(Deregister{named("shop"), Lifetime::connection, {}, kFirst});
  CHECK(rig.store.services().all().empty());
  CHECK(rig.store.bytes() == 0);
}

TEST_CASE("an address of two connections is listed once, until both have ended") {
  Rig rig;
  for (const Connection& connection : {kFirst, kSecond}) rig.apply(registration(1, Lifetime::connection, connection));
  CHECK(rig.ports() == Ports{1});
  rig.apply(EndConnection{kFirst});
  CHECK(rig.ports() == Ports{1});
  rig.apply(EndConnection{{kSecond.node, kSecond.incarnation}});
  CHECK(rig.ports().empty());
}

TEST_CASE("a service takes ephemeral or persistent instances, but not both") {
  Rig rig;
  rig.apply(registration(1, Lifetime::persistent));
  CHECK(rig.apply(registration(2, Lifetime::beats)).value().status == Status::invalid);
  CHECK(rig.apply(DeleteService{named("shop")}));
}

TEST_CASE("the expiry of a registration spares a later one of the same address") {
  Rig rig;
  rig.apply(registration(1, Lifetime::beats));
  const RecordId former = rig.store.services().find(named("shop"), at_port(1))->id;
  rig.apply(registration(1, Lifetime::beats));
  rig.apply(SetHealth{former, Health::expired});
  CHECK(rig.ports() == Ports{1});
}

TEST_CASE("an override wins over later registrations, and adds to their metadata") {
  Rig rig;
  Register added = registration(1, Lifetime::beats);
  added.registration.instances.front().metadata = {{"zone", "a"}, {"v", "1"}};
  rig.apply(added);
  rig.apply(SetOverride{{0, named("shop"), {at_port(1), Real::of(5), true, false, {{"v", "2"}}}}});
  rig.apply(added);
  rig.apply(ForgetOverride{named("shop"), at_port(1)});
  CHECK(*rig.store.list(named("shop"))->instances.at(0) ==
        Instance{at_port(1), Real::of(5), true, false, {{"zone", "a"}, {"v", "2"}}});
}

TEST_CASE("at the limit of instances a registration can be repeated, but not added") {
  Rig rig;
  rig.settings.limits.instances = 1;
  rig.apply(registration(1, Lifetime::beats));
  CHECK_FALSE(rig.apply(registration(1, Lifetime::beats)));
  CHECK(rig.apply(registration(2, Lifetime::beats)).value().status == Status::full);
}

TEST_CASE("one batch ends a bounded number of instances, and a list stays short enough for clients") {
  Rig rig;
  ClientId client = 0;
  for (MaybeError error; !error;) {
    Register batch = registration(0, Lifetime::connection, {NodeId(1), 7, ++client});
    batch.registration.service.name.assign(500, 's');
    batch.registration.instances.resize(kBatchInstancesMax, instance_at(1));
    error = rig.apply(batch);
  }
  CHECK(client == 8);
  rig.apply(EndConnection{{NodeId(1), 7}});
  CHECK(rig.store.services().instance_count() == 7 * kBatchInstancesMax - EndConnection::kRemovedMax);
}

}  // namespace warren::registry::testing
