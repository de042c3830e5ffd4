#include "shard/messages/message_inspector.hpp"

#include <doctest/doctest.h>

#include "tests/shard/messages/inspector_fixture.hpp"

namespace warren::message_inspector_test {

using namespace warren::shard::testing;

using enum manage::QueryKind;

TEST_CASE_FIXTURE(InspectorFixture, "browsing returns a cursor while more messages may follow") {
  CHECK(text_of(ask(browsing, {.count = 2}), "next") == "0.2");
  const JsonMap rest = ask(browsing, {.count = 2, .after_position = 2});
  CHECK(list_of(rest, "messages").size() == 1);
  CHECK(rest.at("next").is_null());
  CHECK(left() == 3);
}

TEST_CASE_FIXTURE(InspectorFixture, "a queue has one job at a time, which ends its batch before it is cancelled") {
  ask(job_start, {.destination = destination, .rate = 1});
  CHECK(ask(job_start, {.destination = destination}).contains(manage::kQueryError));
  ask(job_cancel);
  CHECK(job_state() == "running");
  reply<broker::PublishConfirmed>(1, 1);
  CHECK(job_state() == "cancelled");
  CHECK(left() == 2);
}

TEST_CASE_FIXTURE(InspectorFixture, "the jobs of one user keep no other user from starting one") {
  const auto starts = [&](int number) {
    source = host_queue(std::to_string(number));
    run(source, broker::Enqueue{broker::make_message("", "", amqp::kNoProperties, "", {}), {}, {}});
    return !ask(job_start, {.destination = destination}).contains(manage::kQueryError);
  };
  for (int number = 0; number <= 8; ++number) CHECK(starts(number) == (number < 8));
  user = "other";
  CHECK(starts(9));
}

}  // namespace warren::message_inspector_test
