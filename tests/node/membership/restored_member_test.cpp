#include "node/membership/restored_member.hpp"

#include <doctest/doctest.h>

#include "tests/node/queues/mirrored_world.hpp"

namespace warren::restored_member_test {

using namespace warren::node;
using namespace warren::node::testing;

TEST_CASE_FIXTURE(MirroredHostFixture, "a restored member ends neither as owner nor in sync") {
  const QueueId owned = host_queue("owned"), mirrored = host_queue("mirrored", kPeerNode);
  apply(broker::SetInSync{owned, catalog.queue(owned)->ref.epoch, catalog.queue(owned)->mirrors_version, kPeerNode,
                          false});
  for (int round = 0; round < 2; ++round)
    for (const broker::Command& command : resign_from_queues(catalog, kLocalNode).commands) apply(command);
  CHECK(resign_from_queues(catalog, kLocalNode).is_complete);
  for (const QueueId id : {owned, mirrored})
    CHECK((catalog.queue(id)->owner == kPeerNode && catalog.queue(id)->in_sync.empty()));
}

}  // namespace warren::restored_member_test
