// A quorum queue with a store in memory.
#pragma once

#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::broker::testing {

struct QuorumFixture : QueueFixture {
  explicit QuorumFixture(const QueueSettings& settings = {.is_quorum = true}, Epoch epoch = Epoch(1))
      : QueueFixture(settings, epoch) {}

  void give_back(Position first, Position last, RequeueCause cause = RequeueCause::nack) {
    run(Ack{kConsumerSession, kChannel, first, last, AckOutcome::requeued, cause});
  }
  void return_head(RequeueCause cause = RequeueCause::nack) {
    const Position position = get(false).position;
    give_back(position, position, cause);
  }
  void wait(Instant ms) {
    advance(ms);
    end_batch();
  }
  void page_out_unacked() {
    queue.messages().page_out_unacked(1 << 20, 1 << 16, now, store);
    for (const ChunkWrite& write : store) queue.messages().on_chunk_written(write.key.priority, write.key.first);
  }
  void load_chunks() {
    std::vector<ChunkRequest> loads;
    queue.take_chunk_requests(1 << 20, loads, true);
    for (const ChunkRequest& load : loads)
      for (const ChunkWrite& write : store)
        if (write.key.first == load.first)
          queue.on_chunk_loaded(load.priority, load.first, write.messages, now, effects);
    end_batch();
  }

  std::vector<ChunkWrite> store;
};

}  // namespace warren::broker::testing
