#include "registry/node/expiry.hpp"

#include <doctest/doctest.h>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {

TEST_CASE("an instance without beats is unhealthy after 15 s and gone after 30 s, and a beat makes it healthy") {
  Rig rig;
  const auto is_unhealthy = [&] { return rig.store.list(named("shop"))->instances.at(0)->is_unhealthy; };
  rig.call(registration(1, Lifetime::beats));
  rig.pass(15'000);
  CHECK_FALSE(is_unhealthy());
  rig.pass(1500);
  CHECK(is_unhealthy());
  CHECK(rig.answer<BeatAnswer>(Beat{named("shop"), instance_at(1)}).is_known);
  CHECK_FALSE(is_unhealthy());
  rig.pass(30'000);
  CHECK(rig.ports() == Ports{1});
  rig.pass(1500);
  CHECK_FALSE(rig.answer<BeatAnswer>(Beat{named("shop"), instance_at(1)}).is_known);
}

TEST_CASE("no instance expires for a time in which its beats could not reach the leader") {
  Rig rig;
  rig.call(registration(1, Lifetime::beats));
  rig.pass(1000);
  SUBCASE("a pause") { rig.view.now.instant_ms += 60'000; }
  SUBCASE("no leader") {
    rig.view.leader = {};
    rig.pass(60'000);
  }
  SUBCASE("a node that no other one reaches") {
    rig.view.gets_all_beats = false;
    rig.pass(60'000);
  }
  SUBCASE("a connection that has just failed") {
    rig.pass(20'000);
    rig.view.unreachable = {NodeId(2)};
  }
  rig.view.leader = Rig::kProcess.node;
  rig.view.gets_all_beats = true;
  rig.pass(25'000);
  CHECK(rig.ports() == Ports{1});
}

TEST_CASE("an instance without beats expires while the leader reaches a node only through another one") {
  Rig rig;
  rig.call(registration(1, Lifetime::beats));
  rig.view.unreachable = {NodeId(2)};
  rig.pass(35'000);
  CHECK(rig.ports().empty());
}

TEST_CASE("the instances of a lost process stay for the grace period") {
  Rig rig;
  rig.apply(registration(1, Lifetime::connection, {Rig::kProcess.node, Rig::kProcess.incarnation - 1, 1}));
  rig.pass(rig.settings.grace_ms);
  CHECK(rig.ports() == Ports{1});
  rig.pass(1000);
  CHECK(rig.ports().empty());
}

TEST_CASE("an override is forgotten a minute after its instance") {
  Rig rig;
  rig.call(registration(1));
  rig.call(SetOverride{{0, named("shop"), instance_at(1)}});
  rig.pass(2 * Expiry::kOverrideKept_ms);
  rig.call(Deregister{named("shop")});
  rig.pass(Expiry::kOverrideKept_ms - 1000);
  CHECK(rig.store.bytes() != 0);
  rig.pass(2000);
  CHECK(rig.store.bytes() == 0);
}

TEST_CASE("a beat is in three reports") {
  BeatReports reports;
  reports.add(5);
  std::size_t count = 0;
  for (Instant now = 0; now < 10'000; now += 50) count += reports.take(now).size();
  CHECK(count == 3);
  CHECK(reports.deadline() == kNever);
}

}  // namespace warren::registry::testing
