#include "mirror/verification.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <string>

#include "tests/broker/queue/storage/recorded.hpp"
#include "tests/mirror/pair.hpp"

namespace warren::mirror::testing {
namespace {

using DifferenceKind = Verification::DifferenceKind;
using MirrorState = Verification::MirrorState;

const Verification::MirrorCheck& only_mirror(const Verification& verification) {
  REQUIRE(verification.checks().size() == 1);
  return verification.checks().front();
}

// Publishes messages "m1", "m2" and so on.
void publish(MirroredQueue& pair, int count) {
  for (int number = 1; number <= count; ++number) pair.publish("m" + std::to_string(number), 0);
}

// Changes the last batch in flight to the mirror: replaces the first letter of `key`, or removes all records.
void corrupt_last_batch(MirroredQueue& pair, const std::optional<std::string>& key = std::nullopt) {
  REQUIRE_FALSE(pair.to_mirror.empty());
  auto& batch = std::get<ReplicationBatch>(pair.to_mirror.back().content);
  REQUIRE(batch.records != nullptr);
  std::string records(batch.records->bytes.view());
  batch.records.reset();
  if (!key) return;
  const std::size_t at = records.find(*key);
  REQUIRE(at != std::string::npos);
  records[at] = '?';
  batch.records = broker::testing::peer_records(records);
}

// Does one random action.
void change_randomly(MirroredQueue& pair, Rng& rng, std::uint64_t& sequence) {
  switch (rng.below(10)) {
    case 0:
    case 1:
    case 2:
      ++sequence;
      return pair.publish("m" + std::to_string(sequence), 0, rng.below(4) != 0,
                          static_cast<std::uint8_t>(rng.below(4)));
    case 3: return pair.get(true);
    case 4: return pair.get(false);
    case 5: return rng.below(4) == 0 ? pair.ack_all() : pair.get(true);
    case 6: return pair.page_out_owner();
    case 7: return pair.page_out_mirror();
    case 8:
      while (rng.below(4) != 0 && pair.deliver_to_mirror()) {}
      return;
    default:
      while (rng.below(4) != 0 && pair.deliver_to_owner()) {}
  }
}

}  // namespace

TEST_CASE("verification finds no difference while messages come and go") {
  int same = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    MirroredQueue pair;
    std::uint64_t sequence = 0;
    for (int step = 0; step < 200; ++step) {
      change_randomly(pair, rng, sequence);
      if (rng.below(80) == 0) pair.drop_messages();
      if (pair.verification == nullptr || pair.verification->is_finished()) {
        if (pair.verification != nullptr) {
          CHECK(only_mirror(*pair.verification).state != MirrorState::differs);
          same += only_mirror(*pair.verification).state == MirrorState::same ? 1 : 0;
        }
        if (rng.below(8) == 0) pair.start_verification();
      }
    }
    pair.verification.reset();
    pair.deliver_all();
    const Verification& last = pair.verify();
    CHECK(only_mirror(last).state == MirrorState::same);
    CHECK(last.message_count() == pair.queue.messages().positions().count());
    CHECK(last.compared_by_content() == last.message_count());
    CHECK(only_mirror(last).compared_by_content == last.message_count());
  }
  CHECK(same > 200);
}

TEST_CASE("verification reports the first message that a mirror lacks") {
  MirroredQueue pair;
  pair.deliver_all();
  publish(pair, 3);
  pair.deliver_all();
  pair.publish("lost", 0);
  corrupt_last_batch(pair);
  publish(pair, 2);
  pair.deliver_all();
  const Verification& verification = pair.verify();
  REQUIRE(only_mirror(verification).state == MirrorState::differs);
  CHECK(only_mirror(verification).difference->kind == DifferenceKind::missing);
  CHECK(only_mirror(verification).difference->position == 4);
  CHECK(only_mirror(verification).difference->ordinal == 4);
  CHECK(verification.message_count() == 6);
}

TEST_CASE("verification finds a missing last message") {
  MirroredQueue pair;
  pair.deliver_all();
  pair.publish("kept", 0);
  pair.publish("lost", 0);
  corrupt_last_batch(pair);
  pair.deliver_all();
  const Verification& verification = pair.verify();
  REQUIRE(only_mirror(verification).state == MirrorState::differs);
  CHECK(only_mirror(verification).difference->kind == DifferenceKind::missing);
  CHECK(only_mirror(verification).difference->position == 2);
}

TEST_CASE("verification finds a message that only the mirror has, at the start and at the end of the queue") {
  for (const bool all : {false, true}) {
    MirroredQueue pair;
    publish(pair, 2);
    pair.deliver_all();
    for (int removed = 0; removed < (all ? 2 : 1); ++removed) {
      pair.get(false);
      pair.deliver_all();
      pair.ack_all();
      corrupt_last_batch(pair);
    }
    pair.deliver_all();
    const Verification& verification = pair.verify();
    REQUIRE(only_mirror(verification).state == MirrorState::differs);
    CHECK(only_mirror(verification).difference->kind == DifferenceKind::extra);
    CHECK(only_mirror(verification).difference->position == 1);
    CHECK(only_mirror(verification).difference->ordinal == 1);
  }
}

TEST_CASE("verification finds changed contents, in memory and in chunks of either side") {
  for (int where = 0; where < 4; ++where) {
    CAPTURE(where);
    MirroredQueue pair;
    pair.deliver_all();
    publish(pair, 4);
    pair.deliver_all();
    pair.publish("other", 0);
    corrupt_last_batch(pair, "other");
    publish(pair, 4);
    pair.deliver_all();
    for (int time = 0; time < 8 && (where & 1) != 0; ++time) pair.page_out_owner();
    for (int time = 0; time < 8 && (where & 2) != 0; ++time) pair.page_out_mirror();
    CHECK(pair.has_same_messages());
    const Verification& verification = pair.verify();
    REQUIRE(only_mirror(verification).state == MirrorState::differs);
    CHECK(only_mirror(verification).difference->kind == DifferenceKind::content);
    CHECK(only_mirror(verification).difference->position == 5);
    CHECK(only_mirror(verification).difference->ordinal == 5);
  }
}

TEST_CASE("verification counts the messages that either side cannot read") {
  for (const bool is_owner_damaged : {false, true}) {
    CAPTURE(is_owner_damaged);
    MirroredQueue pair;
    publish(pair, 9);
    pair.deliver_all();
    for (int time = 0; time < 8; ++time) {
      pair.page_out_owner();
      pair.page_out_mirror();
    }
    is_owner_damaged ? pair.corrupt_owner_chunks() : pair.corrupt_mirror_chunks();
    const Verification& verification = pair.verify();
    const Verification::MirrorCheck& mirror = only_mirror(verification);
    CHECK(mirror.state == MirrorState::same);
    CHECK((verification.unreadable() != 0) == is_owner_damaged);
    CHECK((mirror.unreadable != 0) != is_owner_damaged);
    CHECK(mirror.compared_by_content + mirror.unreadable + verification.unreadable() == 9);
  }
}

TEST_CASE("a mirror that is not in sync is not compared") {
  MirroredQueue pair(false, false);
  pair.publish("old", 0);
  pair.drop_messages();
  pair.deliver_all();
  CHECK(only_mirror(pair.verify()).state == MirrorState::not_in_sync);
  CHECK(pair.verification->message_count() == 1);
  CHECK(pair.verification->compared_by_content() == 1);
}

TEST_CASE("a mirror whose replication restarts before it has sent its positions is not compared") {
  MirroredQueue pair;
  publish(pair, 2);
  pair.deliver_all();
  pair.start_verification();
  pair.end_batch();
  CHECK_FALSE(pair.verification->is_finished());
  pair.drop_messages();
  CHECK(pair.verification->is_finished());
  CHECK(only_mirror(*pair.verification).state == MirrorState::not_in_sync);
  pair.deliver_all();
  CHECK(only_mirror(pair.verify()).state == MirrorState::same);
}

TEST_CASE("a comparison waits for an in-sync mirror whose replication has just restarted") {
  MirroredQueue pair;
  publish(pair, 3);
  pair.deliver_all();
  pair.set_in_sync(true);
  pair.drop_messages();
  const Verification& verification = pair.verify();
  CHECK(only_mirror(verification).state == MirrorState::same);
  CHECK(only_mirror(verification).compared_by_content == 3);
}

TEST_CASE("a mirror that missed a batch reports that it cannot be compared") {
  MirroredQueue pair;
  publish(pair, 2);
  pair.deliver_all();
  pair.publish("swallowed", 0);
  pair.to_mirror.clear();
  CHECK(only_mirror(pair.verify()).state == MirrorState::not_in_sync);
}

TEST_CASE("a timeout before the positions arrive gives no result, and a later one a comparison by position only") {
  MirroredQueue pair;
  publish(pair, 3);
  pair.deliver_all();
  pair.start_verification(1000);
  pair.end_batch();
  CHECK(pair.verification->deadline() == pair.now.instant_ms + 1000);
  pair.now.instant_ms += 1000;
  pair.end_batch();
  REQUIRE(pair.verification->is_finished());
  CHECK(only_mirror(*pair.verification).state == MirrorState::no_response);

  pair.deliver_all();
  pair.start_verification(1000);
  pair.end_batch();
  while (!std::holds_alternative<DigestRequest>(pair.to_mirror.front().content)) pair.deliver_to_mirror();
  pair.to_mirror.clear();
  while (pair.deliver_to_owner()) {}
  CHECK_FALSE(pair.verification->is_finished());
  pair.now.instant_ms += 1000;
  pair.end_batch();
  CHECK(only_mirror(*pair.verification).state == MirrorState::same);
  CHECK(only_mirror(*pair.verification).compared_by_content == 0);
  CHECK(pair.verification->message_count() == 3);
}

TEST_CASE("messages removed after their positions were compared are not compared by content") {
  MirroredQueue pair;
  publish(pair, 3);
  pair.deliver_all();
  for (int time = 0; time < 4; ++time) pair.page_out_mirror();
  pair.get(false);
  pair.deliver_all();
  pair.start_verification();
  pair.end_batch();
  const auto request = std::ranges::find_if(pair.to_mirror, [](const ReplicationMessage& message) {
    return std::holds_alternative<DigestRequest>(message.content);
  });
  REQUIRE(request != pair.to_mirror.end());
  const ReplicationMessage later = *request;
  pair.to_mirror.erase(request);
  pair.ack_all();
  pair.to_mirror.push_back(later);
  pair.deliver_all();
  REQUIRE(pair.verification->is_finished());
  CHECK(only_mirror(*pair.verification).state == MirrorState::same);
  CHECK(pair.verification->message_count() == 3);
  CHECK(only_mirror(*pair.verification).compared_by_content == 2);
}

TEST_CASE("responses to another verification or from a node without a mirror are ignored") {
  MirroredQueue pair;
  publish(pair, 2);
  pair.deliver_all();
  pair.start_verification();
  pair.end_batch();
  pair.verification->on(kMirror, PositionsResponse{99, true, {}, true});
  pair.verification->on(NodeId(9), PositionsResponse{1, true, {}, true});
  DigestResponse foreign{99, 1, {{1, 7}}};
  pair.verification->on(kMirror, foreign);
  pair.deliver_all();
  CHECK(only_mirror(*pair.verification).state == MirrorState::same);
  CHECK(only_mirror(*pair.verification).compared_by_content == 2);
}

TEST_CASE("a new epoch ends the verification") {
  MirroredQueue pair;
  publish(pair, 2);
  pair.deliver_all();
  pair.start_verification();
  pair.end_batch();
  const broker::testing::QueueFixture next({}, Epoch(2));
  std::vector<OutboundReplication> outbound;
  std::vector<broker::ChunkRequest> loads;
  pair.verification->run(next.queue.messages(), &pair.replicator, pair.now.instant_ms, outbound, loads);
  CHECK(pair.verification->is_finished());
  CHECK(only_mirror(*pair.verification).state == MirrorState::no_response);
}

TEST_CASE("a queue without mirrors is digested in blocks, and its digest depends on its messages") {
  const auto digest = [](std::string_view last, std::size_t count) {
    broker::testing::QueueFixture fixture;
    for (std::size_t number = 0; number < count; ++number)
      fixture.run(broker::Enqueue{broker::testing::message(number + 1 < count ? "m" : last), {}, {}, 0});
    std::vector<OutboundReplication> outbound;
    std::vector<broker::ChunkRequest> loads;
    Verification verification(fixture.queue.messages().ref(), 1, 1000);
    std::size_t blocks = 0;
    for (; !verification.is_finished(); ++blocks)
      verification.run(fixture.queue.messages(), nullptr, 0, outbound, loads);
    CHECK(outbound.empty());
    CHECK(loads.empty());
    CHECK(blocks == (count + kDigestsMax - 1) / kDigestsMax);
    CHECK(verification.message_count() == count);
    CHECK(verification.compared_by_content() == count);
    return verification.digest();
  };
  const std::size_t count = kDigestsMax * 2 + 1;
  CHECK(digest("m", count) == digest("m", count));
  CHECK(digest("m", count) != digest("n", count));
  CHECK(digest("m", count) != digest("m", count - 1));
}

TEST_CASE("an empty queue equals its empty mirror") {
  MirroredQueue pair;
  pair.deliver_all();
  CHECK(only_mirror(pair.verify()).state == MirrorState::same);
  CHECK(pair.verification->message_count() == 0);
}

}  // namespace warren::mirror::testing
