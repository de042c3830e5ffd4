#include "manage/listings/session_rows.hpp"

#include <fmt/core.h>

namespace warren::manage {
namespace {

using broker::session::Channel;
using broker::session::ChannelConsumer;

std::string sort_key_of(const SessionListing& listing, ChannelNumber channel = 0) {
  return consumer_key(listing.session.session_state().self, channel, {});
}

void add_channel_rows(const ShardQuery& query, const SessionListing& listing, Rows& rows) {
  listing.session.for_each_channel([&](const Channel& channel) {
    rows.push_back({sort_key_of(listing, channel.ref.number),
                    select_columns(channel_columns(), query.columns,
                                   {listing.catalog, listing.session, channel, query.samples, listing.now})});
  });
}

void add_consumer_rows(const ShardQuery& query, const SessionListing& listing, Rows& rows) {
  listing.session.for_each_channel([&](const Channel& channel) {
    channel.consumers.for_each([&](broker::ConsumerId id, const ChannelConsumer& consumer) {
      if (query.queue && consumer.queue.id != query.queue) return;
      rows.push_back(
          {consumer_key(listing.session.session_state().self, channel.ref.number, id),
           select_columns(consumer_columns(), query.columns,
                          {listing.catalog, listing.session, channel, consumer, listing.consumer_timeout_ms})});
    });
  });
}

// Session ids are random, so the name of the node need not be compared.
bool is_pid_of(std::string_view text, const SessionRef& session) {
  return text.starts_with('<') && text.ends_with(session_pid({}, session.id).substr(1));
}

}  // namespace

// Keeps the rows of a connection together and sorts connections by node, shard and id.
std::string consumer_key(const SessionRef& session, ChannelNumber channel, broker::ConsumerId consumer) {
  return fmt::format("{:010}{:05}{:020}{:06}{:010}", session.node.value, session.shard, session.id.value, channel,
                     consumer.value);
}

bool is_listed(const broker::session::SessionState& session) {
  return !session.client.internal && !session.vhost_name.empty();
}

bool matches_query(const ShardQuery& query, const broker::session::SessionState& session) {
  return is_listed(session) && (query.vhost.empty() || session.vhost_name == query.vhost) &&
         (query.user.empty() || session.user == query.user) &&
         (query.name.empty() || session.client.name == query.name || is_pid_of(query.name, session.self));
}

void add_session_rows(const ShardQuery& query, const SessionListing& listing, Rows& rows) {
  if (!matches_query(query, listing.session.session_state())) return;
  switch (query.kind) {
    case QueryKind::connections:
      rows.push_back({sort_key_of(listing),
                      select_columns(connection_columns(), query.columns,
                                     {listing.catalog, listing.session, query.samples, 0, listing.has_alarm})});
      return;
    case QueryKind::channels: return add_channel_rows(query, listing, rows);
    case QueryKind::consumers: return add_consumer_rows(query, listing, rows);
    default: return;
  }
}

}  // namespace warren::manage
