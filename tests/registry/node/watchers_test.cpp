#include "registry/node/watchers.hpp"

#include <doctest/doctest.h>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {

TEST_CASE("the changes of a name during its pause give one push") {
  Watchers watchers;
  watchers.add(named("a"), 1, "app");
  int pushes = 0;
  for (Instant now = 0; now <= 100; ++now) {
    if (now < 50) watchers.on_changed(named("a"));
    watchers.take_due(now, [&](const Name&, const Watchers::Clients&) { return ++pushes, 100; });
  }
  CHECK(pushes == 2);
  CHECK(watchers.deadline() == kNever);
}

TEST_CASE("a client watches a bounded number of names, which end with it") {
  Watchers watchers;
  for (std::size_t i = 0; i < Watchers::kPerClientMax; ++i) watchers.add(named(std::to_string(i)), 1, "app");
  CHECK(watchers.add(named("more"), 1, "app"));
  CHECK_FALSE(watchers.add(named("0"), 1, "app"));
  CHECK_FALSE(watchers.add(named("0"), 2, "app"));
  watchers.remove(1);
  CHECK(watchers.size() == 1);
}

}  // namespace warren::registry::testing
