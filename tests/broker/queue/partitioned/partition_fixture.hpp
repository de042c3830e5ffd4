// One of two partitions of the queue "q". The keys "bar" and "hello" begin in partition 0, "foo" in partition 1.
#pragma once

#include <memory>
#include <vector>

#include "broker/queue/proposals.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::broker::testing {

inline constexpr SessionRef kOtherSession{SessionId(300), NodeId(1), 0};

struct PartitionFixture : QueueFixture {
  explicit PartitionFixture(PartitionNumber partition = 0, QueueSettings limits = {})
      : QueueFixture(limits), number(partition), settings(std::move(limits)) {
    effects.proposals = &owner_proposals;
    set_slots(SlotMap::even(2));
  }

  void set_slots(const SlotMap& next) {
    slots = std::make_shared<const SlotMap>(next);
    settings.partition =
        std::make_shared<const PartitionRole>(PartitionRole{"q", number, slots, 1, {NodeId(1)}, 2, NodeId(1)});
    apply_settings(settings);
  }
  // A shard ends the batch of a queue after its tick.
  void wait(Instant ms) {
    now.instant_ms += ms;
    if (queue.next_deadline() <= now.instant_ms) end_batch();
  }
  void flush_routes(ShardIndex shard = 0, ShardIndex shards = 1) {
    run(RoutesFlushed{NodeId(1), shard, shards, slots->version});
  }
  // Publishes with a confirm, and returns whether it is an ack.
  bool is_accepted(std::string_view key) {
    publish(message(key), 1);
    return take_events<PublishRejected>().empty();
  }
  const EndHandOver& last_proposal() const { return std::get<EndHandOver>(proposals.back().command); }

  PartitionNumber number;
  QueueSettings settings;
  std::shared_ptr<const SlotMap> slots;
  std::vector<CatalogProposal> proposals;
  OwnerProposals owner_proposals{proposals};
};

}  // namespace warren::broker::testing
