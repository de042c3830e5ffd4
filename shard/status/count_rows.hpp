// Builds the result rows that report one shard's counters to management queries.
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

// Returns a row with the shard's object counts and the summed counters of all its clients and queues.
manage::Row totals_row(const manage::SampleRanges& samples, const QueueHost& queues, const SessionHost& sessions);
// Returns the totals visible to a user without monitoring rights: those of the vhosts in which the user has
// permissions, and of the user's own connections.
manage::Row user_totals_row(const manage::ShardQuery& query, const broker::Catalog& catalog, const QueueHost& queues,
                            const SessionHost& sessions);
// Returns the node's resource usage as the fields "mem_used", "disk_free" and "sockets_used".
JsonMap usage_cells(const manage::SampleRanges& samples, const broker::Tracked<NodeUsage>& usage);
// Returns a row with a vhost's counters, and the memory that this shard charges to the vhost's limits on definitions
// and on channels.
manage::Row vhost_count_row(const manage::SampleRanges& samples, const broker::Catalog& catalog,
                            const broker::VhostDefinition& vhost, const QueueHost& queues, const SessionHost& sessions);
// Returns a row with an exchange's counters, without the columns that name it. If `counts` is null, all counters are 0.
manage::Row exchange_count_row(const manage::SampleRanges& samples,
                               const broker::Tracked<broker::MessageCounts>* counts);

}  // namespace warren::shard
