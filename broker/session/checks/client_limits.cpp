#include "broker/session/checks/client_limits.hpp"

#include <fmt/core.h>

#include <utility>

namespace warren::broker::session {
namespace {

bool is_counted(const SessionState& session, const SessionContext& context) {
  return context.connections != nullptr && session.client.counts_towards_limits();
}

}  // namespace

std::optional<std::string> check_node_connections(const SessionState& session, const SessionContext& context) {
  const std::optional<std::uint32_t> limit = context.settings.connection_max;
  // Operators must be able to work on a node that is at its limit.
  if (!limit || session.client.internal || !is_counted(session, context)) return std::nullopt;
  if (context.connections->node().connections < *limit) return std::nullopt;
  return fmt::format("connection refused: node connection limit ({}) is reached", *limit);
}

std::optional<std::string> check_connections(const SessionState& session, const VhostDefinition& vhost,
                                             const SessionContext& context) {
  if (!is_counted(session, context)) return std::nullopt;
  if (const auto limit = vhost.limits.connections; limit && context.connections->vhost(vhost.id).connections >= *limit)
    return fmt::format("access to vhost '{}' refused for user '{}': connection limit ({}) is reached", vhost.name,
                       session.user, *limit);
  const UserDefinition* user = context.catalog.find_user(session.user);
  if (user == nullptr || !user->limits.connections) return std::nullopt;
  if (context.connections->user(session.user).connections < *user->limits.connections) return std::nullopt;
  return fmt::format("connection refused for user '{}': user connection limit ({}) is reached", session.user,
                     *user->limits.connections);
}

std::optional<std::string> check_channels(const SessionState& session, const SessionContext& context) {
  if (!is_counted(session, context)) return std::nullopt;
  if (const auto limit = context.settings.channel_max_per_node;
      limit && !session.client.internal && context.connections->node().channels >= *limit)
    return fmt::format("number of channels opened on node '{}' has reached the maximum allowed limit of {}",
                       context.settings.node_name, *limit);
  const UserDefinition* user = context.catalog.find_user(session.user);
  if (user == nullptr || !user->limits.channels) return std::nullopt;
  if (context.connections->user(session.user).channels < *user->limits.channels) return std::nullopt;
  return fmt::format("number of channels opened for user '{}' has reached the maximum allowed user limit of ({})",
                     session.user, *user->limits.channels);
}

void count_channels(SessionState& session, std::size_t channels, const SessionContext& context) {
  if (channels == session.counted_channels || !session.client.counts_towards_limits()) return;
  const std::size_t before = std::exchange(session.counted_channels, static_cast<std::uint32_t>(channels));
  if (context.connections != nullptr) context.connections->change_channels(session.user, before, channels);
}

}  // namespace warren::broker::session
