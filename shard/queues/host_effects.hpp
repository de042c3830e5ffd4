// The output of the queues and mirrors of one shard.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/ids.hpp"
#include "broker/queue/effects.hpp"
#include "broker/session/session_messages.hpp"
#include "mirror/messages.hpp"
#include "mirror/mirror_host.hpp"
#include "mirror/owner_transfers.hpp"

namespace warren::shard {

// Requires: the referenced objects outlive the call. The receiver only appends to them.
struct HostEffects {
  std::vector<broker::AddressedCommand>& queue_commands;
  std::vector<broker::AddressedCommand>& requeued_commands;  // held back during a transfer; older than queue_commands
  std::vector<broker::AddressedEvent>& session_events;
  std::vector<broker::CatalogProposal>& proposals;
  std::vector<broker::HistoryMessage>& history;
  broker::WalRecordWriter& wal;
  std::vector<broker::AddressedEvent>& events_when_durable;
  std::vector<broker::ChunkKey>& erased_chunks;
  // Between owners and mirrors.
  std::vector<mirror::OutboundReplication>& outbound_replication;
  std::vector<broker::ChunkRequest>& loads;
  std::uint64_t next_write = 1;          // the WAL write that will have the records
  std::uint64_t durable_write = 0;       // WAL writes up to it are durable
  std::span<const NodeId> stalled = {};  // nodes that do not process what they are sent

  mirror::MirrorHostEffects of_mirrors() const {
    return {.wal = wal,
            .erased_chunks = erased_chunks,
            .outbound_replication = outbound_replication,
            .loads = loads,
            .next_write = next_write,
            .durable_write = durable_write};
  }
  mirror::TransferEffects of_transfers() const { return {queue_commands, requeued_commands, proposals}; }
};

}  // namespace warren::shard
