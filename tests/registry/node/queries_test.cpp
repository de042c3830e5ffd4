#include "registry/node/queries.hpp"

#include <doctest/doctest.h>

#include "tests/registry/rig.hpp"

namespace warren::registry::testing {

TEST_CASE("a search finds the values that match and that the user may read") {
  Rig rig;
  for (const char* name : {"app.yaml", "app.json", "db.yaml", "secret.yaml"}) rig.apply(value_of("a", {}, name));
  rig.change(broker::SetPermission{"/", "app", "", "", ":(app|db)"});
  const auto count = [&](std::string pattern, bool has_wildcards) {
    return rig.answer<Page<ValuePtr>>(SearchValues{{"/", "", std::move(pattern)}, has_wildcards}).total;
  };
  CHECK(count("", false) == 3);
  CHECK(count("*.yaml", true) == 2);
  CHECK(count("a*p*n", true) == 1);
  CHECK(count("*.yaml", false) == 0);
  CHECK(rig.answer<Page<ValuePtr>>(SearchValues{{"/", "", ""}, false, {1, 1}}).items.at(0)->name.name == "app.yaml");
  CHECK(rig.answer<Page<Namespace>>(ListNamespaces{}).total == 1);
}

TEST_CASE("a node without a leader serves its values, and never says that one is absent") {
  Rig rig;
  rig.call(value_of("a"));
  rig.view.leader = {};
  CHECK(rig.answer<ValuePtr>(GetValue{named("app")})->content == "a");
  CHECK(rig.refusal(GetValue{named("new")}) == Status::unavailable);
  CHECK(rig.answer<StaleValues>(Listen{{{named("new"), "md5"}}}).indexes.empty());
  CHECK(rig.refusal(value_of("b")) == Status::unavailable);
}

TEST_CASE("the nodes of the broker are a service that no client can change") {
  Rig rig;
  CHECK(ports_of(*rig.answer<ListPtr>(GetInstances{broker_service()})) == Ports{5672});
  CHECK(rig.answer<Page<ServiceSummary>>(ListServices{"/"}).items.at(0).service == broker_service());
  CHECK(rig.refusal(Register{{0, broker_service(), Lifetime::beats, {}, {instance_at(1)}}}) == Status::invalid);
}

}  // namespace warren::registry::testing
