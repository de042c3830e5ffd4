#include "cluster/controller/proposals/applied_notices.hpp"

#include <doctest/doctest.h>

namespace warren::applied_notices_test {

using namespace warren::cluster;

TEST_CASE("each proposer of a batch gets one notice, and none for a batch without its commands") {
  AppliedNotices notices;
  notices.on_applied(NodeId(2));
  notices.on_applied(NodeId(3));
  notices.on_applied(NodeId(2));
  StepEffects effects(0);
  notices.on_batch_applied(7, effects);
  notices.on_batch_applied(8, effects);
  REQUIRE(effects.output.control_messages.size() == 2);
  ControlMessage message;
  REQUIRE(decode(effects.output.control_messages.front().second, message));
  CHECK(std::get<AppliedNotice>(message).index == 7);
}

TEST_CASE("a node has applied what its highest notice says, until another log replaces this node's log") {
  AppliedNotices notices;
  CHECK_FALSE(notices.has_applied(NodeId(2), 1));
  notices.on_notice(NodeId(2), {9});
  notices.on_notice(NodeId(2), {5});
  CHECK(notices.has_applied(NodeId(2), 9));
  CHECK_FALSE(notices.has_applied(NodeId(2), 10));
  CHECK_FALSE(notices.has_applied(NodeId(3), 1));
  notices.on_log_replaced();
  CHECK_FALSE(notices.has_applied(NodeId(2), 1));
}

}  // namespace warren::applied_notices_test
