#include "manage/clients/client_rules.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "manage/core/rules.hpp"

namespace warren::manage {

void find_session_problems(const SessionListing& listing, ProblemList& problems) {
  const broker::session::SessionState& session = listing.session.session_state();
  if (session.unacked <= warren::limits::kOrdinaryUnackedMax) return;
  bool is_at_limit = false;
  listing.session.for_each_channel([&](const broker::session::Channel& channel) {
    is_at_limit |= std::ranges::any_of(channel.due_consumers, [&](broker::ConsumerId id) {
      const broker::session::ChannelConsumer* consumer = channel.consumers.find(id);
      return consumer != nullptr && consumer->is_at_limit;
    });
  });
  if (!is_at_limit) return;
  problems.add("unacked_limit", Severity::warning, [&] {
    const std::string pid = session_pid(node_name(listing.catalog, session.self.node), session.self.id);
    Remedy close{"Or close the connection. Its unacked messages will be requeued.",
                 {ctl_command({"close_connection"}, {pid, "too many unacknowledged messages"})}};
    close.loss = "its exclusive queues and uncommitted transactions";
    return Problem{
        .text = fmt::format("Connection '{}' holds {} unacked messages, which use up its share of the memory of its "
                            "node. It receives no more messages until it acknowledges some.",
                            session.client.name, session.unacked),
        .remedies = {{"Make the application acknowledge its messages, and set a prefetch limit."}, close},
        .vhost = session.vhost_name,
        .objects = {{ProblemObject::Type::connection, session.client.name}}};
  });
}

void find_channel_memory_problems(const broker::session::ConnectionCounts& counts, std::uint64_t bytes_max,
                                  const broker::Catalog& catalog, std::string_view node, ProblemList& problems) {
  for (const auto& [id, total] : counts.local_vhosts()) {
    const broker::VhostDefinition* vhost = catalog.vhost(id);
    const std::uint64_t bytes = counts.local_channel_bytes(id);
    if (vhost == nullptr || !is_near_limit(bytes, bytes_max)) continue;
    NodeProblems(node, problems).add("vhost_channel_memory", Severity::warning, [&] {
      return Problem{fmt::format("The channels and consumers of vhost '{}' use {} of the {} bytes that one worker "
                                 "thread of node {} allows. Beyond that, new ones are refused.",
                                 vhost->name, bytes, bytes_max, node),
                     {{"Look for an application that leaks channels or consumers, or give the node more memory.",
                       {ctl_command({"list_channels", "connection", "consumer_count"})}}},
                     vhost->name};
    });
  }
}

}  // namespace warren::manage
