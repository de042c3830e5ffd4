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
  std::int64_t consumer_timeout_ms = 0;  // of the node; 0: none
  bool has_alarm = false;                // the next publish blocks the connection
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
  Instant age_ms = 0;  // since the delivery; not negative
};

// A listing of unacked messages has only this many, the oldest first.
inline constexpr std::size_t kUnackedRowsMax = 100;
// Sorts such rows, and removes the younger ones.
void keep_oldest_unacked(Rows& rows);

// Identifies a consumer in the cluster. It is the sort key of its row.
std::string consumer_key(const SessionRef& session, ChannelNumber channel, broker::ConsumerId consumer);

// Publishes and acks of a transaction that wait for tx.commit.
std::size_t uncommitted_publishes(const broker::session::Channel& channel);
std::size_t uncommitted_acks(const broker::session::Channel& channel);

// The tables of session_columns.cpp, and their names and fields.
std::span<const Column<SessionListing>> connection_columns();
std::span<const Column<ChannelListing>> channel_columns();
std::span<const Column<ConsumerListing>> consumer_columns();
std::span<const Column<UnackedListing>> unacked_columns();
ColumnSpecs connection_column_specs();
ColumnSpecs channel_column_specs();
ColumnSpecs consumer_column_specs();
ColumnSpecs unacked_column_specs();

// Names a connection for people, in quotes: the name that its client has given it, if any, and its addresses.
std::string connection_label(const SessionListing& listing);

// Returns the connection's name, followed by the channel's number in parentheses.
std::string name_of_channel(const broker::session::SessionState& session, ChannelNumber channel);
// Whether the session counts as a connection: it is a client's, and its handshake has opened a vhost.
bool is_listed(const broker::session::SessionState& session);
// Whether the query includes this session.
bool matches_query(const ShardQuery& query, const broker::session::SessionState& session);

// Lists one session after the other. A session may have more channels or consumers than one step can list.
class SessionRows {
 public:
  // Whether the last add_rows() has left rows of its session. Otherwise the next one starts a session.
  bool is_midway() const { return !unlisted_.empty(); }
  // Adds rows of the session until the work is spent. Requires: the query is of one of these four kinds.
  void add_rows(const ShardQuery& query, const SessionListing& listing, const WorkBudget& work, Rows& rows);

 private:
  struct Item {
    ChannelNumber channel;
    broker::ConsumerId consumer;  // only for a query of consumers
  };
  void find_items(const ShardQuery& query, const broker::session::Session& session);

  std::vector<Item> unlisted_;
};

}  // namespace warren::manage
