#include "shard/events/timeline.hpp"

#include <doctest/doctest.h>

#include "tests/shard/queues/mirrored_world.hpp"

namespace warren::timeline_test {

using namespace warren::cluster;
using namespace warren::shard;
using namespace warren::shard::testing;

TEST_CASE_FIXTURE(MirroredHostFixture, "the timeline joins simultaneous moves and keeps only its newest entries") {
  Timeline timeline;
  for (std::size_t i = 0; i < Timeline::kEntriesMax; ++i) timeline.add(PauseChange{true}, now);
  const broker::OwnerChanged move{QueueId(1), kLocalNode, kPeerNode};
  timeline.add(catalog, {{move, move, broker::OwnerChanged{QueueId(2), kPeerNode, kPeerNode}}}, now);
  const manage::Rows rows = timeline.rows();
  CHECK(rows.size() == Timeline::kEntriesMax);
  CHECK(text_of(rows.front().cells, "text") == "2 queues moved from a@h to b@h");
}

TEST_CASE_FIXTURE(MirroredHostFixture, "the timeline names a node that has just been removed") {
  broker::NodeDefinition removed;
  removed.id = NodeId(99);
  removed.name = "gone@h";
  Timeline timeline;
  timeline.add(catalog, {{broker::OwnerChanged{QueueId(1), removed.id, kPeerNode}, broker::NodeRemoved{removed}}}, now);
  CHECK(text_of(timeline.rows().back().cells, "text") == "1 queue failed over from gone@h to b@h");
}

}  // namespace warren::timeline_test
