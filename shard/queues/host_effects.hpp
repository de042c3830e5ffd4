// The outputs that the components of a QueueHost share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/queue/confirms.hpp"
#include "broker/queue/effects.hpp"
#include "broker/session/session_messages.hpp"
#include "mirror/election.hpp"
#include "mirror/mirror_host.hpp"
#include "mirror/replicator.hpp"
#include "shard/queues/queue_deletions.hpp"
#include "shard/queues/queue_gate.hpp"

namespace warren::shard {

// The outputs of a shard's queues and mirrors. QueueHost only appends to the referenced objects. Requires: they outlive
// the call.
struct HostEffects {
  std::vector<broker::AddressedCommand>& queue_commands;
  // Commands that were held back and are now released. They are older than queue_commands.
  std::vector<broker::AddressedCommand>& requeued_commands;
  std::vector<broker::AddressedEvent>& session_events;
  std::vector<broker::CatalogProposal>& proposals;
  std::vector<broker::HistoryMessage>& history;
  broker::WalRecordWriter& wal;
  std::vector<broker::AddressedEvent>& events_when_durable;
  std::vector<broker::ChunkKey>& erased_chunks;
  // Outgoing replication messages, from owners to mirrors and from mirrors to owners.
  std::vector<mirror::OutboundReplication>& outbound_replication;
  std::vector<broker::ChunkRequest>& loads;
  std::uint64_t next_write = 1;  // number of the WAL write that will contain `wal`
  broker::DurableWrites durable = {};
  std::vector<QueueId>* queues_of_events = nullptr;  // if not null, names the queue of each of events_when_durable
  std::span<const NodeId> stalled = {};              // nodes that do not process what they are sent
  std::span<const NodeId> overloaded = {};           // nodes whose backlog far exceeds the flow control window
  bool is_disk_behind = false;                       // the local disk cannot keep up, so mirrors refuse batches
  std::size_t deferred_bytes_max = SIZE_MAX;         // the limit for the catch-up data that all mirrors buffer
  std::size_t long_batch_bytes = SIZE_MAX;           // a batch of this size goes to a majority of the members first

  mirror::MirrorHostEffects of_mirrors() const {
    return {.wal = wal,
            .erased_chunks = erased_chunks,
            .outbound_replication = outbound_replication,
            .loads = loads,
            .next_write = next_write,
            .durable = durable,
            .is_disk_behind = is_disk_behind,
            .deferred_bytes_max = deferred_bytes_max};
  }
  mirror::ReplicatorEffects of_replicator(mirror::CatchUpBudget& catch_up_budget) const {
    return {.outbound_replication = outbound_replication,
            .proposals = proposals,
            .events = session_events,
            .loads = loads,
            .catch_up_budget = catch_up_budget,
            .stalled = stalled,
            .overloaded = overloaded,
            .long_batch_bytes = long_batch_bytes};
  }
  mirror::ElectionEffects of_election() const { return {outbound_replication, proposals}; }
  DeletionEffects of_deletions() const { return {session_events, proposals}; }
  GateEffects of_gate() const { return {requeued_commands, session_events}; }
};

}  // namespace warren::shard
