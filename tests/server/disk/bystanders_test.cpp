#include "server/disk/bystanders.hpp"

#include <doctest/doctest.h>

namespace warren::server::bystanders_test {

constexpr SessionId kPublisher{1};
constexpr SessionId kWorker{2};

TEST_CASE("a client is no bystander of its own fsync") {
  Bystanders bystanders;
  CHECK_FALSE(bystanders.any(100));
  bystanders.on_answered(kPublisher, 100);
  bystanders.on_waiting(kPublisher);
  CHECK_FALSE(bystanders.any(100));
}

TEST_CASE("another client is a bystander for a moment after its last answer") {
  Bystanders bystanders;
  bystanders.on_answered(kWorker, 100);
  for (int i = 0; i < 3; ++i) bystanders.on_answered(kPublisher, 101);
  bystanders.on_waiting(kPublisher);
  CHECK(bystanders.any(101));
  CHECK_FALSE(bystanders.any(100 + Bystanders::kActive_ms));
}

TEST_CASE("clients of other shards are bystanders of each other") {
  Bystanders bystanders;
  bystanders.on_answered({}, 100);
  bystanders.on_waiting({});
  CHECK(bystanders.any(100));
}

}  // namespace warren::server::bystanders_test
