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

using QueueName = std::pair<std::string, std::string>;  // with the vhost first

// The prefix of the name under which Usage counts the messages of a delayed exchange.
inline constexpr std::string_view kDelayedPrefix = "delayed in exchange ";

// Stands for a message count that could not be determined.
inline constexpr std::int64_t kUnknownCount = -1;

// The present use of one broker, within the scope of the migration.
struct Usage {
  std::map<QueueName, std::int64_t> messages;  // ready and unacked; without skipped queues
  std::map<QueueName, bool> is_stream;         // contains no delayed exchanges
  std::vector<std::string> clients;            // names of connections, except those of the brokers themselves
  std::vector<std::string> down_nodes;         // their clients and non-durable queues are not listed

  bool is_unavailable(const QueueName& queue) const;
  bool has_unavailable_queues() const;
};

// Returns the queue of a row of migration_status.
QueueName queue_of(const JsonValue& row);

// Adds a row of a queue listing with message counts, unless the migration leaves that queue out.
void add_queue(std::string_view vhost, const JsonMap& queue, const MigrationScope& scope, Usage& usage);
// Adds RabbitMQ's queues. `counted`, the listing with totals, omits the queues that do not respond. `listed` includes
// them, but has no counts.
void add_rabbit_queues(const JsonList& counted, const JsonList& listed, const MigrationScope& scope, Usage& usage);

// Returns `detailed`, which RabbitMQ takes from its statistics, plus the `tracked` connections that it lacks, such as
// those of nodes without statistics.
JsonList merge_connections(JsonList detailed, const JsonList& tracked);
// Removes the connections that the migration has opened. Without statistics, RabbitMQ does not report a connection's
// label, so they are recognized by their number: if a user has no more unlabelled connections to a vhost than the
// migration needs, none is a client's. Otherwise all of them stay, and the field kOwnAmong says how many are not.
// `rows_before` and `rows_after`: of migration_status for this RabbitMQ cluster, read before and after `connections`.
JsonList without_own_connections(const JsonList& connections, const JsonList& rows_before, const JsonList& rows_after);
inline constexpr std::string_view kOwnAmong = "own_among";
// Adds the connections within the scope, except those of the broker's own shovels and federation links.
void add_clients(const JsonList& connections, const MigrationScope& scope, Usage& usage);

// Gives the state "unavailable" to the rows of migration_status whose queue cannot be counted at the source. The nodes
// cannot tell, because RabbitMQ reports 0 messages over AMQP for a quorum queue or stream without a leader.
void mark_unavailable(const Usage& source, JsonList& rows);
// Returns, for each queue of the source that is not done, the reason. `rows`: of migration_status.
std::map<QueueName, std::string> unfinished_queues(const Usage& source, const JsonList& rows);

}  // namespace warren::ctl
