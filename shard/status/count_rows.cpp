#include "shard/status/count_rows.hpp"

#include <utility>
#include <vector>

#include "manage/clients/session_rows.hpp"
#include "manage/core/count_cells.hpp"

namespace warren::shard {
namespace {

using manage::counter_cell;

void add_bytes(JsonMap& cells, const std::vector<broker::SocketCounts>& values) {
  cells["recv_oct"] = counter_cell(values, [](const broker::SocketCounts& counts) { return counts.recv_oct; });
  cells["send_oct"] = counter_cell(values, [](const broker::SocketCounts& counts) { return counts.send_oct; });
}

void add_objects(JsonMap& cells, const SessionHost& sessions) {
  std::size_t consumers = 0;
  std::size_t connections = 0;
  std::size_t channels = 0;
  sessions.inspect([&](const broker::session::Session& session) {
    if (!manage::is_listed(session.session_state())) return;
    ++connections;
    channels += session.channels();
    session.for_each_channel([&](const broker::session::Channel& channel) { consumers += channel.consumer_count(); });
  });
  cells["consumers"] = consumers;
  cells["connections"] = connections;
  cells["channels"] = channels;
}

}  // namespace

manage::Row totals_row(const manage::SampleRanges& samples, const QueueHost& queues, const SessionHost& sessions) {
  const broker::ClientCounts& clients = sessions.counts();
  const broker::ChurnCounts& churn = clients.all_churn().now;
  const broker::SocketCounts& sockets = clients.all_sockets().now;
  const std::vector<broker::QueueHostCounts> of_queues = values_at(&queues.statistics().counts(), samples.msg_rates);
  JsonMap cells{{"node", sessions.node_name()},
                {"rates_mode", clients.interval() == 0 ? "none" : "basic"},
                {"message_stats", manage::shard_counts(clients.messages(samples.msg_rates), of_queues)},
                {"churn_rates", manage::churn_counts(values_at(&clients.all_churn(), samples.msg_rates), of_queues)},
                {"dead_letters", manage::dead_letter_counts(of_queues.front())},
                {"auth_attempts_succeeded", churn.logins_accepted},
                {"auth_attempts_failed", churn.logins_refused},
                {"message_sizes", manage::size_counts(clients.sizes)},
                {"recv_cnt", sockets.recv_cnt},
                {"send_cnt", sockets.send_cnt}};
  add_bytes(cells, values_at(&clients.all_sockets(), samples.data_rates));
  manage::add_depth(cells, values_at(&queues.statistics().depth(), samples.lengths));
  add_objects(cells, sessions);
  return {{}, std::move(cells)};
}

manage::Row user_totals_row(const manage::ShardQuery& query, const broker::Catalog& catalog, const QueueHost& queues,
                            const SessionHost& sessions) {
  const auto is_permitted = [&](VhostId vhost) {
    return query.lists_vhosts ? std::ranges::binary_search(query.vhosts, vhost)
                              : catalog.find_permission(vhost, query.user) != nullptr;
  };
  std::vector<broker::MessageCounts> messages(query.samples.msg_rates.count + 1);
  std::vector<broker::QueueDepth> depths(query.samples.lengths.count + 1);
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    if (!is_permitted(vhost.id)) return;
    if (const broker::VhostTraffic* traffic = sessions.counts().find(vhost.id))
      add_values(messages, values_at(&traffic->messages, query.samples.msg_rates));
    if (const auto* depth = queues.statistics().depth(vhost.id))
      add_values(depths, values_at(depth, query.samples.lengths));
  });
  std::size_t connections = 0;
  std::size_t channels = 0;
  std::size_t consumers = 0;
  sessions.inspect([&](const broker::session::Session& session) {
    const broker::session::SessionState& state = session.session_state();
    if (state.client.internal || !state.vhost || !is_permitted(state.vhost)) return;
    session.for_each_channel([&](const broker::session::Channel& channel) { consumers += channel.consumer_count(); });
    if (state.account() != query.user) return;
    ++connections;
    channels += session.channels();
  });
  JsonMap cells{{"message_stats", manage::client_counts(messages)}};
  manage::add_depth(cells, depths);
  cells["rates_mode"] = sessions.counts().interval() == 0 ? "none" : "basic";
  cells["consumers"] = consumers;
  cells["connections"] = connections;
  cells["channels"] = channels;
  return {{}, std::move(cells)};
}

JsonMap usage_cells(const manage::SampleRanges& samples, const broker::Tracked<NodeUsage>& usage) {
  const std::vector<NodeUsage> values = values_at(&usage, samples.node_stats);
  return {{"mem_used", counter_cell(values, [](const NodeUsage& one) { return one.memory_bytes; })},
          {"disk_free", counter_cell(values, [](const NodeUsage& one) { return one.disk_free_bytes; })},
          {"sockets_used", counter_cell(values, [](const NodeUsage& one) { return one.connections; })}};
}

manage::Row vhost_count_row(const manage::SampleRanges& samples, const broker::Catalog& catalog,
                            const broker::VhostDefinition& vhost, const QueueHost& queues,
                            const SessionHost& sessions) {
  const broker::VhostTraffic* traffic = sessions.counts().find(vhost.id);
  const broker::Tracked<broker::MessageCounts>* messages = traffic == nullptr ? nullptr : &traffic->messages;
  const broker::Tracked<broker::SocketCounts>* sockets = traffic == nullptr ? nullptr : &traffic->sockets;
  JsonMap cells{{"name", vhost.name}, {"message_stats", manage::client_counts(values_at(messages, samples.msg_rates))}};
  add_bytes(cells, values_at(sockets, samples.data_rates));
  manage::add_depth(cells, values_at(queues.statistics().depth(vhost.id), samples.lengths));
  cells["memory_charged"] = catalog.topology_bytes(vhost.id) + sessions.connections().local_channel_bytes(vhost.id);
  return {vhost.name, std::move(cells)};
}

manage::Row exchange_count_row(const manage::SampleRanges& samples,
                               const broker::Tracked<broker::MessageCounts>* counts) {
  return {{}, {{"message_stats", manage::exchange_counts(values_at(counts, samples.msg_rates))}}};
}

}  // namespace warren::shard
