#include "mirror/catch_up_budget.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <vector>

namespace warren::catch_up_budget_test {

using mirror::CatchUpBudget;
using Queues = std::vector<QueueId>;

constexpr NodeId kReturning{2};
constexpr NodeId kAnother{3};

TEST_CASE("catch-ups that find the budget used up get their turns in order") {
  const std::size_t limit = 100;
  CatchUpBudget budget(limit);
  std::optional<CatchUpBudget::Share> share(std::in_place);
  CHECK(budget.may_read(QueueId(1), kReturning));
  share->set(budget, kReturning, limit);
  for (const std::uint64_t queue : {2, 3, 2}) CHECK_FALSE(budget.may_read(QueueId(queue), kReturning));
  CHECK_FALSE(budget.has_turns());
  SUBCASE("after an ack") { share->set(budget, kReturning, limit - 1); }
  SUBCASE("after the end of a mirror") { share.reset(); }
  CHECK(budget.has_turns());
  CHECK(budget.take_turns() == Queues{QueueId(2)});
  CHECK_FALSE(budget.may_read(QueueId(1), kReturning));
  CHECK(budget.may_read(QueueId(2), kReturning));
  CHECK(budget.take_turns() == Queues{QueueId(3)});
  CHECK(budget.take_turns() == Queues{QueueId(1)});
  CHECK_FALSE(budget.has_turns());
}

TEST_CASE("a node that does not ack leaves one read at a time to every other node") {
  const std::size_t limit = 100;
  CatchUpBudget budget(limit);
  CatchUpBudget::Share stuck;
  stuck.set(budget, kReturning, 2 * limit);
  CHECK(budget.may_read(QueueId(1), kAnother));
  CatchUpBudget::Share read;
  read.set(budget, kAnother, 1);
  CHECK_FALSE(budget.may_read(QueueId(1), kAnother));
  read.set(budget, kAnother, 0);
  CHECK(budget.take_turns() == Queues{QueueId(1)});
}

}  // namespace warren::catch_up_budget_test
