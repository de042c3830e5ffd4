// Decides which messages and clients a broker still has, from its listings. What a broker does not report is unknown,
// and never counts as empty. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/ctl/migrate/plan.hpp"

namespace warren::ctl {

using QueueName = std::pair<std::string, std::string>;  // the vhost and the queue's name

// The prefix of the name under which Usage counts the messages of a delayed exchange.
inline constexpr std::string_view kDelayedPrefix = "delayed in exchange ";

// Stands for a message count that could not be determined.
inline constexpr std::int64_t kUnknownCount = -1;

// The messages and clients that one broker currently has, within the scope of the migration.
struct Usage {
  std::map<QueueName, std::int64_t> messages;  // each queue's ready and unacked messages; omits skipped queues
  std::map<QueueName, bool> is_stream;         // whether each queue is a stream; omits delayed exchanges
  std::vector<std::string> clients;            // names of connections, except those of the brokers themselves
  std::vector<std::string> down_nodes;  // nodes that are down, whose clients and non-durable queues cannot be listed

  bool is_unavailable(const QueueName& queue) const;
  bool has_unavailable_queues() const;
};

// Returns the vhost and name of the queue that a migration_status row describes.
QueueName queue_of(const JsonValue& row);

// Adds a row of a queue listing with message counts, unless the migration leaves that queue out.
void add_queue(std::string_view vhost, const JsonMap& queue, const MigrationScope& scope, Usage& usage);
// Adds RabbitMQ's queues to `usage`. `counted`, the listing with message counts, omits queues that do not respond.
// `listed` includes them, but without counts.
void add_rabbit_queues(const JsonList& counted, const JsonList& listed, const MigrationScope& scope, Usage& usage);

// Returns the `detailed` connections, which come from RabbitMQ's statistics, plus the `tracked` connections missing
// from them, such as those on nodes without statistics.
JsonList merge_connections(JsonList detailed, const JsonList& tracked);
// Removes the connections that the migration has opened. Without statistics, RabbitMQ reports no connection labels, so
// they are counted instead: a user's unlabelled connections to a vhost are removed if there are no more than the
// migration needs. Otherwise all stay, and their field kOwnAmong says how many belong to the migration. `rows_before`
// and `rows_after`: the migration_status rows for this RabbitMQ cluster, read before and after `connections`.
JsonList without_own_connections(const JsonList& connections, const JsonList& rows_before, const JsonList& rows_after);
inline constexpr std::string_view kOwnAmong = "own_among";
// Adds the connections within the scope, except those of the broker's own shovels and federation links.
void add_clients(const JsonList& connections, const MigrationScope& scope, Usage& usage);

// Sets the state "unavailable" in the migration_status rows whose queue cannot be counted at the source. Warren's nodes
// cannot detect this, because RabbitMQ reports 0 messages over AMQP for a quorum queue or stream without a leader.
void mark_unavailable(const Usage& source, JsonList& rows);
// Returns each source queue whose migration is unfinished, with the reason. `rows`: the result of migration_status.
std::map<QueueName, std::string> unfinished_queues(const Usage& source, const JsonList& rows);

}  // namespace warren::ctl
