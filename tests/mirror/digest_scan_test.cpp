#include "mirror/digest_scan.hpp"

#include <doctest/doctest.h>

#include <set>
#include <string>

#include "tests/mirror/mirror_fixture.hpp"

namespace warren::mirror::testing {
namespace {

using broker::make_message;
using broker::MessageRef;

constexpr std::string_view kNoProperties("\0\0", 2);

// A mirror with a message "m" in memory at each of these positions.
struct FilledMirror : MirrorFixture {
  explicit FilledMirror(std::initializer_list<Position> positions) {
    mirror.on(StartReplication{5}, effects);
    std::string all;
    for (const Position position : positions) all += records(position, "m");
    mirror.on(make_batch(1, all), now, effects);
    replies.clear();
  }
  // Pages out all messages in memory to one chunk. `stored`: the chunk is already in the store.
  std::vector<broker::StoredMessage> page_out(bool stored) {
    std::vector<broker::ChunkWrite> writes;
    mirror.page_out(1 << 20, 1 << 20, now, writes);
    REQUIRE(writes.size() == 1);
    if (stored) mirror.on_chunk_written(writes.front().key.priority, writes.front().key.first);
    return std::move(writes.front().messages);
  }
  const DigestResponse& response() const { return std::get<DigestResponse>(replies.back().content); }

  std::vector<broker::ChunkRequest> loads;
};

}  // namespace

TEST_CASE("every field of a message and its boundaries change the digest") {
  const broker::MessageTraits persistent{.persistent = true};
  const broker::MessageTraits ranked{.priority = 1};
  const broker::MessageTraits lasting{.expiration_ms = 1};
  const broker::MessageTraits dead{.dead_lettered = true};
  const std::vector<MessageRef> different{make_message("", "key", kNoProperties, "body", {}),
                                          make_message("e", "key", kNoProperties, "body", {}),
                                          make_message("", "kez", kNoProperties, "body", {}),
                                          make_message("", "keyb", kNoProperties, "ody", {}),
                                          make_message("", "key", kNoProperties, "bodz", {}),
                                          make_message("", "key", kNoProperties, "bodybodybody", {}),
                                          make_message("", "key", kNoProperties, "bodybodybodz", {}),
                                          make_message("", "key", kNoProperties, "", {}),
                                          make_message("", "key", kNoProperties, "body", persistent),
                                          make_message("", "key", kNoProperties, "body", ranked),
                                          make_message("", "key", kNoProperties, "body", lasting),
                                          make_message("", "key", kNoProperties, "body", dead),
                                          make_message("", "key", kNoProperties, std::string(8, '\0'), {}),
                                          make_message("", "key", kNoProperties, std::string(9, '\0'), {})};
  std::set<std::uint64_t> weights;
  for (const MessageRef& message : different) weights.insert(digest_of(*message));
  CHECK(weights.size() == different.size());
  CHECK(weights.contains(digest_of(*make_message("", "key", kNoProperties, "body", {}))));
}

TEST_CASE("digests do not depend on the build") {
  CHECK(digest_of(*make_message("exchange", "key", kNoProperties, "a body of some length", {})) == 1833157970762019774);
}

TEST_CASE("a mirror reports its positions only at exactly the requested batch") {
  FilledMirror table{1, 2, 4};
  report_positions(PositionsRequest{9, 5, 1}, table.mirror, table.replies);
  REQUIRE(table.replies.size() == 1);
  const auto& sealed = std::get<PositionsResponse>(table.replies.front().content);
  CHECK(sealed.verification_id == 9);
  CHECK(sealed.comparable);
  CHECK(sealed.last);
  CHECK(sealed.ranges == std::vector<broker::PositionRange>{{1, 2}, {4, 4}});
  for (const PositionsRequest& other :
       {PositionsRequest{9, 5, 2}, PositionsRequest{9, 5, 0}, PositionsRequest{9, 4, 1}, PositionsRequest{9, 0, 1}}) {
    table.replies.clear();
    report_positions(other, table.mirror, table.replies);
    CHECK_FALSE(std::get<PositionsResponse>(table.replies.front().content).comparable);
  }
}

TEST_CASE("many positions are sent in parts, and the last part is marked") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  std::string all;
  for (Position number = 0; number <= kRangesPerPart; ++number) all += MirrorFixture::records(1 + 2 * number, "m");
  table.mirror.on(MirrorFixture::make_batch(1, all), table.now, table.effects);
  table.replies.clear();
  report_positions(PositionsRequest{9, 5, 1}, table.mirror, table.replies);
  REQUIRE(table.replies.size() == 2);
  CHECK(std::get<PositionsResponse>(table.replies[0].content).ranges.size() == kRangesPerPart);
  CHECK_FALSE(std::get<PositionsResponse>(table.replies[0].content).last);
  CHECK(std::get<PositionsResponse>(table.replies[1].content).ranges.size() == 1);
  CHECK(std::get<PositionsResponse>(table.replies[1].content).last);
}

TEST_CASE("messages in memory are digested in one step") {
  FilledMirror table{1, 2, 4, 7};
  DigestScan scan = start_digest(DigestRequest{9, 2, 5}, table.mirror);
  CHECK(continue_digest(scan, table.mirror, table.loads, table.replies));
  CHECK(table.loads.empty());
  CHECK(table.response().verification_id == 9);
  CHECK(table.response().first == 2);
  REQUIRE(table.response().digests.size() == 2);
  CHECK(table.response().digests[0].position == 2);
  CHECK(table.response().digests[1].position == 4);
  CHECK(table.response().digests[0].digest == table.response().digests[1].digest);
}

TEST_CASE("messages in a chunk are digested after it was read, without removed ones") {
  FilledMirror table{1, 2, 3, 4};
  const std::vector<broker::StoredMessage> stored = table.page_out(true);
  DigestScan scan = start_digest(DigestRequest{9, 2, 4}, table.mirror);
  CHECK_FALSE(continue_digest(scan, table.mirror, table.loads, table.replies));
  CHECK(scan.is_loading());
  REQUIRE(table.loads.size() == 1);
  CHECK(table.loads.front().is<broker::ForDigest>());
  CHECK(table.loads.front().first == 1);
  ByteBuffer buffer;
  buffer.extend(16);
  buffer.clear();
  broker::WalRecordWriter removed;
  removed.begin(std::move(buffer));
  removed.removed(QueueId(7), 3, 3);
  table.mirror.on(MirrorFixture::make_batch(2, removed.take().view()), table.now, table.effects);
  CHECK_FALSE(scan.on_chunk_loaded({table.mirror.ref(), 0, 2, broker::ForDigest{}}, stored, table.mirror.chunks()));
  CHECK(scan.on_chunk_loaded(table.loads.front(), stored, table.mirror.chunks()));
  CHECK(continue_digest(scan, table.mirror, table.loads, table.replies));
  REQUIRE(table.response().digests.size() == 2);
  CHECK(table.response().digests[0].position == 2);
  CHECK(table.response().digests[1].position == 4);
}

TEST_CASE("a scan does not read chunks that are not stored yet or lie outside its range") {
  FilledMirror table{3, 4};
  (void)table.page_out(false);
  DigestScan scan = start_digest(DigestRequest{9, 1, 9}, table.mirror);
  CHECK(continue_digest(scan, table.mirror, table.loads, table.replies));
  CHECK(table.response().digests.size() == 2);
  const auto any = [](broker::Priority, Position) { return true; };
  CHECK_FALSE(DigestScan({9, 1, 9}, 1).next_chunk(table.mirror.chunks(), any).has_value());
  table.mirror.on_chunk_written(0, 3);
  CHECK(DigestScan({9, 1, 9}, 1).next_chunk(table.mirror.chunks(), any).has_value());
  DigestScan before = start_digest(DigestRequest{9, 1, 2}, table.mirror);
  CHECK(continue_digest(before, table.mirror, table.loads, table.replies));
  CHECK(table.response().digests.empty());
  DigestScan behind = start_digest(DigestRequest{9, 5, ~Position{0}}, table.mirror);
  CHECK(continue_digest(behind, table.mirror, table.loads, table.replies));
  CHECK(table.response().digests.empty());
  CHECK(table.loads.empty());
}

TEST_CASE("one response has at most kWeightsMax digests") {
  MirrorFixture table;
  table.mirror.on(StartReplication{5}, table.effects);
  std::string all;
  for (Position position = 1; position <= kDigestsMax + 9; ++position) all += MirrorFixture::records(position, "m");
  table.mirror.on(MirrorFixture::make_batch(1, all), table.now, table.effects);
  table.replies.clear();
  DigestScan scan = start_digest(DigestRequest{9, 0, ~Position{0}}, table.mirror);
  std::vector<broker::ChunkRequest> loads;
  CHECK(continue_digest(scan, table.mirror, loads, table.replies));
  CHECK(std::get<DigestResponse>(table.replies.back().content).digests.size() == kDigestsMax);
}

TEST_CASE("a step ends early after large messages") {
  const MessageRef large = broker::testing::message("large", 3 << 20);
  DigestScan scan({9, 1, 5}, 1);
  CHECK(scan.add(1, *large));
  CHECK_FALSE(scan.add(2, *large));
}

TEST_CASE("a large chunk adds digests only up to the limit of a response") {
  FilledMirror table{1};
  std::string all;
  for (Position position = 2; position <= kDigestsMax + 9; ++position) all += MirrorFixture::records(position, "m");
  table.mirror.on(MirrorFixture::make_batch(2, all), table.now, table.effects);
  const std::vector<broker::StoredMessage> stored = table.page_out(true);
  DigestScan scan = start_digest(DigestRequest{9, 1, ~Position{0}}, table.mirror);
  REQUIRE_FALSE(continue_digest(scan, table.mirror, table.loads, table.replies));
  CHECK(scan.on_chunk_loaded(table.loads.front(), stored, table.mirror.chunks()));
  CHECK(scan.take().size() == kDigestsMax);
}

}  // namespace warren::mirror::testing
