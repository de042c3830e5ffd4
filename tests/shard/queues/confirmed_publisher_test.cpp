#include "shard/queues/confirmed_publisher.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/broker/catalog/peer_states.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::confirmed_publisher_test {

using shard::ConfirmedPublisher;

namespace {

constexpr NodeId kSelf{1};
constexpr NodeId kOwner{2};
constexpr broker::ChannelRef kChannel{7, 1};

// Has published the tags 1 to 3 to a queue of another node, at the times and with the sequence numbers 1 to 3.
struct PublisherFixture : broker::session::testing::SessionFixture {
  PublisherFixture() {
    add_node("n2");
    queue = declare_queue("q", kOwner, true).id;
    for (std::uint64_t tag = 1; tag <= 3; ++tag)
      publisher.publish({}, *catalog.queue(queue), {broker::testing::message("m"), false, tag},
                        static_cast<Instant>(tag), queue_commands);
  }

  // Returns the tags, each with + if confirmed, - if rejected, and ? if unknown.
  static std::string text(const ConfirmedPublisher::EndedPublishes& ended) {
    std::string all;
    for (const ConfirmedPublisher::EndedPublish& one : ended) {
      all += std::to_string(one.publish.tag) + "+-?"[static_cast<int>(one.outcome)];
      CHECK(one.publish.redelivered == (one.outcome == ConfirmedPublisher::Outcome::unknown));
    }
    return all;
  }

  QueueId queue;
  ConfirmedPublisher publisher{kChannel};
};

}  // namespace

TEST_CASE_FIXTURE(PublisherFixture, "a publish ends once, by the first reply on its channel or by its loss") {
  CHECK(text(publisher.on_reply(broker::PublishConfirmed{{8, 1}, 1, 3})) == "");
  CHECK(text(publisher.on_reply(broker::PublishRejected{kChannel, 2, 2})) == "2-");
  CHECK(text(publisher.take_sent_until(2)) == "1?");
  CHECK(publisher.oldest_sent_at() == 3);
  CHECK(text(publisher.on_reply(broker::PublishConfirmed{kChannel, 1, 3})) == "3+");
  CHECK(publisher.unconfirmed() == 0);
}

TEST_CASE_FIXTURE(PublisherFixture, "the outcome of publishes to an unreachable owner is unknown") {
  CHECK(text(publisher.take_unreachable(catalog)) == "");
  catalog.set_peers(broker::testing::failed({kOwner}));
  CHECK(text(publisher.take_unreachable(catalog)) == "1?2?3?");
}

TEST_CASE_FIXTURE(PublisherFixture, "a forwarded publish is lost if the new owner restarts") {
  CHECK(text(publisher.on_forwarded_lost(kOwner)) == "");
  const std::vector<broker::OwnerChanged> moves{{queue, kOwner, NodeId(3)}};
  CHECK(text(publisher.on_owner_changes(moves, false, catalog, kSelf)) == "");
  CHECK(text(publisher.on_reply(broker::PublishRejected{kChannel, 1, 1})) == "1?");
  CHECK(text(publisher.on_forwarded_lost(NodeId(3))) == "2?3?");
}

}  // namespace warren::confirmed_publisher_test
