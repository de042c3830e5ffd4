#include "shard/messages/message_job.hpp"

#include <doctest/doctest.h>

#include "tests/shard/messages/inspector_fixture.hpp"

namespace warren::message_job_test {

using namespace warren::shard::testing;

using enum manage::QueryKind;

TEST_CASE_FIXTURE(InspectorFixture, "a moved message stays in its queue until its copy is confirmed") {
  ask(job_start, {.destination = destination});
  CHECK(queue_commands.size() == 3);
  reply<broker::PublishConfirmed>(1, 2);
  CHECK(left() == 3);
  SUBCASE("rejected") { reply<broker::PublishRejected>(3, 3); }
  SUBCASE("not confirmed in time") { now.instant_ms += 30'000, run_due_steps(); }
  CHECK(left() == 1);
  CHECK(job_state() == "failed");
}

TEST_CASE_FIXTURE(InspectorFixture, "a copy is flagged as redelivered if an earlier job may have made one") {
  const auto flags = [this] {
    std::vector<bool> all;
    for (const broker::AddressedCommand& one : queue_commands)
      all.push_back(std::get<broker::Enqueue>(one.command).redelivered);
    return all;
  };
  ask(job_start, {.destination = destination});
  CHECK(flags() == std::vector{false, false, false});
  SUBCASE("the destination did not answer") { now.instant_ms += 30'000, run_due_steps(); }
  SUBCASE("the owner has restarted") {
    broker::RecoveredQueue recovered{host.queue(source).messages().meta()};
    host.queue(source).messages().for_each_in_memory([&](const broker::QueuedMessage& queued, bool) {
      recovered.messages.push_back({queued.message, queued.position});
    });
    host.on_deleted(source, effects);
    reconcile(source);
    host.restore(std::move(recovered), now);
    inspector = {};
  }
  queue_commands.clear();
  run(source, broker::Enqueue{broker::make_message("", "d", amqp::kNoProperties, "body", {}), {}, {}});
  ask(job_start, {.destination = destination});
  CHECK(flags() == std::vector{true, true, true, false});
}

TEST_CASE_FIXTURE(InspectorFixture, "confirms of a deleted destination remove no message") {
  ask(job_start, {.destination = destination});
  apply(broker::DeleteQueue{destination});
  reply<broker::PublishConfirmed>(1, 3);
  CHECK(left() == 3);
  CHECK(job_state() == "failed");
}

TEST_CASE_FIXTURE(InspectorFixture, "a job keeps its rate and skips messages that were consumed meanwhile") {
  ask(job_start, {.destination = destination, .rate = 2});
  reply<broker::PublishConfirmed>(1, 1);
  run(source, broker::Get{{}, {}, true});
  now.instant_ms += 499, run_due_steps();
  CHECK(queue_commands.size() == 1);
  now.instant_ms += 1, run_due_steps();
  CHECK(std::get<broker::Enqueue>(queue_commands.at(1).command).message->routing_key() == "c");
  reply<broker::PublishConfirmed>(2, 2);
  CHECK(job_state() == "finished");
}

TEST_CASE_FIXTURE(InspectorFixture, "an expired message behind the head of its queue is not moved") {
  broker::MessageTraits traits;
  traits.expiration_ms = 1000;
  run(source, broker::Enqueue{broker::make_message("", "d", amqp::kNoProperties, "body", traits), {}, {}});
  now.instant_ms += 1001;
  ask(job_start, {.destination = destination});
  CHECK(queue_commands.size() == 3);
}

TEST_CASE_FIXTURE(InspectorFixture, "a job of a user without permission changes nothing") {
  user = "deleted";
  ask(job_start, {.action = manage::JobAction::purge});
  CHECK(job_state() == "failed");
  CHECK(left() == 3);
}

}  // namespace warren::message_job_test
