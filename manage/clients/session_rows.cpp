#include "manage/clients/session_rows.hpp"

#include <fmt/core.h>

namespace warren::manage {
namespace {

using broker::session::Channel;
using broker::session::ChannelConsumer;

std::string sort_key_of(const SessionListing& listing, ChannelNumber channel = 0) {
  return consumer_key(listing.session.session_state().self, channel, {});
}

// Session ids are random, so the name of the node need not be compared.
bool is_pid_of(std::string_view text, const SessionRef& session) {
  return text.starts_with('<') && text.ends_with(session_pid({}, session.id).substr(1));
}

// Once `rows` is full, only an older delivery gets a row. A further channel then costs only its scan.
void add_unacked_rows(const ShardQuery& query, const SessionListing& listing, const Channel& channel, Rows& rows) {
  constexpr Instant kAgeMax_ms = 999'999'999'999;
  const std::size_t before = rows.size();
  bool is_complete = false;
  channel.unacked.for_each_unacked([&](const broker::session::UnackedDelivery& delivery) {
    if (is_complete || delivery.queue_gone) return;
    const broker::QueueDefinition* queue = listing.catalog.queue(delivery.queue.id);
    if (queue == nullptr || queue->whole_id() != query.queue) return;
    const Instant age_ms = std::clamp<Instant>(listing.now_ms - delivery.delivered_ms, 0, kAgeMax_ms);
    std::string key = fmt::format("{:012}{:020}", kAgeMax_ms - age_ms, delivery.tag);
    is_complete =
        rows.size() - before == kUnackedRowsMax || (before == kUnackedRowsMax && key >= rows[before - 1].sort_key);
    if (is_complete) return;
    rows.push_back({std::move(key), select_columns(unacked_columns(), query.columns,
                                                   {listing.catalog, listing.session, channel, delivery, age_ms})});
  });
  WorkBudget::spend_from_all(channel.unacked.size() + rows.size());
  if (rows.size() != before) keep_oldest_unacked(rows);
}

}  // namespace

void keep_oldest_unacked(Rows& rows) {
  std::ranges::sort(rows, {}, &Row::sort_key);
  if (rows.size() > kUnackedRowsMax) rows.resize(kUnackedRowsMax);
}

// Keeps the rows of a connection together and sorts connections by node, shard and id.
std::string consumer_key(const SessionRef& session, ChannelNumber channel, broker::ConsumerId consumer) {
  return fmt::format("{:010}{:05}{:020}{:06}{:010}", session.node.value, session.shard, session.id.value, channel,
                     consumer.value);
}

std::string connection_label(const SessionListing& listing) {
  constexpr std::size_t kNameBytesMax = 100;
  const JsonMap cells = select_columns(connection_columns(), {"client_properties"}, listing);
  const std::string_view given = text_of(map_of(cells, "client_properties"), "connection_name");
  const std::string& addresses = listing.session.session_state().client.name;
  return given.empty() ? fmt::format("'{}'", addresses)
                       : fmt::format("'{}' ({})", given.substr(0, kNameBytesMax), addresses);
}

std::string name_of_channel(const broker::session::SessionState& session, ChannelNumber channel) {
  return fmt::format("{} ({})", session.client.name, channel);
}

bool is_listed(const broker::session::SessionState& session) {
  return !session.client.internal && !session.vhost_name.empty();
}

bool matches_query(const ShardQuery& query, const broker::session::SessionState& session) {
  return is_listed(session) && (query.vhost.empty() || session.vhost_name == query.vhost) &&
         (query.user.empty() || (query.is_of_any_backend ? session.user() : session.account()) == query.user) &&
         (query.name.empty() || session.client.name == query.name || is_pid_of(query.name, session.self));
}

void SessionRows::find_items(const ShardQuery& query, const broker::session::Session& session) {
  session.for_each_channel([&](const Channel& channel) {
    if (!query.names.empty() && !query.includes(name_of_channel(session.session_state(), channel.ref.number))) return;
    if (query.kind != QueryKind::consumers) return unlisted_.push_back({channel.ref.number, {}});
    channel.consumers.for_each([&](broker::ConsumerId id, const ChannelConsumer& consumer) {
      if (consumer.partition == 0 && (!query.queue || consumer.queue.id == query.queue))
        unlisted_.push_back({channel.ref.number, id});
    });
    WorkBudget::spend_from_all(1 + channel.consumers.size());
  });
}

void SessionRows::add_rows(const ShardQuery& query, const SessionListing& listing, const WorkBudget& work, Rows& rows) {
  const broker::session::Session& session = listing.session;
  if (!matches_query(query, session.session_state())) return unlisted_.clear();
  if (query.kind == QueryKind::connections && !query.includes(session.session_state().client.name)) return;
  if (query.kind == QueryKind::connections)
    return rows.push_back(
        {sort_key_of(listing), select_columns(connection_columns(), query.columns,
                                              {listing.catalog, session, query.samples, 0, listing.has_alarm})});
  if (!is_midway()) find_items(query, session);
  for (; !unlisted_.empty() && !work.spent(); unlisted_.pop_back()) {
    const Item item = unlisted_.back();
    const Channel* channel = session.channel(item.channel);
    if (channel == nullptr) continue;
    if (query.kind == QueryKind::unacked)
      add_unacked_rows(query, listing, *channel, rows);
    else if (query.kind == QueryKind::channels)
      rows.push_back({sort_key_of(listing, item.channel),
                      select_columns(channel_columns(), query.columns,
                                     {listing.catalog, session, *channel, query.samples, listing.now})});
    else if (const ChannelConsumer* consumer = channel->consumers.find(item.consumer))
      rows.push_back({consumer_key(session.session_state().self, item.channel, item.consumer),
                      select_columns(consumer_columns(), query.columns,
                                     {listing.catalog, session, *channel, *consumer, listing.consumer_timeout_ms})});
  }
}

}  // namespace warren::manage
