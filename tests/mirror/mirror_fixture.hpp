// A mirror without an owner, and functions that build replication batches for it.
#pragma once

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mirror/mirror.hpp"
#include "shard/storage/recovered_queues.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/queue/storage/recorded.hpp"

namespace warren::mirror::testing {

struct MirrorFixture {
  MirrorFixture() {
    ByteBuffer buffer;
    buffer.extend(64);
    buffer.clear();
    wal.begin(std::move(buffer));
  }
  static ReplicationBatch make_batch(std::uint64_t number, std::string_view bytes, ReplicationId serial = 5) {
    return {serial, number, broker::testing::peer_records(bytes), false};
  }
  static std::string records(Position position, std::string_view key, bool persistent = true,
                             std::size_t body_bytes = 3) {
    ByteBuffer buffer;
    buffer.extend(64);
    buffer.clear();
    broker::WalRecordWriter writer;
    writer.begin(std::move(buffer));
    broker::MessageTraits traits;
    traits.persistent = persistent;
    writer.enqueue(QueueId(7), position, broker::testing::message(key, body_bytes, traits), kNever);
    return std::string(writer.take().view());
  }
  bool take_gap() {
    const bool lost = !replies.empty() && std::holds_alternative<ReplicationGap>(replies.back().content);
    replies.clear();
    return lost;
  }
  // The positions that recovery would find if the node crashed now with these chunks in the store.
  std::vector<broker::PositionRange> recovered_positions(const std::vector<broker::ChunkMeta>& notes) const {
    shard::RecoveredQueues queues;
    for (const broker::ChunkMeta& note : notes) queues.add(note);
    broker::WalRecordReader walk(wal.view());
    while (const broker::WalRecord* record = walk.next()) CHECK(queues.apply(*record));
    CHECK(walk.ok());
    std::vector<broker::PositionRange> ranges;
    queues.take([&](broker::RecoveredQueue queue) {
      const broker::QueueContents contents = broker::load_contents(std::move(queue), 1, Now{1000, 50});
      broker::append_live_positions(
          contents.storage->chunks(), [](broker::Priority, Position) { return true; }, ranges);
      for (const broker::QueuedMessage& queued : contents.messages)
        ranges.push_back({queued.position, queued.position});
    });
    return broker::PositionSet::from_ranges(std::move(ranges)).ranges();
  }

  broker::WalRecordWriter wal;
  std::vector<ReplicationMessage> replies;
  std::vector<broker::ChunkKey> erased_chunks;
  MirrorEffects effects{wal, 4, replies, erased_chunks};
  Now now{1000, 50};
  Mirror mirror{{QueueId(7), Epoch(1)}, 1, true};
};

}  // namespace warren::mirror::testing
