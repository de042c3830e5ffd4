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

// What a ShardQuery asks for. Most kinds are listings, except:
// - `transfers`: the owners transfer their queues, and the rows contain the outcomes.
// - `verification`: the owner of one queue compares it with its mirrors (verify_result.hpp).
// - `closing`: closes client connections, and returns a row for each.
// - `totals` returns one row per shard, and `process` one per node.
// - `vhost_counts` and `exchange_counts` return rows of counters, which the caller must add up.
// - `history_reset`: the shards discard past counter values.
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
  job_start,   // starts a job on the selected messages; returns its row, or a row with kQueryError
  job_cancel,  // cancels the job of `queue`, and returns its row
  jobs,        // a row for each queue's last job
  problems,    // the problems that the doctor rules find (manage/core/problem.hpp)
  timeline,    // a row for each recent event of the cluster
  unacked,     // the oldest deliveries of `queue` that wait for an ack
  // The following kinds are answered once per node, not by each shard.
  shovels,  // the status of each shovel (manage/shovels/link_rows.hpp)
  federation_links,
  migrations,
  link_restart,  // restarts the shovel or link whose id is `name`, and returns a row for it
  secrets,       // a row about the cluster secrets of each member, including stopped members (secret_cells())
  backups,       // a row for each backup in the node's backup.directory
  // The following kinds are answered by each shard. Nodes exchange these enum values, so add new kinds at the end.
  empty_queues,  // a row for each queue that the node owns and knows to be empty, with its id in the cell kEmptyQueue
};
inline constexpr std::string_view kEmptyQueue = "empty_queue";

// The samples requested for each class of counters in the HTTP API.
struct SampleRanges {
  broker::SampleTimes lengths;
  broker::SampleTimes msg_rates;
  broker::SampleTimes data_rates;
  broker::SampleTimes node_stats;

  // Returns the largest number of samples that any class requests.
  std::size_t most() const { return std::max({lengths.count, msg_rates.count, data_rates.count, node_stats.count}); }
  // Whether a list of `objects` objects would contain too many samples. Two samples per counter are always allowed,
  // because computing a rate needs them.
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
  std::uint64_t count = 0;  // the maximum number of messages; 0 for all

  // The message after which to start. Used for `browsing`, and for a job with MessageFilter::only_position.
  std::uint8_t after_priority = 0;
  Position after_position = 0;  // 0 starts at the head of the queue

  // The next three fields apply only to QueryKind::browsing.
  std::uint32_t payload_bytes = 0;    // message bodies are truncated to this size
  std::uint64_t from_offset = 0;      // for a stream, the offset at which to start
  std::uint64_t arrived_since_s = 0;  // for a stream, selects the messages that arrived since this Unix time

  // The remaining fields apply only to QueryKind::job_start.
  JobAction action = JobAction::move;
  QueueId destination = {};
  std::uint32_t rate = 0;  // the job's rate limit in messages per second; 0 for no limit
  bool is_dry_run = false;
  std::uint64_t shown_id = 0;  // the job id that operators see, shared by all partitions; 0 to use the job's own id
  // The user who started the job has no permissions in the catalog, so they were checked only when the job started. A
  // node that does not know this field ends the job.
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

// The only cell of an error row, which says why the query failed.
inline constexpr std::string_view kQueryError = "query_error";

struct ShardQuery {
  QueryKind kind = QueryKind::queues;
  std::string vhost;                 // the vhost to query; empty for all vhosts
  std::vector<std::string> columns;  // the columns to return; all of them must exist
  std::vector<QueueTransfer> transfers = {};
  QueueId queue = {};            // the queue to verify; also restricts `consumers` and `problems` to one queue if set
  std::uint32_t timeout_ms = 0;  // the time limit for verifying or browsing a queue
  std::string name = {};         // if not empty, restricts the query to the queue or connection with this name
  // If not empty, restricts connections or totals to this account (access::Principal). For `job_start`, it names the
  // user who starts the job.
  std::string user = {};
  std::string reason = {};  // for `closing`: the reason sent to the clients
  // The past counter values to return. If any are requested, each counter is a list: its current value, followed by the
  // samples.
  SampleRanges samples = {};
  // Restricts `queues` to these queues and their partitions. Only their owners are queried, and each row's sort key is
  // its queue id.
  std::vector<QueueId> only = {};
  MessageQuery messages = {};
  // `user` is a plain user name, and also matches users of external backends with that name.
  bool is_of_any_backend = false;
  // Whether `vhosts` lists, in ascending order, the vhosts that the user may access. Used for the totals of a user
  // whose permissions are not in the catalog.
  bool lists_vhosts = false;
  std::vector<VhostId> vhosts = {};
  // If not empty, the sorted names of the only connections, channels, exchanges or vhosts that need a row. A node of
  // the previous release ignores this field and returns all rows.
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

// The cells in the row of an attempted queue transfer: the queue's id, the target node's id, and whether that node is
// the owner now.
inline constexpr std::string_view kTransferredQueue = "queue";
inline constexpr std::string_view kTransferTarget = "to";
inline constexpr std::string_view kWasTransferred = "moved";

// Cells for single-active-consumer queues. The first holds the queue's id in a consumer's row. In the second, the
// queue's owner reports the active consumer's consumer_key().
inline constexpr std::string_view kSingleActiveQueue = "single_active_queue";
inline constexpr std::string_view kActiveConsumer = "active_consumer";

struct Row {
  std::string sort_key;
  JsonMap cells;  // keyed by column, in the requested order
};
using Rows = std::vector<Row>;

// Queries are sent between nodes as numbered fields. Decoding returns nullopt for malformed input. Unknown columns
// become empty cells.
std::string encode_query(const ShardQuery& query);
std::optional<ShardQuery> decode_query(std::string_view bytes);
// Encode and decode query results. The format is JSON, because the cells become part of the response to the operator.
std::string encode_rows(const Rows& rows);
Result<Rows, std::string> decode_rows(std::string_view line);

}  // namespace warren::manage
