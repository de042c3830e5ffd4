#include "registry/node/probes.hpp"

#include <doctest/doctest.h>

#include <map>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {

TEST_CASE("a persistent instance is unhealthy after three failed probes, and healthy after one success") {
  Rig rig;
  rig.view.runs_probes = true;
  rig.call(registration(1, Lifetime::persistent));
  const auto is_healthy_after = [&](bool is_reachable) {
    rig.pass(Probes::kProbeEach_ms + Expiry::kCheckEach_ms);
    const std::vector<Probe> probes = rig.take<Probe>();
    REQUIRE(probes.size() == 1);
    rig.registry.add(ProbeResult{probes.front().registration, is_reachable});
    rig.run();
    return !rig.store.list(named("shop"))->instances.at(0)->is_unhealthy;
  };
  CHECK(is_healthy_after(false));
  CHECK(is_healthy_after(false));
  CHECK_FALSE(is_healthy_after(false));
  CHECK(is_healthy_after(true));
}

TEST_CASE("the number of open probes is bounded") {
  Rig rig;
  rig.view.runs_probes = true;
  for (std::uint16_t port = 0; port <= Probes::kOpenMax; ++port) rig.apply(registration(port, Lifetime::persistent));
  rig.pass(2 * Probes::kProbeEach_ms);
  CHECK(rig.take<Probe>().size() == Probes::kOpenMax);
}

TEST_CASE("a vhost with many instances leaves the others an equal share of the probes") {
  Rig rig;
  rig.view.runs_probes = true;
  for (const char* vhost : {"/", "other"})
    for (std::uint16_t port = 0; port < Probes::kOpenMax; ++port) {
      Register instance = registration(port, Lifetime::persistent);
      instance.registration.service.vhost = vhost;
      rig.apply(instance);
    }
  rig.pass(2 * Probes::kProbeEach_ms);
  std::map<std::string, std::size_t> counts;
  for (const Probe& probe : rig.take<Probe>()) ++counts[probe.vhost];
  CHECK(counts["/"] == Probes::kOpenMax / 2);
  CHECK(counts["other"] == Probes::kOpenMax / 2);
}

}  // namespace warren::registry::testing
