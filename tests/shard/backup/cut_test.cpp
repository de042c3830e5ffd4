// Tests the cut together with the export, by recovering what they give.
#include "shard/backup/cut.hpp"

#include <doctest/doctest.h>

#include "broker/queue/storage/chunk_index.hpp"
#include "broker/queue/storage/wal_records.hpp"
#include "persist/cut_directory.hpp"
#include "persist/wal/format.hpp"
#include "persist/wal/writer.hpp"
#include "shard/backup/queue_export.hpp"
#include "shard/backup/record_stream.hpp"
#include "shard/storage/run_store_job.hpp"
#include "shard/storage/store_codec.hpp"
#include "tests/persist/memory_directory.hpp"
#include "tests/persist/memory_store.hpp"

namespace warren::cut_test {

using namespace warren::shard;
using persist::StoreTable;

constexpr QueueId kQueue{7}, kOtherQueue{8};

broker::MessageRef persistent(std::string_view body) {
  return broker::make_message("", "key", std::string_view("\0\0", 2), body, {.persistent = true});
}

// One shard of a node. Its queue has a, b and c in a chunk, and the body of b is shared.
struct RunningNode {
  RunningNode() {
    const broker::ChunkWrite chunk{{kQueue, 0, 1},
                                   {{.message = persistent("a"), .position = 1},
                                    {.message = persistent("b"), .position = 2, .shared_body = BodyId(1)},
                                    {.message = persistent("c"), .position = 3}}};
    broker::ChunkIndex index;
    index.put(chunk);
    StoreJob job;
    job.bodies.push_back({BodyId(1), persistent("b")});
    job.writes.push_back(chunk);
    job.chunk_metas.push_back(index.meta(chunk.key));
    REQUIRE(run_store_job(job, store).ok());
    records.begin(wal.new_buffer());
  }

  // Returns the new end of the WAL.
  std::uint64_t end_step() {
    wal.append(records.take());
    records.begin(wal.new_buffer());
    return wal.next_lsn();
  }

  Result<CutQueues, persist::IoError> cut() {
    const persist::SegmentFile& file = wal.live_files().front();
    persist::CutDirectory wals(directory, {{file.name, persist::offset_in_segment(file.first_lsn, window.cut_lsn)}});
    return read_cut(wals, store, {&window, 1}, {&wanted, 1});
  }

  // Returns the bodies in the backup in their order, or the reason why it lacks the queue.
  std::string backed_up() {
    auto queues = cut();
    REQUIRE(queues.ok());
    if (!queues->missing.empty()) return queues->missing.front().reason;
    QueueExport source(std::move(queues->queues), [this](std::string_view key, ByteBuffer& value) -> persist::IoResult {
      const auto found = store.get(StoreTable::bodies, key, value);
      if (found && *found) return Done{};
      return persist::IoError{persist::IoErrorKind::corrupt, "no such body"};
    });
    RecordStreamReader reader;
    persist::StoreBatch batch;
    while (!source.is_finished()) {
      const auto piece = source.next_piece(10);
      if (!piece) return piece.error().reason;
      REQUIRE((piece->size() <= 10 && reader.read(*piece, source.is_finished(), batch).ok()));
    }
    persist::MemoryStore backup;
    REQUIRE(backup.commit(batch).ok());
    std::vector<broker::StoredMessage> messages;
    const auto read = [&](std::string_view, std::string_view chunk) { return decode_messages(chunk, messages); };
    REQUIRE(backup.scan(StoreTable::bodies, {}, read).ok());
    CHECK(reader.counts() == std::map<QueueId, std::uint64_t>{{kQueue, messages.size()}});
    std::string bodies;
    for (const broker::StoredMessage& one : messages) bodies += one.message->body();
    return bodies;
  }

  persist::MemoryDirectory directory;
  persist::MemoryStore store;
  persist::WalWriter wal = std::move(*persist::WalWriter::open(directory, {.segment_bytes = 64 << 10}, {}));
  broker::WalRecordWriter records;
  WalWindow window;
  WantedQueue wanted{.ref = {kQueue, Epoch(1)}, .levels = 1};
};

TEST_CASE_FIXTURE(RunningNode, "a backup has each message that was in its queue between the mark and the cut") {
  records.removed(kQueue, 1, 1);
  records.enqueue(kQueue, 4, persistent("d"), kNever);
  window.mark_lsn = end_step();
  const broker::MessageRef to_both = persistent("e");
  records.enqueue(kOtherQueue, 1, to_both, kNever);
  records.enqueue(kQueue, 5, to_both, kNever);
  records.removed(kQueue, 2, 2);
  window.cut_lsn = end_step();
  SUBCASE("even if it has come and gone") {
    records.removed(kQueue, 3, 5);
    window.cut_lsn = end_step();
    records.enqueue(kQueue, 6, persistent("f"), kNever);
    end_step();
    CHECK(backed_up() == "bcde");
  }
  SUBCASE("unless the retention of a stream has removed it") {
    wanted.is_stream = true;
    CHECK(backed_up() == "cde");
  }
}

TEST_CASE_FIXTURE(RunningNode, "a backup does not skip damage") {
  records.enqueue(kQueue, 4, persistent("precious"), kNever);
  window.mark_lsn = window.cut_lsn = end_step();
  SUBCASE("in the last batch of the WAL") {
    std::string& bytes = directory.bytes(wal.live_files().front().name);
    bytes[bytes.find("precious")] = 'x';
    CHECK(cut().error().message == "the WAL of shard 0 is damaged");
  }
  SUBCASE("in a body") {
    StoreJob job;
    job.erased_bodies.push_back(BodyId(1));
    REQUIRE(run_store_job(job, store).ok());
    CHECK(backed_up() == "messages are damaged or unreadable: no such body");
  }
}

TEST_CASE_FIXTURE(RunningNode, "a message that has bypassed the WAL stops a backup only if it may be confirmed") {
  records.set_direct_after(0);
  records.enqueue_backlog(kQueue, 4, persistent("d"), kNever, broker::WalBypass::in_backlog);
  REQUIRE(records.direct_runs().size() == 1);
  window.mark_lsn = window.cut_lsn = end_step();
  CHECK(backed_up() == "abc");
  wanted.ref.epoch = Epoch(67);
  CHECK(backed_up() == "the new owner has not stored all messages yet");
}

}  // namespace warren::cut_test
