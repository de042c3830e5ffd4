#include "broker/queue/browse/message_scan.hpp"

#include <doctest/doctest.h>

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::message_scan_test {

using namespace warren::broker;
using namespace warren::broker::testing;

// RandomQueueRun checks scans of paged-out and requeued messages.
std::string found_keys(MessageScan& scan, const Queue& queue, std::int64_t units) {
  WorkBudget work;
  work.refill(units);
  std::vector<ChunkRequest> loads;
  scan.step(queue, work, loads);
  std::string keys;
  while (const auto found = scan.take()) keys += found->message->routing_key();
  return keys;
}

TEST_CASE_FIXTURE(QueueFixture, "a scan continues behind consumed messages and ends before later ones") {
  publish_all({"a", "b", "c", "d"});
  MessageScan scan(1, queue, {});
  CHECK(found_keys(scan, queue, 1) == "a");
  get(), get(), publish("e");
  CHECK(found_keys(scan, queue, 1000) == "cd");
  CHECK(scan.is_finished());
  CHECK(get_all() == "c d e");
}

TEST_CASE("a scan begins behind its cursor and continues with lower priorities") {
  QueueFixture fixture({.max_priority = 2});
  for (const auto& [key, priority] : {std::pair{"a", 0}, {"b", 1}, {"c", 1}, {"d", 2}})
    fixture.publish(priority_message(key, priority));
  MessageScan scan(1, fixture.queue, {}, {1, 2});
  CHECK(found_keys(scan, fixture.queue, 1000) == "ca");
}

}  // namespace warren::message_scan_test
