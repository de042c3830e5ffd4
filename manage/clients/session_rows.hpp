// The rows of list_connections, list_channels, list_consumers and list_unacked for one session.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "broker/session/session.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/shard_query.hpp"

namespace warren::manage {

struct SessionListing {
  const broker::Catalog& catalog;
  const broker::session::Session& session;
  SampleRanges samples = {};
  std::int64_t consumer_timeout_ms = 0;  // the node's consumer_timeout; 0 if disabled
  bool has_alarm = false;                // a resource alarm is active, so the next publish blocks the connection
  broker::StatsInterval now = 0;
  Instant now_ms = 0;
};
struct ChannelListing {
  const broker::Catalog& catalog;
  const broker::session::Session& session;
  const broker::session::Channel& channel;
  SampleRanges samples = {};
  broker::StatsInterval now = 0;
};
struct ConsumerListing {
  const broker::Catalog& catalog;
  const broker::session::Session& session;
  const broker::session::Channel& channel;
  const broker::session::ChannelConsumer& consumer;
  std::int64_t consumer_timeout_ms = 0;
};

struct UnackedListing {
  const broker::Catalog& catalog;
  const broker::session::Session& session;
  const broker::session::Channel& channel;
  const broker::session::UnackedDelivery& delivery;
  Instant age_ms = 0;  // time since the delivery; never negative
};

// The maximum number of rows in a listing of unacked messages. The oldest messages are listed first.
inline constexpr std::size_t kUnackedRowsMax = 100;
// Sorts rows of unacked messages by age, and keeps the kUnackedRowsMax oldest.
void keep_oldest_unacked(Rows& rows);

// Returns a cluster-wide identifier of a consumer, which is also the sort key of its row.
std::string consumer_key(const SessionRef& session, ChannelNumber channel, broker::ConsumerId consumer);

// Return how many publishes and acks of the channel's transaction are waiting for tx.commit.
std::size_t uncommitted_publishes(const broker::session::Channel& channel);
std::size_t uncommitted_acks(const broker::session::Channel& channel);

// The column tables of session_columns.cpp, and their column specs.
std::span<const Column<SessionListing>> connection_columns();
std::span<const Column<ChannelListing>> channel_columns();
std::span<const Column<ConsumerListing>> consumer_columns();
std::span<const Column<UnackedListing>> unacked_columns();
ColumnSpecs connection_column_specs();
ColumnSpecs channel_column_specs();
ColumnSpecs consumer_column_specs();
ColumnSpecs unacked_column_specs();

// Returns a quoted, human-readable label for a connection: its client-provided name, if any, and its addresses.
std::string connection_label(const SessionListing& listing);

// Returns the connection's name, followed by the channel's number in parentheses.
std::string name_of_channel(const broker::session::SessionState& session, ChannelNumber channel);
// Whether the session is listed as a connection: it belongs to a client and has opened a vhost.
bool is_listed(const broker::session::SessionState& session);
// Whether the query includes this session.
bool matches_query(const ShardQuery& query, const broker::session::SessionState& session);

// Builds the rows of one session at a time. A session with many channels or consumers takes several steps.
class SessionRows {
 public:
  // Whether the last add_rows() stopped before it had listed the whole session. If not, the next call starts a new
  // session.
  bool is_midway() const { return !unlisted_.empty(); }
  // Adds rows of the session until the work budget is spent. Requires: the query is for connections, channels,
  // consumers or unacked messages.
  void add_rows(const ShardQuery& query, const SessionListing& listing, const WorkBudget& work, Rows& rows);

 private:
  struct Item {
    ChannelNumber channel;
    broker::ConsumerId consumer;  // the consumer to list; set only if the query is for consumers
  };
  void find_items(const ShardQuery& query, const broker::session::Session& session);

  std::vector<Item> unlisted_;
};

}  // namespace warren::manage
