#include "broker/queue/consumers/window_reserve.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::window_reserve_test {

using namespace warren::broker;
using namespace warren::broker::testing;

namespace {

constexpr SessionRef kRemoteSession{SessionId(300), NodeId(2), 0};
// Each delivery of the fixture uses a whole window.
constexpr std::int64_t kWindowBytes = limits::kConsumerWindowBytes;
constexpr std::size_t kDeliveriesWithLoan = 1 + limits::kWindowLoanBytes / kWindowBytes;

// A queue with a backlog, and a reserve with one loan left.
struct Backlog {
  Backlog() {
    while (other_loans.size() + 1 < limits::kWindowLoansMax)
      other_loans.push_back(reserve.borrow(kRemoteSession, false));
    f.effects.window_reserve = &reserve;
    for (int i = 0; i < 20; ++i) f.publish(message("k", kWindowBytes - limits::kDeliveryOverheadBytes));
  }
  std::size_t take_deliveries() { return static_cast<std::size_t>(std::ranges::count(f.take_deliveries(), 'k')); }
  bool has_free_loan() { return reserve.borrow(kRemoteSession, false) != nullptr; }

  WindowReserve reserve{kConsumerSession.node};
  std::vector<WindowReserve::Loan> other_loans;
  QueueFixture f;
};

}  // namespace

TEST_CASE("only a consumer on another node or of a mirrored queue may borrow") {
  WindowReserve reserve(kConsumerSession.node);
  CHECK(reserve.borrow(kConsumerSession, false) == nullptr);
  CHECK(reserve.borrow(kConsumerSession, true) != nullptr);
  CHECK(reserve.borrow(kRemoteSession, false) != nullptr);
}

TEST_CASE("a consumer on another node gets one loan, and the next one only its own window") {
  Backlog backlog;
  backlog.f.consume(1, {.no_ack = true}, kRemoteSession);
  CHECK(backlog.take_deliveries() == kDeliveriesWithLoan);
  backlog.f.consume(2, {.no_ack = true}, kRemoteSession);
  CHECK(backlog.take_deliveries() == 1);
}

TEST_CASE("a consumer that keeps reading never has more in transit than its window and one loan") {
  Backlog backlog;
  backlog.other_loans.clear();
  const ConsumerHandle handle = backlog.f.consume(1, {.no_ack = true}, kRemoteSession);
  CHECK(backlog.take_deliveries() == kDeliveriesWithLoan);
  for (const std::size_t written : {std::size_t{1}, kDeliveriesWithLoan, std::size_t{2}}) {
    backlog.f.run(WindowUpdate{handle, static_cast<std::int64_t>(written) * kWindowBytes});
    CHECK(backlog.take_deliveries() == written);
  }
}

TEST_CASE("a loan returns to the reserve when the consumer no longer needs it") {
  Backlog backlog;
  const ConsumerHandle handle = backlog.f.consume(1, {.prefetch = 2}, kRemoteSession);
  REQUIRE(backlog.take_deliveries() == 2);
  backlog.f.run(WindowUpdate{handle, kWindowBytes});
  CHECK_FALSE(backlog.has_free_loan());
  SUBCASE("its own window covers the deliveries in transit") { backlog.f.run(WindowUpdate{handle, 1}); }
  SUBCASE("it is cancelled") { backlog.f.run(Cancel{kRemoteSession, kChannel, ConsumerId(1), handle}); }
  CHECK(backlog.has_free_loan());
}

}  // namespace warren::window_reserve_test
