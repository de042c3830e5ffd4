// Rows with the counters of one shard.
#pragma once

#include <cstdint>

#include "broker/catalog/catalog.hpp"
#include "broker/counts/history.hpp"
#include "manage/core/shard_query.hpp"
#include "shard/queues/queue_host.hpp"
#include "shard/sessions/session_host.hpp"

namespace warren::shard {

// Resources of the node's process, the same on every shard.
struct NodeUsage {
  std::uint64_t memory_bytes = 0;
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t connections = 0;
};

// The numbers of objects, and the counters of all clients and queues.
manage::Row totals_row(const manage::SampleRanges& samples, const QueueHost& queues, const SessionHost& sessions);
// The totals for a user who may not monitor: of the vhosts in which it has permissions, and of its own connections.
manage::Row user_totals_row(const manage::ShardQuery& query, const broker::Catalog& catalog, const QueueHost& queues,
                            const SessionHost& sessions);
// "mem_used", "disk_free" and "sockets_used".
JsonMap usage_cells(const manage::SampleRanges& samples, const broker::Tracked<NodeUsage>& usage);
manage::Row vhost_count_row(const manage::SampleRanges& samples, const broker::VhostDefinition& vhost,
                            const QueueHost& queues, const SessionHost& sessions);
// The counters of an exchange, without its names. `counts`: null for a row whose counters are 0.
manage::Row exchange_count_row(const manage::SampleRanges& samples,
                               const broker::Tracked<broker::MessageCounts>* counts);

}  // namespace warren::shard
