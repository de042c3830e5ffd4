#include "cluster/membership/restored_member.hpp"

#include <doctest/doctest.h>

#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::restored_member_test {

using namespace warren::cluster;
using namespace warren::shard::testing;

struct RestoredFixture : MirroredHostFixture {
  void hand_over() {
    for (int round = 0; round < 2; ++round)
      for (const broker::Command& command : hand_over_roles(catalog, kLocalNode).commands) apply(command);
  }
};

TEST_CASE_FIXTURE(RestoredFixture, "a restored member ends neither as owner nor in sync") {
  const QueueId owned = host_queue("owned"), mirrored = host_queue("mirrored", kPeerNode);
  hand_over();
  CHECK(hand_over_roles(catalog, kLocalNode).is_complete);
  for (const QueueId id : {owned, mirrored})
    CHECK((catalog.queue(id)->owner == kPeerNode && catalog.queue(id)->in_sync.empty()));
}

TEST_CASE_FIXTURE(RestoredFixture, "only a policy gives a restored queue to a mirror that is not in sync") {
  const QueueId id = host_queue("owned");
  apply(broker::SetInSync{id, catalog.queue(id)->ref.epoch, catalog.queue(id)->mirrors_version, kPeerNode, false});
  hand_over();
  const RoleHandover waiting = hand_over_roles(catalog, kLocalNode);
  CHECK((catalog.queue(id)->owner == kLocalNode && !waiting.is_complete));
  CHECK(restored_member_waits_for(catalog, waiting).find("'owned'") != std::string::npos);

  broker::PolicyDefinition policy = *catalog.find_policy(catalog.queue(id)->vhost, broker::PolicyKind::user, "ha");
  policy.definition.set("ha-promote-on-failure", "always");
  apply(broker::SetPolicy{"/", policy});
  hand_over();
  CHECK(catalog.queue(id)->owner == kPeerNode);
}

}  // namespace warren::restored_member_test
