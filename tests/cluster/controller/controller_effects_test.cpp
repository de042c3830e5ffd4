#include "cluster/controller/controller_effects.hpp"

#include <doctest/doctest.h>

namespace warren::controller_effects_test {

using namespace warren::cluster;

TEST_CASE("later effects follow earlier ones") {
  ControllerEffects effects;
  CHECK(effects.empty());
  ControllerEffects later;
  later.log_lines = {"one"};
  effects.append(std::move(later));
  ControllerEffects last;
  last.log_lines = {"two"};
  last.peers_changed = true;
  effects.append(std::move(last));
  REQUIRE(effects.log_lines.size() == 2);
  CHECK(effects.log_lines.back().text == "two");
  CHECK(effects.peers_changed);
  CHECK_FALSE(effects.empty());
}

TEST_CASE("a component knows the number of its proposal before the proposal is made") {
  StepEffects effects(4);
  CHECK(effects.propose({broker::AddVhost{"v"}}) == 5);
  CHECK(effects.propose({broker::AddVhost{"w"}}) == 6);
  CHECK(effects.commands.size() == 2);
}

}  // namespace warren::controller_effects_test
