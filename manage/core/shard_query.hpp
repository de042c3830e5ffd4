// Queries to all shards of all running nodes, and their results.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "base/text/json.hpp"
#include "broker/counts/history.hpp"
#include "broker/queue/browse/message_filter.hpp"
#include "manage/protocol/limits.hpp"

namespace warren::manage {

// `transfers` is no listing: the owners of the queues transfer them, and the rows have the outcomes. For `verification`
// the owner of one queue compares it with its mirrors (verify_result.hpp). `closing` closes connections of clients;
// each gets a row. `totals` has one row per shard, `process` one per node. `vhost_counts` and `exchange_counts` have
// rows with counters, which must be added up. `history_reset` makes the shards forget past values of counters.
enum class QueryKind : std::uint8_t {
  queues,
  connections,
  channels,
  consumers,
  transfers,
  verification,
  closing,
  totals,
  process,
  vhost_counts,
  exchange_counts,
  history_reset,
  browsing,    // one row with the messages of `queue` that `messages` selects
  job_start,   // of a job on these messages; its row, or one with kQueryError
  job_cancel,  // the row of the job of `queue`
  jobs,        // a row for each queue's last job
  problems,    // see manage/core/problem.hpp
  timeline,    // a row for each recent event of the cluster
  unacked,     // the oldest deliveries of `queue` that wait for an ack
  // One part of each node answers these, not its shards.
  shovels,  // see manage/shovels/link_rows.hpp
  federation_links,
  migrations,
  link_restart,  // of the shovel or link whose id is `name`; it gets a row
  secrets,       // a row for each member, also for a stopped one; see secret_cells()
  backups,       // a row for each backup in the node's backup.directory
  // The shards answer this one. The values are sent between nodes, so new kinds are added at the end.
  empty_queues,  // a row with the id as kEmptyQueue for each queue that the node owns and knows to have no messages
};
inline constexpr std::string_view kEmptyQueue = "empty_queue";

// The samples to add to counters, by the kinds of the HTTP API.
struct SampleRanges {
  broker::SampleTimes lengths;
  broker::SampleTimes msg_rates;
  broker::SampleTimes data_rates;
  broker::SampleTimes node_stats;

  // The samples of the kind that has the most.
  std::size_t most() const { return std::max({lengths.count, msg_rates.count, data_rates.count, node_stats.count}); }
  // Whether a list of this many objects has too many samples. Two are needed for every rate.
  bool exceed_limit(std::size_t objects) const { return most() > 2 && objects * most() > limits::kSampledMax; }

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.lengths);
    visit.record(2, self.msg_rates);
    visit.record(3, self.data_rates);
    visit.record(4, self.node_stats);
  }
};

// Makes node `to` the owner of the queue.
struct QueueTransfer {
  QueueId queue;
  NodeId to;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.queue.value);
    visit.number(2, self.to.value);
  }
};

enum class JobAction : std::uint8_t { move, redrive, purge };

// Selects ready messages of a queue.
struct MessageQuery {
  broker::MessageFilter filter = {};
  std::uint64_t count = 0;  // at most; 0: all

  // For `browsing`, and for a job with MessageFilter::only_position.
  std::uint8_t after_priority = 0;
  Position after_position = 0;  // 0: from the start

  // For `browsing`.
  std::uint32_t payload_bytes = 0;    // longer bodies are cut
  std::uint64_t from_offset = 0;      // of a stream
  std::uint64_t arrived_since_s = 0;  // of a stream; seconds since 1970

  // For `job_start`.
  JobAction action = JobAction::move;
  QueueId destination = {};
  std::uint32_t rate = 0;  // messages per second; 0: no limit
  bool is_dry_run = false;
  std::uint64_t shown_id = 0;  // the id of the job to operators, which all partitions share; 0: its own
  // The catalog does not have the permissions of its author, so they were checked only at the start. A node that does
  // not know this field ends the job.
  bool has_external_author = false;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.filter);
    visit.number(2, self.count);
    visit.number(3, self.after_priority);
    visit.number(4, self.after_position);
    visit.number(5, self.payload_bytes);
    visit.choice(6, self.action, JobAction::purge);
    visit.number(7, self.destination.value);
    visit.number(8, self.rate);
    visit.flag(9, self.is_dry_run);
    visit.number(10, self.shown_id);
    visit.number(11, self.from_offset);
    visit.number(12, self.arrived_since_s);
    visit.flag(13, self.has_external_author);
  }
};

// The only cell of a row that says why a query has failed.
inline constexpr std::string_view kQueryError = "query_error";

struct ShardQuery {
  QueryKind kind = QueryKind::queues;
  std::string vhost;                 // empty: all
  std::vector<std::string> columns;  // existing columns only
  std::vector<QueueTransfer> transfers = {};
  QueueId queue = {};            // for `verification`; for `consumers` and `problems`: only of this queue; none: all
  std::uint32_t timeout_ms = 0;  // time limit of a comparison or of browsing
  std::string name = {};         // of the only queue or connection; empty: all
  // An account (access::Principal): only its connections or totals; empty: all. For `job_start`: its author.
  std::string user = {};
  std::string reason = {};  // for `closing`: sent to the clients
  // With samples, a counter is a list: its present value and the samples.
  SampleRanges samples = {};
  // For `queues`: only these, with their partitions. Only their owners are queried, and the sort key of a row is the id
  // of its queue.
  std::vector<QueueId> only = {};
  MessageQuery messages = {};
  bool is_of_any_backend = false;  // `user` is a name, and external users of that name count too
  // For the totals of a user whose permissions the catalog does not have: the vhosts that it may open, ascending.
  bool lists_vhosts = false;
  std::vector<VhostId> vhosts = {};
  // Sorted. Only the connections, channels, exchanges or vhosts with these names need a row; empty: all. A node of the
  // previous release returns all rows.
  std::vector<std::string> names = {};

  bool includes(std::string_view object) const {
    return names.empty() || std::binary_search(names.begin(), names.end(), object);
  }

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.choice(1, self.kind, QueryKind::empty_queues);
    visit.text(2, self.vhost);
    visit.texts(3, self.columns);
    visit.records(4, self.transfers, limits::kTransfersMax);
    visit.number(5, self.queue.value);
    visit.number(6, self.timeout_ms);
    visit.text(7, self.name);
    visit.text(8, self.user);
    visit.text(9, self.reason);
    visit.record(10, self.samples);
    visit.numbers(20, self.only, limits::kQueriedQueuesMax);
    visit.record(21, self.messages);
    visit.flag(22, self.is_of_any_backend);
    visit.flag(23, self.lists_vhosts);
    visit.numbers(24, self.vhosts, limits::kQueriedVhostsMax);
    visit.texts(25, self.names);
  }
};

// Cells of an attempted transfer: queue id, node id, and whether that node is the owner now.
inline constexpr std::string_view kTransferredQueue = "queue";
inline constexpr std::string_view kTransferTarget = "to";
inline constexpr std::string_view kWasTransferred = "moved";

// For a consumer of a queue with a single active consumer: the queue's id. Its owner knows the consumer that is active,
// by its consumer_key().
inline constexpr std::string_view kSingleActiveQueue = "single_active_queue";
inline constexpr std::string_view kActiveConsumer = "active_consumer";

struct Row {
  std::string sort_key;  // sort key
  JsonMap cells;         // by column, in the requested order
};
using Rows = std::vector<Row>;

// The encoding between nodes: numbered fields. Returns none for malformed input; unknown columns become empty cells.
std::string encode_query(const ShardQuery& query);
std::optional<ShardQuery> decode_query(std::string_view bytes);
// Rows are JSON, because their cells are parts of the response to the operator.
std::string encode_rows(const Rows& rows);
Result<Rows, std::string> decode_rows(std::string_view line);

}  // namespace warren::manage
