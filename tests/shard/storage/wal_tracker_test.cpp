#include "shard/storage/wal_tracker.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <utility>

#include "persist/wal/format.hpp"
#include "shard/storage/store_codec.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::wal_tracker_test {

using namespace warren::shard;
using broker::AddressedEvent;
using broker::testing::kChannel;
using broker::testing::kPublisherSession;
using broker::testing::message;

namespace {

constexpr QueueId kOne{1};
constexpr QueueId kTwo{2};

StorageSettings enabled_settings() {
  StorageSettings settings;
  settings.enabled = true;
  return settings;
}

AddressedEvent confirm(std::uint64_t sequence) {
  return {kPublisherSession, broker::PublishConfirmed{kChannel, sequence, sequence}};
}

// Backlogs bypass the WAL once 1,000 bytes wait for the disk.
StorageSettings bypassing_settings() {
  StorageSettings settings = enabled_settings();
  settings.chunk_bytes = 0;
  settings.direct_bytes = 1000;
  return settings;
}

using Sequences = std::vector<std::uint64_t>;

Sequences sequences_of(const std::vector<AddressedEvent>& events) {
  Sequences sequences;
  for (const AddressedEvent& one : events) sequences.push_back(std::get<broker::PublishConfirmed>(one.event).first);
  return sequences;
}

struct TestTracker : WalTracker {
  explicit TestTracker(const StorageSettings& settings = enabled_settings(),
                       const Thresholds& thresholds = kDefaultThresholds)
      : WalTracker(settings, thresholds) {}

  // Writes one message, and returns the size of the write.
  std::size_t write(QueueId queue, Position position, std::size_t body_bytes = 0) {
    ensure_buffer();
    records().enqueue(queue, position, message("k", body_bytes), kNever);
    return take_write()->size();
  }
  void add_confirm(QueueId queue, std::uint64_t sequence) {
    events_when_durable().push_back(confirm(sequence));
    queues_of_events().push_back(queue);
  }
  // Writes one message of a backlog, whose confirm has the position as its number. Returns the size of the write.
  std::size_t write_backlog(QueueId queue, Position position, std::size_t body_bytes = 2000) {
    ensure_buffer();
    allow_direct_writes(true);
    records().enqueue_backlog(queue, position, message("k", body_bytes), kNever, broker::WalBypass::in_backlog);
    add_confirm(queue, position);
    return take_write()->size();
  }
  // These two return the sequence numbers of the confirms that are released by an fsync, and by a store commit.
  Sequences take_released(WriteNumber write) {
    std::vector<AddressedEvent> events;
    on_durable(write, events);
    return sequences_of(events);
  }
  Sequences take_stored() {
    std::vector<AddressedEvent> events;
    on_stored(events);
    return sequences_of(events);
  }
  std::map<std::uint64_t, std::pair<Position, Position>> oldest_segment_ranges() {
    std::map<std::uint64_t, std::pair<Position, Position>> spans;
    oldest_ranges().for_each([&](QueueId id, const SegmentRange& span) { spans[id.value] = {span.first, span.last}; });
    return spans;
  }
};

}  // namespace

TEST_CASE("a write has room for its header, and a step without records writes nothing") {
  TestTracker tracker;
  tracker.ensure_buffer();
  CHECK_FALSE(tracker.take_write());
  CHECK(tracker.next_write() == 1);
  tracker.records().removed(kOne, 1, 2);
  const std::optional<SplicedBytes> write = tracker.take_write();
  REQUIRE(write);
  broker::WalRecordReader reader(write->buffer().view().substr(persist::kBatchHeaderBytes));
  const broker::WalRecord* record = reader.next();
  REQUIRE(record != nullptr);
  CHECK((record->first == 1 && record->last == 2));
  CHECK(tracker.next_write() == 2);
  CHECK_FALSE(tracker.take_write());
}

TEST_CASE("without storage nothing is written") {
  TestTracker tracker{StorageSettings{}};
  tracker.ensure_buffer();
  CHECK_FALSE(tracker.records().begun());
  CHECK_FALSE(tracker.take_write());
}

TEST_CASE("buffers are reused") {
  TestTracker tracker;
  ByteBuffer buffer;
  buffer.extend(100'000);
  const char* memory = buffer.data();
  tracker.return_buffer(std::move(buffer));
  tracker.ensure_buffer();
  tracker.records().removed(kOne, 1, 1);
  const std::optional<SplicedBytes> write = tracker.take_write();
  REQUIRE(write);
  CHECK(write->buffer().data() == memory);
  CHECK(write->size() < 100);
}

TEST_CASE("events wait for their own write and for earlier ones") {
  TestTracker tracker;
  for (std::uint64_t sequence = 1; sequence <= 3; ++sequence) {
    tracker.add_confirm(kOne, sequence);
    tracker.write(kOne, sequence);
  }
  CHECK(tracker.take_released(0).empty());
  CHECK(tracker.durable_write() == 0);
  CHECK(tracker.take_released(2) == Sequences{1, 2});
  CHECK(tracker.take_released(1).empty());
  CHECK(tracker.durable_write() == 2);
  CHECK(tracker.take_released(3) == Sequences{3});
}

TEST_CASE("publishers wait while too much is written and not durable") {
  const Thresholds thresholds{.unsynced_bytes = 2000};
  TestTracker tracker(enabled_settings(), thresholds);
  tracker.write(kOne, 1, 1500);
  CHECK_FALSE(tracker.is_full());
  tracker.write(kOne, 2, 1500);
  CHECK(tracker.is_full());
  tracker.take_released(1);
  CHECK_FALSE(tracker.is_full());
}

TEST_CASE("a segment has the positions of its queues, and is flushed when enough newer ones are full") {
  StorageSettings settings = enabled_settings();
  settings.segments_kept = 1;
  TestTracker tracker(settings);
  tracker.write(kOne, 5);
  tracker.on_segment_started(1, 0);
  CHECK_FALSE(tracker.should_flush_segment());
  tracker.write(kOne, 7);
  tracker.ensure_buffer();
  tracker.records().removed(kTwo, 1, 1);
  tracker.take_write();
  tracker.on_segment_started(2, 1000);
  CHECK_FALSE(tracker.should_flush_segment());
  tracker.write(kTwo, 3);
  tracker.on_segment_started(3, 2000);
  REQUIRE(tracker.should_flush_segment());
  CHECK(tracker.oldest_segment_ranges() ==
        std::map<std::uint64_t, std::pair<Position, Position>>{{1, {5, 7}}, {2, {0, 0}}});
  const Checkpoint checkpoint = tracker.checkpoint_after_oldest(4);
  CHECK((checkpoint.shard == 4 && checkpoint.segment == 2 && checkpoint.position == 1000));
  tracker.on_segment_flushed();
  CHECK_FALSE(tracker.should_flush_segment());
  tracker.on_segment_started(4, 3000);
  REQUIRE(tracker.should_flush_segment());
  CHECK(tracker.oldest_segment_ranges() == std::map<std::uint64_t, std::pair<Position, Position>>{{2, {3, 3}}});
}

TEST_CASE("the recovered WAL becomes a segment when the next one starts") {
  StorageSettings settings = enabled_settings();
  settings.segments_kept = 0;
  TestTracker tracker(settings);
  RecoveredWal recovered;
  recovered.has_segments = true;
  recovered.ranges[kOne] = {3, 9};
  recovered.definitions.push_back({"d", "old", false});
  tracker.restore(std::move(recovered));
  CHECK_FALSE(tracker.should_flush_segment());
  tracker.on_segment_started(8, 500);
  REQUIRE(tracker.should_flush_segment());
  CHECK(tracker.oldest_segment_ranges() == std::map<std::uint64_t, std::pair<Position, Position>>{{1, {3, 9}}});
  CHECK(tracker.checkpoint_after_oldest(0).segment == 8);
  CHECK(tracker.take_definitions().size() == 1);
}

TEST_CASE("the store gets only the last write of a definition, the WAL gets all") {
  TestTracker tracker;
  tracker.write_definition({"a", "1", false});
  tracker.write_definition({"b", "1", false});
  tracker.write_definition({"a", "", true});
  const std::optional<SplicedBytes> write = tracker.take_write();
  REQUIRE(write);
  broker::WalRecordReader reader(write->buffer().view().substr(persist::kBatchHeaderBytes));
  int records = 0;
  while (reader.next() != nullptr) ++records;
  CHECK(records == 4);
  const std::vector<broker::DefinitionWrite> writes = tracker.take_definitions();
  REQUIRE(writes.size() == 3);
  CHECK((writes[0].key == definitions_seq_key() && decode_definitions_seq(writes[0].value) == 1));
  CHECK((writes[1].key == "a" && writes[1].erased));
  CHECK((writes[2].key == "b" && writes[2].value == "1"));
  CHECK(tracker.take_definitions().empty());
}

TEST_CASE("only writes with definitions are numbered") {
  TestTracker tracker;
  RecoveredWal recovered;
  recovered.definitions_seq = 7;
  tracker.restore(std::move(recovered));
  tracker.write(kOne, 1);
  CHECK_FALSE(tracker.has_definitions());
  for (const std::uint64_t number : {8, 9}) {
    tracker.write_definition({"a", "1", false});
    CHECK(tracker.take_write());
    CHECK(decode_definitions_seq(tracker.take_definitions().front().value) == number);
  }
}

TEST_CASE("a write of transient definitions, deliveries and acks needs no fsync, unless something waits for it") {
  WalTracker tracker(enabled_settings());
  tracker.write_definition({"a", "1", false});
  tracker.write_transient_definition({"b", "2", false});
  CHECK(tracker.needs_sync());
  tracker.take_write();
  tracker.write_transient_definition({"c", "3", false});
  CHECK_FALSE(tracker.needs_sync());
  tracker.records().delivered(kOne, 0, 2);
  tracker.records().removed(kOne, 1, 1);
  CHECK_FALSE(tracker.needs_sync());
  CHECK(tracker.awaited_items() == 0);
  SUBCASE("a confirm") { tracker.events_when_durable().emplace_back(); }
  SUBCASE("replication") { tracker.records().version(kOne, {}); }
  SUBCASE("the store") { tracker.records().chunk_dropped(kOne, 0, 1, 2); }
  CHECK(tracker.needs_sync());
}

TEST_CASE("a backlog bypasses the WAL while the disk is busy, and its confirms wait for the store") {
  TestTracker tracker(bypassing_settings());
  CHECK(tracker.write_backlog(kOne, 1) > 2000);
  CHECK(tracker.write_backlog(kOne, 2) < 100);
  CHECK(tracker.write_backlog(kOne, 3) < 100);
  CHECK(tracker.take_released(3) == Sequences{1});
  const auto runs = tracker.take_direct_runs();
  REQUIRE(runs.size() == 1);
  CHECK(std::pair(runs[0].first, runs[0].last) == std::pair<Position, Position>(2, 3));
  CHECK(tracker.write_backlog(kOne, 4) < 100);
  CHECK(tracker.take_released(4).empty());
  CHECK(tracker.take_stored() == Sequences{2, 3});
  CHECK(tracker.durable_write() == 3);
  CHECK(tracker.has_direct_writes());
}

TEST_CASE("a message that bypasses the WAL delays the later confirms of its own queue only") {
  TestTracker tracker(bypassing_settings());
  tracker.write_backlog(kOne, 1);
  REQUIRE(tracker.write_backlog(kOne, 2) < 100);
  tracker.add_confirm(kTwo, 30);
  tracker.write(kTwo, 1);
  tracker.add_confirm(kOne, 4);
  tracker.write(kOne, 3);

  CHECK(tracker.take_released(4) == Sequences{1, 30});
  CHECK(tracker.durable_writes().of(kOne) == 1);
  CHECK(tracker.durable_writes().of(kTwo) == 4);
  tracker.take_direct_runs();
  CHECK(tracker.take_stored() == Sequences{2, 4});
  CHECK(tracker.durable_writes().of(kOne) == 4);
}

TEST_CASE("a confirm does not overtake an earlier one of its queue that the store has just released") {
  TestTracker tracker(bypassing_settings());
  tracker.write_backlog(kOne, 1);
  REQUIRE(tracker.write_backlog(kOne, 2) < 100);
  tracker.take_direct_runs();
  CHECK(tracker.take_stored().empty());
  tracker.add_confirm(kOne, 3);
  tracker.write(kOne, 3);
  CHECK(tracker.take_released(3) == Sequences{1, 2, 3});
}

TEST_CASE("a backlog stays in the WAL if the latency of the disk explains the waiting bytes") {
  TestTracker tracker(bypassing_settings());
  tracker.set_disk_latency(10'000);
  tracker.write_backlog(kOne, 1);
  CHECK(tracker.write_backlog(kOne, 2) > 2000);
}

TEST_CASE("one large message that awaits the store does not pause all publishers, but two do") {
  StorageSettings settings = bypassing_settings();
  settings.job_bytes = 10'000;
  const Thresholds thresholds{.unsynced_bytes = 10'000};
  TestTracker tracker(settings, thresholds);
  tracker.write_backlog(kOne, 1);
  REQUIRE(tracker.write_backlog(kOne, 2, 50'000) < 100);
  CHECK_FALSE(tracker.is_full());
  tracker.write_backlog(kOne, 3, 50'000);
  CHECK(tracker.is_full());
}

TEST_CASE("the replacement of a chunk lasts until its write is fsynced") {
  TestTracker tracker;
  tracker.ensure_buffer();
  tracker.records().chunk_dropped(kOne, 0, 1, 2);
  tracker.write(kOne, 1);
  tracker.write(kOne, 3);
  CHECK(tracker.holds_up_store());
  tracker.take_released(1);
  CHECK_FALSE(tracker.holds_up_store());
}

}  // namespace warren::wal_tracker_test
