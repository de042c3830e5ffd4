#include "cluster/raft/progress.hpp"

#include <doctest/doctest.h>

#include "cluster/raft/limits.hpp"

namespace warren::progress_test {

using namespace warren::raft;
using State = Progress::State;

TEST_CASE("a probe waits for its response, then entries are pipelined up to the window") {
  Progress progress(10);
  CHECK(progress.can_send());
  progress.on_sent(12);
  CHECK_FALSE(progress.can_send());
  CHECK(progress.on_match(9));
  CHECK(progress.state() == State::replicate);
  CHECK(progress.next() == 10);
  for (std::size_t i = 0; i < limits::kAppendsInFlightMax; ++i) {
    CHECK(progress.can_send());
    progress.on_sent(10 + i);
  }
  CHECK_FALSE(progress.can_send());
  CHECK(progress.on_match(10));
  CHECK(progress.can_send());
}

TEST_CASE("a rejection returns to probing at the last entry that may match") {
  Progress progress(10);
  CHECK(progress.on_reject(9, 4));
  CHECK(progress.next() == 5);
  CHECK(progress.on_match(4));
  progress.on_sent(8);
  CHECK(progress.on_reject(8, 6));
  CHECK(progress.state() == State::probe);
  CHECK(progress.next() == 7);
}

TEST_CASE("outdated rejections have no effect") {
  Progress progress(10);
  CHECK_FALSE(progress.on_reject(7, 3));  // not the current probe
  progress.on_match(9);
  CHECK_FALSE(progress.on_reject(9, 3));  // acknowledged since
  CHECK(progress.match() == 9);
}

TEST_CASE("a response from another process resets the progress") {
  Progress progress(10);
  CHECK_FALSE(progress.on_response(1, 5, 10));
  progress.on_match(9);
  CHECK_FALSE(progress.on_response(1, 5, 20));
  CHECK(progress.on_response(2, 5, 20));
  CHECK(progress.match() == 0);
  CHECK(progress.next() == 20);
  CHECK(progress.state() == State::probe);
  CHECK(progress.take_active());
  CHECK_FALSE(progress.take_active());
}

TEST_CASE("a snapshot is sent in parts, and a stalled part is repeated after a heartbeat") {
  Progress progress(10);
  progress.start_snapshot(50);
  progress.on_sent(50);
  CHECK_FALSE(progress.can_send());
  CHECK(progress.on_snapshot_response(100));
  CHECK(progress.can_send());
  CHECK_FALSE(progress.on_snapshot_response(100));  // a repeated response
  progress.on_snapshot_heartbeat();
  CHECK_FALSE(progress.on_snapshot_response(100));  // there was progress since the last heartbeat
  progress.on_snapshot_heartbeat();
  CHECK(progress.on_snapshot_response(100));
  CHECK(progress.on_match(50));
  CHECK(progress.state() == State::replicate);
  CHECK(progress.next() == 51);
}

}  // namespace warren::progress_test
