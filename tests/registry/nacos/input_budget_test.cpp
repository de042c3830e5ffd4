#include "registry/nacos/input_budget.hpp"

#include <doctest/doctest.h>

namespace warren::registry::nacos {

TEST_CASE("connections without a login cannot take the memory of those with one") {
  InputBudget budget;
  InputShare first(budget), second(budget), third(budget);
  CHECK(first.resize(kMessageBytesMax));
  CHECK(second.resize(kMessageBytesMax));
  CHECK_FALSE(third.resize(1 << 20));
  CHECK(third.resize(InputShare::kFreeBytes));
  third.on_login();
  CHECK(third.resize(1 << 20));
  CHECK_FALSE(third.resize(2 * kMessageBytesMax));
  first.on_login();
  CHECK(first.resize(0));
  CHECK(second.resize(0));
  CHECK(budget.before_login == InputBudget().before_login);
}

}  // namespace warren::registry::nacos
