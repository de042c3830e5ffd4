#include "mirror/merge.hpp"

#include <doctest/doctest.h>

#include <map>
#include <set>
#include <variant>
#include <vector>

#include "tests/mirror/mirror_fixture.hpp"

namespace warren::merge_test {

using namespace warren::mirror;
using Ranges = std::vector<broker::PositionRange>;

namespace {

constexpr NodeId kSelf{1};
constexpr NodeId kSecond{2};
constexpr NodeId kThird{3};
constexpr QueueRef kQueue{QueueId(7), Epoch(2)};

// The mirror of the fixture is the candidate's replica. Each answer has only one message.
struct Merging : mirror::testing::MirrorFixture {
  // Gives the candidate these messages, in one stored chunk.
  void store(const std::set<Position>& positions) {
    broker::QueueContents contents;
    for (const Position position : positions) contents.messages.push_back({message(), position, 0, kNever});
    contents.next_position = *positions.rbegin() + 1;
    mirror.load(std::move(contents));
    std::vector<broker::ChunkWrite> writes;
    mirror.page_out(SIZE_MAX, SIZE_MAX, now, writes);
    mirror.on_chunk_written(0, *positions.begin());
    stored.push_back(mirror.chunks()->meta(writes.at(0).key));
    readable[kSelf] = positions;
  }

  broker::MessageRef message() const { return broker::testing::message("key", body_bytes, {.persistent = true}); }

  void answer(Merge& merge, const OutboundReplication& sent) {
    if (const auto* start = std::get_if<StartReplication>(&sent.message.content)) {
      MirrorPositions reported{start->replication_id};
      for (const Position position : readable[sent.to]) reported.ranges.push_back({position, position});
      return merge.on(sent.to, reported);
    }
    const auto& request = std::get<RepairRequest>(sent.message.content);
    const auto wanted = broker::PositionSet::from_ranges(request.ranges);
    broker::WalRecordWriter writer;
    writer.begin({});
    for (const Position position : readable[sent.to])
      if (wanted.contains(position) && writer.empty()) writer.enqueue(kQueue.id, position, message(), kNever);
    merge.on(sent.to, RepairResponse{request.repair_id, writer.empty() ? nullptr : writer.take_for_peers()}, now);
  }

  // Returns the number of messages that were added.
  std::uint64_t run(std::vector<MergeSource> sources) {
    Merge merge(kQueue, kSelf, std::move(sources), last_id, turns);
    while (true) {
      std::vector<OutboundReplication> outbound;
      const Merge::Outcome outcome = merge.step({mirror, reserved}, now.instant_ms, outbound);
      if (outcome == Merge::Outcome::complete) return merge.merged_count();
      if (outcome == Merge::Outcome::has_batch) {
        mirror.merge(merge.take_batch(), now, effects);
        mirror.check_invariants();
        ++batches;
      } else {
        answer(merge, outbound.at(0));
      }
    }
  }

  std::map<NodeId, std::set<Position>> readable;
  std::vector<broker::ChunkMeta> stored;
  broker::PositionSet reserved;
  ReplicationId last_id = 0;
  const std::size_t merge_bytes = 32 << 20;
  MergeTurns turns{merge_bytes};
  std::size_t body_bytes = 3;
  int batches = 0;
};

}  // namespace

TEST_CASE_FIXTURE(Merging, "a merge fills the holes of a chunk from several replicas, also for the next recovery") {
  store({1, 4, 5});
  readable[kSecond] = {1, 2};
  readable[kThird] = {3, 6};
  SUBCASE("the chunk is intact") {}
  SUBCASE("the chunk has lost a message that another replica has") { readable[kSelf].erase(1); }
  CHECK(run({{kSecond}, {kThird}}) == 3);
  CHECK(mirror.positions().ranges() == Ranges{{1, 6}});
  CHECK(recovered_positions(stored) == Ranges{{1, 6}});
  CHECK(static_cast<bool>(mirror.take_contents().messages.back().redelivered));
}

TEST_CASE_FIXTURE(Merging, "a merge leaves out removed and divergent messages, and those of a discarded generation") {
  readable[kSecond] = {1, 2, 3, broker::first_position(kQueue.epoch)};
  reserved.append(3, 3);
  CHECK(run({{kSecond, broker::PositionSet::all_from(2)}}) == 1);
  CHECK(mirror.positions().ranges() == Ranges{{2, 2}});
}

TEST_CASE_FIXTURE(Merging, "the batches of a merge are limited in messages and in bytes") {
  std::size_t count = 3;
  SUBCASE("many") { count = Merge::kBatchMessages + 1; }
  SUBCASE("large") { body_bytes = 5 << 20; }
  for (Position position = 1; position <= count; ++position) readable[kSecond].insert(position);
  CHECK(run({{kSecond}}) == count);
  CHECK(batches == 2);
}

TEST_CASE_FIXTURE(Merging, "a merge fetches nothing while other ones have all turns") {
  readable[kSecond] = {1};
  std::vector<MergeTurns::Turn> taken(MergeTurns::kTurnsMax);
  for (MergeTurns::Turn& turn : taken) turn = turns.take();
  Merge merge(kQueue, kSelf, {{kSecond}}, last_id, turns);
  std::vector<OutboundReplication> outbound;
  (void)merge.step({mirror, reserved}, now.instant_ms, outbound);
  answer(merge, std::exchange(outbound, {}).at(0));
  CHECK(merge.step({mirror, reserved}, now.instant_ms, outbound) == Merge::Outcome::open);
  CHECK(outbound.empty());
  taken.pop_back();
  CHECK(merge.step({mirror, reserved}, merge.deadline(), outbound) == Merge::Outcome::open);
  CHECK(std::holds_alternative<RepairRequest>(outbound.at(0).message.content));
}

TEST_CASE_FIXTURE(Merging, "a merge does not complete without the answer of a source") {
  Merge merge(kQueue, kSelf, {{kSecond}}, last_id, turns);
  std::vector<OutboundReplication> outbound;
  CHECK(merge.step({mirror, reserved}, now.instant_ms, outbound) == Merge::Outcome::open);
  merge.on(kSecond, MirrorPositions{last_id + 1});
  CHECK(merge.step({mirror, reserved}, merge.deadline(), outbound) == Merge::Outcome::timed_out);
}

}  // namespace warren::merge_test
