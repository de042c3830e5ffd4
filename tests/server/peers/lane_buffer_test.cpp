#include "server/peers/lane_buffer.hpp"

#include <doctest/doctest.h>

namespace warren::lane_buffer_test {

using namespace warren::server;

namespace {

FrameBytes frame(std::size_t bytes = 1) {
  auto output = std::make_shared<broker::session::Output>();
  output->bytes().extend(bytes);
  return output;
}

}  // namespace

TEST_CASE("frames are kept until they are acknowledged") {
  LaneBuffer lane;
  for (const std::size_t bytes : {1, 2, 3}) CHECK(lane.push(frame(bytes)));
  CHECK(lane.on_ack(2));
  REQUIRE(lane.unacked_frames().size() == 1);
  CHECK(lane.unacked_frames().front()->size() == 3);
}

TEST_CASE("acknowledgements of frames that were never sent are rejected") {
  LaneBuffer lane;
  CHECK(lane.push(frame()));
  CHECK_FALSE(lane.on_ack(2));
  CHECK(lane.on_ack(1));
  CHECK(lane.on_ack(1));
  CHECK_FALSE(lane.on_ack(0));
}

TEST_CASE("unacknowledged bytes are bounded, but a single frame may be longer") {
  LaneBuffer lane;
  CHECK(lane.push(frame(LaneBuffer::kUnackedBytesMax + 1)));
  CHECK_FALSE(lane.push(frame()));
  CHECK(lane.on_ack(1));
  CHECK(lane.push(frame()));
  CHECK(lane.push(frame()));
}

TEST_CASE("received bytes are counted until they are acknowledged") {
  LaneBuffer lane;
  CHECK_FALSE(lane.needs_ack());
  lane.on_received(100);
  lane.on_received(50);
  CHECK(lane.needs_ack());
  CHECK(lane.bytes_since_ack() == 150);
  lane.on_ack_sent();
  CHECK_FALSE(lane.needs_ack());
  CHECK(lane.bytes_since_ack() == 0);
}

}  // namespace warren::lane_buffer_test
