// A host of queues with a catalog, and the lists that take its effects.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "shard/queues/queue_host.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/broker/session/surroundings.hpp"

namespace warren::shard::testing {

inline bool step_one(QueueHost& host, QueueRef to, broker::QueueCommand command, const Now& now, HostEffects effects) {
  broker::AddressedCommand addressed{to, std::move(command)};
  return host.step({&addressed, 1}, now, effects);
}

struct QueueHostFixture : broker::session::testing::SessionFixture {
  explicit QueueHostFixture(const StorageSettings& storage_settings = {}, const Thresholds& limits = {})
      : storage(storage_settings), thresholds(limits) {}

  // Declares a queue of this node, which is durable if the host has storage, and creates it.
  QueueRef create_queue(std::string_view name, const amqp::Table& arguments = {}, bool auto_delete = false) {
    broker::QueueDefinition queue;
    queue.vhost = catalog.find_vhost("/")->id;
    queue.name = std::string(name);
    queue.owner = broker::session::testing::kNode;
    queue.durable = storage.enabled;
    queue.arguments = arguments;
    queue.auto_delete = auto_delete;
    apply(broker::DeclareQueue{queue});
    const broker::QueueDefinition& made = *catalog.find_queue(queue.vhost, name);
    host.create(made, now);
    return made.ref;
  }
  void end_batch() { host.end_batch(now, rng, effects); }
  // Runs a batch of one command. Returns whether the queue is here.
  bool run(QueueRef queue, broker::QueueCommand command) {
    const bool is_here = step_one(host, queue, std::move(command), now, effects);
    end_batch();
    return is_here;
  }
  std::uint32_t ready(QueueRef queue) {
    session_events.clear();
    REQUIRE(run(queue, broker::Inspect{broker::testing::kConsumerSession, broker::testing::kChannel, false}));
    return std::get<broker::InspectReply>(session_events.back().event).ready;
  }

  Timers timers;
  StorageSettings storage;
  Thresholds thresholds;
  QueueHost host{catalog, router, timers, storage, thresholds, 0, broker::session::testing::kNode};
  broker::WalRecordWriter wal;
  std::vector<broker::AddressedEvent> events_when_durable;
  std::vector<broker::ChunkKey> erased_chunks;
  std::vector<broker::AddressedCommand> requeued_commands;
  std::vector<broker::AddressedEvent> session_events;
  std::vector<mirror::OutboundReplication> outbound_replication;
  std::vector<broker::ChunkRequest> loads;
  HostEffects effects{.queue_commands = queue_commands,
                      .requeued_commands = requeued_commands,
                      .session_events = session_events,
                      .proposals = proposals,
                      .history = history,
                      .wal = wal,
                      .events_when_durable = events_when_durable,
                      .erased_chunks = erased_chunks,
                      .outbound_replication = outbound_replication,
                      .loads = loads};
};

}  // namespace warren::shard::testing
