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

TEST_CASE("a connection may hold memory for long only while there is enough") {
  InputBudget budget;
  InputShare first(budget), second(budget);
  CHECK(first.resize(kMessageBytesMax));
  for (const Instant now : {0, 5000}) CHECK_FALSE(first.is_overdue(now));
  CHECK(second.resize(kMessageBytesMax));
  CHECK(first.is_overdue(5000));
  CHECK_FALSE(second.is_overdue(5000));
}

}  // namespace warren::registry::nacos
